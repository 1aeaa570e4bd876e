package main

import (
	"fmt"

	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/internal/demo"
)

// podMemory is the memory that Spark requests for a Python application's pod with a 512 MiB heap. The overhead is at
// least 384 MiB.
const podMemory = (512 + 384) << 20

// gangsAtOnce is the number of applications that fit on the two nodes at the same time.
const gangsAtOnce = 2

// sizeFor sizes the applications for nodes with the given free CPU (in millicores) and memory (in bytes), so
// that the demo behaves the same on any machine. A driver takes half a node, so four drivers fill both nodes and leave
// no capacity for an executor. A scheduler that places pods one by one then deadlocks. A driver and its three executors
// together take 95% of a node, so exactly two applications fit.
func sizeFor(milliCPU, memory int64) (demo.Size, error) {
	s := demo.Size{Heap: "512m", Executors: 3}
	driver := milliCPU / 2
	executor := driver * 3 / 10
	if executor < 100 {
		return demo.Size{}, fmt.Errorf("a node has %d free millicores; the demo needs at least 1 CPU on each", milliCPU)
	}
	if need := int64(s.Members()) * podMemory; memory < need {
		return demo.Size{}, fmt.Errorf("a node has %d MiB of memory; the demo needs %d MiB on each", memory>>20, need>>20)
	}
	s.DriverCPU = *resource.NewMilliQuantity(driver, resource.DecimalSI)
	s.ExecutorCPU = *resource.NewMilliQuantity(executor, resource.DecimalSI)
	return s, nil
}
