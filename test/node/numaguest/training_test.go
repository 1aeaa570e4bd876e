package numaguest

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/cpuset"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/guest"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// training creates one virtual function on each card, and two workers that each request a function, a GPU and four
// CPUs.
const training = `
apiVersion: muster.sh/v1alpha1
kind: NetworkProfile
metadata: {name: functions}
spec:
  mode: Enforce
  devices: {drivers: [igb]}
  settings: {virtualFunctions: {number: 1}}
---
apiVersion: kubeflow.org/v1
kind: TFJob
metadata: {name: train, namespace: default}
spec:
  successPolicy: AllWorkers
  runPolicy: {cleanPodPolicy: None}
  tfReplicaSpecs:
    Worker:
      replicas: 2
      template:
        spec:
          schedulerName: muster
          automountServiceAccountToken: false
          containers:
          - name: tensorflow
            image: ` + node.PauseImage + `
            command: [` + guest.ProgramsDir + `/look]
            resources: {limits: {cpu: 4, memory: 256Mi, ` + localcluster.GPUResource + `: 1, ` + node.FunctionResource + `: 1}}
            volumeMounts: [{name: programs, mountPath: ` + guest.ProgramsDir + `}]
          volumes: [{name: programs, hostPath: {path: ` + guest.ProgramsDir + `}}]
`

// TestWorkersHaveGPUFunctionAndCPUsOfOneZone tests the whole path from a NetworkProfile and a TFJob to the workers'
// containers. The GPUs are mocked. The cards, zones and interrupts come from a real kernel.
func TestWorkersHaveGPUFunctionAndCPUsOfOneZone(t *testing.T) {
	const cpusOfZone = 5 // CPU 0 is reserved for the system.
	emulator := os.Getenv("MUSTER_EMULATOR")
	if emulator == "" {
		slowtest.SkipBecause(t, "the cards need a newer QEMU: run make suite NAME=sriov")
	}
	ctx, c := start(t, testcluster.Spec{Scheduler: testcluster.Muster, Operators: true})
	startGuest(ctx, t, c, guest.Hardware{NUMANodes: 2, CPUs: cpusOfZone, MemoryMiB: 2048, Cards: true, Emulator: emulator})
	objects, err := testcluster.Objects(training, "NetworkProfile", "TFJob")
	if err == nil {
		err = c.Apply(ctx, objects...)
	}
	if err == nil {
		err = c.Pods.Await(ctx, "both workers have ended", func(all []*corev1.Pod) bool { return testcluster.Count(all, testcluster.Ended) == 2 })
	}
	if err != nil {
		t.Fatal(err)
	}
	var zones []int
	for _, pod := range c.Pods.List(nil) {
		if pod.Status.Phase != corev1.PodSucceeded {
			t.Fatalf("%s is %+v", pod.Name, pod.Status)
		}
		output := pod.Status.ContainerStatuses[0].State.Terminated.Message
		t.Log(pod.Name, "has", output)
		var has map[string][]string
		if err := json.Unmarshal([]byte(output), &has); err != nil {
			t.Fatal(err)
		}
		cpus, err := cpuset.Parse(has["cpus"][0])
		if err != nil || cpus.Size() != 4 {
			t.Fatalf("%s has the CPUs %s (%v)", pod.Name, cpus, err)
		}
		zone := cpus.List()[0] / cpusOfZone
		zones = append(zones, zone)
		var gpu int
		if _, err := fmt.Sscanf(fmt.Sprint(has["gpus"]), "[nvidia%d]", &gpu); err != nil || gpu/(gpus/2) != zone ||
			cpus.List()[3]/cpusOfZone != zone || has["memoryZones"][0] != fmt.Sprint(zone) || has["functionZone"][0] != fmt.Sprint(zone) {
			t.Errorf("some resources of %s are outside zone %d", pod.Name, zone)
		}
		requireOn(t, cpus, has["interrupts"], has["rps"][0])
	}
	if slices.Sort(zones); !slices.Equal(zones, []int{0, 1}) {
		t.Errorf("the workers are in the zones %v", zones)
	}
}

// requireOn checks that only the given CPUs process a function's packets.
func requireOn(t *testing.T, cpus cpuset.CPUSet, interrupts []string, rps string) {
	t.Helper()
	if len(interrupts) == 0 {
		t.Error("the virtual function has no interrupts")
	}
	for _, list := range interrupts {
		if on, err := cpuset.Parse(list); err != nil || on.IsEmpty() || !on.IsSubsetOf(cpus) {
			t.Errorf("an interrupt goes to %s, and the pod's CPUs are %s", list, cpus)
		}
	}
	var got, want uint64
	for _, cpu := range cpus.List() {
		want |= 1 << cpu
	}
	if _, err := fmt.Sscanf(rps, "%x", &got); err != nil || got != want {
		t.Errorf("the RPS mask is %s, and the pod's CPUs are %x", rps, want)
	}
}
