package source

import (
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
)

func TestLentCapacityEndsWhenItsLastReportExpires(t *testing.T) {
	c, meta := newCollector(settings{lending: true}), metav1.ObjectMeta{Name: "n1"}
	c.setNode(&v1.Node{ObjectMeta: meta})
	c.emitting, c.now = true, time.Unix(1e9, 0)
	for _, lifetime := range []time.Duration{time.Minute, time.Hour} {
		c.setLender("n1", &v1alpha1.ColocationState{ObjectMeta: meta, ExpiresAt: metav1.NewTime(c.now.Add(lifetime)), LentMilliCPU: 500})
	}
	events, tasks := c.take()
	if len(events) != 1 || events[0].(core.NodeSet).Node.Allocatable.Get(resource.LentCPU) != 500 {
		t.Fatalf("a report and its renewal cause %+v", events)
	}
	first, renewed := tasks[0].(expireLender), tasks[1].(expireLender)
	if c.lenderExpired(first.state); len(c.events) > 0 || first.after != time.Minute || renewed.after != maxReportLifetime {
		t.Fatalf("got the events %+v and the tasks %+v", c.events, tasks)
	}
	if c.lenderExpired(renewed.state); len(c.events) != 1 || c.events[0].(core.NodeSet).Node.Allocatable.HasLent() {
		t.Errorf("an expired report causes %+v", c.events)
	}
}
