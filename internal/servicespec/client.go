package servicespec

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/apistatus"
	"muster.sh/muster/internal/kube/lenient"
)

// Client performs the operations on Microservices that the CLI and the HTTP API offer. A method that changes a
// Microservice also updates the Microservice argument with the object that the API server stored.
type Client struct {
	Objects client.Client
	// Precondition, if set, is called with the current Microservice before each attempt to update it. An error ends the
	// operation.
	Precondition func(*v1alpha1.Microservice) error
}

// Preview applies options to a Microservice without storing anything.
func (c Client) Preview(ctx context.Context, ms *v1alpha1.Microservice, o *Options) error {
	if err := o.Set(&ms.Spec); err != nil {
		return err
	}
	return newSecrets(c.Objects, o.Secrets).set(ctx, ms, false)
}

// Create creates a Microservice from the options. The caller sets only the metadata of ms.
func (c Client) Create(ctx context.Context, ms *v1alpha1.Microservice, o *Options) error {
	if err := o.Set(&ms.Spec); err != nil {
		return apistatus.Invalid(err)
	}
	secrets := newSecrets(c.Objects, o.Secrets)
	err := secrets.set(ctx, ms, true)
	if err == nil {
		err = c.Objects.Create(ctx, ms)
	}
	return secrets.finish(ctx, ms, err)
}

// Change applies options to an existing Microservice.
func (c Client) Change(ctx context.Context, ms *v1alpha1.Microservice, o *Options) error {
	secrets := newSecrets(c.Objects, o.Secrets)
	return secrets.finish(ctx, ms, c.update(ctx, ms, func() error {
		before := Version{Spec: *ms.Spec.MicroserviceVersion.DeepCopy()}
		if err := o.Set(&ms.Spec); err != nil {
			return apistatus.Invalid(err)
		}
		if err := secrets.set(ctx, ms, true); err != nil {
			return err
		}
		// A promotion applies to one version. The changed spec may get the same number.
		if r := ms.Spec.Rollout; r != nil && (r.Promote == ms.Status.Version || !before.has(&ms.Spec.MicroserviceVersion)) {
			r.Promote = 0
		}
		return nil
	}))
}

// update calls change and stores the result. After a conflict, it reads the Microservice again and starts over.
func (c Client) update(ctx context.Context, ms *v1alpha1.Microservice, change func() error) error {
	stale := false
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if stale {
			if err := c.Objects.Get(ctx, client.ObjectKeyFromObject(ms), ms); err != nil {
				return err
			}
		}
		stale = true
		if c.Precondition != nil {
			if err := c.Precondition(ms); err != nil {
				return err
			}
		}
		if invalid := lenient.Problem(ms); invalid != "" { // An update would drop the invalid fields.
			return apistatus.Conflict("%s; fix it first: kubectl -n %s edit microservice.muster.sh %s", invalid, ms.Namespace, ms.Name)
		}
		if err := change(); err != nil {
			return err
		}
		return c.Objects.Update(ctx, ms)
	})
}

// Delete deletes a Microservice. The garbage collector then deletes the objects that the Microservice owns, except
// Secrets that another workload uses.
func (c Client) Delete(ctx context.Context, ms *v1alpha1.Microservice) error {
	if err := c.handOverSecrets(ctx, ms); err != nil {
		return fmt.Errorf("nothing was deleted: %w", err)
	}
	return c.Objects.Delete(ctx, ms, client.Preconditions{UID: &ms.UID}, client.PropagationPolicy(metav1.DeletePropagationBackground))
}
