package plan

import (
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/kube/nodeeviction"
	"muster.sh/muster/internal/notebook/notebookpod"
)

var now = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

func at(ago time.Duration) metav1.Time { return metav1.Time{Time: now.Add(-ago)} }

func podIn(phase corev1.PodPhase, conditions ...corev1.PodCondition) *corev1.Pod {
	limits := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("8Gi")}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "lab-notebook"}, Status: corev1.PodStatus{Phase: phase, Conditions: conditions},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: notebookpod.Container, Resources: corev1.ResourceRequirements{Limits: limits}}}},
	}
}

func scheduled(ago time.Duration) corev1.PodCondition {
	return corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: at(ago)}
}

func waiting(pod *corev1.Pod, reason, message string) *corev1.Pod {
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}}}
	return pod
}

func exited(pod *corev1.Pod, ran time.Duration, code int32, reason, message string) *corev1.Pod {
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
		ExitCode: code, Reason: reason, Message: message, StartedAt: at(ran), FinishedAt: at(0),
	}}}}
	return pod
}

func TestNext(t *testing.T) {
	unscheduled := corev1.PodCondition{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "waiting for capacity: 1 pod with 2 CPUs"}
	ready := corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue}
	disrupted := corev1.PodCondition{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}
	leaving := podIn(corev1.PodRunning)
	leaving.DeletionTimestamp = &metav1.Time{Time: now}
	const (
		waits, starts, runs = v1alpha1.NotebookWaiting, v1alpha1.NotebookStarting, v1alpha1.NotebookRunning
		stops, failed       = v1alpha1.NotebookStopped, v1alpha1.NotebookFailed
	)
	for name, tc := range map[string]struct {
		pod             *corev1.Pod
		phase           v1alpha1.NotebookPhase
		reason, message string
		create, delete  bool
		stop            bool
	}{
		"no pod":                         {nil, waits, "Starting", "", true, false, false},
		"previous pod terminating":       {leaving, waits, "Starting", "previous pod", false, false, false},
		"queued":                         {podIn(corev1.PodPending, unscheduled), waits, "WaitingForCapacity", "waiting for capacity", false, false, false},
		"pulling the image":              {podIn(corev1.PodPending, scheduled(30*time.Minute)), starts, "Starting", "image", false, false, false},
		"image pull fails":               {waiting(podIn(corev1.PodPending, scheduled(time.Minute)), "ErrImagePull", "no such image"), starts, "ImageUnavailable", "no such image", false, false, false},
		"image pull fails for too long":  {waiting(podIn(corev1.PodPending, scheduled(time.Hour)), "ImagePullBackOff", "no such image"), failed, "", "no such image", false, true, true},
		"image pull takes too long":      {podIn(corev1.PodPending, scheduled(2*time.Hour)), failed, "", "gave up after 1h", false, true, true},
		"ready":                          {podIn(corev1.PodRunning, scheduled(time.Hour), ready), runs, "", "", false, false, false},
		"idle":                           {exited(podIn(corev1.PodSucceeded), time.Hour, 0, "Completed", `{"reason":"Idle","message":"idle for 2h"}`), stops, "Idle", "idle for 2h", false, true, true},
		"shut down from the web UI":      {exited(podIn(corev1.PodSucceeded), time.Hour, 0, "Completed", ""), stops, "Ended", "from within", false, true, true},
		"its server fails at once":       {exited(podIn(corev1.PodFailed), time.Minute, 127, "Error", "no jupyter-lab on its path"), failed, "ProgramFailed", "no jupyter-lab", false, true, true},
		"its server fails after an hour": {exited(podIn(corev1.PodFailed), time.Hour, 1, "Error", "segmentation fault"), waits, "Starting", "segmentation fault", false, true, false},
		"its command does not exist":     {exited(podIn(corev1.PodFailed), now.Sub(time.Unix(0, 0)), 128, "StartError", "executable file not found"), failed, "ProgramFailed", "cannot start: executable", false, true, true},
		"early OOM kill":                 {exited(podIn(corev1.PodFailed), time.Minute, 137, "OOMKilled", ""), failed, "OutOfMemory", "increase the limit", false, true, true},
		"preempted":                      {exited(podIn(corev1.PodFailed, disrupted), time.Minute, 137, "Error", ""), waits, "Starting", "restarting", false, true, false},
	} {
		t.Run(name, func(t *testing.T) {
			nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Name: "lab"}}
			nb.Status.ClaimName = "lab-home"
			step := Next(nb, tc.pod, now)
			s := step.Status
			if s.Phase != tc.phase || tc.reason != "" && s.Reason != tc.reason || !strings.Contains(s.Message, tc.message) {
				t.Errorf("got %s (%s): %s", s.Phase, s.Reason, s.Message)
			}
			if step.Create != tc.create || step.Delete != tc.delete || step.Stop != tc.stop {
				t.Errorf("create %v, delete %v, stop %v", step.Create, step.Delete, step.Stop)
			}
			if s.ClaimName != "lab-home" {
				t.Error("the claim name was lost")
			}
			// After a crash that follows the status update, the next step is the same.
			nb.Status = s
			again := Next(nb, tc.pod, now)
			if again.Status != s && again.Status.Message != s.Message || again.Create != step.Create || again.Delete != step.Delete || again.Stop != step.Stop {
				t.Errorf("second step: got %+v", again)
			}
		})
	}
}

