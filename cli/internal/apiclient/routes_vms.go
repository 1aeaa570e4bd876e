package apiclient

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/vm/vmspec"
)

const vmsPath = "/v1/vms"

// VMs has the methods of [vmspec.Client], which the server runs. They do not update their argument.
type VMs struct{ *Server }

// Create creates a VM.
func (s VMs) Create(ctx context.Context, vm *v1alpha1.LightVM, o *vmspec.Options) error {
	return s.do(ctx, call{Method: http.MethodPost, Path: vmsPath, Body: struct {
		objectName
		*vmspec.Options
	}{nameOf(vm), o}}, nil)
}

// SetStopped stops or starts a VM.
func (s VMs) SetStopped(ctx context.Context, vm *v1alpha1.LightVM, stopped bool) error {
	return s.act(ctx, objectPath(vmsPath, vm), startOrStop(stopped), nil, nil)
}

// Reboot restarts a VM.
func (s VMs) Reboot(ctx context.Context, vm *v1alpha1.LightVM) error {
	return s.act(ctx, objectPath(vmsPath, vm), "reboot", nil, nil)
}

// Resize changes the size of a VM.
func (s VMs) Resize(ctx context.Context, vm *v1alpha1.LightVM, size vmspec.Size) error {
	return s.act(ctx, objectPath(vmsPath, vm), "resize", size, nil)
}

// Delete deletes a VM and, optionally, its disk.
func (s VMs) Delete(ctx context.Context, vm *v1alpha1.LightVM, withDisk bool) (result vmspec.Deletion, err error) {
	query := url.Values{"disk": {strconv.FormatBool(withDisk)}}
	err = s.do(ctx, call{Method: http.MethodDelete, Path: objectPath(vmsPath, vm), Query: query}, &result)
	return result, err
}
