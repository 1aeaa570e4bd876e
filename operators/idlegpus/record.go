package idlegpus

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
)

// record sets the annotation of a workload, or removes it if the value is nil, together with a merge patch.
func (r *releaser) record(ctx context.Context, o *unstructured.Unstructured, value *jobview.IdleGPUs, patch map[string]any) error {
	var text any
	stored, exists := o.GetAnnotations()[bookkeeping.IdleGPUs]
	if value != nil {
		encoded, err := json.Marshal(value)
		if text = string(encoded); err != nil || text == stored {
			return err
		}
	} else if !exists {
		return nil
	}
	if err := r.moveDeadline(ctx, o, value); err != nil { // It comes first, because only a differing record is written again.
		return err
	}
	if err := errors.Join(
		unstructured.SetNestedField(patch, text, "metadata", "annotations", bookkeeping.IdleGPUs),
		unstructured.SetNestedField(patch, string(o.GetUID()), "metadata", "uid"),
	); err != nil {
		return err
	}
	body, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	return r.client.Patch(ctx, o, client.RawPatch(types.MergePatchType, body))
}

// moveDeadline removes the deadline from the pod of a workload's stored record, and sets it on the pod of the next one, which can be nil.
func (r *releaser) moveDeadline(ctx context.Context, o *unstructured.Unstructured, next *jobview.IdleGPUs) error {
	deadlines := map[string]any{jobview.IdleGPUsOf(o).Pod: nil}
	if next != nil {
		deadlines[next.Pod] = next.Deadline.Format(time.RFC3339)
	}
	for name, deadline := range deadlines {
		if len(validation.IsDNS1123Subdomain(name)) > 0 { // It is empty, or a tenant has edited the record.
			continue
		}
		body, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{bookkeeping.IdleDeadline: deadline}}})
		if err != nil {
			return err
		}
		pod := &corev1.Pod{}
		pod.Namespace, pod.Name = o.GetNamespace(), name
		if err := r.client.Patch(ctx, pod, client.RawPatch(types.MergePatchType, body)); client.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}
