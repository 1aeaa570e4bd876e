package objects

import (
	"errors"
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/test/testcluster"
)

// size returns the CPU and memory requests of the pod of a LightVM.
func (f *fixture) size(t *testing.T, vm *unstructured.Unstructured) string {
	t.Helper()
	pod, err := f.Client().CoreV1().Pods(testcluster.Namespace).Get(f.ctx, vm.GetName()+"-vm", metav1.GetOptions{})
	must(t, err)
	size := pod.Spec.Containers[0].Resources
	return size.Requests.Cpu().String() + " " + size.Requests.Memory().String()
}

func (f *fixture) awaitSize(t *testing.T, vm *unstructured.Unstructured, want string) {
	t.Helper()
	f.eventually(t, func() error {
		if got := f.size(t, vm); got != want {
			return fmt.Errorf("%s has %s, want %s", vm.GetName(), got, want)
		}
		return nil
	})
}

func (f *fixture) resizesWithinQuota(t *testing.T) {
	const (
		queue   = `{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: %s}, spec: {%s}}`
		machine = `{apiVersion: muster.sh/v1alpha1, kind: LightVM, metadata: {name: %s}, spec: {image: m, queue: %[1]s, disk: {ephemeral: true}, resources: {limits: {cpu: 1, memory: 1Gi}}}}`
		waits   = `"reason":"WaitingForQuota"`
	)
	resize := func(vm *unstructured.Unstructured, cpu int, memory string) {
		must(t, f.patch(vm, fmt.Sprintf(`{"spec": {"resources": {"limits": {"cpu": %d, "memory": %q}}}}`, cpu, memory)))
	}
	studio := f.create(t, fmt.Sprintf(queue, "studio", "capability: {cpu: 5}"))
	left := f.create(t, fmt.Sprintf(queue, "left", "parent: studio, capability: {memory: 2Gi}"))
	right := f.create(t, fmt.Sprintf(queue, "right", "parent: studio"))
	a, b := f.create(t, fmt.Sprintf(machine, "left")), f.create(t, fmt.Sprintf(machine, "right"))
	for _, vm := range []*unstructured.Unstructured{a, b} {
		f.awaitStatus(t, vm, `"phase":"Running"`)
		f.awaitSize(t, vm, "1 1Gi")
	}

	// The queue's own capability holds the resize until it is raised.
	output := make(chan string, 1)
	go func() { output <- f.muster("vm", "resize", "left", "--memory", "8Gi", "--wait") }()
	f.awaitStatus(t, a, "cannot add memory=7Gi yet: waiting for quota")
	f.awaitEvent(t, a, "LightVMResizePending")
	requireText(t, f.size(t, a), "1 1Gi")
	must(t, f.patch(left, `{"spec": {"capability": {"memory": "8Gi"}}}`))
	f.awaitSize(t, a, "1 8Gi")
	requireText(t, <-output, "queue left", "is resized")

	// Two resizes at the same time compete for the parent's 3 free CPUs. Only one gets them.
	resize(a, 4, "8Gi")
	resize(b, 4, "1Gi")
	f.eventually(t, func() error {
		if f.size(t, b) == "4 1Gi" {
			a, b = b, a
		} else if f.size(t, a) != "4 8Gi" {
			return errors.New("neither VM has grown")
		}
		return nil
	})
	f.awaitStatus(t, b, waits)

	// Memory shrinks while the CPUs wait, and the CPUs follow when the other VM shrinks.
	resize(b, 4, "512Mi")
	f.awaitSize(t, b, "1 512Mi")
	resize(a, 1, "512Mi")
	f.awaitSize(t, a, "1 512Mi")
	f.awaitSize(t, b, "4 512Mi")

	// The guarantee of a sibling queue is not available, although it is unused.
	resize(b, 1, "512Mi")
	f.awaitSize(t, b, "1 512Mi")
	reserved := f.create(t, fmt.Sprintf(queue, "reserved", "parent: studio, guarantee: {resource: {cpu: 3}}"))
	f.awaitStatus(t, reserved, "Open")
	resize(a, 2, "512Mi")
	f.awaitStatus(t, a, waits)
	f.remove(t, reserved)
	f.awaitSize(t, a, "2 512Mi")

	// On a full node, the pod keeps its size. Otherwise it would take the next free capacity, even from a booked job.
	pod, err := f.Client().CoreV1().Pods(testcluster.Namespace).Get(f.ctx, a.GetName()+"-vm", metav1.GetOptions{})
	must(t, err)
	node, err := f.Client().CoreV1().Nodes().Get(f.ctx, pod.Spec.NodeName, metav1.GetOptions{})
	must(t, err)
	cpus := int(node.Status.Allocatable.Cpu().Value())
	must(t, f.patch(studio, `{"spec": {"capability": null}}`))
	neighbor := f.create(t, fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: neighbor}, spec: {schedulerName: muster,
		nodeSelector: {kubernetes.io/hostname: %s}, containers: [{name: c, image: m, resources: {requests: {cpu: 100m}}}]}}`, node.Name))
	f.awaitStatus(t, neighbor, `"phase":"Running"`)
	resize(a, cpus, "512Mi")
	f.awaitStatus(t, a, `"reason":"WaitingForCapacity"`)
	requireText(t, f.size(t, a), "2 512Mi")
	resize(a, cpus+1, "512Mi")
	f.awaitStatus(t, a, "is too small")
	f.remove(t, neighbor, a, b, left, right, studio)
}
