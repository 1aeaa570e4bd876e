package cluster

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/workload"
)

// unit describes how amounts of a resource are displayed.
type unit struct {
	// name is the Kubernetes resource name.
	name string
	// noun is the singular name of the resource, and heading is its column heading.
	noun, heading string
	// size is the size of one displayed unit in Kubernetes base units.
	size float64
}

const gib = 1 << 30

// gpuMemory is the scheduler's resource name for the memory of shared GPUs.
const gpuMemory = "memory.deviceclass/gpu.nvidia.com"

// The units of lent capacity.
var (
	lentCPU    = unit{string(v1alpha1.ResourceLentMilliCPU), "lent CPU", "lent CPUs", 1000}
	lentMemory = unit{string(v1alpha1.ResourceLentMemory), "lent memory", "GiB of lent memory", gib}
)

func unitOf(name string) unit {
	if u, inFlavor := flavorUnit(name); inFlavor {
		return u
	}
	switch {
	case name == lentCPU.name:
		return lentCPU
	case name == lentMemory.name:
		return lentMemory
	case name == "cpu":
		return unit{name, "CPU", "CPUs", 1}
	case name == "memory":
		return unit{name, "memory", "GiB of memory", gib}
	case name == gpuMemory:
		return unit{name, "GPU memory", "GiB of GPU memory", gib}
	case name == "ephemeral-storage":
		return unit{name, "ephemeral storage", "GiB of ephemeral storage", gib}
	case strings.HasPrefix(name, "hugepages-"):
		return unit{name, name, "GiB of " + name, gib}
	case strings.HasSuffix(name, "/gpu"):
		return unit{name, "GPU", "GPUs", 1}
	}
	return unit{name, name, name, 1}
}

// format returns the amount of the resource in amounts, or "-" if it is absent.
func (u unit) format(amounts explainv1.Amounts) string {
	if _, exists := amounts[u.name]; !exists {
		return "-"
	}
	return u.number(amountOf(amounts, u.name))
}

// limit is like format, but distinguishes a limit of zero from no limit.
func (u unit) limit(limits explainv1.Amounts) string {
	if _, exists := limits[u.name]; exists && amountOf(limits, u.name) == 0 {
		return "0"
	}
	return u.format(limits)
}

// number formats an amount with at most one decimal place, or three for GPUs. It returns "-" for zero.
func (u unit) number(amount float64) string {
	if amount == 0 {
		return "-"
	}
	if strings.HasSuffix(u.noun, "GPU") {
		return gpuNumber(amount)
	}
	return strings.TrimSuffix(strconv.FormatFloat(amount/u.size, 'f', 1, 64), ".0")
}

// gpuNumber formats a number of GPUs, in which shares count as thousandths.
func gpuNumber(amount float64) string {
	return strconv.FormatFloat(math.Round(amount*1000)/1000, 'f', -1, 64)
}

func amountOf(amounts explainv1.Amounts, name string) float64 {
	quantity, err := resource.ParseQuantity(amounts[name])
	if err != nil {
		return 0 // The resource is absent.
	}
	return quantity.AsApproximateFloat64()
}

// resourceNames returns the sorted names of the resources that queues use or have quotas for.
func resourceNames(queues []branch) []string {
	known := map[string]bool{}
	for i := range queues {
		q := &queues[i]
		for _, amounts := range []explainv1.Amounts{q.Guaranteed, q.Deserved, q.Capability, q.Used, q.Pending} {
			for name := range amounts {
				known[name] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(known))
}

// resourceOf returns the display unit of the named resource. If named is empty, it chooses the resource with the
// highest demand relative to the queues' quotas.
func resourceOf(queues []branch, named string) (unit, error) {
	names := resourceNames(queues)
	if named != "" {
		for _, name := range names {
			if name == named || strings.HasSuffix(name, "/"+named) || name == lentCPU.name && named == "lent-cpu" {
				return unitOf(name), nil
			}
		}
		return unit{}, fmt.Errorf("no queue has the resource %s: set --resource to one of %s", named, strings.Join(names, ", "))
	}
	scarcest, most := "cpu", 0.0
	for _, name := range names {
		if part := scarcity(queues, name); name != "pods" && name != gpuMemory && !hasOwnTable(name) && part > most {
			scarcest, most = name, part
		}
	}
	return unitOf(scarcest), nil
}

// deservedGPUs returns the GPU resources for which at least one queue has a deserved (guaranteed) quota.
func deservedGPUs(queues []branch) []unit {
	found := map[string]bool{}
	for i := range queues {
		for name := range queues[i].Deserved {
			if workload.IsGPU(name) && amountOf(queues[i].Deserved, name) > 0 {
				found[name] = true
			}
		}
	}
	var units []unit
	for _, name := range slices.Sorted(maps.Keys(found)) {
		units = append(units, unitOf(name))
	}
	return units
}

// hasOwnTable reports whether a resource is lent or in a flavor, so that it always gets a table.
func hasOwnTable(name string) bool {
	return name == lentCPU.name || name == lentMemory.name || strings.Contains(name, "@")
}

// borrowedUnits returns the scarcest resource, and as many others as are needed to show every queue that borrows.
func borrowedUnits(queues []branch) []unit {
	scarcest, _ := resourceOf(queues, "") // Only a name can be unknown.
	units := []unit{scarcest}
	for i := range queues {
		borrowed := queues[i].Borrowed
		for _, name := range slices.Sorted(maps.Keys(borrowed)) {
			isShown := slices.ContainsFunc(units, func(u unit) bool { return amountOf(borrowed, u.name) > 0 })
			if !isShown && amountOf(borrowed, name) > 0 && !hasOwnTable(name) {
				units = append(units, unitOf(name))
			}
		}
	}
	return units
}

// lentUnits returns the lent resources that at least one queue uses, waits for or has a quota for.
func lentUnits(queues []branch) []unit {
	return slices.DeleteFunc([]unit{lentCPU, lentMemory}, func(u unit) bool {
		return !slices.ContainsFunc(queues, func(q branch) bool {
			return amountOf(q.Used, u.name)+amountOf(q.Pending, u.name)+amountOf(q.Deserved, u.name)+amountOf(q.Capability, u.name) > 0
		})
	})
}

// scarcity returns the demand for a resource (used plus pending) divided by the deserved quota. Both amounts are summed
// over all queues.
func scarcity(queues []branch, name string) float64 {
	wanted, deserved := 0.0, 0.0
	for i := range queues {
		if q := &queues[i]; q.depth == 0 {
			wanted += amountOf(q.Used, name) + q.pending[name]
			deserved += amountOf(q.Deserved, name)
		}
	}
	if workload.IsGPU(name) { // The static shares of a few GPUs can all be rounded to 0.
		deserved = max(deserved, 1)
	}
	if deserved == 0 {
		return 0
	}
	return wanted / deserved
}
