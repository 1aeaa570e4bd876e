package request

import (
	"context"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// ProvideGPUShares creates the missing ResourceClaimTemplates for the GPU shares of a workload.
func ProvideGPUShares(ctx context.Context, objects Objects, job *unstructured.Unstructured, dryRun bool) error {
	kind := &jobview.Kind{API: gpuclaim.TemplateKind.Kind, Version: gpuclaim.TemplateKind.GroupVersion()}
	templates := gpuclaim.Templates{
		Get: func(o *unstructured.Unstructured) error {
			stored, err := objects.Get(ctx, kind, o.GetNamespace(), o.GetName())
			if err == nil {
				o.Object = stored.Object
			}
			return err
		},
		Create: func(o *unstructured.Unstructured, dryRun bool) error { return objects.Create(ctx, kind, o, dryRun) },
	}
	for _, share := range gpuclaim.OfManifest(job) {
		if err := templates.Provide(share, job.GetNamespace(), dryRun); err != nil {
			return err
		}
	}
	return nil
}
