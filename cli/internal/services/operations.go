package services

import (
	"context"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/servicespec"
)

// operations has the methods of [servicespec.Client]. With a kubeconfig, the CLI performs the operations directly on
// the cluster. After "muster login", Muster's server performs the operations, and the Microservice passed as an
// argument is not updated.
type operations interface {
	Create(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error
	Change(ctx context.Context, ms *v1alpha1.Microservice, o *servicespec.Options) error
	Versions(ctx context.Context, ms *v1alpha1.Microservice) ([]servicespec.VersionSummary, error)
	Rollback(ctx context.Context, ms *v1alpha1.Microservice, number int64) (servicespec.VersionSummary, error)
	Promote(ctx context.Context, ms *v1alpha1.Microservice) error
	PromoteStep(ctx context.Context, ms *v1alpha1.Microservice) error
	Retry(ctx context.Context, ms *v1alpha1.Microservice) (servicespec.VersionSummary, error)
	Abort(ctx context.Context, ms *v1alpha1.Microservice) (servicespec.VersionSummary, error)
	Delete(ctx context.Context, ms *v1alpha1.Microservice) error
}

func operationsFor(c *apiclient.Cluster) operations {
	if s := c.Server; s != nil {
		return apiclient.Services{Server: s}
	}
	return servicespec.Client{Objects: c}
}
