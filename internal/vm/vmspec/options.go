// Package vmspec creates and changes LightVMs from a few options, for both the CLI and the HTTP API.
package vmspec

import (
	"cmp"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/pod/logsource"
)

// The default size of a new VM.
const (
	DefaultCPU    = "1"
	DefaultMemory = "1Gi"
)

// Size is the size of a VM. An empty field keeps the current value or the default.
type Size struct {
	CPU    string `json:"cpu,omitempty" maxLength:"64" doc:"The number of CPUs, such as 2 or 500m. A new VM defaults to 1."`
	Memory string `json:"memory,omitempty" maxLength:"64" doc:"The amount of memory, such as 4Gi. A new VM defaults to 1Gi."`
	Disk   string `json:"disk,omitempty" maxLength:"32" doc:"The size of the disk, which can only grow. A persistent disk defaults to 10Gi. For an ephemeral VM, this is a fixed limit on ephemeral storage."`
}

// Warnings returns a note for each size that is not written as a Kubernetes quantity, such as 4g.
func (s Size) Warnings() (warnings []string) {
	for _, field := range [][2]string{{"memory", s.Memory}, {"disk", s.Disk}} {
		if _, note, _ := quantity.ParseSize(field[1]); note != "" {
			warnings = append(warnings, field[0]+": "+note)
		}
	}
	return warnings
}

// parse returns the CPU and memory limits and the disk size. It omits empty fields.
func (s Size) parse() (limits corev1.ResourceList, disk string, err error) {
	limits = corev1.ResourceList{}
	if s.CPU != "" {
		if limits[corev1.ResourceCPU], err = quantity.Positive(s.CPU); err != nil {
			return nil, "", fmt.Errorf("cpu: %w", err)
		}
	}
	if s.Memory != "" {
		if limits[corev1.ResourceMemory], _, err = quantity.ParseSize(s.Memory); err != nil {
			return nil, "", fmt.Errorf("memory: %w", err)
		}
	}
	if s.Disk != "" {
		if _, _, err := quantity.ParseSize(s.Disk); err != nil {
			return nil, "", fmt.Errorf("disk: %w", err)
		}
		disk, _ = quantity.KubernetesSize(s.Disk) // The CRD refuses the canonical form of a size such as 1.2Gi.
	}
	return limits, disk, nil
}

// Options describe a new VM.
type Options struct {
	Size
	Image         string   `json:"image,omitempty" maxLength:"1024" doc:"An image with systemd and sshd. Defaults to the administrator's image."`
	Queue         string   `json:"queue,omitempty" maxLength:"63" doc:"The queue that the VM is charged to. Defaults to the namespace's queue."`
	SSHKeys       []string `json:"sshKeys,omitempty" maxItems:"100" doc:"Public keys that log in as root. They are stored in the Secret NAME-ssh-keys."`
	SSHKeysSecret string   `json:"sshKeysSecret,omitempty" maxLength:"253" doc:"An existing Secret with public keys, instead of sshKeys."`
	FirstStart    string   `json:"firstStart,omitempty" maxLength:"65536" doc:"A script that root runs at the first start of a new disk."`
	LogJournal    bool     `json:"logJournal,omitempty" doc:"Whether to offer the systemd journal as a log source."`
	LogFiles      []string `json:"logFiles,omitempty" maxItems:"8" doc:"Files to offer as log sources, as PATH or NAME=PATH."`
	Expose        []int32  `json:"expose,omitempty" maxItems:"100" doc:"Ports to open on the cluster's nodes."`
	Pool          string   `json:"pool,omitempty" maxLength:"253" doc:"The IPPool that gives the VM a fixed IP address."`
	Address       string   `json:"address,omitempty" maxLength:"64" doc:"The IP address from the pool. Defaults to a free address."`

	ImagePullSecrets []string `json:"imagePullSecrets,omitempty" maxItems:"16" doc:"Names of Secrets for pulling the image."`
	StorageClass     string   `json:"storageClass,omitempty" maxLength:"253" doc:"The StorageClass of a new disk. Defaults to the cluster's default."`
	Ephemeral        bool     `json:"ephemeral,omitempty" doc:"Whether the VM has no persistent disk, and loses its files when it stops."`
	DisruptionBudget bool     `json:"disruptionBudget,omitempty" doc:"Whether a node drain waits until the VM is stopped."`
}

