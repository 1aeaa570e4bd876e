package vms

import (
	"context"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/vm/vmspec"
)

// operations has the methods of [vmspec.Client]. With a kubeconfig, the CLI performs the operations directly on the
// cluster. After "muster login", Muster's server performs the operations, and the LightVM passed as an argument is not
// updated.
type operations interface {
	Create(ctx context.Context, vm *v1alpha1.LightVM, o *vmspec.Options) error
	SetStopped(ctx context.Context, vm *v1alpha1.LightVM, stopped bool) error
	Reboot(ctx context.Context, vm *v1alpha1.LightVM) error
	Resize(ctx context.Context, vm *v1alpha1.LightVM, size vmspec.Size) error
	Delete(ctx context.Context, vm *v1alpha1.LightVM, withDisk bool) (vmspec.Deletion, error)
}

// connect returns a connection for reading VMs, and the operations for changing them.
func connect(c *apiclient.Caller) (*apiclient.Cluster, operations, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, nil, err
	}
	if s := conn.Server; s != nil {
		return conn, apiclient.VMs{Server: s}, nil
	}
	_, config, err := c.RestConfig()
	return conn, vmspec.Client{Objects: conn, Config: config}, err
}
