package gpus

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/test/testcluster"
)

func TestGPUShares(t *testing.T) {
	ctx := testcluster.Within(t, 5*time.Minute)
	s := suite{ctx, testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, GPUs: 1, GPUShares: true, Operators: true})}
	on, pods := s.RealNodes()[0], s.Client().CoreV1().Pods(metav1.NamespaceDefault)
	greedy, modest := s.startShare(t, "greedy", "10Gi", "10240"), s.startShare(t, "modest", "1G", "954")
	zero := s.startShare(t, "zero", "0", "1")
	must(t, s.KillDaemon(on, "muster-node run"))

	must(t, s.FailGPU(on, "0", fmt.Sprint("memory 954 ", modest.UID)))
	must(t, s.FailGPU(on, "0", fmt.Sprint("memory 12000 ", greedy.UID)))
	s.poll(t, "the Job fails because of its share", func() (bool, error) {
		job, err := s.Client().BatchV1().Jobs(metav1.NamespaceDefault).Get(ctx, "greedy", metav1.GetOptions{})
		if losses := podloss.LossesOf(job); len(losses.Times) > 0 {
			return false, fmt.Errorf("the eviction counts as a loss: %v", losses)
		}
		return jobview.BatchJob.Of(job).Failed && jobview.StoredFailure(job).Cause == cause.GPUShareExceeded, err
	})
	for _, reason := range []string{"GPUShareExceeded", "Evicted"} {
		s.poll(t, "the event "+reason+" has the usage and the share", func() (bool, error) {
			events, err := s.Client().CoreV1().Events(metav1.NamespaceDefault).List(ctx, metav1.ListOptions{FieldSelector: "reason=" + reason})
			return slices.ContainsFunc(events.Items, func(e corev1.Event) bool {
				return strings.Contains(e.Message, "12000 MiB") && strings.Contains(e.Message, "10240 MiB")
			}), err
		})
	}
	if pod, err := pods.Get(ctx, modest.Name, metav1.GetOptions{}); err != nil || pod.DeletionTimestamp != nil {
		t.Fatalf("a pod within its share was evicted (%v)", err)
	}

	must(t, s.FailGPU(on, "0", "lost"))
	must(t, s.Pods.Await(ctx, "all pods of the lost GPU are evicted", func(pods []*corev1.Pod) bool {
		return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.UID == modest.UID || p.UID == zero.UID })
	}))
}

// startShare starts a Job with a share of a GPU, checks the size that its container sees, and returns its pod.
func (s suite) startShare(t *testing.T, name, memory, wantMiB string) *corev1.Pod {
	t.Helper()
	pod := withPrograms(s.pod(name, "", 0, "/usr/bin/sh", "-c", "echo $MUSTER_GPU_MEMORY_MIB /dev/nvidia*; sleep infinity"))
	pod.Spec.ResourceClaims = []corev1.PodResourceClaim{{Name: "gpu", ResourceClaimTemplateName: &name}}
	pod.Spec.Containers[0].Resources = corev1.ResourceRequirements{Claims: []corev1.ResourceClaim{{Name: "gpu"}}}
	template := &resourceapi.ResourceClaimTemplate{ObjectMeta: pod.ObjectMeta}
	template.Spec.Spec.Devices.Requests = []resourceapi.DeviceRequest{{Name: "gpu", Exactly: &resourceapi.ExactDeviceRequest{
		DeviceClassName: "gpu.nvidia.com", Capacity: &resourceapi.CapacityRequirements{
			Requests: map[resourceapi.QualifiedName]resource.Quantity{"memory": resource.MustParse(memory)},
		},
	}}}
	_, err := s.Client().ResourceV1().ResourceClaimTemplates(pod.Namespace).Create(s.ctx, template, metav1.CreateOptions{})
	must(t, err)
	job := &batchv1.Job{ObjectMeta: pod.ObjectMeta, Spec: batchv1.JobSpec{BackoffLimit: ptr.To[int32](0)}}
	job.Spec.Template.Spec, job.Spec.Template.Annotations = pod.Spec, map[string]string{v1alpha1.GangMembersAnnotation: "1"}
	_, err = s.Client().BatchV1().Jobs(pod.Namespace).Create(s.ctx, job, metav1.CreateOptions{})
	must(t, err)
	runs := func(p *corev1.Pod) bool { return p.Labels[batchv1.JobNameLabel] == name && running(p) }
	must(t, s.Pods.Await(s.ctx, name+" runs", func(pods []*corev1.Pod) bool { return slices.ContainsFunc(pods, runs) }))
	pod = s.Pods.List(runs)[0]
	s.poll(t, name+" prints its share", func() (bool, error) {
		output, err := s.Client().CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{}).DoRaw(s.ctx)
		if len(output) > 0 && string(output) != wantMiB+" /dev/nvidia0\n" {
			t.Errorf("%s prints %q, want a share of %s MiB", name, output, wantMiB)
		}
		return len(output) > 0, err
	})
	return pod
}

func (s suite) poll(t *testing.T, what string, done func() (bool, error)) {
	t.Helper()
	err := wait.PollUntilContextCancel(s.ctx, 100*time.Millisecond, true, func(context.Context) (bool, error) { return done() })
	if err != nil {
		t.Fatalf("%s: %v", what, err)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