func TestStoppedNotebookStaysStopped(t *testing.T) {
	nb := &v1alpha1.Notebook{Spec: v1alpha1.NotebookSpec{Stopped: true}}
	step := Next(nb, podIn(corev1.PodRunning), now)
	if step.Status.Phase != v1alpha1.NotebookStopping || !step.Delete || step.Create {
		t.Errorf("while its pod runs: %+v", step)
	}
	nb.Status = step.Status
	if step = Next(nb, nil, now); step.Status.Phase != v1alpha1.NotebookStopped || step.Create {
		t.Errorf("without a pod: %+v", step)
	}
	nb.Status = v1alpha1.NotebookStatus{Phase: v1alpha1.NotebookStopped, Reason: v1alpha1.NotebookIdle, Message: "idle for 2h"}
	if step = Next(nb, nil, now); step.Status != nb.Status || step.Create {
		t.Errorf("the reason was lost: %+v", step)
	}
}

func TestAPodThatNeverRanFollowsTheSpec(t *testing.T) {
	nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Name: "lab", Generation: 1}}
	pod := Pod(nb, &v1alpha1.NotebookSettings{}, Options{})
	for _, c := range []struct {
		generation int64
		phase      corev1.PodPhase
		replaced   bool
	}{{1, corev1.PodPending, false}, {2, corev1.PodPending, true}, {2, corev1.PodRunning, false}} {
		nb.Generation, pod.Status.Phase = c.generation, c.phase
		if step := Next(nb, pod, now); step.Delete != c.replaced || step.Stop {
			t.Errorf("%+v: got %+v", c, step)
		}
	}
}

func TestGivingUpKeepsTheCause(t *testing.T) {
	for want, pod := range map[cause.Code]*corev1.Pod{
		cause.ImagePullFailed: waiting(podIn(corev1.PodPending, scheduled(time.Hour)), "ImagePullBackOff", "no such image"),
		cause.StartTimeout:    podIn(corev1.PodPending, scheduled(2*time.Hour)),
	} {
		if step := Next(&v1alpha1.Notebook{}, pod, now); step.Cause != want {
			t.Errorf("got %+v, want the cause %s", step, want)
		}
	}
}

// On cgroup v2, one kernel that exceeds the memory limit ends the whole container by default.
func TestAServerThatRanOutOfMemoryRestartsUntilItKeepsFailing(t *testing.T) {
	nb := &v1alpha1.Notebook{}
	running := podIn(corev1.PodRunning, corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue})
	nb.Status = Next(nb, running, now).Status
	for _, uid := range []types.UID{"1", "2", "3", "4"} {
		killed := exited(podIn(corev1.PodFailed), time.Minute, 137, "OOMKilled", "")
		killed.UID = uid
		if uid == "4" {
			if step := Next(nb, killed, now); !step.Stop || step.Status.Reason != "OutOfMemory" || step.Status.LastRestart != nil {
				t.Errorf("after the last failure: %+v", step)
			}
			break
		}
		for _, pod := range []*corev1.Pod{killed, killed, nil, running} { // A step is repeated if the pod's deletion fails.
			step := Next(nb, pod, now)
			if nb.Status = step.Status; step.Stop || step.Delete != (pod == killed) {
				t.Fatalf("pod %s: got %+v", uid, step)
			}
		}
		if s := nb.Status; s.Reason != v1alpha1.NotebookOutOfMemory ||
			!strings.HasPrefix(s.Message, "restarted at 12:00 UTC: the notebook ran out of memory (its limit is 8Gi); increase") {
			t.Errorf("after the restart: %+v", s)
		}
		if s := Next(nb, running, now.Add(reportTime)).Status; s.Reason != "" || s.Message != "" {
			t.Errorf("an hour later: %+v", s)
		}
	}
}

func TestAFailureIsExplainedInOneLine(t *testing.T) {
	const log = "[I ServerApp] extension loaded\n[I ServerApp] serving\n"
	for want, pod := range map[string]*corev1.Pod{
		"the server was killed (exit code 137)":           exited(podIn(corev1.PodFailed), time.Minute, 137, "Error", log),
		"the server exited with code 1: OSError: no port": exited(podIn(corev1.PodFailed), time.Minute, 1, "Error", log+"OSError: no port\n"),
	} {
		if got := Next(&v1alpha1.Notebook{}, pod, now).Status.Message; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestProblemsOfARunningServerAreReportedOnce(t *testing.T) {
	for want, activity := range map[string]notebookpod.Activity{
		"delete files, or expand PersistentVolumeClaim lab-home":                 {HomeFull: true},
		"killed at 11:59 UTC: the notebook ran out of memory (its limit is 8Gi)": {OOMKilledAt: now.Add(-time.Minute)},
		"": {OOMKilledAt: now.Add(-reportTime)},
	} {
		previous := v1alpha1.NotebookStatus{}
		for _, isNew := range []bool{want != "", false} {
			step := Step{Status: v1alpha1.NotebookStatus{ClaimName: "lab-home"}}
			step.ReportProblems(&previous, podIn(corev1.PodRunning), activity, now)
			previous = step.Status
			if !strings.Contains(previous.Message, want) || (previous.Reason == "") != (want == "") || (step.Event != nil) != isNew {
				t.Errorf("%+v: got %+v", activity, step)
			}
		}
	}
}

func TestANotebookRestartsAfterExceedingItsGPUShare(t *testing.T) {
	pod := podIn(corev1.PodRunning, corev1.PodCondition{Type: nodeeviction.ShareExceededCondition, Status: corev1.ConditionTrue})
	pod.DeletionTimestamp = &metav1.Time{Time: now}
	nb := &v1alpha1.Notebook{}
	if step := Next(nb, pod, now); !step.Stop {
		t.Errorf("a server that was never ready gets %+v", step)
	}
	nb.Status.StartedAt = &metav1.Time{Time: now}
	for i := range 2 {
		step := Next(nb, pod, now)
		if nb.Status = step.Status; step.Stop || step.Status.LastRestart == nil || (step.Event != nil) != (i == 0) {
			t.Errorf("step %d is %+v", i, step)
		}
	}
}
