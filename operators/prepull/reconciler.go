package prepull

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/pullpod"
)

// recheckInterval is how often an unfinished ImagePull checks for due retries, and for free pulls in its queue.
const recheckInterval = 5 * time.Second

type reconciler struct {
	// client reads from the cache, and live reads from the API server.
	client      client.Client
	live        client.Reader
	maxPerQueue int
	now         func() time.Time
	// running holds the number of running pulls of each reconciled ImagePull, because the cached statuses can be outdated.
	running map[client.ObjectKey]int
}

// Reconcile records the outcome of an ImagePull's pods, starts further pulls, and deletes the pods that have finished.
func (r *reconciler) Reconcile(ctx context.Context, request ctrl.Request) (ctrl.Result, error) {
	pull := &v1alpha1.ImagePull{}
	if err := r.live.Get(ctx, request.NamespacedName, pull); err != nil {
		if apierrors.IsNotFound(err) {
			delete(r.running, request.NamespacedName) // The garbage collector deletes the pods.
		}
		return ctrl.Result{}, client.IgnoreNotFound(err)
	}
	p := newProgress(pull, r.now())
	pods, err := r.observe(ctx, p)
	if err != nil {
		return ctrl.Result{}, err
	}
	// The pulls that were started before an error must still be recorded.
	startErr := r.start(ctx, p)
	if r.running == nil {
		r.running = map[client.ObjectKey]int{}
	}
	r.running[request.NamespacedName] = p.running()
	status := p.status()
	if err := errors.Join(startErr, r.writeStatus(ctx, pull, status)); err != nil {
		return ctrl.Result{}, err
	}
	if err := r.deleteFinished(ctx, p, pods); err != nil {
		return ctrl.Result{}, err
	}
	if status.Pulled < status.Nodes || status.Pulling > 0 {
		return ctrl.Result{RequeueAfter: recheckInterval}, nil
	}
	return ctrl.Result{}, nil
}

// observe updates the running pulls from their pods. It returns the ImagePull's pods by name.
func (r *reconciler) observe(ctx context.Context, p *progress) (map[string]*corev1.Pod, error) {
	var list corev1.PodList
	if err := r.client.List(ctx, &list, client.InNamespace(p.pull.Namespace)); err != nil {
		return nil, err
	}
	pods := map[string]*corev1.Pod{}
	for i := range list.Items {
		if pod := &list.Items[i]; metav1.IsControlledBy(pod, p.pull) {
			pods[pod.Name] = pod
		}
	}
	for t, entry := range p.pulls {
		if entry.State != v1alpha1.PullRunning {
			continue
		}
		name := p.podName(t)
		if pods[name] == nil { // The cache may not have the new pod yet.
			pod := &corev1.Pod{}
			if err := r.live.Get(ctx, client.ObjectKey{Namespace: p.pull.Namespace, Name: name}, pod); client.IgnoreNotFound(err) != nil {
				return nil, err
			}
			if !metav1.IsControlledBy(pod, p.pull) {
				p.set(t, v1alpha1.PullFailed, pullpod.Deleted)
				continue
			}
			pods[name] = pod
		}
		state, message := pullpod.Outcome(pods[name])
		p.set(t, state, message)
	}
	return pods, nil
}

// writeStatus replaces the status without a precondition, because the scheduler changes the spec at any time.
func (r *reconciler) writeStatus(ctx context.Context, pull *v1alpha1.ImagePull, status v1alpha1.ImagePullStatus) error {
	if equality.Semantic.DeepEqual(pull.Status, status) {
		return nil
	}
	patch, err := json.Marshal([]map[string]any{{"op": "add", "path": "/status", "value": status}})
	if err != nil {
		return err
	}
	return client.IgnoreNotFound(r.client.Status().Patch(ctx, pull.DeepCopy(), client.RawPatch(types.JSONPatchType, patch)))
}

// deleteFinished deletes the pods whose pulls are not running. The kubelet would otherwise retry a failed pull forever.
func (r *reconciler) deleteFinished(ctx context.Context, p *progress, pods map[string]*corev1.Pod) error {
	for t, entry := range p.pulls {
		if entry.State == v1alpha1.PullRunning {
			delete(pods, p.podName(t))
		}
	}
	for _, pod := range pods {
		if pod.DeletionTimestamp == nil {
			if err := r.client.Delete(ctx, pod); client.IgnoreNotFound(err) != nil {
				return err
			}
		}
	}
	return nil
}
