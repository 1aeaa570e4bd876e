package jobview

import (
	"fmt"
	"slices"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/job/bookkeeping"
)

// Evicted pods end in any order, and the operators see each any number of times. Once they have seen the end of all pods, a complete
// Job has failed if and only if one of the pods has succeeded.
func TestAJobIsIncompleteIfAnEvictedPodHasSucceeded(t *testing.T) {
	start := time.Unix(1_900_000_000, 0)
	rapid.Check(t, func(t *rapid.T) {
		job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{UID: "job"}}
		ends := rapid.SliceOfN(rapid.SampledFrom([]corev1.PodPhase{corev1.PodSucceeded, corev1.PodFailed}), 1, 4).Draw(t, "ends")
		if rapid.Bool().Draw(t, "indexed") {
			job.Spec.CompletionMode, job.Status.CompletedIndexes = new(batchv1.IndexedCompletion), "0-4"
		}
		phases := slices.Repeat([]corev1.PodPhase{corev1.PodRunning}, len(ends))
		see := func(i int) {
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{UID: types.UID(fmt.Sprint(i))}, Status: corev1.PodStatus{Phase: phases[i]}}
			pod.Annotations = map[string]string{batchv1.JobCompletionIndexAnnotation: fmt.Sprint(i)}
			eviction := &corev1.Event{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(start.Add(time.Duration(i) * time.Second))}}
			text, err := new(BatchJob.Of(job)).NoteEviction(pod, eviction)
			if err != nil {
				t.Fatal(err)
			}
			job.Annotations = map[string]string{bookkeeping.Incomplete: text}
		}
		phaseAt := func(after time.Duration) Phase {
			ended := job.DeepCopy()
			ended.Status.CompletionTime = new(metav1.NewTime(start.Add(after)))
			ended.Status.Conditions = []batchv1.JobCondition{{Type: batchv1.JobComplete, Status: corev1.ConditionTrue}}
			return new(BatchJob.Of(ended)).Phase()
		}
		if see(0); phaseAt(5*time.Second) != Failed || phaseAt(time.Hour) != Succeeded {
			t.Fatal("a stopping pod must fail only a job that ends with it")
		}
		for _, i := range rapid.SliceOf(rapid.IntRange(0, len(ends)-1)).Draw(t, "seen") {
			if rapid.Bool().Draw(t, "has ended") {
				phases[i] = ends[i]
			}
			see(i)
		}
		for _, i := range rapid.Permutation([]int{0, 1, 2, 3}[:len(ends)]).Draw(t, "order") {
			phases[i] = ends[i]
			see(i)
		}
		if x := BatchJob.Of(job).Indexes; x != nil {
			var failed, succeeded [][2]int
			for i, end := range slices.Concat(ends, slices.Repeat([]corev1.PodPhase{""}, 5-len(ends))) {
				if end == corev1.PodSucceeded {
					failed = append(failed, [2]int{i, i})
				} else {
					succeeded = append(succeeded, [2]int{i, i})
				}
			}
			if x.FailedOnes != formatIndexes(failed) || x.Failed != len(failed) || x.Succeeded != len(succeeded) {
				t.Fatalf("got %+v, want the failed indexes %v", x, failed)
			}
		}
		for _, after := range []time.Duration{5 * time.Second, time.Hour} {
			if got := phaseAt(after); got == Failed != slices.Contains(ends, corev1.PodSucceeded) {
				t.Fatalf("a job that ends after %s is %s", after, got)
			}
		}
	})
}

func TestAJobDoesNotDependOnIndexesThatItsSuccessPolicyOmits(t *testing.T) {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{batchv1.JobCompletionIndexAnnotation: "3"}}}
	for rules, want := range map[string]bool{
		`{succeededIndexes: "0,4-5"}`: false, `{succeededIndexes: "0"}, {succeededIndexes: "2-3"}`: true, `{succeededCount: 1}`: true,
	} {
		if got := new(BatchJob.Stored(manifestOf(t, BatchJob, "spec: {successPolicy: {rules: ["+rules+"]}}"))).DependsOn(pod); got != want {
			t.Errorf("%s: got %t", rules, got)
		}
	}
}

func TestAnEvictionFailsAJobBeforeTheOperatorsRecordIt(t *testing.T) {
	job := BatchJob.Stored(manifestOf(t, BatchJob, `spec: {}, status: {conditions: [{type: Complete, status: "True"}]}`))
	pod := corev1.Pod{ObjectMeta: metav1.ObjectMeta{UID: "pod"}, Status: corev1.PodStatus{Phase: corev1.PodSucceeded}}
	pod.Spec.Volumes = []corev1.Volume{{VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{SizeLimit: &resource.Quantity{}}}}}
	for source, want := range map[string]Phase{"kubelet": Failed, "descheduler": Succeeded} {
		seen := Observed{Pods: BatchJob.InspectAll([]corev1.Pod{pod}), Warnings: Warnings{}}
		seen.Warnings.Note(&corev1.Event{
			InvolvedObject: corev1.ObjectReference{UID: "pod"}, Type: corev1.EventTypeWarning, Reason: "Evicted",
			Source: corev1.EventSource{Component: source},
		})
		if s := job.Status(seen); s.State != want {
			t.Errorf("evicted by the %s: got %+v", source, s)
		}
	}
}
