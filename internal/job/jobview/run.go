package jobview

import (
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/job/after"
)

// Run is the progress of a job's current run. Muster's operators use a Run to enforce muster.sh/after and the time
// limits.
type Run struct {
	// Suspended reports whether the spec suspends the job.
	Suspended bool
	// Taken reports whether the job is so far into its start that muster.sh/after can no longer make the job wait for
	// other jobs.
	Taken bool
	// Begun reports whether any pod of the job has run.
	Begun bool
	// Starting reports whether some pod of the job may not have started yet. The field is always false for Spark, whose
	// operator has its own start timeout.
	Starting bool
	// InQueue reports whether the default settings of a queue can apply to the job.
	InQueue bool
	// Since is when the job was started or resumed, or zero.
	Since time.Time
	// Deadline is the value of the field Kind.Deadline. It is nil for external kinds, where Muster does not set the field.
	Deadline *int64
}

// RunOf returns the current run of an object of the kind's Go type.
func (k *Kind) RunOf(o client.Object) Run {
	if k.run == nil {
		return Run{}
	}
	return k.run(o)
}

// Managed lists the kinds whose jobs can wait for each other, and can have time limits and notifications.
var Managed = slices.DeleteFunc(slices.Clone(Jobs), func(k *Kind) bool { return k.run == nil || !k.CanSuspend() })

// Awaitable holds the kind prefixes that muster.sh/after accepts.
var Awaitable = func() after.Kinds {
	kinds := after.Kinds{}
	for _, k := range slices.Concat(Managed, Schedules) {
		for _, prefix := range append([]string{k.Name, strings.ToLower(k.API), k.Resource().Resource}, k.Aliases...) {
			kinds[prefix] = k.Name
		}
	}
	return kinds
}()
