package jobview_test

import (
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/jobview"
)

func TestEventsOfOtherWorkloadsAreLeftOut(t *testing.T) {
	at := func(minute int) metav1.Time { return metav1.NewTime(time.Date(2030, 1, 1, 0, minute, 0, 0, time.UTC)) }
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Name: "sweep", UID: "job", CreationTimestamp: at(10)}}
	view := jobview.BatchJob.Of(job)
	m := view.EventMatcher(time.Time{})
	for pod, owner := range map[types.UID]types.UID{"pod": "job", "left-over pod": "earlier job"} {
		m.AddPod(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			UID: pod, CreationTimestamp: at(10), OwnerReferences: []metav1.OwnerReference{{Kind: "Job", Name: "sweep", UID: owner}},
		}})
	}
	events := []struct {
		uid        types.UID
		kind, name string
		minute     int
		want       bool
	}{
		{"job", "Job", "sweep", 10, true},
		{"pod", "Pod", "sweep-bcdfg", 10, true},
		{"deleted pod", "Pod", "sweep-0-x2x4z", 11, true},
		{"earlier job", "Job", "sweep", 11, false},
		{"left-over pod", "Pod", "sweep-hjklm", 11, false},
		{"earlier pod", "Pod", "sweep-npqrs", 11, false},
		{"earlier pod", "Pod", "sweep-npqrs", 5, false},
		{"sibling's pod", "Pod", "sweep-1-tvwxz", 12, false},
		{"sibling", "Job", "sweep-1", 12, false},
		{"unrelated pod", "Pod", "sweep-debug", 12, false},
	}
	candidate := make([]bool, len(events))
	for i, e := range events {
		about := corev1.ObjectReference{UID: e.uid, Kind: e.kind, Name: e.name}
		candidate[i] = m.Observe(&corev1.Event{InvolvedObject: about, FirstTimestamp: at(e.minute)})
	}
	for i, e := range events {
		if got := candidate[i] && m.Belongs(e.uid); got != e.want {
			t.Errorf("the event of the %s at minute %d: got %t, want %t", e.uid, e.minute, got, e.want)
		}
	}
}
