package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/pager"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/chartlabels"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/internal/spark/defaults"
)

type object = unstructured.Unstructured

// savedKind selects the objects of one kind.
type savedKind struct {
	apiVersion, kind string
	// labels and fields are selectors. Without a label selector, objects with an owner are omitted, because the owner creates them.
	labels, fields string
	matches        func(*object) bool
}

const (
	musterVersion = "muster.sh/v1alpha1"
	kindNamespace = "Namespace"
	kindQueue     = "Queue"
	kindNotebook  = "Notebook"
	kindVM        = "LightVM"
	kindService   = "Microservice"
)

// savedKinds lists an object before the objects that need it. The HTTPRoutes record which service has each host.
var savedKinds = []savedKind{
	{apiVersion: "v1", kind: kindNamespace, labels: chartlabels.Others, matches: func(o *object) bool {
		return !strings.HasPrefix(o.GetName(), "kube-")
	}},
	{apiVersion: musterVersion, kind: "Flavor"},
	{apiVersion: "scheduling.volcano.sh/v1beta1", kind: kindQueue},
	{apiVersion: musterVersion, kind: "NodeWindow"},
	{apiVersion: musterVersion, kind: "IPPool"},
	{apiVersion: musterVersion, kind: "IPReservation"},
	{apiVersion: musterVersion, kind: "NetworkProfile"},
	{apiVersion: "v1", kind: "ConfigMap", fields: "metadata.name=" + defaults.ConfigMap + ",metadata.namespace!=kube-public"},
	{apiVersion: "v1", kind: "Secret", labels: v1alpha1.MicroserviceLabel},
	{apiVersion: "v1", kind: "Secret", labels: v1alpha1.LightVMLabel},
	{apiVersion: "gateway.networking.k8s.io/v1", kind: "HTTPRoute", labels: v1alpha1.MicroserviceLabel},
	{apiVersion: "resource.k8s.io/v1", kind: "ResourceClaimTemplate", matches: func(o *object) bool {
		return gpuclaim.IsTemplateName(o.GetName())
	}},
	{apiVersion: musterVersion, kind: kindNotebook},
	{apiVersion: musterVersion, kind: kindVM},
	{apiVersion: musterVersion, kind: kindService},
	{apiVersion: "sparkoperator.k8s.io/v1beta2", kind: "ScheduledSparkApplication"},
	{apiVersion: "batch/v1", kind: "CronJob", matches: func(o *object) bool {
		name, _, _ := unstructured.NestedString(o.Object, "spec", "jobTemplate", "spec", "template", "spec", "schedulerName")
		return name != corev1.DefaultSchedulerName
	}},
	{apiVersion: musterVersion, kind: "AlertRule"},
}

// list returns the objects in the order of their creation, which decides conflicts between Queues and between IPPools.
func (k *savedKind) list(ctx context.Context, c client.Reader) (objects []*object, err error) {
	pages := pager.New(func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) {
		page := &unstructured.UnstructuredList{Object: map[string]any{"apiVersion": k.apiVersion, "kind": k.kind + "List"}}
		return page, c.List(ctx, page, &client.ListOptions{Raw: &o, Limit: o.Limit, Continue: o.Continue})
	})
	err = pages.EachListItem(ctx, metav1.ListOptions{LabelSelector: k.labels, FieldSelector: k.fields}, func(item runtime.Object) error {
		o := item.(*object)
		if o.GetDeletionTimestamp() == nil && (k.labels != "" || len(o.GetOwnerReferences()) == 0) && (k.matches == nil || k.matches(o)) {
			o.SetManagedFields(nil)
			objects = append(objects, o)
		}
		return nil
	})
	if err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list the %s objects: %w", k.kind, err)
	}
	slices.SortStableFunc(objects, func(a, b *object) int { return a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time) })
	return objects, nil
}

// portable returns a copy of a saved object without the fields that belong to one cluster.
func portable(saved *object) *object {
	o := saved.DeepCopy()
	delete(o.Object, "status")
	delete(o.Object, "metadata")
	o.SetNamespace(saved.GetNamespace())
	o.SetName(saved.GetName())
	o.SetLabels(saved.GetLabels())
	o.SetAnnotations(saved.GetAnnotations())
	switch o.GetKind() {
	case "AlertRule": // Without the status, the rule would repeat its test message.
		unstructured.RemoveNestedField(o.Object, "spec", "test")
	case kindService: // The versions are numbered again.
		unstructured.RemoveNestedField(o.Object, "spec", "rolledBackFrom")
		unstructured.RemoveNestedField(o.Object, "spec", "rollout", "promote")
	case kindNamespace:
		owner := cmp.Or(saved.GetAnnotations()[registryapi.ImagesOfAnnotation], string(saved.GetUID()))
		o.SetAnnotations(labels.Merge(saved.GetAnnotations(), map[string]string{registryapi.ImagesOfAnnotation: owner}))
	}
	return o
}
