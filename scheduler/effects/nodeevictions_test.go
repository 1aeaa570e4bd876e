package effects

import (
	"errors"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	"k8s.io/utils/clock"
)

func TestAGangIsMarkedBeforeItIsDeletedAndTheReportedPodIsLast(t *testing.T) {
	all := []string{"patch", "patch", "delete peer", "delete lost"}
	for failing, want := range map[string][]string{"": all, "patch": all[:2], "delete peer": all[:3]} {
		var got []string
		client := fake.NewClientset()
		writes := make(chan string, 2*len(all))
		client.PrependReactor("*", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
			write := a.GetVerb()
			if d, ok := a.(clienttesting.DeleteAction); ok {
				write += " " + d.GetName()
			}
			if writes <- write; write == failing {
				return true, nil, errors.New("unavailable")
			}
			return true, nil, nil
		})
		e := &Effects{cfg: Config{Client: client, Clock: clock.RealClock{}}}
		e.evictions = &evictions{cfg: &e.cfg}
		lost, peer := &v1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "lost"}}, &v1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "peer"}}
		e.evictWithDependents(t.Context(), lost, []*v1.Pod{peer}, "test")
		for len(writes) > 0 {
			got = append(got, <-writes)
		}
		if !slices.Equal(got, want) {
			t.Errorf("if %q fails, the writes are %q, want %q", failing, got, want)
		}
	}
}
