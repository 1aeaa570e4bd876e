package idlegpus

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	config "muster.sh/muster/api/config/v1alpha1"
	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// interval is the time between two rounds. It lets the pods of a suspended workload end before the next decision.
const interval = 30 * time.Second

// AddToManager adds the loop that releases idle GPUs.
func AddToManager(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
	live, err := client.New(mgr.GetConfig(), client.Options{HTTPClient: mgr.GetHTTPClient(), Mapper: mgr.GetRESTMapper()})
	if err != nil {
		return err
	}
	r := &releaser{
		client: live, events: mgr.GetEventRecorder(jobview.Operator), namespaces: c.Namespaces, warned: map[candidate]jobview.IdleGPUs{},
	}
	if r.scheduler, err = schedulerclient.New(mgr.GetConfig()); err != nil {
		return err
	}
	if c.Metrics.URL != "" {
		if r.store, err = workloadmetrics.Access(c.Metrics).Store(); err != nil {
			return err
		}
	}
	return mgr.Add(manager.RunnableFunc(r.run))
}

func (r *releaser) run(ctx context.Context) error {
	log, reported := ctrl.Log.WithName("idle-gpus"), map[string]bool{}
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		queues, err := r.scheduler.AllQueues(ctx)
		if err != nil { // The scheduler's API is optional.
			log.V(1).Info("cannot read the settings of the queues", "error", err)
			return
		}
		queues = slices.DeleteFunc(queues, func(q explainv1.Queue) bool { return q.IdleGPUs == nil })
		if r.store == nil {
			r.reportMissingStore(ctx, queues, reported)
		} else if err := r.round(ctx, len(queues) > 0, time.Now()); err != nil && ctx.Err() == nil {
			log.Error(err, "cannot check for idle GPUs; the workloads keep running")
		}
	}, interval)
	return nil
}

// reportMissingStore warns once about each queue whose setting has no effect.
func (r *releaser) reportMissingStore(ctx context.Context, queues []explainv1.Queue, reported map[string]bool) {
	for i := range queues {
		o, name := &unstructured.Unstructured{}, queues[i].Name
		o.SetGroupVersionKind(volcano.SchemeGroupVersion.WithKind("Queue"))
		if !reported[name] && r.client.Get(ctx, client.ObjectKey{Name: name}, o) == nil {
			reported[name] = true
			r.events.Eventf(o, nil, corev1.EventTypeWarning, "SettingIgnored", "Reconcile",
				"%s has no effect, because the operators have no metrics store: set metrics.enabled", v1alpha1.QueueIdleGPUTimeoutAnnotation)
		}
	}
}

// runningPods lists the pods that have a node and have not ended.
func (r *releaser) runningPods(ctx context.Context, namespace, selector string) ([]corev1.Pod, error) {
	parsed, err := labels.Parse(selector)
	if err != nil {
		return nil, err
	}
	var list corev1.PodList
	err = r.client.List(ctx, &list, &client.ListOptions{Namespace: namespace, LabelSelector: parsed})
	return slices.DeleteFunc(list.Items, func(p corev1.Pod) bool {
		return p.Spec.NodeName == "" || p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed
	}), err
}
