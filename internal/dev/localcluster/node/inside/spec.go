// Package inside contains the code that runs in a local node's namespaces. This is mainly the init process, which
// assembles the node's root file system and starts and restarts the daemons.
//
// A node starts in three steps. Each step is a separate exec, because namespaces are per thread and a Go program has
// many threads:
//
//	setup    in new namespaces: mounts the node's root and pivots into it
//	run      in that root, as PID 1: starts containerd, kubelet, kube-proxy
//	kubelet  in another mount namespace, with the kubelet's view of the machine
//
// On a dedicated machine, boot replaces setup and is followed by run:
//
//	boot     as the kernel's init process: mounts, kernel modules, network
package inside

import (
	"encoding/json"
	"fmt"
	"os"

	"muster.sh/muster/internal/dev/localcluster/node/cgroup"
)

// Paths in a node's root file system.
const (
	ConfigDir  = "/etc/muster"
	SpecFile   = ConfigDir + "/node.json"
	Binary     = "/opt/muster/muster-local"
	ToolsDir   = "/opt/muster/tools"
	LogDir     = "/var/log"
	StateDir   = "/var/lib"
	Containerd = "/run/containerd/containerd.sock"
)

// Command is the muster-local subcommand that Main implements.
const Command = "node-init"

// The steps that Main accepts; see the package documentation. The janitor is a cleanup step that runs outside the
// node's namespaces and waits for the exit of the process that started the node.
const (
	StepSetup   = "setup"
	StepBoot    = "boot"
	StepRun     = "run"
	StepKubelet = "kubelet"
	StepJanitor = "janitor"
)

// statusFile is the file descriptor on which the init process reports Ready or an error. The parent controls the init
// process through standard input: the first byte lets the node start, and EOF stops the node.
const statusFile = 3

// Ready is the line that the init process reports when all daemons are running. Any other line is an error message.
const Ready = "ready"

// Spec is the configuration of a node's init process.
type Spec struct {
	Name string `json:"name"`
	// Root is the host directory in which the node's root file system is assembled. A tmpfs is mounted on this
	// directory first, so nothing is written to the host's disk.
	Root string `json:"root"`
	// Binds lists the host directories and files to mount in the node.
	Binds []Bind `json:"binds"`
	// Cgroups describes how to mount the node's cgroups.
	Cgroups cgroup.Host `json:"cgroups"`
	// Images lists the paths, in the node, of image archives to import before the kubelet starts.
	Images []string `json:"images"`
	// Tools lists the directories of binaries below ToolsDir.
	Tools []string `json:"tools"`
	// Kubelet and KubeProxy hold the command-line flags for the kubelet and kube-proxy. If KubeProxy is empty,
	// kube-proxy does not run and Services do not work.
	Kubelet   []string `json:"kubelet"`
	KubeProxy []string `json:"kubeProxy"`
	// KubeletBinary is the path of a kubelet in the node. Empty selects the kubelet in Binary.
	KubeletBinary string `json:"kubeletBinary,omitempty"`
	// Daemons lists additional daemons. The node's startup does not wait for these daemons to become ready.
	Daemons []Daemon `json:"daemons,omitempty"`
	// View is the hardware that the kubelet sees.
	View View `json:"view"`
	// Functions is the number of virtual functions of the fake network card. Zero means no card.
	Functions int `json:"functions,omitempty"`
	// Machine is set if the node runs on a dedicated machine.
	Machine *Machine `json:"machine,omitempty"`
}

// Bind is a bind mount from the host into the node.
type Bind struct {
	Source   string `json:"source"`
	Target   string `json:"target"`
	ReadOnly bool   `json:"readOnly,omitempty"`
}

// Daemon is a process that runs for the lifetime of the node.
type Daemon struct {
	Name string   `json:"name"`
	Args []string `json:"args"` // the binary and its arguments
}

// Encode returns the content of the node's SpecFile.
func (s *Spec) Encode() ([]byte, error) {
	data, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return nil, fmt.Errorf("encode the node's spec: %w", err)
	}
	return data, nil
}

func readSpec(file string) (*Spec, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read the node's spec: %w", err)
	}
	s := &Spec{}
	if err := json.Unmarshal(data, s); err != nil {
		return nil, fmt.Errorf("read the node's spec: %w", err)
	}
	return s, nil
}
