package v1

// IdleGPUPolicy is a queue's policy for workloads whose GPUs are idle while another gang waits for them.
type IdleGPUPolicy struct {
	// TimeoutSeconds is how long the GPUs must be idle.
	TimeoutSeconds int64 `json:"timeoutSeconds"`
	// OnlyReports is true if such workloads get a warning, but are not suspended.
	OnlyReports bool `json:"onlyReports,omitempty"`
}

// MaxAlsoIdle is the maximum number of pods in the parameter alsoIdle.
const MaxAlsoIdle = 100

// HeldGPUs describes the GPUs that a gang holds.
type HeldGPUs struct {
	// Whole is the number of GPUs.
	Whole int `json:"whole"`
	// HasShares is true if the gang has shares of GPUs.
	HasShares bool `json:"hasShares,omitempty"`
	// AreAwaited is true if another gang lacks GPUs on the same nodes, or under a limit that they count toward.
	AreAwaited bool `json:"areAwaited,omitempty"`
	// WouldSuffice is true if such a gang could start on them, together with the GPUs of the parameter alsoIdle.
	WouldSuffice bool `json:"wouldSuffice,omitempty"`
	// WouldStartAtOnce is true if that gang would not also have to wait for gangs with a known end.
	WouldStartAtOnce bool `json:"wouldStartAtOnce,omitempty"`
	// Idle is the policy of the gang's queue, if it has one.
	Idle *IdleGPUPolicy `json:"idle,omitempty"`
}
