package lifecycle

import (
	"encoding/json"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

// The test simulates a job whose deadline Kubernetes counts from the job's start time, under arbitrary changes to the
// job. The job must end exactly when its first pod has run for the time limit, and never while it is queued.
func TestATimeLimitCountsFromTheFirstPod(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		start := time.Unix(1_900_000_000, 0)
		job := &metav1.ObjectMeta{UID: "1", Annotations: map[string]string{v1alpha1.TimeLimitAnnotation: "10s"}}
		var now jobview.Run
		var first time.Time
		look := func() {
			step, err := nextLimit(job, now, func() (time.Time, error) { return first, nil })
			if err != nil {
				t.Fatal(err)
			}
			if !step.change {
				return
			}
			now.Deadline = nil
			delete(job.Annotations, v1alpha1.TimeLimitStateAnnotation)
			if step.state != nil {
				text, err := json.Marshal(step.state)
				if err != nil {
					t.Fatal(err)
				}
				now.Deadline, job.Annotations[v1alpha1.TimeLimitStateAnnotation] = new(step.state.Deadline), string(text)
			}
		}
		for at := range rapid.IntRange(10, 60).Draw(t, "seconds") {
			clock := start.Add(time.Duration(at) * time.Second)
			switch rapid.SampledFrom([]string{"", "", "", "resume", "run", "suspend"}).Draw(t, "event") {
			case "resume":
				if now.Since.IsZero() || now.Suspended {
					now.Suspended, now.Begun, now.Since = false, false, clock
				}
			case "run":
				if !now.Since.IsZero() && !now.Suspended && !now.Begun {
					now.Begun, first = true, clock
				}
			case "suspend":
				now.Suspended = true
			}
			look()
			ends := now.Deadline != nil && !now.Suspended && !clock.Before(now.Since.Add(time.Duration(*now.Deadline)*time.Second))
			due := now.Begun && !now.Suspended && !clock.Before(first.Add(10*time.Second))
			if ends != due {
				t.Fatalf("after %d s: ended: %t, due: %t; %+v, first pod at %s", at, ends, due, now, first)
			}
			if ends {
				return
			}
		}
	})
}

func TestACopyOfAJobLosesTheInheritedDeadline(t *testing.T) {
	job := &metav1.ObjectMeta{UID: "2", Annotations: map[string]string{
		v1alpha1.TimeLimitAnnotation: "1h", v1alpha1.TimeLimitStateAnnotation: `{"job": "1", "deadline": 12}`,
	}}
	waiting := jobview.Run{Since: time.Unix(1, 0), Deadline: ptr.To[int64](12)}
	if step, err := nextLimit(job, waiting, nil); err != nil || !step.change || step.state != nil {
		t.Errorf("got %+v, %v, want the deadline removed", step, err)
	}
}

func TestUserDeadlineIsPreserved(t *testing.T) {
	job := &metav1.ObjectMeta{UID: "1", Annotations: map[string]string{v1alpha1.TimeLimitAnnotation: "10s"}}
	runs := jobview.Run{Begun: true, Since: time.Unix(1, 0), Deadline: ptr.To[int64](5)}
	began := func() (time.Time, error) { return time.Unix(3, 0), nil }
	if step, err := nextLimit(job, runs, began); err != nil || step.change {
		t.Errorf("got state %+v, %v", step.state, err)
	}
	runs.Deadline = nil
	if step, err := nextLimit(job, runs, began); err != nil || !step.change || step.state.Deadline != 12 {
		t.Errorf("a limit of 10 s after 2 s of waiting is %+v, %v", step.state, err)
	}
	job.Annotations[v1alpha1.TimeLimitAnnotation] = "soon"
	if step, err := nextLimit(job, runs, began); err != nil || step.change || step.problem == "" {
		t.Errorf("invalid limit: got %+v, %v", step, err)
	}
}
