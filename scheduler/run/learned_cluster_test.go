package run

import (
	"context"
	"fmt"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/scheduler/learned"
)

// Learned run times are stored once a minute.
func TestARestartedSchedulerKnowsHowLongGangsRun(t *testing.T) {
	slowtest.Skip(t)
	s := newStage(t, 1, "cpu=4,memory=16Gi")
	first := s.schedule(nil)
	for i := range 2 {
		name := fmt.Sprint("run-", i)
		s.podGroup(name, 1)
		s.pod(name, name, "1")
		pods := s.client.CoreV1().Pods("default")
		s.await(name+" runs", func() bool {
			p, err := pods.Get(s.ctx, name, metav1.GetOptions{})
			return err == nil && p.Status.Phase == v1.PodRunning
		})
		succeed := []byte(`{"status": {"phase": "Succeeded"}}`)
		if _, err := pods.Patch(s.ctx, name, types.MergePatchType, succeed, metav1.PatchOptions{}, "status"); err != nil {
			t.Fatal(err)
		}
	}
	const name = "muster-scheduler-runtimes"
	if err := wait.PollUntilContextTimeout(s.ctx, time.Second, 3*patienceOfTests, true, func(context.Context) (bool, error) {
		stored, err := s.client.CoreV1().ConfigMaps("kube-system").Get(s.ctx, name, metav1.GetOptions{})
		if err != nil {
			return false, nil //nolint:nilerr // it is not there yet
		}
		e, err := learned.Read(stored)
		return err == nil && len(e.Runs[len(e.Runs)-1].Seconds) == 2, err
	}); err != nil {
		t.Fatalf("two runs are not stored: %v", err)
	}
	if err := first.stop(); err != nil {
		t.Fatal(err)
	}
	second := s.schedule(nil)
	s.podGroup("next", 1)
	s.pod("next", "next", "1")
	s.await("the next one runs", func() bool { return len(s.bound()) == 3 })
	if err := second.stop(); err != nil {
		t.Fatal(err)
	}
	if o, _, err := replayFile(second.journal, nil); err != nil || o.Events["RunsLearned"] != 1 {
		t.Errorf("the next scheduler recorded %+v: %v", o, err)
	}
}
