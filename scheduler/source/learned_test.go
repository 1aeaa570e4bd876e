package source

import (
	"reflect"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/scheduler/booking"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/learned"
)

func TestLearnedRunTimesArePostedAtStart(t *testing.T) {
	want := core.RunsLearned{At: time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC), Runs: []booking.Runs{{Seconds: []int64{600}}}}
	for name, damage := range map[string]func(*v1.ConfigMap){
		"": func(*v1.ConfigMap) {}, "unless it is damaged": func(m *v1.ConfigMap) { m.BinaryData[learned.Key] = []byte("?") },
	} {
		t.Run(name, func(t *testing.T) {
			stored := &v1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: learnedIn.Namespace, Name: learnedIn.Name}}
			if err := learned.Store(stored, want); err != nil {
				t.Fatal(err)
			}
			damage(stored)
			b := newBench(t, time.Hour, []runtime.Object{stored}, nil)
			b.await("synced")
			b.mu.Lock()
			defer b.mu.Unlock()
			got, posted := b.posted[0].(core.RunsLearned)
			if posted != (name == "") || posted && !reflect.DeepEqual(got, want) {
				t.Errorf("posted: %t, %+v", posted, got)
			}
		})
	}
}

func TestHoldsArePostedBeforeAnyJobHasEnded(t *testing.T) {
	want := core.RunsLearned{Holds: []core.StoredHold{{Gang: "podgroup/default/large", Nodes: []string{"n1"}}}}
	stored := &v1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: learnedIn.Namespace, Name: learnedIn.Name}}
	if err := learned.Store(stored, want); err != nil {
		t.Fatal(err)
	}
	b := newBench(t, time.Hour, []runtime.Object{stored}, nil)
	b.await("synced")
	b.mu.Lock()
	defer b.mu.Unlock()
	if got := b.posted[0]; !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
