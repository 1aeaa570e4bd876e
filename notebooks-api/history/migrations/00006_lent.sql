-- +goose Up
-- The requests of pods on lent capacity. Kubernetes cannot resize these requests.
CREATE TABLE pods_lent (
    pod         UUID   NOT NULL PRIMARY KEY,
    lent_cpu    BIGINT NOT NULL, -- millicores
    lent_memory BIGINT NOT NULL  -- bytes
);

-- +goose Down
DROP TABLE pods_lent;
