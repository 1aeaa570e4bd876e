package source

import (
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/scheduler/gang"
)

func TestANodeCanReportOnlyItsOwnMembers(t *testing.T) {
	for name, row := range map[string]struct {
		requests, node, scheduler string
		want                      nodeeviction.Reason
	}{
		"its own member":             {`{"p":"GPULost"}`, "n1", "muster", nodeeviction.GPULost},
		"a pod of another node":      {`{"p":"GPULost"}`, "n2", "muster", ""},
		"a pod of another scheduler": {`{"p":"GPULost"}`, "n1", "other", ""},
		"an exceeded share":          {`{"p":"GPUShareExceeded:2/1"}`, "n1", "muster", nodeeviction.ShareExceeded(2<<20, 1<<20)},
		"invalid sizes":              {`{"p":"GPUShareExceeded:x"}`, "n1", "muster", ""},
		"an unknown pod":             {`{"q":"GPULost"}`, "n1", "muster", ""},
		"an unknown reason":          {`{"p":"Other"}`, "n1", "muster", ""},
		"invalid JSON":               {`{"p"`, "n1", "muster", ""},
	} {
		c := newCollector(settings{schedulerNames: []string{"muster"}})
		c.replay = nil
		c.setNode(&v1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1", Annotations: map[string]string{nodeeviction.Annotation: row.requests}}})
		c.setPod(&v1.Pod{
			ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "p", UID: "p", Labels: map[string]string{v1alpha1.QueueLabel: "default"}},
			Spec:       v1.PodSpec{NodeName: row.node, SchedulerName: row.scheduler},
		})
		if got := (&Source{collector: c}).NodeEvictions(); got["p"] != row.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

// Package gang cannot import the key of the taint.
func TestVerdictsDescribeTheQuarantineTaint(t *testing.T) {
	if got := gang.Tainted(gang.Taint{Key: nodequarantine.Key}).Describe(); !strings.HasPrefix(got, "quarantined") {
		t.Errorf("got %q", got)
	}
}
