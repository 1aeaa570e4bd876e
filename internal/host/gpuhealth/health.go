// Package gpuhealth distinguishes GPU faults from application errors, and detects when a GPU has recovered.
//
// A GPU moves through the following states. New pods can use it while it is Healthy or Suspect:
//
//	          an application error
//	Healthy ──────────────────────────────────────────▶ Suspect ──▶ Healthy, after the next check
//	   │                                                   │
//	   └───────────── any other error, or a failed check ──┴──▶ Unhealthy ──▶ Recovering ──▶ Healthy
//	                                                               ▲  a check passes │  several pass
//	                                                               └─ a check fails ─┘
package gpuhealth

// State is the health state of a GPU.
type State string

// The states of a GPU.
const (
	Healthy    State = "Healthy"
	Suspect    State = "Suspect"
	Unhealthy  State = "Unhealthy"
	Recovering State = "Recovering"
)

// States lists all states.
var States = []State{Healthy, Suspect, Unhealthy, Recovering}

// Health is the health of a GPU or a MIG device.
type Health struct {
	State State `json:"state,omitempty"`
	// Reason explains why the device is not healthy.
	Reason string `json:"reason,omitempty"`
	// Lost is true if the GPU has fallen off the bus, so that the programs that use it cannot continue.
	Lost bool `json:"lost,omitempty"`
	// XID is the last error that the driver reported. Errors counts the errors by XID.
	XID    uint64         `json:"xid,omitempty"`
	Errors map[uint64]int `json:"errors,omitempty"`
}

// Usable reports whether new pods can use the device. An unmonitored device is usable.
func (h Health) Usable() bool { return h.State != Unhealthy && h.State != Recovering }

// Check is the result of one health check of a GPU.
type Check struct {
	// Problem describes the query that the GPU failed. It is empty if all queries succeeded.
	Problem string
	// Lost is true if the driver reports that the GPU has fallen off the bus.
	Lost bool
	// Needs is the recovery action that the driver requests, such as "a reset". It is empty if no action is needed.
	Needs string
	// Silent is true if the driver cannot report recovery actions. With such a driver, a health check cannot confirm
	// that an error is resolved.
	Silent bool
}

// Passed reports whether the check found no problem and no required recovery action.
func (c Check) Passed() bool { return c.Problem == "" && c.Needs == "" }

const (
	// checksToRecover is the number of consecutive checks that a GPU must pass to become usable again. The number
	// doubles with each repeated failure, up to about half an hour of checks.
	checksToRecover = 3
	maxFailures     = 8
	// checksToForget is the number of consecutive passed checks after which earlier failures are forgotten. At one
	// check every five seconds, this takes an hour.
	checksToForget = 720
	xidOffTheBus   = 79
)

// Record is the health history of a GPU or a MIG device.
type Record struct {
	Health
	cause    string // description of the last error, until the device is healthy again
	passed   int    // consecutive passed checks
	failures int    // number of times that the device became unhealthy
}

// NewRecord returns the record of a healthy GPU with no history.
func NewRecord() *Record { return &Record{Health: Health{State: Healthy}} }

// Fail records an XID error that the driver reported.
func (r *Record) Fail(xid uint64) {
	counted := map[uint64]int{xid: 1} // copied, because readers might still hold the old map
	for known, n := range r.Errors {
		counted[known] += n
	}
	r.XID, r.Errors = xid, counted
	r.Lost = r.Lost || xid == xidOffTheBus
	text, harmless := Explain(xid)
	switch {
	case !harmless:
		r.cause = text
		r.markUnhealthy(text)
	case r.Usable():
		r.State, r.Reason, r.cause = Suspect, text, text
	}
}

// RecordCheck updates the state with the result of a health check.
func (r *Record) RecordCheck(c Check) {
	if !c.Passed() {
		r.Lost = r.Lost || c.Lost
		r.markUnhealthy(c.explain(r.cause))
		return
	}
	r.passed++
	switch {
	case r.State == Unhealthy && c.Silent && r.cause != "":
	case r.State == Unhealthy:
		r.State, r.passed, r.Lost = Recovering, 1, false
	case r.State == Recovering && r.passed < checksToRecover<<(r.failures-1):
	default:
		r.State, r.Reason, r.cause = Healthy, "", ""
		if r.passed > checksToForget {
			r.failures = 0
		}
	}
}

func (r *Record) markUnhealthy(reason string) {
	if r.Usable() {
		r.failures = min(r.failures+1, maxFailures)
	}
	r.State, r.Reason, r.passed = Unhealthy, reason, 0
}

// explain returns the reason for a failed check, prefixed with the earlier error, if any.
func (c Check) explain(cause string) string {
	found := c.Problem
	if found == "" {
		found = "it needs " + c.Needs
	}
	if cause == "" {
		return found
	}
	return cause + "; " + found
}
