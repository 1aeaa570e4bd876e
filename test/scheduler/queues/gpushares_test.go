package queues

import (
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/test/testcluster"
)

func TestSharesOfGPUsArePackedAndCharged(t *testing.T) {
	if testcluster.KubernetesVersion() < "1.36" {
		t.Skip("consumable capacity needs Kubernetes 1.36")
	}
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=16,memory=64Gi"})
	s := &fixture{t: t, ctx: ctx, c: c}
	nodes, err := c.Client().CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	s.must(err)
	device := func(i int) string {
		return fmt.Sprintf(`{name: gpu-%d, attributes: {index: {int: %[1]d}}, allowMultipleAllocations: true, capacity: {memory: {value: 40Gi}}}`, i)
	}
	s.applyText(`{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: gpu.nvidia.com}, spec: {extendedResourceName: nvidia.com/gpu}}`)
	s.applyText(fmt.Sprintf(`{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: gpus}, spec: {driver: gpu.nvidia.com,
 nodeName: %s, pool: {name: gpus, generation: 1, resourceSliceCount: 1}, devices: [%s, %s, %s]}}`, nodes.Items[0].Name, device(0), device(1), device(2)))
	s.applyText(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: team}, spec: {capability: {nvidia.com/gpu: "1.1"}}}`)
	s.must(c.Outage(ctx, testcluster.MusterComponent)) // The restarted scheduler has all these objects before it places a pod.
	submit := func(name, queue, request string) {
		s.applyText(fmt.Sprintf(`{apiVersion: resource.k8s.io/v1, kind: ResourceClaimTemplate, metadata: {name: %s, namespace: default},
 spec: {spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: gpu.nvidia.com, %s}}]}}}}`, name, request))
		s.applyText(fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: default, labels: {muster.sh/queue: %s}},
 spec: {schedulerName: muster, resourceClaims: [{name: gpu, resourceClaimTemplateName: %[1]s}],
 containers: [{name: main, image: none, resources: {claims: [{name: gpu}]}}]}}`, name, queue))
	}
	share := func(gib int) string { return fmt.Sprintf("capacity: {requests: {memory: %dGi}}", gib) }

	// The selector overrides Muster's choice. The allocator alone would put the next share on the first GPU.
	submit("selective", "default", share(10)+`, selectors: [{cel: {expression: 'device.attributes["gpu.nvidia.com"].index == 2'}}]`)
	s.run("selective", 1)
	submit("packed", "default", share(30))
	s.run("packed", 1)
	claims, err := c.Client().ResourceV1().ResourceClaims("default").List(ctx, metav1.ListOptions{})
	s.must(err)
	for _, claim := range claims.Items {
		if got := claim.Status.Allocation.Devices.Results[0].Device; got != "gpu-2" {
			t.Fatalf("%s is on %s, want gpu-2", claim.Name, got)
		}
	}

	submit("double", "team", "count: 2, "+share(24))
	s.awaitEvent("double", "GangNeverInQueue", "it needs 1.2 GPUs, and queue team may have at most 1.1")
	s.applyText(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: team}, spec: {capability: {nvidia.com/gpu: 2}}}`)
	s.run("double", 1)

	s.must(c.Outage(ctx, testcluster.MusterComponent))
	submit("late", "team", share(20))
	s.awaitEvent("late", "GangNoRoom", "too few GPUs with enough free memory")
	s.must(c.Client().CoreV1().Pods("default").Delete(ctx, "packed", metav1.DeleteOptions{}))
	s.run("late", 1)
	submit("huge", "team", share(50))
	s.awaitEvent("huge", "GangTooBig", "no GPU has the requested memory")
	submit("excess", "team", share(16))
	s.awaitEvent("excess", "GangOverQuota", "1.7 of the queue's 2")

	// Each pod gets the GPUs of its predecessor, although the claim is deallocated only after the predecessor has ended.
	remove := func(name string) {
		s.must(c.Client().CoreV1().Pods("default").Delete(ctx, name, metav1.DeleteOptions{}))
	}
	turns := []string{"turn-a", "turn-b", "turn-c", "turn-d"}
	remove("excess")
	remove("late")
	for _, name := range turns {
		submit(name, "team", "count: 2, "+share(40))
		s.awaitEvent(name, "GangOverQuota", "quota")
	}
	remove("double")
	for _, name := range turns {
		s.run(name, 1)
		remove(name)
	}
}
