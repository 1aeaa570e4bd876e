package lightvm

import (
	"context"
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/vm/vmpod"
)

// resizeRunning starts the VM on node-1, and then asks for 64 CPUs, 8Gi of memory and the given disk size.
func (r *rig) resizeRunning(disk string) *v1alpha1.LightVM {
	r.Helper()
	must := func(err error) {
		r.Helper()
		if err != nil {
			r.Fatal(err)
		}
	}
	r.settle()
	pod := &corev1.Pod{}
	r.has(pod, "t1-vm")
	pod.Spec.NodeName = "node-1"
	must(r.Client.Update(r.Context(), pod))
	pod.Status = corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{{
		Name: vmpod.Container, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: metav1.Unix(1, 0)}},
	}}}
	must(r.Client.Status().Update(r.Context(), pod))
	vm := r.settle()
	vm.Spec.Disk.Size = disk
	vm.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("64"), corev1.ResourceMemory: resource.MustParse("8Gi")}
	must(r.Client.Update(r.Context(), vm))
	return r.settle()
}

func TestASizeBeyondTheNodeIsReportedInCPUsAndGiB(t *testing.T) {
	refusal := apierrors.NewForbidden(corev1.Resource("pods"), "t1-vm", errors.New("cpu, requested: 64000, allocatable: 2000"))
	refusal.ErrStatus.Details.Causes = []metav1.StatusCause{{Type: "NodeCapacity"}}
	r := newRig(t, interceptor.Funcs{
		SubResourcePatch: func(context.Context, client.Client, string, client.Object, client.Patch, ...client.SubResourcePatchOption) error {
			return refusal
		},
	}, v1alpha1.LightVMSpec{Image: "m:1"})
	const want = "can't be changed: node node-1 is too small for 64 CPUs and 8 GiB of memory; choose a smaller size"
	if got := r.resizeRunning("").Status.Message; !strings.HasPrefix(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// fullQueue is a scheduler whose queue has no free quota.
type fullQueue struct{ Scheduler }

func (fullQueue) Gang(context.Context, string, string, string) (*explainv1.Gang, error) {
	return &explainv1.Gang{Queue: "games"}, nil
}

func (fullQueue) WhatIf(_ context.Context, _ string, q explainv1.WhatIf) (*explainv1.Prediction, error) {
	if !q.RunsForever {
		return &explainv1.Prediction{Queue: "games", Starts: true}, nil // The scheduler would backfill a short job.
	}
	return &explainv1.Prediction{Queue: "games", Verdict: &explainv1.Verdict{Code: "OverQuota", Summary: "waiting for quota"}}, nil
}

func TestAWaitForQuotaAndARejectedDiskSizeShareOneMessageAndOneEvent(t *testing.T) {
	r := newRig(t, interceptor.Funcs{
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
			if _, isDisk := o.(*corev1.PersistentVolumeClaim); isDisk {
				return apierrors.NewForbidden(corev1.Resource("persistentvolumeclaims"), o.GetName(), errors.New("no expansion"))
			}
			return c.Patch(ctx, o, patch, options...)
		},
	}, v1alpha1.LightVMSpec{Image: "m:1"})
	r.Quota = &Quota{Scheduler: fullQueue{}}
	s := r.resizeRunning("100Gi").Status
	if s.Reason != string(jobview.WaitingForQuota) || !strings.Contains(s.Message, "the disk can't grow to 100Gi") ||
		!strings.Contains(s.Message, ". Also: cannot add cpu=") || !strings.Contains(s.Message, "waiting for quota") {
		t.Errorf("got the reason %s and the message %q", s.Reason, s.Message)
	}
	r.settle()
	warnings, recorded := 0, r.Events.(*events.FakeRecorder).Events
	for len(recorded) > 0 {
		warnings += strings.Count(<-recorded, "LightVMResizePending")
	}
	if warnings != 1 {
		t.Errorf("got %d warnings, want 1", warnings)
	}
}
