package prepull

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/pullpod"
)

// start starts the due pulls, as far as the limit of the queue allows.
func (r *reconciler) start(ctx context.Context, p *progress) error {
	free, err := r.freePulls(ctx, p)
	if err != nil {
		return err
	}
	for _, group := range p.pull.Spec.Groups {
		broken := p.isBroken(group.Name)
		// refusal applies to all nodes of the group, so one rejected request is enough.
		refusal := ""
		for _, node := range group.Nodes {
			t := target{group.Name, node}
			if free <= 0 || !p.isDue(t) || broken && p.pulls[t].Attempts == 0 {
				continue
			}
			if refusal == "" {
				if refusal, err = r.startOn(ctx, p, group, t); err != nil {
					return err
				}
			}
			if refusal != "" {
				p.set(t, v1alpha1.PullSkipped, refusal)
			} else if p.pulls[t].State == v1alpha1.PullRunning {
				free--
			}
		}
	}
	return nil
}

// freePulls returns how many more pulls the queue of an ImagePull may run. It counts statuses and not pods, because
// tenants can edit pods.
func (r *reconciler) freePulls(ctx context.Context, p *progress) (int, error) {
	var all v1alpha1.ImagePullList
	if err := r.client.List(ctx, &all, client.UnsafeDisableDeepCopy); err != nil {
		return 0, err
	}
	free := r.maxPerQueue - p.running()
	for i := range all.Items {
		other := &all.Items[i]
		key := client.ObjectKeyFromObject(other)
		if other.Spec.Queue != p.pull.Spec.Queue || key == client.ObjectKeyFromObject(p.pull) {
			continue
		}
		running, known := r.running[key]
		if !known {
			running = int(other.Status.Pulling)
		}
		free -= running
	}
	return free, nil
}

// startOn creates the pod of one target, unless the node needs no pull or must not pull. It returns the reason if no
// pod of the group can be created now.
func (r *reconciler) startOn(ctx context.Context, p *progress, group v1alpha1.ImagePullGroup, t target) (refusal string, err error) {
	node := &corev1.Node{}
	if err := r.live.Get(ctx, client.ObjectKey{Name: t.node}, node); apierrors.IsNotFound(err) {
		p.set(t, v1alpha1.PullSkipped, "the node does not exist")
		return "", nil
	} else if err != nil {
		return "", err
	}
	if group.Images = missingImages(node, group.Images); len(group.Images) == 0 {
		p.set(t, v1alpha1.PullDone, "")
		return "", nil
	}
	if why := whyUnfit(node); why != "" {
		p.set(t, v1alpha1.PullSkipped, why)
		return "", nil
	}
	if p.hasMovedTooOften() {
		return "the job's planned nodes have changed too often", nil
	}
	if refusal, err := r.checkPodQuota(ctx, p.pull); refusal != "" || err != nil {
		return refusal, err
	}
	refusal, err = pullpod.Create(pullpod.New(p.pull, &group, p.podName(t), t.node), func(pod *corev1.Pod, dryRun []string) error {
		return r.client.Create(ctx, pod, &client.CreateOptions{DryRun: dryRun})
	})
	if refusal == "" && err == nil {
		p.attempt(t)
		p.set(t, v1alpha1.PullRunning, "")
	}
	return refusal, err
}

// checkPodQuota returns a refusal if another pod could take a ResourceQuota's pod count from real workloads. It leaves
// a tenth of each limit unused, and at least enough for the pods that the gang has yet to create.
func (r *reconciler) checkPodQuota(ctx context.Context, pull *v1alpha1.ImagePull) (refusal string, err error) {
	var quotas corev1.ResourceQuotaList
	if err := r.live.List(ctx, &quotas, client.InNamespace(pull.Namespace)); err != nil {
		return "", err
	}
	for i := range quotas.Items {
		quota := &quotas.Items[i]
		for _, name := range []corev1.ResourceName{corev1.ResourcePods, "count/pods"} {
			hard, limited := quota.Status.Hard[name]
			used := quota.Status.Used[name]
			if limited && hard.Value()-used.Value() <= max(int64(pull.Spec.ExpectedPods), hard.Value()/10, 1) {
				return fmt.Sprintf("ResourceQuota %s has too few pods left: %s of %s are in use", quota.Name, used.String(), hard.String()), nil
			}
		}
	}
	return "", nil
}
