package gpuclaim

import (
	"fmt"
	"strings"
)

// The pod annotations of KAI Scheduler, and the container resources of HAMi.
const (
	kaiMemory    = "gpu-memory"
	kaiFraction  = "gpu-fraction"
	kaiCount     = "gpu-fraction-num-devices"
	kaiContainer = "gpu-fraction-container-name"

	hamiMemory     = "nvidia.com/gpumem"
	hamiPercentage = "nvidia.com/gpumem-percentage"
	hamiCores      = "nvidia.com/gpucores"
)

// translate rewrites the formats of KAI Scheduler and HAMi as MemoryPerGPU, unless the pod names one of these schedulers.
func (c *converter) translate(pod object) error {
	if name := textOf(at(pod, "spec"), "schedulerName"); name == "kai-scheduler" || name == "hami-scheduler" {
		return nil
	}
	for _, container := range containers(pod) {
		if err := c.translateHAMi(container); err != nil {
			return err
		}
	}
	return c.translateKAI(pod)
}

func (c *converter) translateHAMi(container object) error {
	if amount(container, hamiPercentage) != "" {
		return errRelative(hamiPercentage, hamiMemory)
	}
	memory := amount(container, hamiMemory)
	if memory == "" {
		return nil
	}
	if amount(container, hamiCores) != "" {
		c.note(hamiCores, "has no effect, because a GPU share does not limit compute")
	}
	removeAmount(container, hamiCores)
	removeAmount(container, hamiMemory)
	return c.setMiB(container, hamiMemory, memory)
}

func (c *converter) translateKAI(pod object) error {
	annotations := at(pod, "metadata", "annotations")
	if annotations[kaiFraction] != nil {
		return errRelative(kaiFraction, kaiMemory)
	}
	if annotations[kaiMemory] == nil {
		return nil
	}
	all, i := containers(pod), 0
	if name := textOf(annotations, kaiContainer); name != "" {
		if i = indexOf(all, name); i < 0 {
			return fmt.Errorf("%s: the pod has no container %.63q", kaiContainer, name)
		}
	}
	if count := textOf(annotations, kaiCount); count != "" {
		setAmount(all[i], GPU, count)
	}
	memory := textOf(annotations, kaiMemory)
	for _, key := range []string{kaiMemory, kaiCount, kaiContainer} {
		delete(annotations, key)
	}
	return c.setMiB(all[i], kaiMemory, memory)
}

// setMiB sets MemoryPerGPU from a field that holds a number of MiB. The suffix k is valid, because the API server prints
// 5000 as 5k.
func (c *converter) setMiB(container object, field, text string) error {
	n, ok := wholeNumber(text, maxMiB)
	if !ok || n == 0 || strings.Trim(text, "0123456789k") != "" {
		example := int64(10240)
		if s, _, err := Parse(text, 1); err == nil {
			example = s.MiB
		}
		return fmt.Errorf("%s: invalid value %.40q: use a positive number of MiB without a unit, such as %d", field, text, example)
	}
	memory := Share{MiB: n}.Memory().String()
	c.note(field, fmt.Sprintf("%q was taken as a GPU share of %s", text, memory))
	setAmount(container, MemoryPerGPU, memory)
	return nil
}

func errRelative(field, replacement string) error {
	return fmt.Errorf("%s is not supported: request the GPU memory in MiB with %s", field, replacement)
}
