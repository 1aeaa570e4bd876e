package workloads

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/vm/vmspec"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

var vms = collection{"vm", "/v1/vms"}

// VM is a LightVM in a response.
type VM struct {
	Workload
	Phase     string    `json:"phase" doc:"The phase of the LightVM: Waiting, Starting, Running, Stopping, Stopped or Failed."`
	Image     string    `json:"image,omitempty"`
	Address   string    `json:"address,omitempty" doc:"The VM's IP address in the cluster."`
	Hostname  string    `json:"hostname,omitempty" doc:"The VM's name in the cluster's DNS."`
	Node      string    `json:"node,omitempty"`
	ClaimName string    `json:"claimName,omitempty" doc:"The PersistentVolumeClaim of the VM's disk."`
	DiskSize  string    `json:"diskSize,omitempty"`
	Started   time.Time `json:"started,omitzero" doc:"The time at which the VM's operating system last started."`

	Size        VMSize `json:"size" doc:"The requested size, from the VM's spec. See currentSize for the size that the VM has."`
	CurrentSize VMSize `json:"currentSize" doc:"The size that the VM has. A VM that is not running has the CPUs and memory of its next start."`
	PendingSize VMSize `json:"pendingSize,omitzero" doc:"The requested values that are not applied yet. For a running VM, message has the reason."`

	Stopped   bool   `json:"stopped,omitempty" doc:"Whether a user has stopped the VM, or the VM has failed."`
	Ephemeral bool   `json:"ephemeral,omitempty" doc:"Whether the VM has no persistent disk, and loses its files when it stops."`
	SSHKeys   string `json:"sshKeysSecret,omitempty" doc:"The Secret with the public keys that log in as root."`

	FirstStart       VMFirstStart `json:"firstStart,omitzero" doc:"The result of the first-start script at the VM's last boot."`
	DisruptionBudget bool         `json:"disruptionBudget,omitempty" doc:"Whether a node drain waits until the VM is stopped."`
}

// VMFirstStart is the result of a VM's first-start script.
type VMFirstStart struct {
	State   string `json:"state" doc:"Running, Succeeded, Failed, Skipped or Unknown."`
	Message string `json:"message,omitempty"`
}

// VMList is the VMs of a namespace.
type VMList struct {
	Items []VM `json:"items"`
}

// NewVM is the body of a request that creates a VM.
type NewVM struct {
	Identity
	vmspec.Options
}

// VMSize is the size of a VM, and the body of a request that resizes a VM.
type VMSize vmspec.Size

// VMDeletion reports whether the disk and the SSH keys of a deleted VM were deleted or kept.
type VMDeletion vmspec.Deletion

type createVMRequest struct{ Body NewVM }

type resizeRequest struct {
	ObjectRequest
	Body VMSize
}

type deleteVMRequest struct {
	ObjectRequest
	Disk bool `query:"disk" doc:"Also delete the disk with all files, if Muster created it for this VM."`
}

func (a *API) registerVMs(api huma.API) {
	op, one := server.Tagged("vms"), vms.path+"/{id}"
	create := op("create-vm", http.MethodPost, vms.path, "Create a VM", 403, 404, 409)
	create.DefaultStatus = http.StatusCreated
	huma.Register(api, create, a.createVM)
	huma.Register(api, op("list-vms", http.MethodGet, vms.path, "List VMs", 403, 404), a.listVMs)
	huma.Register(api, op("get-vm", http.MethodGet, one, "Get a VM", 404), a.getVM)
	huma.Register(api, op("delete-vm", http.MethodDelete, one, "Delete a VM", 403, 404, 409), a.deleteVM)
	huma.Register(api, op("start-vm", http.MethodPost, one+":start", "Start a stopped VM", 403, 404), a.setStopped(false))
	huma.Register(api, op("stop-vm", http.MethodPost, one+":stop", "Stop a VM and release its capacity", 403, 404), a.setStopped(true))
	huma.Register(api, op("reboot-vm", http.MethodPost, one+":reboot", "Reboot a running VM", 403, 404, 409), a.reboot)
	huma.Register(api, op("resize-vm", http.MethodPost, one+":resize", "Change the CPUs, memory or disk of a VM", 403, 404, 409), a.resize)
}

func (a *API) vms(ctx context.Context) vmspec.Client {
	return vmspec.Client{Objects: a.objects, Config: auth.Acting(ctx, a.config)}
}

