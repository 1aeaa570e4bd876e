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
	"sigs.k8s.io/controller-runtime/pkg/client"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/microservice/plan"
)

// sight is what there is of a Microservice, as the cache has it.
type sight struct {
	plan.Seen
	revisions []appsv1.ControllerRevision
	// objects are all that Muster has made for it but for its revisions, by what they are.
	objects map[object]client.Object
}

// object is what an object is.
type object struct{ kind, name string }

// look returns the objects of a Microservice, after it has adopted a restored HTTPRoute.
func (r *Reconciler) look(ctx context.Context, ms *v1alpha1.Microservice) (*sight, error) {
	v := &sight{objects: map[object]client.Object{}}
	of := []client.ListOption{client.InNamespace(ms.Namespace), client.MatchingLabels{v1alpha1.MicroserviceLabel: ms.Name}}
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
		if err := r.Client.List(ctx, list, of...); err != nil {
			return nil, err
		}
	}
	v.Pods, v.revisions = pods.Items, slices.DeleteFunc(revisions.Items, func(c appsv1.ControllerRevision) bool { return !metav1.IsControlledBy(&c, ms) })
	slices.SortFunc(v.Pods, func(a, b corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	v.Deployment = own(v, ms, "Deployment", ms.Name, deployments.Items)
	v.Next = own(v, ms, "Deployment", plan.NextName(ms.Name), deployments.Items)
	own(v, ms, "Service", ms.Name, services.Items)
	own(v, ms, "Service", plan.NextName(ms.Name), services.Items)
	v.Public = own(v, ms, "Service", plan.PublicName(ms.Name), services.Items)
	v.Autoscaler = own(v, ms, "HorizontalPodAutoscaler", ms.Name, scalers.Items)
	own(v, ms, "PodDisruptionBudget", ms.Name, budgets.Items)
	if err := r.adoptRoute(ctx, ms, routes.Items); err != nil {
		return nil, err
	}
	v.Route = own(v, ms, "HTTPRoute", ms.Name, routes.Items)
	return v, nil
}

// own finds an object that was made for a Microservice, and for no earlier one of its name.
func own[T any, O interface {
	*T
	client.Object
}](v *sight, ms *v1alpha1.Microservice, kind, name string, among []T) O {
	for i := range among {
		if o := O(&among[i]); o.GetName() == name && metav1.IsControlledBy(o, ms) {
			v.objects[object{kind, name}] = o
			return o
		}
	}
	return nil
}
