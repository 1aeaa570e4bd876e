package cluster

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/pager"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/internal/spark/defaults"
)

// Workloads returns the resources that can create pods later. ReplicaSets and ControllerRevisions hold the versions for rollbacks.
func Workloads() (all []schema.GroupVersionResource) {
	for _, name := range []string{"deployments", "daemonsets", "statefulsets", "replicasets", "controllerrevisions"} {
		all = append(all, appsv1.SchemeGroupVersion.WithResource(name))
	}
	for _, name := range []string{"replicationcontrollers", "podtemplates"} {
		all = append(all, corev1.SchemeGroupVersion.WithResource(name))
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
	// Namespace is the namespace of the workload, or empty if an administrator has configured the image.
	Namespace string
	Project   string
	Image     registryapi.Reference
}

// EachPin calls visit for the images that workloads pin, directly or through Spark's defaults. It searches whole objects, because
// each kind has its own fields for images. It also visits the configured images, without a namespace.
func (v *View) EachPin(ctx context.Context, configured []string, visit func(Pin) error) error {
	pinned := regexp.MustCompile(regexp.QuoteMeta(v.host) + `/([a-z0-9-]{1,63})/([a-z0-9._/-]{1,255})(?::[\w.-]+)?@(sha256:[0-9a-f]{64})`)
	search := func(namespace, text string) error {
		for _, match := range pinned.FindAllStringSubmatch(text, -1) {
			if err := visit(Pin{namespace, match[1], registryapi.Reference{Repository: match[2], Version: match[3]}}); err != nil {
				return err
			}
		}
		return nil
	}
	configMaps := corev1.SchemeGroupVersion.WithResource("configmaps")
	for _, resource := range append(Workloads(), configMaps) {
		pages := pager.New(func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
			if resource == configMaps {
				o.FieldSelector = "metadata.name=" + defaults.ConfigMap
			}
			return v.objects.Resource(resource).List(ctx, o)
		})
		pages.PageBufferSize = 0
		err := pages.EachListItem(ctx, metav1.ListOptions{}, func(item runtime.Object) error {
			o := item.(*unstructured.Unstructured)
			text, err := o.MarshalJSON()
			if resource == configMaps && o.GetNamespace() == metav1.NamespacePublic { // The defaults of the cluster.
				o.SetNamespace("")
			}
			return errors.Join(err, search(o.GetNamespace(), string(text)))
		})
		if err != nil && !apierrors.IsNotFound(err) { // The CRD may be missing.
			return fmt.Errorf("reading the images of %s: %w", resource.Resource, err)
		}
	}
	return search("", strings.Join(configured, " "))
}
