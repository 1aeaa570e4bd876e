package vmspec

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/apistatus"
	"muster.sh/muster/internal/kube/volumeusers"
	"muster.sh/muster/internal/vm/vmpod"
)

// Client performs the operations on LightVMs that the CLI and the HTTP API offer. A method that changes a LightVM also
// updates the LightVM argument with the object that the API server stored.
type Client struct {
	Objects client.Client
	// Config is used to run commands in the pod of a VM. Only Reboot needs it.
	Config *rest.Config
}

// Create creates a VM and the Secret with the VM's SSH keys. If either object cannot be created, neither object
// remains. The caller sets only the metadata of the VM.
func (c Client) Create(ctx context.Context, vm *v1alpha1.LightVM, o *Options) error {
	keys, err := o.set(vm)
	if err != nil {
		return apistatus.Invalid(err)
	}
	if err := c.Objects.Create(ctx, vm); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	if keys == nil {
		return volumeusers.ShareReferenced(ctx, c.Objects, "LightVM", vm)
	}
	// The VM is created first, to reserve the name. The VM's pod waits until the Secret exists.
	if err := c.storeKeys(ctx, vm, keys); err != nil {
		return errors.Join(fmt.Errorf("store the keys: %w", err), c.Objects.Delete(ctx, vm))
	}
	return nil
}

// storeKeys creates the Secret with a VM's SSH keys, or replaces the unused Secret of a deleted VM. Like a VM's disk,
// the Secret has no owner reference, because the garbage collector would delete the Secret even if other VMs use it.
func (c Client) storeKeys(ctx context.Context, vm *v1alpha1.LightVM, keys *corev1.Secret) error {
	err := c.Objects.Create(ctx, keys)
	if !apierrors.IsAlreadyExists(err) {
		return err
	}
	existing, users, err := c.ownKeys(ctx, vm)
	switch {
	case err != nil:
		return err
	case existing == nil:
		return apistatus.Conflict("Secret %s already exists: use its keys with --ssh-keys-secret (sshKeysSecret in the API), or delete it",
			keys.Name)
	case len(users) > 0:
		return apistatus.Conflict("Secret %s already exists, and %s %s uses it: use its keys with --ssh-keys-secret (sshKeysSecret in the API), "+
			"or choose another name", keys.Name, users[0].Kind, users[0].Name)
	}
	return c.Objects.Update(ctx, keys)
}

// ownKeys returns the Secret that Muster created for a VM's SSH keys, and the other workloads that use the Secret. The
// result is nil if the Secret does not exist or the caller may not read the Secret.
func (c Client) ownKeys(ctx context.Context, vm *v1alpha1.LightVM) (*corev1.Secret, []metav1.OwnerReference, error) {
	keys := &corev1.Secret{}
	err := c.Objects.Get(ctx, client.ObjectKey{Namespace: vm.Namespace, Name: keysName(vm)}, keys)
	if err != nil || keys.Labels[v1alpha1.LightVMLabel] != vm.Name {
		return nil, nil, volumeusers.IgnoreUnreadable(err)
	}
	users, err := volumeusers.FindSecretUsers(ctx, c.Objects, vm)
	return keys, users[keys.Name], err
}

// SetStopped stops or starts a VM. After a stop, a VM that has failed no longer starts when its spec changes.
func (c Client) SetStopped(ctx context.Context, vm *v1alpha1.LightVM, stopped bool) error {
	return c.patch(ctx, vm, map[string]any{
		"metadata": map[string]any{"annotations": map[string]any{vmpod.FailedSpecAnnotation: nil}}, "spec": map[string]any{"stopped": stopped},
	})
}

// Resize changes the CPUs, memory or disk of a VM.
func (c Client) Resize(ctx context.Context, vm *v1alpha1.LightVM, size Size) error {
	limits, disk, err := size.parse()
	switch {
	case err != nil:
		return apistatus.Invalid(err)
	case size == Size{}:
		return apistatus.Invalid(errors.New("no size is given: set cpu, memory or disk"))
	case disk != "" && vm.Spec.Disk.Ephemeral:
		return apistatus.Conflict("light VM %s has no persistent disk to resize", vm.Name)
	case disk != "" && vm.Spec.Disk.ClaimName != "":
		return apistatus.Conflict("Muster did not create the disk of light VM %s; resize it with: kubectl edit pvc %s -n %s",
			vm.Name, vm.Spec.Disk.ClaimName, vm.Namespace)
	}
	spec := map[string]any{}
	if len(limits) > 0 {
		resources := map[string]any{"limits": limits}
		if len(vm.Spec.Resources.Requests) > 0 {
			resources["requests"] = limits
		}
		spec["resources"] = resources
	}
	if disk != "" {
		if err := c.rejectShrink(ctx, vm, disk); err != nil {
			return err
		}
		spec["disk"] = map[string]any{"size": disk}
	}
	return c.patch(ctx, vm, map[string]any{"spec": spec})
}

