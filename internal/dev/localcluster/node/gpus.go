package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"muster.sh/muster/internal/dev/localcluster/node/inside"
	"muster.sh/muster/netd/networks"
)

// GPUs configures the mock GPUs that muster-node advertises. A node with GPUs also has a fake network card whose
// virtual functions pods can request.
type GPUs struct {
	Number int
	// Shares advertises the GPUs through DRA, with shares by memory.
	Shares bool
	// MIG lists the MIG profiles into which each GPU is partitioned, such as 3g.20gb,2g.10gb. The partitions are
	// advertised under these names. An empty list disables MIG.
	MIG string
	// NVML and CNI are the paths of the muster-nvml and muster-cni binaries. Kubeconfig is the path of the kubeconfig
	// that muster-node uses.
	NVML, CNI, Kubeconfig string
	// Ports lists additional network interfaces whose SR-IOV virtual functions are advertised to Kubernetes. The field
	// is used on virtual machines with emulated network cards.
	Ports []string
}

// Paths and file names for devices in the node.
const (
	nvmlBinary     = "/opt/muster/muster-nvml"
	gpuFile        = "/run/muster/gpus.json"
	faultsFile     = "gpu-faults" // in the log directory
	nodeKubeconfig = "muster-node.kubeconfig"
	networkJournal = "/var/lib/muster/network"
	cniPrograms    = "/opt/cni/bin"
	// functionsFile selects the virtual functions to advertise. muster-node requires this file name.
	functionsFile = "config.json"
)

const (
	// functions is the number of virtual functions of the fake network card.
	functions = 4
	// FunctionResource is the extended resource name of the virtual functions.
	FunctionResource = "example.com/vf"
)

func (g *GPUs) offeredFunctions() ([]byte, error) {
	ports, err := json.Marshal(append([]string{inside.CardName}, g.Ports...))
	return fmt.Appendf(nil, `{"resourceList": [{"resourcePrefix": "example.com", "resourceName": "vf", "selectors": {"pfNames": %s}}]}`,
		ports), err
}

// daemons returns the muster-node daemons that the node needs for GPUs or fixed IP addresses.
func (c *Config) daemons() []inside.Daemon {
	root := "/"
	if c.CPUs > 0 {
		root = inside.ViewRoot
	}
	if c.Addresses != nil && c.GPUs == nil {
		return []inside.Daemon{c.ipamAgent(root)}
	}
	if c.GPUs == nil {
		return nil
	}
	return []inside.Daemon{
		{Name: "muster-node-gpus", Args: []string{
			inside.Binary, "muster-node", "gpus", "--program", nvmlBinary, "--root", "/", "--file", gpuFile,
			"--mock-gpus", fmt.Sprint(c.GPUs.Number), "--mock-faults", filepath.Join(inside.LogDir, faultsFile),
			"--mock-mig", c.GPUs.MIG, "--node-name", c.Name, fmt.Sprint("--pod-memory=", c.GPUs.Shares),
		}},
		{Name: "muster-node", Args: []string{
			inside.Binary, "muster-node", "run", "--node-name", c.Name, "--root", root, "--gpus", gpuFile, "--mig-strategy=mixed",
			fmt.Sprint("--dra=", c.GPUs.Shares), fmt.Sprint("--gpu-shares=", c.GPUs.Shares),
			"--dra-vfs", "--vfs", inside.ConfigDir, "--networks", networks.Socket, "--multus", "/var/run/k8s.cni.cncf.io/devinfo/dp",
			"--kubeconfig", inConfig(nodeKubeconfig), "--logging-format", "text",
		}},
		{Name: "muster-node-network", Args: []string{
			inside.Binary, "muster-node", "network", "--node-name", c.Name, "--journal", networkJournal,
			"--kubeconfig", inConfig(nodeKubeconfig), "--logging-format", "text",
		}},
	}
}

// FailGPU injects a fault into a mock GPU of the node. See muster-nvml --help for the faults.
func (n *Node) FailGPU(gpu, fault string) error {
	file, err := os.OpenFile(filepath.Join(n.LogDir(), faultsFile), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(file, gpu, fault)
	return errors.Join(err, file.Close())
}

func (c *Config) deviceBinds() []inside.Bind {
	var binds []inside.Bind
	add := func(source, target string) {
		binds = append(binds, inside.Bind{Source: filepath.Clean(source), Target: target, ReadOnly: true})
	}
	if c.Addresses != nil {
		add(c.Addresses.CNI, filepath.Join(cniPrograms, cniAddresses))
	}
	if c.GPUs != nil {
		add(c.GPUs.NVML, nvmlBinary)
		add(c.GPUs.CNI, filepath.Join(cniPrograms, cniPlugin))
	}
	return binds
}

// cniPlugin is the CNI plugin that moves SR-IOV virtual functions into pods.
const cniPlugin = "muster-cni"
