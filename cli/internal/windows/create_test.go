package windows

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/output"
)

func TestTheStartIsATimeOrADelay(t *testing.T) {
	now := time.Date(2030, 1, 30, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]string{
		"now": "2030-01-30T12:00:00Z", "1d 2h": "2030-01-31T14:00:00Z", "2030-01-31 08:00": "2030-01-31T07:00:00Z",
		"2030-01-31T08:00:00-05:00": "2030-01-31T13:00:00Z", "2030-07-01": "2030-06-30T22:00:00Z",
		"2029-01-31 08:00": "has passed", "08:00": "invalid --start", "1M": "invalid --start", "tomorrow": "invalid --start",
	} {
		at, err := parseStart(text, "Europe/Paris", now)
		got := at.UTC().Format(time.RFC3339)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}
}

func TestADurationNeedsAUnit(t *testing.T) {
	r := &creation{}
	r.window.Spec.Duration = "90"
	if err := r.complete(&cobra.Command{}, []string{"node-1"}); err == nil || !strings.Contains(err.Error(), `"90" has no unit`) {
		t.Errorf("got %v", err)
	}
}

func TestARepeatedCommandWaitsForItsWindow(t *testing.T) {
	created := time.Date(2020, 1, 30, 12, 0, 0, 0, time.UTC)
	for name, test := range map[string]struct {
		change  func(*creation, *v1alpha1.NodeWindow)
		resumes bool
	}{
		"the same command":    {func(*creation, *v1alpha1.NodeWindow) {}, true},
		"the same name":       {func(r *creation, old *v1alpha1.NodeWindow) { r.window.Name = old.Name }, true},
		"the same delay":      {func(r *creation, _ *v1alpha1.NodeWindow) { r.start = "2h" }, true},
		"a start that passed": {func(r *creation, _ *v1alpha1.NodeWindow) { r.start = "2020-01-30 14:00" }, true},
		"another start":       {func(r *creation, _ *v1alpha1.NodeWindow) { r.start = "now" }, false},
		"another name":        {func(r *creation, _ *v1alpha1.NodeWindow) { r.window.Name = "other" }, false},
		"another duration":    {func(r *creation, _ *v1alpha1.NodeWindow) { r.window.Spec.Duration = "1h" }, false},
		"other nodes":         {func(r *creation, _ *v1alpha1.NodeWindow) { r.window.Spec.Nodes = []string{"a"} }, false},
		"no --wait":           {func(r *creation, _ *v1alpha1.NodeWindow) { r.wait = false }, false},
		"a reservation":       {func(_ *creation, old *v1alpha1.NodeWindow) { old.Spec.Queues = []string{"team"} }, false},
		"a window that ended": {func(_ *creation, old *v1alpha1.NodeWindow) { old.Status.State = "Ended" }, false},
	} {
		old := &v1alpha1.NodeWindow{
			ObjectMeta: metav1.ObjectMeta{Name: "drain-x7k2p", GenerateName: "drain-", CreationTimestamp: metav1.NewTime(created)},
			Spec:       v1alpha1.NodeWindowSpec{Nodes: []string{"a", "b"}, Start: &metav1.Time{Time: created.Add(2*time.Hour - time.Second)}},
		}
		r := &creation{wait: true}
		r.window.GenerateName, r.window.Spec.Nodes = "drain-", []string{"b", "a"}
		test.change(r, old)
		if got := r.findEarlier(t.Context(), newCluster(t).WithObjects(old).Build()); (got != nil) != test.resumes {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestAWaitListsThePodsThatRemain(t *testing.T) {
	dns := outcome{Occupant: explainv1.Occupant{Namespace: "kube-system", Fate: fateOutside}, name: "deployment/coredns"}
	got := strings.Join(describeEmpty(output.Terminal{}, []outcome{dns}), "\n")
	if strings.Contains(got, "are free") || !strings.Contains(got, "deployment/coredns") || !strings.Contains(got, "kubectl drain") {
		t.Errorf("got %s", got)
	}
}