func vmOf(vm *v1alpha1.LightVM, seen *evidence) VM {
	s := &vm.Status
	view := VM{
		Workload: seen.describe(vm), Phase: string(cmp.Or(s.Phase, v1alpha1.LightVMWaiting)), Image: cmp.Or(s.Image, vm.Spec.Image),
		Address: s.Address, Hostname: s.Hostname, Node: s.Node, ClaimName: s.ClaimName, DiskSize: s.DiskSize,
		FirstStart: VMFirstStart{string(s.FirstStart.State), s.FirstStart.Message}, DisruptionBudget: vm.Spec.DisruptionBudget,
		Size: VMSize(vmspec.RequestedSize(vm)), CurrentSize: VMSize(vmspec.CurrentSize(vm)), PendingSize: VMSize(vmspec.PendingSize(vm)),
		Stopped: vm.Spec.Stopped, Ephemeral: vm.Spec.Disk.Ephemeral, SSHKeys: vm.Spec.SSHKeys,
	}
	if s.StartedAt != nil {
		view.Started = s.StartedAt.UTC()
	}
	return view
}

func (a *API) vmResponse(ctx context.Context, vm *v1alpha1.LightVM, warnings ...string) *Response[VM] {
	view := vmOf(vm, a.observe(ctx, jobview.LightVM, vm.Namespace, vm.Name))
	view.Warnings = warnings
	return &Response[VM]{view}
}

func (a *API) createVM(ctx context.Context, r *createVMRequest) (*Created[VM], error) {
	vm := &v1alpha1.LightVM{ObjectMeta: r.Body.metadata(ctx)}
	if err := create(ctx, vms, vm, func() error { return a.vms(ctx).Create(ctx, vm, &r.Body.Options) }); err != nil {
		return nil, locate(err, invalidVMField(r.Body.Size, r.Body.SSHKeys))
	}
	return &Created[VM]{vms.path + "/" + idOf(vm), a.vmResponse(ctx, vm, r.Body.Warnings()...).Body}, nil
}

func (a *API) listVMs(ctx context.Context, r *ListRequest) (*Response[VMList], error) {
	namespace, list := namespaceOrHome(ctx, r.Namespace), &v1alpha1.LightVMList{}
	if err := a.objects.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil, problem.Of(err)
	}
	seen, items := a.observe(ctx, jobview.LightVM, namespace, ""), make([]VM, len(list.Items))
	for i := range items {
		items[i] = vmOf(&list.Items[i], seen)
	}
	return &Response[VMList]{VMList{items}}, nil
}

func (a *API) getVM(ctx context.Context, r *ObjectRequest) (*Response[VM], error) {
	vm := &v1alpha1.LightVM{}
	if err := a.find(ctx, vms, r, vm); err != nil {
		return nil, err
	}
	return a.vmResponse(ctx, vm), nil
}

func (a *API) deleteVM(ctx context.Context, r *deleteVMRequest) (*Response[VMDeletion], error) {
	vm, result := &v1alpha1.LightVM{}, vmspec.Deletion{}
	err := a.change(ctx, vms, &r.ObjectRequest, vm, func() (err error) {
		result, err = a.vms(ctx).Delete(ctx, vm, r.Disk)
		return err
	})
	return &Response[VMDeletion]{VMDeletion(result)}, err
}

func (a *API) setStopped(stopped bool) func(context.Context, *ObjectRequest) (*Response[VM], error) {
	return func(ctx context.Context, r *ObjectRequest) (*Response[VM], error) {
		vm := &v1alpha1.LightVM{}
		if err := a.change(ctx, vms, r, vm, func() error { return a.vms(ctx).SetStopped(ctx, vm, stopped) }); err != nil {
			return nil, err
		}
		return a.vmResponse(ctx, vm), nil
	}
}

func (a *API) reboot(ctx context.Context, r *ObjectRequest) (*struct{}, error) {
	if err := budget.From(ctx).Take(budget.Relay); err != nil {
		return nil, err
	}
	vm := &v1alpha1.LightVM{}
	return nil, a.change(ctx, vms, r, vm, func() error { return a.vms(ctx).Reboot(ctx, vm) })
}

func (a *API) resize(ctx context.Context, r *resizeRequest) (*Response[VM], error) {
	vm, size := &v1alpha1.LightVM{}, vmspec.Size(r.Body)
	if err := a.change(ctx, vms, &r.ObjectRequest, vm, func() error { return a.vms(ctx).Resize(ctx, vm, size) }); err != nil {
		return nil, locate(err, invalidVMField(size, nil))
	}
	return a.vmResponse(ctx, vm, size.Warnings()...), nil
}
