package localcluster

import (
	"errors"
	"slices"
)

// prePullConfig returns the part of the configuration that is the same for the scheduler and the operators.
func (s *Spec) prePullConfig() string {
	if !s.PrePull {
		return ""
	}
	return "prePull: {enabled: true}"
}

func (s *Spec) validatePrePull() error {
	hasMuster := slices.ContainsFunc(s.Schedulers, func(scheduler SchedulerSpec) bool { return scheduler.Program == musterProgram })
	if s.PrePull && (s.Nodes == 0 || s.Operators == nil || !hasMuster) {
		return errors.New("pre-pull: needs real nodes, Muster's scheduler and the operators")
	}
	return nil
}
