package request

import (
	"context"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

const (
	// WorkersService is a headless Service that gives each worker a DNS name. All jobs of a namespace share it, so a retry or the run of
	// a schedule needs no Service of its own.
	WorkersService = "muster-workers"
	// WorkersLabel selects the pods of WorkersService.
	WorkersLabel = v1alpha1.Prefix + "worker"
)

// provideWorkersService creates the Service if a job's pods name it as their subdomain.
func (r *Submission) provideWorkersService(ctx context.Context, objects Objects) error {
	job := r.Kind.Stored(r.Object)
	if !slices.ContainsFunc(job.PodSets(), func(s jobview.PodSet) bool { return s.Template.Spec.Subdomain == WorkersService }) {
		return nil
	}
	kind := &jobview.Kind{API: "Service", Version: corev1.SchemeGroupVersion}
	if _, err := objects.Get(ctx, kind, r.Object.GetNamespace(), WorkersService); !apierrors.IsNotFound(err) {
		return nil // An administrator may have created it for users who cannot read Services.
	}
	service := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "v1", "kind": "Service", "metadata": map[string]any{"namespace": r.Object.GetNamespace(), "name": WorkersService},
		"spec": map[string]any{
			"clusterIP": corev1.ClusterIPNone, "publishNotReadyAddresses": true, "selector": map[string]any{WorkersLabel: "true"},
		},
	}}
	if err := client.IgnoreAlreadyExists(objects.Create(ctx, kind, service, r.DryRun)); err != nil {
		return fmt.Errorf("create the Service through which the workers find each other: %w", err)
	}
	return nil
}
