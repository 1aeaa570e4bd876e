package kernels

import (
	"context"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"

	"muster.sh/muster/notebooks-api/problem"
)

// Cluster accesses the Jobs and pods of kernels with the permissions of the caller in the context.
type Cluster interface {
	// Follow returns a channel that receives the job's newest pod whenever it changes, or nil when it is deleted, until
	// ctx is done.
	Follow(ctx context.Context, namespace, job string) (<-chan *corev1.Pod, error)
	// Running returns the job's pod in which the kernel is running, or nil.
	Running(ctx context.Context, namespace, job string) (*corev1.Pod, error)
	// Patch applies a merge patch to a job.
	Patch(ctx context.Context, namespace, job string, patch []byte) error
}

type objects struct{ kubernetes.Interface }

// Patch implements Cluster.
func (o objects) Patch(ctx context.Context, namespace, job string, patch []byte) error {
	_, err := o.BatchV1().Jobs(namespace).Patch(ctx, job, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: "muster-api"})
	return problem.Of(err)
}

// Running implements Cluster.
func (o objects) Running(ctx context.Context, namespace, job string) (*corev1.Pod, error) {
	all, err := o.CoreV1().Pods(namespace).List(ctx, jobPodOptions(job))
	if err != nil {
		return nil, problem.Of(err)
	}
	for i := range all.Items {
		if pod := &all.Items[i]; isRunning(pod) {
			return pod, nil
		}
	}
	return nil, nil
}

func jobPodOptions(job string) metav1.ListOptions {
	return metav1.ListOptions{LabelSelector: batchv1.JobNameLabel + "=" + job}
}

// Follow implements Cluster.
func (o objects) Follow(ctx context.Context, namespace, job string) (<-chan *corev1.Pod, error) {
	pods := o.CoreV1().Pods(namespace)
	events, err := pods.Watch(ctx, jobPodOptions(job)) // The watch begins with the existing pods.
	if err != nil {
		return nil, problem.Of(err)
	}
	last := make(chan *corev1.Pod, 1)
	go func() {
		var current *corev1.Pod
		for ctx.Err() == nil {
			for event := range events.ResultChan() {
				pod, ok := event.Object.(*corev1.Pod)
				if !ok || current != nil && pod.UID != current.UID && pod.CreationTimestamp.Before(&current.CreationTimestamp) {
					continue
				}
				if current = pod; event.Type == watch.Deleted {
					current = nil
				}
				select {
				case <-last: // Drop the unread, outdated value.
				default:
				}
				last <- current
			}
			const pause = time.Second
			for restarted, err := pods.Watch(ctx, jobPodOptions(job)); ; restarted, err = pods.Watch(ctx, jobPodOptions(job)) {
				if err == nil {
					events = restarted
					break
				}
				select {
				case <-ctx.Done():
					return
				case <-time.After(pause):
				}
			}
		}
		events.Stop()
	}()
	return last, nil
}

// isRunning reports whether the kernel's container is running and its pod is not being deleted.
func isRunning(pod *corev1.Pod) bool {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == container && status.State.Running != nil {
			return pod.DeletionTimestamp == nil
		}
	}
	return false
}

func hasEnded(pod *corev1.Pod) bool {
	return pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded
}
