package gpuclaim

import (
	"fmt"
	"reflect"

	resourcev1 "k8s.io/api/resource/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
)

// TemplateKind is the kind of the objects that Provide creates.
var TemplateKind = resourcev1.SchemeGroupVersion.WithKind("ResourceClaimTemplate")

// Templates reads and creates ResourceClaimTemplates. Both functions store the response in o.
type Templates struct {
	Get    func(o *unstructured.Unstructured) error
	Create func(o *unstructured.Unstructured, dryRun bool) error
}

// Provide creates the ResourceClaimTemplate of a share if it does not exist. It returns a BadRequest error if the
// template would give a pod anything other than the share.
func (t Templates) Provide(s Share, namespace string, dryRun bool) error {
	err := t.checkExisting(s, namespace)
	if !apierrors.IsNotFound(err) {
		return err
	}
	// The dry run avoids storing a template for whole GPUs under the name of a share.
	probe := s.template(namespace)
	if err = t.Create(probe, true); err == nil && !s.matches(probe) {
		return apierrors.NewBadRequest("the cluster does not support GPU shares: they need Kubernetes 1.36 or later, " +
			"or the feature gate DRAConsumableCapacity; request whole GPUs instead")
	}
	if err == nil && !dryRun {
		err = t.Create(s.template(namespace), false)
	}
	if apierrors.IsAlreadyExists(err) {
		return t.checkExisting(s, namespace)
	}
	return err
}

func (t Templates) checkExisting(s Share, namespace string) error {
	stored := s.template(namespace)
	delete(stored.Object, "spec")
	if err := t.Get(stored); err != nil || s.matches(stored) {
		return err
	}
	return apierrors.NewBadRequest(fmt.Sprintf("ResourceClaimTemplate %s does not request the GPU share in its name; "+
		"run: kubectl delete resourceclaimtemplate %[1]s --namespace %s", s.TemplateName(), namespace))
}

func (s Share) request() object {
	return object{
		"deviceClassName": "gpu.nvidia.com", "count": s.Count, "capacity": object{"requests": object{"memory": s.Memory().String()}},
	}
}

func (s Share) template(namespace string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{Object: object{
		"spec": object{"spec": object{"devices": object{"requests": []any{object{"name": "gpu", "exactly": s.request()}}}}},
	}}
	o.SetGroupVersionKind(TemplateKind)
	o.SetNamespace(namespace)
	o.SetName(s.TemplateName())
	o.SetLabels(map[string]string{v1alpha1.ManagedByLabel: v1alpha1.ManagedBy})
	return o
}

// matches reports whether a stored template requests the share.
func (s Share) matches(template *unstructured.Unstructured) bool {
	requests := items(at(template.Object, "spec", "spec", "devices"), "requests")
	for key, value := range s.request() {
		if len(requests) != 1 || !reflect.DeepEqual(at(requests[0], "exactly")[key], value) {
			return false
		}
	}
	return true
}
