package lifecycle

import (
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkconf"
)

// describe is like the function describe. A live finder also counts a job as failed if its success is only a reaction to an eviction.
func (f *finder) describe(ctx context.Context, k *jobview.Kind, o client.Object) after.Job {
	j := describe(k, o)
	if f.live && j.End == after.Succeeded {
		evicted, err := hasEvictedSuccess(ctx, f.Live, new(k.Of(o)))
		if f.err = errors.Join(f.err, err); evicted {
			j.End, j.Evicted = after.Failed, true
		}
	}
	return j
}

// hasEvictedSuccess reports whether a pod of a job has exited with 0 because the kubelet evicted it for exceeding a storage limit.
// The kubelet then reports the phase Succeeded without a reason or a condition, so only an event shows the eviction.
func hasEvictedSuccess(ctx context.Context, live client.Reader, job *jobview.Job) (bool, error) {
	pods, err := listPods(ctx, live, job, "status.phase=Succeeded")
	if job.Kind.RunsSpark() { // Spark recovers the work of an evicted executor.
		pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return p.Labels[sparkconf.LabelRole] != sparkconf.RoleDriver })
	}
	if err != nil || !slices.ContainsFunc(pods, limitsStorage) {
		return false, err
	}
	var events corev1.EventList
	err = live.List(ctx, &events, client.InNamespace(job.Object.GetNamespace()),
		client.MatchingFields{"reason": "Evicted", "source": "kubelet"})
	return slices.ContainsFunc(events.Items, func(e corev1.Event) bool {
		return slices.ContainsFunc(pods, func(p corev1.Pod) bool { return p.UID == e.InvolvedObject.UID })
	}), err
}

func limitsStorage(pod corev1.Pod) bool {
	return slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.EmptyDir != nil && v.EmptyDir.SizeLimit != nil }) ||
		slices.ContainsFunc(slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers), func(c corev1.Container) bool {
			return !c.Resources.Limits.StorageEphemeral().IsZero()
		})
}
