package microservice

import (
	"cmp"
	"context"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/microservice/plan"
)

// observation holds the cached objects of a Microservice.
type observation struct {
	plan.Observed
	revisions []appsv1.ControllerRevision
	// objects holds all objects that Muster created for the Microservice, except its revisions, by kind and name.
	objects map[object]client.Object
	// isMounting is true if a pod waits for its volumes.
	isMounting bool
}

// object identifies an object by kind and name.
type object struct{ kind, name string }

// observe returns the objects of a Microservice, after it has adopted a restored HTTPRoute.
func (r *Reconciler) observe(ctx context.Context, ms *v1alpha1.Microservice) (*observation, error) {
	v := &observation{objects: map[object]client.Object{}}
	options := []client.ListOption{client.InNamespace(ms.Namespace), client.MatchingLabels{v1alpha1.MicroserviceLabel: ms.Name}}
	var (
		pods        corev1.PodList
		revisions   appsv1.ControllerRevisionList
		deployments appsv1.DeploymentList
		services    corev1.ServiceList
		scalers     autoscalingv2.HorizontalPodAutoscalerList
		budgets     policyv1.PodDisruptionBudgetList
		routes      gatewayv1.HTTPRouteList
	)
	lists := []client.ObjectList{&pods, &revisions, &deployments, &services, &scalers, &budgets}
	var err error
	if v.HasRoutes, err = r.HasRoutes(ctx); err != nil {
		return nil, err
	}
	if v.HasRoutes {
		lists = append(lists, &routes)
	}
	for _, list := range lists {
		if err := r.Client.List(ctx, list, options...); err != nil {
			return nil, err
		}
	}
	v.Pods, v.revisions = pods.Items, slices.DeleteFunc(revisions.Items, func(c appsv1.ControllerRevision) bool {
		return !metav1.IsControlledBy(&c, ms)
	})
	slices.SortFunc(v.Pods, func(a, b corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	v.Deployment = findOwned(v, ms, "Deployment", ms.Name, deployments.Items)
	v.Next = findOwned(v, ms, "Deployment", plan.NextName(ms.Name), deployments.Items)
	findOwned(v, ms, "Service", ms.Name, services.Items)
	findOwned(v, ms, "Service", plan.NextName(ms.Name), services.Items)
	v.Public = findOwned(v, ms, "Service", plan.PublicName(ms.Name), services.Items)
	v.Autoscaler = findOwned(v, ms, "HorizontalPodAutoscaler", ms.Name, scalers.Items)
	findOwned(v, ms, "PodDisruptionBudget", ms.Name, budgets.Items)
	if err := r.adoptRoute(ctx, ms, routes.Items); err != nil {
		return nil, err
	}
	v.Route = findOwned(v, ms, "HTTPRoute", ms.Name, routes.Items)
	v.Now = r.Now()
	r.observeMounts(ctx, v)
	return v, nil
}

// observeMounts reads the events of one pod of each version that waits for its volumes.
func (r *Reconciler) observeMounts(ctx context.Context, v *observation) {
	v.Warnings = jobview.Warnings{}
	inspected := map[string]bool{}
	for i := range v.Pods {
		pod := &v.Pods[i]
		version := pod.Labels[v1alpha1.MicroserviceVersionLabel]
		if !plan.IsMounting(pod) || inspected[version] {
			continue
		}
		v.isMounting = true
		if v.Now.Sub(pod.CreationTimestamp.Time) < soon { // Most pods have started by then.
			continue
		}
		inspected[version] = true
		const maxEvents = 100
		events := &corev1.EventList{}
		if err := r.Live.List(ctx, events, client.InNamespace(pod.Namespace), client.Limit(maxEvents),
			client.MatchingFields{"involvedObject.uid": string(pod.UID)}); err != nil {
			ctrl.LoggerFrom(ctx).Error(err, "cannot list the events of a pod", "pod", pod.Name) // Only the status message is affected.
			return
		}
		// The kubelet pulls images after it has mounted all volumes, so earlier warnings are obsolete.
		if !slices.ContainsFunc(events.Items, func(e corev1.Event) bool { return e.Reason == "Pulling" }) {
			for i := range events.Items {
				v.Warnings.Note(&events.Items[i])
			}
		}
	}
}

// findOwned returns the named object and adds it to v, if the Microservice controls it. Objects of an earlier
// Microservice with the same name are ignored.
func findOwned[T any, O interface {
	*T
	client.Object
}](v *observation, ms *v1alpha1.Microservice, kind, name string, items []T) O {
	for i := range items {
		if o := O(&items[i]); o.GetName() == name && metav1.IsControlledBy(o, ms) {
			v.objects[object{kind, name}] = o
			return o
		}
	}
	return nil
}
