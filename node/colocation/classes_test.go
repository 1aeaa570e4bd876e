package colocation

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/node/colocation/cgroup"
	"muster.sh/muster/node/colocation/guard"
)

func TestIdleSchedulingNeverRaisesTheReportedRequest(t *testing.T) {
	recent := corev1.PodStatus{Phase: corev1.PodRunning, Resources: &corev1.ResourceRequirements{}}
	old, starting := corev1.PodStatus{Phase: corev1.PodRunning}, corev1.PodStatus{Phase: corev1.PodPending}
	for _, c := range []struct {
		name, cpu             string
		v2, clamps            bool
		status                corev1.PodStatus
		wantIdle, wantProblem bool
	}{
		{"cgroup v1 with a request", "3m", false, true, recent, true, false},
		{"cgroup v1 without a request", "0", false, true, recent, false, true},
		{"cgroup v1 with an old kubelet", "0", false, true, old, true, false},
		{"cgroup v2 with a recent kernel", "0", true, true, recent, true, false},
		{"cgroup v2 with an old kernel", "1", true, false, recent, false, true},
		{"an old kernel with an old kubelet", "1", true, false, old, true, false},
		{"an old kernel before the first status", "1", true, false, starting, false, false},
	} {
		fs := cgroup.Open(t.TempDir())
		fs.V2, fs.ClampsWeight = c.v2, c.clamps
		if err := os.MkdirAll(fs.Path("/kubepods", "cpu.idle"), 0o700); err != nil {
			t.Fatal(err)
		}
		requests := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(c.cpu)}
		object := &corev1.Pod{Status: c.status}
		object.Spec.Containers = []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: requests}}}
		p := newPlan(fs, []*pod{{Pod: object, class: v1alpha1.ClassBatch, cgroup: "/kubepods/a", requests: requests}}, guard.Decision{})
		isIdle := slices.ContainsFunc(p.settings, func(s cgroup.Setting) bool { return filepath.Base(s.Path) == "cpu.idle" })
		if problem := p.problems["cpu.idle"]; len(p.settings) != 1 || isIdle != c.wantIdle || (problem != nil) != c.wantProblem {
			t.Errorf("%s: got %+v and the problem %v", c.name, p.settings, problem)
		}
	}
}
