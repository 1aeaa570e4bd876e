-- +goose Up
-- The earlier sizes of pods that were resized in place. The table pods has the latest size.
CREATE TABLE resizes (
    pod     UUID   NOT NULL,
    resized BIGINT NOT NULL, -- the time until which the pod had this size
    cpu     BIGINT NOT NULL, -- millicores
    memory  BIGINT NOT NULL, -- bytes
    PRIMARY KEY (pod, resized)
);

-- +goose Down
DROP TABLE resizes;
