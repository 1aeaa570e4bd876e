package source

import (
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/scheduler/core"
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

func TestAGangRestartsOnlyIfItNeedsTheLostPod(t *testing.T) {
	for name, row := range map[string]struct {
		gang            gang.Gang
		owner, requests string
		want            int
	}{
		"all pods are required": {gang.Gang{MinMember: 3}, "Job", "", 2},
		"the role is required":  {gang.Gang{Roles: []gang.Role{{Name: "a", Min: 1}}}, "TFJob", "", 2},
		"an elastic member":     {gang.Gang{MinMember: 2}, "Job", "", 0},
		"two losses":            {gang.Gang{MinMember: 2}, "Job", `{"b":"GPULost"}`, 2},
		"the policy continue":   {gang.Gang{MinMember: 3, BelowMinimum: gang.BelowMinimum{Policy: gang.Continue}}, "Job", "", 0},
		"a service":             {gang.Gang{MinMember: 3, RunsForever: true}, "ReplicaSet", "", 0},
		"Ray":                   {gang.Gang{MinMember: 3}, "RayCluster", "", 0},
		"no controller":         {gang.Gang{MinMember: 3}, "", "", 0},
	} {
		c := newCollector(settings{schedulerNames: []string{"muster"}})
		c.nodes["n1"] = &v1.Node{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{nodeeviction.Annotation: row.requests}}}
		for _, uid := range []types.UID{"a", "b", "c"} {
			c.pods[uid] = &pod{gang: "g", role: string(uid), obj: &v1.Pod{
				ObjectMeta: metav1.ObjectMeta{
					UID: uid, Labels: map[string]string{v1alpha1.QueueLabel: "default"},
					OwnerReferences: []metav1.OwnerReference{{Kind: row.owner, Controller: new(row.owner != "")}},
				},
				Spec: v1.PodSpec{NodeName: "n1", SchedulerName: "muster"},
			}}
		}
		c.groups["g"] = &group{members: c.pods, emitted: core.GangSet{Gang: row.gang}}
		if got := len((&Source{collector: c}).Dependents("a")); got != row.want {
			t.Errorf("%s: got %d dependents, want %d", name, got, row.want)
		}
	}
}
