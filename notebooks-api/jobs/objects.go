package jobs

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/internal/job/jobview"
)

// callerObjects implements request.Objects with the permissions of the caller.
type callerObjects struct{ dynamic.Interface }

// Get reads an object.
func (c callerObjects) Get(ctx context.Context, k *jobview.Kind, namespace, name string) (*unstructured.Unstructured, error) {
	return c.Resource(k.Resource()).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
}

// Create creates an object.
func (c callerObjects) Create(ctx context.Context, k *jobview.Kind, o *unstructured.Unstructured, dryRun bool) error {
	options := metav1.CreateOptions{FieldManager: fieldManager, DryRun: dryRunOption(dryRun)}
	if !k.HasGoType() {
		options.FieldValidation = metav1.FieldValidationStrict
	}
	stored, err := c.Resource(k.Resource()).Namespace(o.GetNamespace()).Create(ctx, o, options)
	if err == nil {
		o.Object = stored.Object
	}
	return err
}

// Update updates an object.
func (c callerObjects) Update(ctx context.Context, k *jobview.Kind, o *unstructured.Unstructured, dryRun bool) error {
	options := metav1.UpdateOptions{FieldManager: fieldManager, DryRun: dryRunOption(dryRun)}
	stored, err := c.Resource(k.Resource()).Namespace(o.GetNamespace()).Update(ctx, o, options)
	if err == nil {
		o.Object = stored.Object
	}
	return err
}

// Delete deletes an object.
func (c callerObjects) Delete(ctx context.Context, k *jobview.Kind, o *unstructured.Unstructured, options *metav1.DeleteOptions) error {
	return c.Resource(k.Resource()).Namespace(o.GetNamespace()).Delete(ctx, o.GetName(), *options)
}

func dryRunOption(dryRun bool) []string {
	if dryRun {
		return []string{metav1.DryRunAll}
	}
	return nil
}
