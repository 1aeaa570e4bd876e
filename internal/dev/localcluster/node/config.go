package node

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"k8s.io/apimachinery/pkg/util/validation"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"

	"muster.sh/muster/internal/dev/localcluster/node/cgroup"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Config describes a node.
type Config struct {
	// Name is the node's name and host name.
	Name string
	// IP is the node's address on the hub's network, and Pods is its pod CIDR; see network.NodeIP and network.PodCIDR.
	IP   netip.Addr
	Pods netip.Prefix
	// Dir holds the node's state: images, containers and logs. A node that starts with the state of an earlier run
	// behaves like a rebooted machine.
	Dir string
	// Binary is the path of muster-local.
	Binary string
	// Tools are the built daemons: Containerd, Runc, CNI and NodeTools.
	Tools toolchain.Paths
	// Prebuilt optionally provides binaries that replace the built-in kubelet and containerd.
	Prebuilt *Prebuilt

	// Kubeconfig is the kubelet's kubeconfig, for the user system:node:NAME. ProxyKubeconfig is kube-proxy's
	// kubeconfig. If ProxyKubeconfig is empty, kube-proxy does not run and Services do not work. Both files must use
	// the hub's address for the API server, and must embed their certificates and keys.
	Kubeconfig, ProxyKubeconfig string
	// ClientCA is the path of the CA certificate with which the kubelet verifies clients.
	ClientCA string

	// CPUs and MemoryBytes are the capacity that the node reports. Zero means the host's capacity. Pods always see the
	// host's CPUs and memory.
	CPUs        int
	MemoryBytes int64
	// GPUs configures mock GPUs. Nil means that the node has no GPUs.
	GPUs *GPUs
	// Addresses configures fixed IP addresses for light VMs. Nil disables the feature.
	Addresses *Addresses
	// Labels are set on the node when it registers.
	Labels map[string]string
	// Kubelet is an optional function that changes the kubelet's configuration.
	Kubelet func(*kubeletconfig.KubeletConfiguration)
	// FeatureGates are passed to the kubelet and kube-proxy.
	FeatureGates map[string]bool
	// Shared lists host directories that are mounted writable at the same path in the node, for hostPath volumes.
	Shared []string
	// Cgroups selects the cgroup mode. The empty value selects the best available mode.
	Cgroups cgroup.Mode
}

func (c *Config) validate() error {
	var errs []error
	for _, bad := range validation.IsDNS1123Label(c.Name) {
		errs = append(errs, fmt.Errorf("name %q: %s", c.Name, bad))
	}
	if !c.IP.Is4() || !c.Pods.IsValid() {
		errs = append(errs, errors.New("an IPv4 address and a pod network are needed"))
	}
	if c.CPUs < 0 || c.MemoryBytes < 0 {
		errs = append(errs, fmt.Errorf("CPUs %d and memory %d must not be below 0", c.CPUs, c.MemoryBytes))
	}
	for _, path := range append([]string{c.Dir, c.Binary}, c.Shared...) {
		if !filepath.IsAbs(path) {
			errs = append(errs, fmt.Errorf("path %q is not absolute", path))
		}
	}
	for _, tool := range requiredTools {
		if c.Tools[tool] == "" {
			errs = append(errs, fmt.Errorf("the tool %s is not built", tool))
		}
	}
	return errors.Join(errs...)
}

// requiredTools lists the tools that provide a node's binaries.
var requiredTools = []string{toolchain.Containerd, toolchain.Runc, toolchain.CNI, toolchain.NodeTools}

// layout provides the paths in a node's directory.
type layout string

func (l layout) config() string          { return filepath.Join(string(l), "etc") }
func (l layout) file(name string) string { return filepath.Join(l.config(), name) }
func (l layout) root() string            { return filepath.Join(string(l), "root") }
func (l layout) logs() string            { return filepath.Join(string(l), "log") }
func (l layout) log(name string) string  { return filepath.Join(l.logs(), name+".log") }
func (l layout) pid() string             { return filepath.Join(string(l), "pid") }

// state returns the host directory that is mounted at /var/lib/NAME in the node.
func (l layout) state(name string) string { return filepath.Join(string(l), "lib", name) }

// RegistryConfigDir returns the host directory that is mounted at /etc/containerd/certs.d in the node with the given
// directory.
func RegistryConfigDir(dir string) string { return filepath.Join(dir, "certs.d") }

// stateDirs lists the directories that persist across restarts of the node.
var stateDirs = []string{"kubelet", "containerd", "cni", "muster-mirror"}

// create creates the directories. They are private, because they contain keys and pod volumes.
func (l layout) create() error {
	dirs := []string{l.config(), l.root(), l.logs(), RegistryConfigDir(string(l))}
	for _, name := range stateDirs {
		dirs = append(dirs, l.state(name))
	}
	for _, dir := range dirs {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return fmt.Errorf("create the node's directories: %w", err)
		}
	}
	return nil
}
