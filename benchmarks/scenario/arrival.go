package scenario

import "time"

// Arrival is a gang that is submitted at a fixed time in a Contention or Trace scenario.
type Arrival struct {
	// At is the submission time, relative to the start of the scenario.
	At   time.Duration
	Name string
	// Size is the number of pods, and GPUs is the number of GPUs per pod.
	Size, GPUs int
	// Runs is the actual run time of the pods. Says is the expected run time that the gang reports to the scheduler, or
	// zero if the gang reports no run time.
	Runs, Says time.Duration
	// Tenant selects the queue that the gang is charged to. If it is empty, the shared queue is used.
	Tenant string
	// Pool is the node pool that the pods need, if any.
	Pool string
	// Priority is the name of the gang's PriorityClass, if any.
	Priority string
	// Awaited is true if the scenario measures how long this gang waits to start.
	Awaited bool
}

// Arrivals returns the gangs of a Contention or Trace scenario in submission order. Other scenarios have none.
func (s Scenario) Arrivals() []Arrival {
	if s.Mode == Trace {
		return s.replay()
	}
	return s.contending()
}
