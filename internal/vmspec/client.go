package vmspec

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/apistatus"
	"muster.sh/muster/internal/vmpod"
	"muster.sh/muster/internal/volumeusers"
)

// Client performs the operations on LightVMs that the CLI and the HTTP API offer. A method that changes a LightVM
// writes the stored result to its argument.
type Client struct {
	Objects client.Client
	// Config is used to run commands in the pod of a VM. Only Reboot needs it.
	Config *rest.Config
}

// Create creates a VM and the Secret with its SSH keys, or neither. The caller sets only the metadata of the VM.
func (c Client) Create(ctx context.Context, vm *v1alpha1.LightVM, o *Options) error {
	keys, err := o.set(vm)
	if err != nil {
		return apistatus.Invalid(err)
	}
	if err := c.Objects.Create(ctx, vm); err != nil || keys == nil {
		return err
	}
	// The VM owns the Secret, so the VM is created first. Its pod waits for the Secret.
	keys.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(vm, v1alpha1.GroupVersion.WithKind("LightVM"))}
	ctx = context.WithoutCancel(ctx)
	if err := c.storeKeys(ctx, keys); err != nil {
		return errors.Join(fmt.Errorf("store the keys: %w", err), c.Objects.Delete(ctx, vm))
	}
	return nil
}

// storeKeys creates a Secret, or replaces the Secret of a deleted VM that the garbage collector has not removed yet.
func (c Client) storeKeys(ctx context.Context, keys *corev1.Secret) error {
	err := c.Objects.Create(ctx, keys)
	if !apierrors.IsAlreadyExists(err) {
		return err
	}
	existing := &corev1.Secret{}
	if err := c.Objects.Get(ctx, client.ObjectKeyFromObject(keys), existing); err != nil {
		return err
	}
	owner := metav1.GetControllerOf(existing)
	if owner == nil || owner.Kind != "LightVM" || existing.Labels[v1alpha1.LightVMLabel] != keys.Labels[v1alpha1.LightVMLabel] {
		return apistatus.Conflict("Secret %s already exists: use its keys with --ssh-keys-secret (sshKeysSecret in the API), or delete it", keys.Name)
	}
	return c.Objects.Update(ctx, keys)
}

// SetStopped stops or starts a VM.
func (c Client) SetStopped(ctx context.Context, vm *v1alpha1.LightVM, stopped bool) error {
	return c.patchSpec(ctx, vm, map[string]any{"stopped": stopped})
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
		return apistatus.Conflict("Muster did not create the disk of light VM %s; resize it with: kubectl edit pvc %s", vm.Name, vm.Spec.Disk.ClaimName)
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
		spec["disk"] = map[string]any{"size": disk}
	}
	return c.patchSpec(ctx, vm, spec)
}

func (c Client) patchSpec(ctx context.Context, vm *v1alpha1.LightVM, spec map[string]any) error {
	patch, err := json.Marshal(map[string]any{"spec": spec})
	if err != nil {
		return err
	}
	return c.Objects.Patch(ctx, vm, client.RawPatch(types.MergePatchType, patch))
}

// Deletion reports whether the disk of a deleted VM was deleted or kept.
type Deletion struct {
	Disk      volumeusers.Outcome `json:"disk" enum:"Deleted,Kept,None" doc:"Whether the disk was deleted or kept. None means that the VM had no persistent disk."`
	ClaimName string              `json:"claimName,omitempty" doc:"The PersistentVolumeClaim of the disk."`
}

// Delete deletes a VM. With withDisk, it also deletes the disk, if Muster created the disk for this VM.
func (c Client) Delete(ctx context.Context, vm *v1alpha1.LightVM, withDisk bool) (Deletion, error) {
	claim := vm.Status.ClaimName
	if !withDisk {
		err := c.Objects.Delete(ctx, vm, client.Preconditions{UID: &vm.UID})
		if claim == "" {
			return Deletion{Disk: volumeusers.None}, err
		}
		return Deletion{Disk: volumeusers.Kept, ClaimName: claim}, err
	}
	if !vm.Spec.Disk.Ephemeral { // The status names no claim before the first start.
		claim = cmp.Or(claim, vm.Spec.Disk.ClaimName, vmpod.DefaultClaim(vm.Name))
	}
	outcome, err := volumeusers.DeleteWithClaim(ctx, c.Objects, vm, v1alpha1.LightVMLabel, claim)
	if outcome == volumeusers.None {
		claim = ""
	}
	return Deletion{Disk: outcome, ClaimName: claim}, err
}
