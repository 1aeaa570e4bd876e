package node

import (
	"fmt"

	"muster.sh/muster/internal/dev/localcluster/node/cgroup"
	"muster.sh/muster/internal/dev/localcluster/node/inside"
)

// Machine describes a dedicated machine for a node, such as a VM.
type Machine = inside.Machine

// Required paths on a dedicated machine, and the command line of its init process.
const (
	MachineBinary = inside.Binary   // muster-local
	MachineTools  = inside.ToolsDir // contains one directory for each of Tools
	MachineInit   = MachineBinary + " " + inside.Command + " " + inside.StepBoot
)

// Tools returns the tools that a node needs in addition to muster-local.
func Tools() []string { return requiredTools }

// MachinePrograms returns the additional binaries that a node with devices needs, as a map from the path on the machine
// to the path on the host.
func (c Config) MachinePrograms() map[string]string {
	programs := map[string]string{}
	for _, bind := range c.deviceBinds() {
		programs[bind.Target] = bind.Source
	}
	return programs
}

// MachineFiles returns the node's configuration files for a dedicated machine, keyed by their paths on the machine.
// The node imports the image archives, which are also paths on the machine.
func (c Config) MachineFiles(m Machine, images ...string) (map[string][]byte, error) {
	files, err := c.machineFiles(m, images)
	if err != nil {
		return nil, fmt.Errorf("node %s: %w", c.Name, err)
	}
	found := map[string][]byte{}
	for name, content := range files {
		found[inConfig(name)] = content
	}
	return found, nil
}

func (c *Config) machineFiles(m Machine, images []string) (map[string][]byte, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	host := cgroup.Host{Mode: cgroup.V2} // the node owns all cgroups
	files, err := c.configuration(host.Mode)
	if err != nil {
		return nil, err
	}
	spec := c.spec(host)
	spec.Root, spec.Binds, spec.Machine = "", nil, &m
	spec.Images = append(spec.Images, images...)
	files[specFile], err = spec.Encode()
	return files, err
}
