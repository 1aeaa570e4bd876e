package cluster

import (
	"context"
	"fmt"
	"regexp"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/pager"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/registryapi"
)

// Workloads returns the resources that can create pods later. ReplicaSets and ControllerRevisions hold the versions for rollbacks.
func Workloads() (all []schema.GroupVersionResource) {
	for _, name := range []string{"deployments", "daemonsets", "statefulsets", "replicasets", "controllerrevisions"} {
		all = append(all, appsv1.SchemeGroupVersion.WithResource(name))
	}
	for _, k := range jobview.All {
		if k != jobview.Submitted { // The View watches pods.
			all = append(all, k.Resource())
		}
	}
	return all
}

// Pin is an image that a workload names by its digest. A tag needs no Pin, because it protects its image.
type Pin struct {
	// Namespace is the namespace of the workload.
	Namespace string
	Project   string
	Image     registryapi.Reference
}

// EachPin calls visit for the images that workloads pin. It searches whole objects, because each kind has its own fields for images.
func (v *View) EachPin(ctx context.Context, visit func(Pin) error) error {
	pinned := regexp.MustCompile(regexp.QuoteMeta(v.host) + `/([a-z0-9-]{1,63})/([a-z0-9._/-]{1,255})(?::[\w.-]+)?@(sha256:[0-9a-f]{64})`)
	for _, resource := range Workloads() {
		pages := pager.New(func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			return v.objects.Resource(resource).List(ctx, o)
		})
		pages.PageBufferSize = 0
		err := pages.EachListItem(ctx, metav1.ListOptions{}, func(item runtime.Object) error {
			o := item.(*unstructured.Unstructured)
			text, err := o.MarshalJSON()
			for _, match := range pinned.FindAllSubmatch(text, -1) {
				image := registryapi.Reference{Repository: string(match[2]), Version: string(match[3])}
				if err := visit(Pin{o.GetNamespace(), string(match[1]), image}); err != nil {
					return err
				}
			}
			return err
		})
		if err != nil && !apierrors.IsNotFound(err) { // The CRD may be missing.
			return fmt.Errorf("reading the images of %s: %w", resource.Resource, err)
		}
	}
	return nil
}