// set writes the options to the spec of a new VM. It returns the Secret for the SSH keys, or nil if there are no keys.
func (o *Options) set(vm *v1alpha1.LightVM) (*corev1.Secret, error) {
	limits, disk, err := Size{CPU: cmp.Or(o.CPU, DefaultCPU), Memory: cmp.Or(o.Memory, DefaultMemory), Disk: o.Disk}.parse()
	if err != nil {
		return nil, err
	}
	script, err := userfile.Text([]byte(o.FirstStart))
	if err != nil {
		return nil, fmt.Errorf("firstStart: %w", err)
	}
	vm.Spec = v1alpha1.LightVMSpec{
		Image: o.Image, Queue: o.Queue, SSHKeys: o.SSHKeysSecret, FirstStart: string(script), LogJournal: o.LogJournal,
		Resources: corev1.ResourceRequirements{Limits: limits}, Disk: v1alpha1.LightVMDisk{Size: disk, Ephemeral: o.Ephemeral},
		DisruptionBudget: o.DisruptionBudget,
	}
	if o.Ephemeral && o.StorageClass != "" {
		return nil, errors.New("an ephemeral VM has no persistent disk: remove either ephemeral or the storage class")
	}
	if o.Ephemeral && disk != "" {
		vm.Spec.Disk.Size = ""
		limits[corev1.ResourceEphemeralStorage], _, _ = quantity.ParseSize(o.Disk) // parse has validated the size.
	}
	if o.StorageClass != "" {
		if len(validation.IsDNS1123Subdomain(o.StorageClass)) > 0 {
			return nil, fmt.Errorf("invalid storage class %.40q: use a name that kubectl get storageclasses lists", o.StorageClass)
		}
		vm.Spec.Disk.StorageClassName = &o.StorageClass
	}
	if vm.Spec.LogFiles, err = logsource.Apply(nil, o.LogFiles); err != nil {
		return nil, err
	}
	for _, name := range o.ImagePullSecrets {
		vm.Spec.ImagePullSecrets = append(vm.Spec.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
	}
	switch {
	case o.Pool != "":
		vm.Spec.Address = &v1alpha1.LightVMAddress{Pool: o.Pool, IP: o.Address}
	case o.Address != "":
		return nil, fmt.Errorf("address %.40q needs a pool: name its IPPool, which kubectl get ippools lists", o.Address)
	}
	if len(o.Expose) > 0 {
		vm.Spec.Expose = &v1alpha1.LightVMExpose{}
		for _, port := range o.Expose {
			vm.Spec.Expose.Ports = append(vm.Spec.Expose.Ports, v1alpha1.LightVMPort{Port: port})
		}
	}
	return o.setKeys(vm)
}

// keysName returns the name of the Secret that Muster creates for a VM's SSH keys.
func keysName(vm *v1alpha1.LightVM) string { return vm.Name + "-ssh-keys" }

func (o *Options) setKeys(vm *v1alpha1.LightVM) (*corev1.Secret, error) {
	if len(o.SSHKeys) == 0 {
		return nil, nil
	}
	if o.SSHKeysSecret != "" {
		return nil, errors.New("set either sshKeys or sshKeysSecret, not both")
	}
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: vm.Namespace, Name: keysName(vm), Labels: map[string]string{v1alpha1.LightVMLabel: vm.Name}},
		StringData: map[string]string{},
	}
	for i, text := range o.SSHKeys {
		keys, err := userfile.PublicKeys([]byte(text))
		if err != nil {
			return nil, fmt.Errorf("sshKeys[%d]: %w", i, err)
		}
		secret.StringData[fmt.Sprintf("key-%d", i+1)] = keys
	}
	vm.Spec.SSHKeys = secret.Name
	return secret, nil
}
