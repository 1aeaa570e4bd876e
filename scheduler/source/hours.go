package source

import (
	"context"
	"maps"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"muster.sh/muster/internal/kube/gpuhours"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// hoursInterval is how often the GPU hours are read. A watch would need the permission to list ConfigMaps.
const hoursInterval = 10 * time.Second

// followHours reads the GPU hours now, and then periodically until ctx ends.
func (s *Source) followHours(ctx context.Context) {
	s.readHours(ctx)
	s.routines.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-s.cfg.Clock.After(hoursInterval):
				s.readHours(ctx)
			}
		}
	})
}

// readHours reads the GPU hours of this month, if a queue has a budget.
func (s *Source) readHours(ctx context.Context) {
	var isNeeded bool
	if s.step(func(c *collector) { isNeeded = len(c.withBudget) > 0 }); !isNeeded {
		return
	}
	stored, err := s.cfg.Client.CoreV1().ConfigMaps(s.cfg.LearnedIn.Namespace).Get(ctx, gpuhours.ConfigMap, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		s.step((*collector).lackHours)
		return
	}
	var hours map[string]float64
	if err == nil {
		hours, err = gpuhours.Read(stored.Data, s.cfg.Clock.Now())
	}
	if err != nil {
		klog.FromContext(ctx).Error(err, "Cannot read the GPU hours of the queues; budgets use earlier figures")
		return
	}
	s.step(func(c *collector) { c.setHours(hours) })
}

func (c *collector) setHours(hours map[string]float64) {
	if !maps.Equal(c.hours, hours) {
		c.hours = hours
		c.emit(core.HoursSpent{ByQueue: hours})
	}
}

// lackHours reports that nothing measures the usage of the queues that have a budget.
func (c *collector) lackHours() {
	const unmeasured = "the budget has no effect, because nothing measures the GPU hours: set api.enabled and api.database.enabled"
	c.setHours(nil)
	for _, name := range ordered.Keys(c.withBudget) {
		if b := c.withBudget[name]; !b.isWarned {
			b.isWarned = true
			c.notice(b.queue, "", []string{unmeasured})
		}
	}
}

// budgeted is a queue with a budget.
type budgeted struct {
	queue    gang.Object
	isWarned bool
}
