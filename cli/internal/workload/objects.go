package workload

import (
	"context"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/jobview"
)

// Objects implements request.Objects with the Kubernetes API.
type Objects struct{ Cluster *apiclient.Cluster }

// Get reads an object.
func (c Objects) Get(ctx context.Context, k *jobview.Kind, namespace, name string) (*unstructured.Unstructured, error) {
	o := k.Object()
	return o, c.Cluster.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o)
}

// Create creates an object.
func (c Objects) Create(ctx context.Context, k *jobview.Kind, o *unstructured.Unstructured, dryRun bool) error {
	var options []client.CreateOption
	if dryRun {
		options = append(options, client.DryRunAll)
	}
	if !k.HasGoType() {
		options = append(options, client.FieldValidation(metav1.FieldValidationStrict))
	}
	return c.Cluster.Create(ctx, o, options...)
}

// Update updates an object.
func (c Objects) Update(ctx context.Context, _ *jobview.Kind, o *unstructured.Unstructured, dryRun bool) error {
	if dryRun {
		return c.Cluster.Update(ctx, o, client.DryRunAll)
	}
	return c.Cluster.Update(ctx, o)
}

// Delete deletes an object.
func (c Objects) Delete(ctx context.Context, _ *jobview.Kind, o *unstructured.Unstructured, options *metav1.DeleteOptions) error {
	return c.Cluster.Delete(ctx, o, &client.DeleteOptions{PropagationPolicy: options.PropagationPolicy, Preconditions: options.Preconditions})
}
