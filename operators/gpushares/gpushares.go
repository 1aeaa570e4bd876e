// Package gpushares creates the ResourceClaimTemplates that the operators' pods need for their GPU shares.
package gpushares

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/pod/gpuclaim"
)

// Provide creates the missing templates for the shares of a pod. A BadRequest error is meant for users.
func Provide(ctx context.Context, c client.Client, live client.Reader, namespace string, pod *corev1.PodSpec) error {
	templates := gpuclaim.Templates{
		Get: func(o *unstructured.Unstructured) error { return live.Get(ctx, client.ObjectKeyFromObject(o), o) },
		Create: func(o *unstructured.Unstructured, dryRun bool) error {
			if dryRun {
				return c.Create(ctx, o, client.DryRunAll)
			}
			return c.Create(ctx, o)
		},
	}
	for _, share := range gpuclaim.OfPod(pod) {
		if err := templates.Provide(share, namespace, false); err != nil {
			return err
		}
	}
	return nil
}
