-- +goose Up
-- The GPUs of pods that hold a fractional number of GPUs. The table pods has that number rounded down.
CREATE TABLE pods_gpu (
    pod       UUID             NOT NULL PRIMARY KEY,
    exact_gpu DOUBLE PRECISION NOT NULL
);

-- +goose Down
DROP TABLE pods_gpu;