// rejectShrink returns an error if size is less than the size of a VM's disk. The CRD has the same rule, but only for a
// VM whose status has a disk size. The spec does not show the size, because the disk may have failed to grow.
func (c Client) rejectShrink(ctx context.Context, vm *v1alpha1.LightVM, size string) error {
	current, claim := vmpod.DefaultDiskSize, &corev1.PersistentVolumeClaim{}
	switch err := c.Objects.Get(ctx, client.ObjectKey{Namespace: vm.Namespace, Name: vmpod.DefaultClaim(vm.Name)}, claim); {
	case err == nil:
		current = claim.Spec.Resources.Requests.Storage().String()
	case !apierrors.IsNotFound(err): // If the caller may not read the claim, the operator reports a smaller size in the VM's status.
		return volumeusers.IgnoreUnreadable(err)
	case vm.Spec.Disk.Size != "": // A quota may have rejected the claim.
		return nil
	}
	from, fromErr := resource.ParseQuantity(current)
	to, toErr := resource.ParseQuantity(size)
	if err := errors.Join(fromErr, toErr); err != nil {
		return apistatus.Invalid(fmt.Errorf("disk: %w", err))
	}
	if to.Cmp(from) >= 0 {
		return nil
	}
	return apierrors.NewInvalid(schema.GroupKind{Kind: "LightVM"}, vm.Name, field.ErrorList{
		field.Invalid(field.NewPath("spec", "disk", "size"), size,
			"a disk can't shrink: use at least the current size of "+current+", or create a VM with a smaller disk"),
	})
}

func (c Client) patch(ctx context.Context, vm *v1alpha1.LightVM, fields map[string]any) error {
	patch, err := json.Marshal(fields)
	if err != nil {
		return err
	}
	return c.Objects.Patch(ctx, vm, client.RawPatch(types.MergePatchType, patch))
}

// Deletion reports whether the disk and the SSH keys of a deleted VM were deleted or kept.
type Deletion struct {
	Disk       volumeusers.Outcome `json:"disk" enum:"Deleted,Kept,None" doc:"Whether the disk was deleted or kept. None means that the VM had no persistent disk."`
	ClaimName  string              `json:"claimName,omitempty" doc:"The PersistentVolumeClaim of the disk."`
	Keys       volumeusers.Outcome `json:"keys,omitempty" enum:"Deleted,Kept" doc:"Whether the Secret that Muster created for the VM's SSH keys was deleted or kept."`
	SecretName string              `json:"secretName,omitempty" doc:"The name of that Secret."`
	KeysUsedBy string              `json:"keysUsedBy,omitempty" example:"LightVM t2" doc:"Another workload that uses that Secret."`
}

// Delete deletes a VM, and the Secret that Muster created for its SSH keys unless another workload uses it. With
// withDisk, it also deletes the disk, if Muster created the disk for this VM.
func (c Client) Delete(ctx context.Context, vm *v1alpha1.LightVM, withDisk bool) (Deletion, error) {
	keys, users, err := c.ownKeys(ctx, vm)
	if err == nil && keys != nil { // Earlier releases made the VM the owner of the Secret.
		err = volumeusers.Share(ctx, c.Objects, keys, users...)
	}
	if err != nil {
		return Deletion{}, fmt.Errorf("nothing was deleted: %w", err)
	}
	result, err := c.deleteVM(ctx, vm, withDisk)
	if err != nil || keys == nil {
		return result, err
	}
	result.Keys, result.SecretName = volumeusers.Kept, keys.Name
	if len(users) > 0 {
		result.KeysUsedBy = users[0].Kind + " " + users[0].Name
		return result, nil
	}
	switch err := c.Objects.Delete(context.WithoutCancel(ctx), keys, client.Preconditions{UID: &keys.UID}); {
	case client.IgnoreNotFound(err) == nil:
		result.Keys = volumeusers.Deleted
	case !apierrors.IsForbidden(err):
		return result, fmt.Errorf("light VM %s was deleted, but its Secret %s was not: %w", vm.Name, keys.Name, err)
	}
	return result, nil
}

func (c Client) deleteVM(ctx context.Context, vm *v1alpha1.LightVM, withDisk bool) (Deletion, error) {
	claim := vm.Status.ClaimName
	if !withDisk {
		err := c.Objects.Delete(ctx, vm, client.Preconditions{UID: &vm.UID})
		if claim == "" {
			return Deletion{Disk: volumeusers.None}, err
		}
		return Deletion{Disk: volumeusers.Kept, ClaimName: claim}, err
	}
	if !vm.Spec.Disk.Ephemeral { // Before the VM's first start, the status has no claim name.
		claim = cmp.Or(claim, vm.Spec.Disk.ClaimName, vmpod.DefaultClaim(vm.Name))
	}
	outcome, err := volumeusers.DeleteWithClaim(ctx, c.Objects, vm, v1alpha1.LightVMLabel, claim)
	if outcome == volumeusers.None {
		claim = ""
	}
	return Deletion{Disk: outcome, ClaimName: claim}, err
}
