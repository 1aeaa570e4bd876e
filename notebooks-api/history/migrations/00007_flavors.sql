-- +goose Up
-- The flavor of each pod's node. A pod on a node without a flavor has no row.
CREATE TABLE pods_flavor (
    pod    UUID NOT NULL PRIMARY KEY,
    flavor TEXT NOT NULL
);

-- +goose Down
DROP TABLE pods_flavor;
