package effects

import (
	"context"
	"fmt"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// planExecutors makes the gang app need its executors' images on the given nodes, which have the given free pod slots.
func (b *bench) planExecutors(freePods map[string]int64) {
	b.cfg.ExpectedPod = func(gang.ID, string) *v1.Pod {
		return &v1.Pod{Spec: v1.PodSpec{
			ImagePullSecrets: []v1.LocalObjectReference{{Name: "key"}},
			InitContainers:   []v1.Container{{Image: "init"}},
			Containers:       []v1.Container{{Image: "spark"}, {Image: "spark"}, {Image: "local", ImagePullPolicy: v1.PullNever}},
		}}
	}
	b.cfg.ImageNeeds = func(context.Context) ([]core.ImageNeed, error) {
		if freePods == nil {
			return nil, nil
		}
		return []core.ImageNeed{{Gang: app, Owner: driver, Roles: map[string]*core.RoleNeed{"executor": {FreePods: freePods}}}}, nil
	}
}

// wantImagePull runs one round, and checks the stored ImagePull.
func (b *bench) wantImagePull(want string) {
	b.t.Helper()
	if err := b.imagePulls.round(b.t.Context()); err != nil {
		b.t.Fatal(err)
	}
	stored, err := b.imagePulls.list(b.t.Context())
	if err != nil {
		b.t.Fatal(err)
	}
	got := "none"
	if pull := stored[app]; pull != nil {
		got = ""
		for _, g := range pull.Spec.Groups {
			got += fmt.Sprint(g.Images, g.ImagePullSecrets, g.Nodes)
		}
	}
	if got != want {
		b.t.Fatalf("got the ImagePull %q, want %q", got, want)
	}
}

func TestImagePullFollowsStablePlans(t *testing.T) {
	b := newBench(t)
	b.planExecutors(map[string]int64{"a": 10, "brief": 50, "crowded": 9})
	b.wantImagePull("none")
	b.planExecutors(map[string]int64{"a": 10, "b": 50, "crowded": 9})
	b.wantImagePull("[init spark] [{key}] [a]")
	b.planExecutors(map[string]int64{"a": 9, "b": 50, "crowded": 9}) // The pre-pull pod runs on a.
	b.wantImagePull("[init spark] [{key}] [a b]")
	b.dynamic.ClearActions()
	b.wantImagePull("[init spark] [{key}] [a b]")
	for _, action := range b.dynamic.Actions() {
		if action.GetVerb() != "list" {
			t.Errorf("an unchanged need caused the request %v", action)
		}
	}
}

func TestNewLeaderDeletesImagePullAfterItsPullsFinish(t *testing.T) {
	b := newBench(t)
	b.planExecutors(map[string]int64{"a": 50})
	b.wantImagePull("none")
	b.wantImagePull("[init spark] [{key}] [a]")
	report := func(pulling int64) {
		pull := &b.list(v1alpha1.ImagePullResource)[0]
		pull.Object["status"] = map[string]any{"pulling": pulling}
		if _, err := b.dynamic.Resource(v1alpha1.ImagePullResource).Namespace("team").Update(t.Context(), pull, metav1.UpdateOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	report(1)
	b.imagePulls = &imagePulls{Config: &b.cfg}
	b.planExecutors(nil)
	b.wantImagePull("")
	b.wantImagePull("")
	if status := b.ImagePullStatus(app); status == nil || status.Pulling != 1 {
		t.Errorf("got the status %+v", status)
	}
	report(0)
	b.wantImagePull("none")
}
