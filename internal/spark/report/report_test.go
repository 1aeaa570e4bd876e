package report

import (
	"cmp"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/spark/sparkconf"
)

func TestOnlyTheUncaughtExceptionIsBlamed(t *testing.T) {
	const main, aborted = "Exception in thread \"main\" ", "org.apache.spark.SparkException: Job aborted due to stage failure: "
	record := Record{Losses: []Loss{{Evicted, []int{1}}, {OutOfContainer, []int{2}}}}
	driver := &corev1.Pod{
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: sparkconf.DriverContainer}}},
		Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{
			{Name: sparkconf.DriverContainer, State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}},
		}},
	}
	for log, want := range map[string]Failure{
		main + aborted + "ExecutorLostFailure":                                  {"executor", OutOfContainer},
		main + aborted + "java.lang.OutOfMemoryError: Java heap space":          {"executor", OutOfHeap},
		main + aborted + "Python worker exited unexpectedly (crashed)":          {"executor", PythonWorkerCrashed},
		main + "java.io.IOException: No space left on device":                   {"driver", DiskFull},
		aborted + "ExecutorLostFailure\n" + main + "java.lang.RuntimeException": {},
		"": {},
	} {
		if got := record.Diagnose(driver, log); got != want {
			t.Errorf("%q: got %v, want %v", log, got, want)
		}
	}
}

func TestEachLostExecutorCountsOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		record, want := Record{}, map[int]Fault{}
		for range 20 {
			id, fault := rapid.IntRange(1, 5).Draw(t, "id"), rapid.SampledFrom([]Fault{Crashed, DiskFull, Evicted}).Draw(t, "fault")
			if record.NoteLoss(id, fault); cmp.Or(want[id], Crashed) == Crashed {
				want[id] = fault
			}
		}
		for _, loss := range record.Losses {
			for _, id := range loss.Executors {
				if want[id] != loss.Fault {
					t.Fatalf("executor %d: got %s, want %q", id, loss.Fault, want[id])
				}
				delete(want, id)
			}
		}
		if len(want) > 0 {
			t.Fatalf("%v are missing", want)
		}
	})
}

// stored is the format that later releases must read.
const stored = `{"job":"uid","submission":"run","scheduled":"2030-01-01T00:01:00Z","started":"2030-01-01T00:01:10Z",` +
	`"sample":{"at":"2030-01-01T00:05:00Z","stages":[{"id":1,"name":"save","seconds":70,"tasks":8,"medianTaskSeconds":1,"longestTaskSeconds":67}]},` +
	`"losses":[{"fault":"Evicted","executors":[1,2]}],"memory":{"executor":{"heapMiB":2048,"overheadMiB":768}},"raises":1,"raisedAfter":"earlier"}`

func annotated(text string) *v1beta2.SparkApplication {
	began := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	return &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{UID: "uid", Annotations: map[string]string{bookkeeping.RunReport: text}},
		Status: v1beta2.SparkApplicationStatus{
			SubmissionID: "run", LastSubmissionAttemptTime: metav1.NewTime(began), TerminationTime: metav1.NewTime(began.Add(6 * time.Minute)),
		},
	}
}

func TestAStoredRecordDescribesOnlyItsOwnRun(t *testing.T) {
	app := annotated(stored)
	if record := Read(app); record.Annotation() != stored {
		t.Errorf("the record became %s", record.Annotation())
	}
	run := Of(app, time.Now())
	if run.QueuedSeconds != 60 || run.StartingSeconds != 10 || run.RunningSeconds != 290 || run.LostExecutors[Evicted] != 2 ||
		len(run.Findings) != 3 || !strings.Contains(run.Incomplete, "1m0s") {
		t.Errorf("got %+v", run)
	}
	if app.Status.SubmissionID = "next"; len(Read(app).Losses) > 0 || Read(app).Raises != 1 {
		t.Errorf("the next run has %+v", Read(app))
	}
	if app.UID = "copy"; Of(app, time.Now()) != nil {
		t.Error("a copy of the application has a report")
	}
}

func FuzzRecord(f *testing.F) {
	f.Add(stored)
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := json.Marshal(Of(annotated(text), time.Now())); err != nil || !strings.HasSuffix(text, UncaughtException(text)) {
			t.Errorf("got the error %v and the exception %q", err, UncaughtException(text))
		}
	})
}
