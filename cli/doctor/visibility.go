package doctor

import (
	"context"
	"fmt"

	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/internal/registryapi"
)

var apiServices = schema.GroupVersionResource{Group: "apiregistration.k8s.io", Version: "v1", Resource: "apiservices"}

const unreachable = "The API server cannot reach Muster's scheduler, which also blocks the deletion of namespaces"

// visibility checks that the API server can reach the scheduler's aggregated API.
func (e *examination) visibility(ctx context.Context) ([]Finding, error) {
	service, err := e.Objects.Resource(apiServices).Get(ctx, v1alpha1.APIService, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		if installed, err := e.installed(); err == nil && !installed {
			return nil, nil
		}
		return []Finding{{
			Level: Warning, Problem: "muster explain, queues and top do not work without --scheduler: " +
				"the APIService " + v1alpha1.APIService + " is missing.",
			Fix: "Set visibility.enabled=true in the values of Muster's chart.",
		}}, nil
	case apierrors.IsForbidden(err):
		return e.visibilityByDiscovery(err)
	case err != nil:
		return nil, err
	}
	for _, c := range objectsAt(service.Object, "status", "conditions") {
		if c["type"] != "Available" || c["status"] == string(metav1.ConditionTrue) {
			continue
		}
		fix := "Start the scheduler. If Muster is uninstalled: kubectl delete apiservice " + v1alpha1.APIService
		if c["reason"] == "FailedDiscoveryCheck" { // The Service has ready endpoints, but the request failed.
			fix = fmt.Sprintf("The likely cause is a firewall or a NetworkPolicy. Allow the control plane to reach %s of the scheduler's pods, "+
				"or set the chart value visibility.port to an open port. To do without this API, set visibility.enabled=false. "+
				"If the scheduler has only just started, run muster doctor again in a minute first.",
				e.describePort(ctx, service))
		}
		return []Finding{{Level: Fault, Problem: fmt.Sprintf("%s: %v", unreachable, c["message"]), Fix: fix}}, nil
	}
	return nil, nil
}

// registryAPI checks that the API server can reach the registry's aggregated API, if the cluster has one.
func (e *examination) registryAPI(context.Context) ([]Finding, error) {
	_, err := e.Kube.Discovery().ServerResourcesForGroupVersion(registryapi.GroupVersion.String())
	if !apierrors.IsServiceUnavailable(err) {
		return nil, client.IgnoreNotFound(err)
	}
	return []Finding{{
		Level: Fault, Problem: "The API server cannot reach muster-registry, which also blocks the deletion of namespaces.",
		Fix: "Start the registry. If it is ready, allow the control plane to reach the port in the chart value registry.apiPort.",
	}}, nil
}

// visibilityByDiscovery checks the scheduler's aggregated API through API discovery, which every user may use. It is
// the fallback for callers that may not read APIServices. If the result is unclear, it returns the error passed as
// forbidden.
func (e *examination) visibilityByDiscovery(forbidden error) ([]Finding, error) {
	_, err := e.Kube.Discovery().ServerResourcesForGroupVersion(v1alpha1.GroupVersion.String())
	switch {
	case err == nil:
		return nil, nil
	case apierrors.IsServiceUnavailable(err):
		return []Finding{{
			Level: Fault, Problem: unreachable + ".",
			Fix: "Ask an administrator to run muster doctor. The scheduler is down, or a firewall blocks the port in visibility.port.",
		}}, nil
	}
	return nil, forbidden
}

// describePort names the pod port that the API server connects to for an APIService.
func (e *examination) describePort(ctx context.Context, apiService *unstructured.Unstructured) string {
	namespace, _, _ := unstructured.NestedString(apiService.Object, "spec", "service", "namespace")
	name, _, _ := unstructured.NestedString(apiService.Object, "spec", "service", "name")
	endpoints, err := e.Kube.DiscoveryV1().EndpointSlices(namespace).List(ctx, metav1.ListOptions{
		LabelSelector: discoveryv1.LabelServiceName + "=" + name,
	})
	if err == nil {
		for i := range endpoints.Items {
			for _, port := range endpoints.Items[i].Ports {
				if port.Port != nil && ptr.Deref(port.Name, "") == "https" {
					return fmt.Sprintf("TCP port %d", *port.Port)
				}
			}
		}
	}
	return "the aggregated API's port"
}
