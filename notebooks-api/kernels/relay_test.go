package kernels

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/coder/websocket"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/notebooks-api/jobs"
)

// requireFailure checks that a cell shows an error with a reason, and gets an error reply and the status idle.
func (s *socket) requireFailure(cell []byte, reason string) {
	s.Helper()
	if got := s.next(cell, "error"); !strings.Contains(got, reason) {
		s.Errorf("the cell shows %s", got)
	}
	if got := s.next(cell, "execute_reply"); !strings.Contains(got, `"status":"error"`) {
		s.Errorf("the cell ends with %s", got)
	}
	for got := ""; !strings.Contains(got, "idle"); got = s.next(cell, "status") {
	}
}

// change calls edit with a kernel's job and a copy of its pod, and publishes the pod that edit returns.
func (c *cluster) change(id string, edit func(*submitted, *corev1.Pod) *corev1.Pod) {
	c.mu.Lock()
	defer c.mu.Unlock()
	job := c.jobs[id]
	job.show(edit(job, job.pod.DeepCopy()))
}

// The agents stay connected, as they seem to be when their node fails.
func TestALostPodFailsTheRunningCell(t *testing.T) {
	for reason, edit := range map[string]func(*submitted, *corev1.Pod) *corev1.Pod{
		"which was deleted": func(_ *submitted, pod *corev1.Pod) *corev1.Pod {
			pod.DeletionTimestamp = new(metav1.Now())
			return pod
		},
		"(its limit is 2Gi). To raise the limit, set KERNEL_MEMORY": func(_ *submitted, pod *corev1.Pod) *corev1.Pod {
			limits := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("2Gi")}
			pod.Spec.Containers = []corev1.Container{{Name: container, Resources: corev1.ResourceRequirements{Limits: limits}}}
			pod.Status.ContainerStatuses[0].State = corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "OOMKilled"}}
			return pod
		},
	} {
		c, url := serve(t, python)
		id := start(t, "ann", url, nil)
		s := connect(t, "ann", url, id, "s")
		finished := s.run("count")
		s.next(finished, "execute_reply")
		cell := s.run("sleep")
		s.next(cell, "stream")
		c.change(id, edit)
		s.requireFailure(cell, reason)
		for _, m := range s.kept {
			if m.Head().Type == "error" {
				t.Errorf("another cell has failed: %s", m.Parent)
			}
		}
	}
}

func TestAPodThatIsReplacedAtOnceFailsTheRunningCell(t *testing.T) {
	c, url := serve(t, python)
	id := start(t, "ann", url, nil)
	s := connect(t, "ann", url, id, "s")
	cell := s.run("sleep")
	s.next(cell, "stream")
	c.replace(id)
	s.requireFailure(cell, "has ended with its pod")
	if got := s.next(s.run("count"), "stream"); !strings.Contains(got, `"1"`) {
		t.Errorf("in the new kernel, the count is %s", got)
	}
}

func TestWaitingCellsFailIfTheKernelEndsBeforeItStarts(t *testing.T) {
	c, url := serve(t, python)
	c.full = "waiting for capacity: 1 pod with 1 CPU"
	id := start(t, "ann", url, map[string]string{maxWaitVariable: "1h"})
	c.change(id, func(job *submitted, pod *corev1.Pod) *corev1.Pod {
		job.Cause, job.Message, job.NeedsAction = "ImagePullFailed", "no such image", true
		pod.Spec.NodeName = "node"
		return pod
	})
	_, resp, err := websocket.Dial(t.Context(), url+"/token/ann/api/kernels/"+id+"/channels", nil) //nolint:bodyclose // the library closes it
	if err == nil || resp == nil {
		t.Fatalf("a headless client gets %v (%v)", resp, err)
	}
	if text, _ := io.ReadAll(resp.Body); resp.StatusCode != http.StatusConflict || !strings.Contains(string(text), "no such image") {
		t.Errorf("a headless client gets %s %s", resp.Status, text)
	}
	s := connect(t, "ann", url, id, "s")
	cell := s.run("count")
	s.next(cell, "stream") // The notice proves that the server has the cell.
	c.change(id, func(job *submitted, _ *corev1.Pod) *corev1.Pod {
		job.State, job.Message = jobs.Cancelled, "it waited longer than 1h"
		return nil
	})
	s.requireFailure(cell, "it waited longer than 1h")
}

func TestAHeadlessClientGetsKernelInfoAfterItsKernelHasEnded(t *testing.T) {
	c, url := serve(t, python)
	id := start(t, "ann", url, nil)
	s := connect(t, "ann", url+"/token/ann", id, "s")
	info := func() string {
		request := jupyter.New(jupyter.Shell, "kernel_info_request", nil, struct{}{})
		if err := s.Write(t.Context(), websocket.MessageText, request.Text()); err != nil {
			t.Fatal(err)
		}
		return s.next(request.Header, "kernel_info_reply")
	}
	first := info()
	cell := s.run("sleep")
	s.next(cell, "stream")
	c.lose(id, "the node is gone", true)
	s.requireFailure(cell, "the node is gone")
	for got := ""; !strings.Contains(got, "dead"); got = s.next(nil, "status") {
	}
	if got := info(); got != first {
		t.Errorf("got %s, want %s", got, first)
	}
}
