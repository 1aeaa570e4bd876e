package localcluster

import (
	"context"
	"fmt"
	"os"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/internal/dev/sparkdist"
)

var apiServiceResource = schema.GroupVersionResource{Group: "apiregistration.k8s.io", Version: "v1", Resource: "apiservices"}

// visible returns the scheduler that serves the visibility API (the aggregated API that explains scheduling decisions).
// This is the first Muster scheduler that runs from the muster-local binary. visible returns nil if there is no such
// scheduler.
func (s *Spec) visible() *SchedulerSpec {
	i := slices.IndexFunc(s.Schedulers, func(s SchedulerSpec) bool { return s.Program == musterProgram && s.Binary == "" })
	if i < 0 {
		return nil
	}
	return &s.Schedulers[i]
}

// serviceName returns the DNS name by which the API server reaches the scheduler.
func (s *SchedulerSpec) serviceName() string { return s.Name + "." + hostNamespace + ".svc" }

// unregisterVisibility deletes the APIService left by an earlier start of the cluster. API discovery partly fails while
// an APIService has no backend.
func (c *Cluster) unregisterVisibility(ctx context.Context) error {
	client, err := dynamic.NewForConfig(c.config)
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	if found, err := client.Resource(apiServiceResource).Get(ctx, v1alpha1.APIService, metav1.GetOptions{}); err == nil &&
		found.GetLabels()["app.kubernetes.io/managed-by"] == "Helm" {
		return nil // The scheduler runs in pods, which restart automatically.
	}
	err = client.Resource(apiServiceResource).Delete(ctx, v1alpha1.APIService, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return fmt.Errorf("delete APIService %s: %w", v1alpha1.APIService, err)
	}
	return nil
}

// registerVisibility registers the scheduler as an aggregated API server, and lets all authenticated users query it.
func (c *Cluster) registerVisibility(ctx context.Context, scheduler *SchedulerSpec) error {
	ca, err := os.ReadFile(c.plan.ca.CertFile("ca"))
	if err != nil {
		return fmt.Errorf("register the visibility API: %w", err)
	}
	// The API server calls the first replica, which forwards requests to the leader.
	objects, err := visibilityObjects(scheduler, c.plan.net.bind, c.plan.ports[scheduler.replicas()[0]], ca)
	if err != nil {
		return err
	}
	if err := c.Apply(ctx, objects...); err != nil {
		return err
	}
	client, err := dynamic.NewForConfig(c.config)
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	return awaitCondition(ctx, client, apiServiceResource, v1alpha1.APIService, "Available")
}

// visibilityObjects returns the chart's objects for the visibility API. The Service points to an address instead of a pod.
func visibilityObjects(spec *SchedulerSpec, address string, port int, ca []byte) ([]*unstructured.Unstructured, error) {
	c, err := parseScheduler(spec.Config)
	if err != nil {
		return nil, err
	}
	const values = "{visibility: {certificate: {caBundle: %q}}, schedulerName: %q, config: {queues: {bindNamespaces: %t}}}"
	objects, err := chartrender.Objects(hostNamespace,
		fmt.Sprintf(values, ca, c.SchedulerName, c.Queues.BindNamespaces), "scheduler-visibility")
	for _, o := range objects {
		switch o.SetLabels(nil); o.GetKind() { // The labels would suggest that Helm has installed Muster.
		case "Service":
			o.SetName(spec.Name)
			o.Object["spec"] = map[string]any{"type": "ExternalName", "externalName": address}
		case "APIService":
			o.Object["spec"].(map[string]any)["service"] = map[string]any{"namespace": hostNamespace, "name": spec.Name, "port": int64(port)}
		case "ConfigMap": // The CLI reads it by its name.
			o.Object["data"].(map[string]any)["image"] = sparkdist.NotebookImage
		default:
			prefixRole(o)
		}
	}
	return objects, err
}
