// Package gpureport defines the JSON document in which muster-nvml reports a machine's GPUs to muster-node.
//
// The two are separate binaries because only NVML needs cgo and access to the machine's devices. muster-nvml is small,
// and has neither network access nor a cluster token.
package gpureport

import (
	"encoding/json"
	"fmt"

	cdi "tags.cncf.io/container-device-interface/specs-go"

	"muster.sh/muster/internal/host/gpuhealth"
)

// Kind is the CDI kind of GPUs. Muster's kind differs from NVIDIA's kind to avoid duplicate devices on machines that
// also have the NVIDIA Container Toolkit.
const Kind = "muster.sh/gpu"

// HookName is the name under which container runtimes run muster-nvml as a CDI hook.
const HookName = "muster-cdi-hook"

// Report is a snapshot of a machine's GPUs.
type Report struct {
	// Driver is the driver version, and CUDA is the highest CUDA version that the driver supports.
	Driver string `json:"driver,omitempty"`
	CUDA   string `json:"cuda,omitempty"`
	// Problem explains why GPUs are missing, such as a missing driver.
	Problem string `json:"problem,omitempty"`
	GPUs    []GPU  `json:"gpus"`
	// CDI is the CDI spec for the GPUs. The devices in the spec are named by UUID.
	CDI *cdi.Spec `json:"cdi,omitempty"`
	// Lost lists the indexes of the GPUs that have fallen off the bus. Other processes read the health of each GPU instead.
	Lost []int `json:"-"`
}

// GPU describes one GPU.
type GPU struct {
	UUID  string `json:"uuid"`
	Name  string `json:"name"`
	Index int    `json:"index"`
	// Memory is in bytes. It is 0 if the GPU has no memory of its own.
	Memory uint64 `json:"memory"`
	// Brand and Architecture use NVIDIA's names, such as Tesla and Ampere.
	Brand        string `json:"brand,omitempty"`
	Architecture string `json:"architecture,omitempty"`
	// Compute is the compute capability, such as 8.0.
	Compute string `json:"compute,omitempty"`
	// Address is the PCI address, such as 0000:17:00.0.
	Address string `json:"address,omitempty"`
	// Mocked is true for a simulated GPU.
	Mocked bool `json:"mocked,omitempty"`
	// NVLinks is the number of NVLinks to each other GPU, keyed by UUID.
	NVLinks map[string]int `json:"nvlinks,omitempty"`
	// Problem explains why the GPU is unusable.
	Problem string `json:"problem,omitempty"`
	// Health is set only if muster-nvml runs with --watch.
	Health gpuhealth.Health `json:"health,omitzero"`
	// CanMIG is true if the GPU supports MIG, and MIG is true if MIG mode is enabled. In MIG mode, pods can use only
	// the MIG devices in Parts.
	CanMIG bool   `json:"canMIG,omitempty"`
	MIG    bool   `json:"mig,omitempty"`
	Parts  []Part `json:"parts,omitempty"`
}

// Part describes a MIG device.
type Part struct {
	UUID string `json:"uuid"`
	// Profile is the MIG profile, such as 1g.5gb.
	Profile string `json:"profile"`
	// GPUInstance and ComputeInstance are the IDs that identify the MIG device in driver errors.
	GPUInstance     int `json:"gpuInstance"`
	ComputeInstance int `json:"computeInstance"`
	// Memory is in bytes.
	Memory uint64 `json:"memory"`
	// Has holds the attributes that appear in NVIDIA's labels, such as multiprocessors and engines.copy.
	Has    map[string]int   `json:"has,omitempty"`
	Health gpuhealth.Health `json:"health,omitzero"`
}

// None returns a report with no GPUs and the given problem.
func None(problem string) *Report { return &Report{Problem: problem, GPUs: []GPU{}} }

// Parse decodes a report. It returns an error if a UUID is missing or duplicated.
func Parse(data []byte) (*Report, error) {
	r := &Report{}
	if err := json.Unmarshal(data, r); err != nil {
		return nil, err
	}
	seen := map[string]bool{}
	for i, gpu := range r.GPUs {
		ids := []string{gpu.UUID}
		for _, part := range gpu.Parts {
			ids = append(ids, part.UUID)
		}
		for _, id := range ids {
			if id == "" {
				return nil, fmt.Errorf("GPU %d or one of its MIG devices has no UUID", i)
			}
			if seen[id] {
				return nil, fmt.Errorf("duplicate GPU UUID %.80q", id)
			}
			seen[id] = true
		}
	}
	return r, nil
}
