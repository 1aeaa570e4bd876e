package v1alpha1

// Colocation configures the scheduler's part of workload classes and lent capacity.
type Colocation struct {
	// Enabled makes the scheduler record the workload class of each pod that is charged to a queue. Defaults to false.
	Enabled bool `json:"enabled,omitempty"`
	// Lending makes the scheduler place pods on the capacity that nodes lend. It requires the chart's admission policy for
	// lent capacity. Defaults to false.
	Lending bool `json:"lending,omitempty"`
}
