// Package quarantine is the controller that taints nodes on which the jobs of several namespaces fail, and that releases
// these nodes after a probe. Package plan makes the decisions.
package quarantine

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	toolscache "k8s.io/client-go/tools/cache"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/quarantine/plan"
	"muster.sh/muster/operators/view"
)

// AddToManager adds the quarantine controller. It does nothing if quarantine is disabled.
func AddToManager(mgr ctrl.Manager, c *config.OperatorsConfiguration) error {
	if !c.Quarantine.Enabled {
		return nil
	}
	name, namespace := string(config.QuarantineController), c.LeaderElection.ResourceNamespace
	jobs, err := view.New(mgr, name, c.Namespaces, map[client.Object]cache.ByObject{
		&corev1.Node{}: {Transform: trim},
		&corev1.Pod{}: {
			Transform: trim, Field: fields.ParseSelectorOrDie("spec.nodeName!=,spec.restartPolicy!=Always"),
		},
	})
	if err != nil {
		return err
	}
	probes, err := view.New(mgr, name+"-probes", []string{namespace}, map[client.Object]cache.ByObject{
		&corev1.Pod{}: {Label: labels.SelectorFromSet(labels.Set{probeLabel: "true"})},
	})
	if err != nil {
		return err
	}
	live, err := client.New(mgr.GetConfig(), client.Options{Mapper: mgr.GetRESTMapper(), HTTPClient: mgr.GetHTTPClient()})
	if err != nil {
		return err
	}
	if err := metrics.Registry.Register(nodesByState); err != nil {
		return err
	}
	q := &controller{
		config: &c.Quarantine, cache: jobs.GetCache(), client: live, runs: &runLog{runs: map[types.UID]*plan.Run{}},
		events: mgr.GetEventRecorder(jobview.Operator),
		store:  store{client: live, namespace: namespace},
		prober: prober{config: &c.Quarantine.Probe, namespace: namespace, cache: probes.GetCache(), client: live},
	}
	return mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
		return q.run(ctrl.LoggerInto(ctx, mgr.GetLogger().WithName(name)), jobs.GetCache())
	}))
}

func (c *controller) run(ctx context.Context, informers cache.Informers) error {
	pods, err := informers.GetInformer(ctx, &corev1.Pod{}, cache.BlockUntilSynced(false))
	if err != nil {
		return err
	}
	registration, err := pods.AddEventHandler(c.runs.handler())
	if err != nil || !toolscache.WaitForCacheSync(ctx.Done(), registration.HasSynced) {
		return err
	}
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if err := c.sync(ctx, time.Now()); err != nil && ctx.Err() == nil {
			ctrl.LoggerFrom(ctx).Error(err, "Cannot update the quarantine of nodes")
		}
	}, plan.Interval)
	return nil
}

// trim removes large fields that the controller does not read from a cached object.
func trim(object any) (any, error) {
	switch o := object.(type) {
	case *corev1.Node:
		o.ManagedFields, o.Labels, o.Status = nil, nil, corev1.NodeStatus{Capacity: o.Status.Capacity}
	case *corev1.Pod:
		o.ManagedFields, o.Spec.Volumes, o.Spec.Affinity, o.Spec.Tolerations = nil, nil, nil, nil
		for _, containers := range [][]corev1.Container{o.Spec.InitContainers, o.Spec.Containers} {
			for i, c := range containers {
				containers[i] = corev1.Container{Image: c.Image, Command: c.Command, Args: c.Args}
			}
		}
	}
	return object, nil
}
