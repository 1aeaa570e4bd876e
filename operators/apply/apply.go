// Package apply implements "muster-operators apply", which the chart runs in a Job. Helm cannot create an object in the
// release that creates the object's CRD, so the chart passes its Gateway, its address pool and its Queues to this command.
package apply

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

const (
	fieldManager  = "muster-chart"
	retryInterval = time.Second
	timeout       = time.Minute
)

// set lists the objects that must exist.
type set struct {
	// Owner is the name of a ClusterRole of the release. It owns the objects, so that they are deleted with the release.
	Owner     string     `json:"owner"`
	Resources []resource `json:"resources"`
	// Quotas limit the numbers of objects, possibly of the release's CRDs.
	Quotas []quota `json:"quotas"`
}

// resource lists all of the owner's objects of one resource.
type resource struct {
	schema.GroupVersionResource
	// Namespace is empty for a cluster-scoped resource.
	Namespace string                       `json:"namespace"`
	Objects   []*unstructured.Unstructured `json:"objects"`
	// Keep is true if the objects have no owner, and are never deleted.
	Keep bool `json:"keep"`
}

// NewCommand returns the apply command.
func NewCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "apply JSON",
		Short:  "Apply the chart's objects whose CRDs are in the same release",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var s set
			if err := json.Unmarshal([]byte(args[0]), &s); err != nil {
				return fmt.Errorf("decode the objects: %w", err)
			}
			config, err := rest.InClusterConfig()
			if err != nil {
				return err
			}
			client, err := dynamic.NewForConfig(config)
			if err != nil {
				return err
			}
			return s.applyWithRetries(cmd.Context(), client, cmd.ErrOrStderr())
		},
	}
}

// applyWithRetries retries, because the API server may not serve the new CRDs yet.
func (s *set) applyWithRetries(ctx context.Context, client dynamic.Interface, log io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var last error
	for {
		err := s.apply(ctx, client)
		if err == nil {
			return nil
		}
		if last == nil || ctx.Err() == nil && err.Error() != last.Error() {
			last = err
			fmt.Fprintln(log, "retrying:", err)
		}
		select {
		case <-ctx.Done():
			return last
		case <-time.After(retryInterval):
		}
	}
}

// apply applies the objects, deletes the owner's other objects, and initializes the quotas.
func (s *set) apply(ctx context.Context, client dynamic.Interface) error {
	role, err := client.Resource(rbacv1.SchemeGroupVersion.WithResource("clusterroles")).Get(ctx, s.Owner, metav1.GetOptions{})
	if err != nil {
		return err
	}
	owner := metav1.OwnerReference{APIVersion: role.GetAPIVersion(), Kind: role.GetKind(), Name: role.GetName(), UID: role.GetUID()}
	for _, r := range s.Resources {
		for _, object := range r.Objects {
			if !r.Keep {
				object.SetOwnerReferences([]metav1.OwnerReference{owner})
			}
			options := metav1.ApplyOptions{FieldManager: fieldManager, Force: true}
			if _, err := client.Resource(r.GroupVersionResource).Namespace(r.Namespace).Apply(ctx, object.GetName(), object, options); err != nil {
				return fmt.Errorf("apply %s %s: %w", object.GetKind(), object.GetName(), err)
			}
		}
	}
	for _, r := range s.Resources {
		if r.Namespace == "" {
			continue // Cluster-scoped objects are kept, or exist as long as their owner.
		}
		if err := r.prune(ctx, client.Resource(r.GroupVersionResource).Namespace(r.Namespace), owner); err != nil {
			return fmt.Errorf("delete unused %s: %w", r.Resource, err)
		}
	}
	for _, q := range s.Quotas {
		if err := q.startCounts(ctx, client); err != nil {
			return fmt.Errorf("initialize ResourceQuota %s/%s: %w", q.Namespace, q.Name, err)
		}
	}
	return nil
}

// prune deletes the objects that an earlier revision of the release listed, and this revision does not.
func (r *resource) prune(ctx context.Context, client dynamic.ResourceInterface, owner metav1.OwnerReference) error {
	all, err := client.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, existing := range all.Items {
		owned := slices.ContainsFunc(existing.GetOwnerReferences(), func(o metav1.OwnerReference) bool { return o.UID == owner.UID })
		listed := slices.ContainsFunc(r.Objects, func(o *unstructured.Unstructured) bool { return o.GetName() == existing.GetName() })
		if owned && !listed {
			if err := client.Delete(ctx, existing.GetName(), metav1.DeleteOptions{}); err != nil {
				return err
			}
		}
	}
	return nil
}
