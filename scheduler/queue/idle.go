package queue

import "time"

// IdleGPUs is a queue's policy for workloads whose GPUs are idle. The scheduler only publishes it for the operators.
type IdleGPUs struct {
	// Timeout is zero if the policy is off.
	Timeout     time.Duration `json:"timeout,omitempty"`
	OnlyReports bool          `json:"onlyReports,omitempty"`
}

// IdleGPUs returns the policy of a queue. Each setting comes from the queue or from its nearest ancestor that has it.
func (t *Tree) IdleGPUs(queue string) IdleGPUs { return t.nodes[queue].idleGPUs() }

// HasIdleTimeouts reports whether any queue has a timeout for idle GPUs.
func (t *Tree) HasIdleTimeouts() bool {
	for _, n := range t.nodes {
		if n.IdleGPUTimeout != nil {
			return true
		}
	}
	return false
}

func (n *node) idleGPUs() (policy IdleGPUs) {
	if n == nil {
		return policy
	}
	if policy = n.parent.idleGPUs(); n.IdleGPUTimeout != nil {
		policy.Timeout = *n.IdleGPUTimeout
	}
	if n.OnlyReportsIdleGPUs != nil {
		policy.OnlyReports = *n.OnlyReportsIdleGPUs
	}
	return policy
}
