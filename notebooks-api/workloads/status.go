package workloads

import (
	"context"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
)

// Workload holds the fields that services and VMs share. The status fields have the same meaning as for a job.
type Workload struct {
	ID        string    `json:"id" doc:"The namespace and the name, such as team.shop."`
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	User      string    `json:"user,omitempty" doc:"Its creator, if it was created through this API."`
	Created   time.Time `json:"created,omitzero"`

	Warnings []string `json:"warnings,omitempty" doc:"Values of the request that were corrected."`
}

type evidence struct{}

func (a *API) observe(context.Context, string, string) *evidence { return &evidence{} }

func (e *evidence) describe(object client.Object) Workload {
	return Workload{
		ID: idOf(object), Namespace: object.GetNamespace(), Name: object.GetName(),
		User: object.GetAnnotations()[v1alpha1.SubmittedByAnnotation], Created: object.GetCreationTimestamp().UTC(),
	}
}
