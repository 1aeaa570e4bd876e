package source

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
)

func claiming(name string) podOption {
	return func(p *v1.Pod) {
		p.Spec.ResourceClaims = append(p.Spec.ResourceClaims, v1.PodResourceClaim{Name: name, ResourceClaimName: &name})
	}
}

// newClaim returns a claim for devices of the class c. A count of 0 claims all devices.
func newClaim(name string, count int64) *resourcev1.ResourceClaim {
	request := &resourcev1.ExactDeviceRequest{DeviceClassName: "c", Count: count}
	if count == 0 {
		request.AllocationMode = resourcev1.DeviceAllocationModeAll
	}
	claim := &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name}}
	claim.Spec.Devices.Requests = []resourcev1.DeviceRequest{{Name: "r", Exactly: request}}
	return claim
}

// withGPUs returns a view of a cluster that has four GPUs of the class c.
func withGPUs(t *testing.T) *view {
	v := newView(t)
	v.watchesDevices = true
	v.setDeviceClass(classOf("c", gpuName, "a"))
	v.setSlice(sliceOf("s", "n1", 1, "a", "a", "a", "a"))
	return v
}

func (v *view) expectGPUs(want map[string]int64) {
	v.t.Helper()
	for name, count := range want {
		if e, posted := v.sync().pods[name]; !posted || e.Pod.Request.Get(gpuName) != count {
			v.t.Fatalf("%s requests %s, want %d GPUs", name, e.Pod.Request, count)
		}
	}
}

func TestPodWaitsForTheClaimThatWasCreatedForIt(t *testing.T) {
	v := withGPUs(t)
	v.setPod(newPod("p", inGroup("g"), func(p *v1.Pod) {
		p.Spec.ResourceClaims = []v1.PodResourceClaim{{Name: "own", ResourceClaimTemplateName: new("t")}}
		p.Status.ResourceClaimStatuses = []v1.PodResourceClaimStatus{{Name: "own", ResourceClaimName: new("p-own")}}
	}))
	if len(v.sync().pods) > 0 {
		t.Fatal("the pod was posted without its devices")
	}
	v.setClaim(newClaim("p-own", 2))
	v.expectGPUs(map[string]int64{"p": 2})
}

func TestClaimsOfOtherSchedulersCountAndFollowTheirClass(t *testing.T) {
	v := withGPUs(t)
	v.setClaim(newClaim("x", 3))
	v.setPod(newPod("p", scheduledBy("other"), on("n1"), claiming("x")))
	v.expectGPUs(map[string]int64{"p": 3})
	v.setDeviceClass(classOf("c", "example.com/renamed", "a"))
	if got := v.sync().pods["p"].Pod.Request; got.Get("example.com/renamed") != 3 || got.Get(gpuName) != 0 {
		t.Errorf("the request is %s after the class was changed", got)
	}
}

func TestClaimForAllDevicesCountsAtItsMostOnlyUnderALimit(t *testing.T) {
	v := withGPUs(t)
	claim, inQueue := newClaim("x", 0), label(v1alpha1.QueueLabel, "child")
	v.setClaim(claim)
	v.declareQueue("child", volcano.QueueSpec{Parent: "parent"})
	v.setPod(newPod("p", inQueue, claiming("x")))
	v.expectGPUs(map[string]int64{"p": 1})
	v.declareQueue("parent", volcano.QueueSpec{Capability: v1.ResourceList{"deviceclass/c": apiresource.MustParse("6")}})
	v.expectGPUs(map[string]int64{"p": 4})

	claim = claim.DeepCopy()
	claim.Status.Allocation = &resourcev1.AllocationResult{}
	claim.Status.Allocation.Devices.Results = []resourcev1.DeviceRequestAllocationResult{{Request: "r", Device: "a"}, {Request: "r", Device: "b"}}
	v.setClaim(claim)
	v.expectGPUs(map[string]int64{"p": 4}) // a change would abort the start
	v.setPod(newPod("p", inQueue, claiming("x"), on("n1")))
	v.expectGPUs(map[string]int64{"p": 2})
}

func TestSharedClaimIsChargedOnce(t *testing.T) {
	v := withGPUs(t)
	v.setClaim(newClaim("x", 1))
	v.setPod(newPod("decoy", inGroup("other"), claiming("x")))
	for _, name := range []string{"a", "b", "c"} {
		v.setPod(newPod(name, inGroup("g"), claiming("x")))
	}
	v.expectGPUs(map[string]int64{"decoy": 1, "a": 1, "b": 0, "c": 0})

	v.setPod(newPod("b", inGroup("g"), claiming("x"), on("n1")))
	v.expectGPUs(map[string]int64{"decoy": 0, "a": 1, "b": 0, "c": 0}) // a is about to be bound
	v.after(handoverDelay).chargeClaim(types.NamespacedName{Namespace: "team", Name: "x"}, nil)
	v.expectGPUs(map[string]int64{"a": 0, "b": 1, "c": 0})
	if len(v.tasks) != 1 || !v.tasks[0].(wakeClaim).at.Equal(v.now) {
		t.Errorf("the tasks are %v, want one wake-up for now", v.tasks)
	}

	v.setPod(newPod("c", inGroup("g"), claiming("x"), on("n1")))
	v.expectGPUs(map[string]int64{"b": 1, "c": 0})
	v.removePod(newPod("b"))
	v.expectGPUs(map[string]int64{"a": 0, "c": 1})
}

func TestExpectedExecutorsCountTheClaimsOfTheirTemplate(t *testing.T) {
	v := withGPUs(t)
	v.setPod(newPod("d", driverOf("app")))
	v.confRead("uid-d", conf{
		properties: properties(2) + "spark.kubernetes.executor.podTemplateFile=/template.yaml\n",
		template:   `{apiVersion: v1, kind: Pod, spec: {resourceClaims: [{name: gpu, resourceClaimTemplateName: t}], containers: [{name: main}]}}`,
	})
	v.setClaimTemplate("team", "t", &newClaim("", 2).Spec)
	if got := v.sync().gangs["spark/team/app"].Roles[1].Shape.Request; got.Get(gpuName) != 2 {
		t.Errorf("an executor requests %s, want 2 GPUs", got)
	}
}

func TestDeviceClassQuotaLimitsTheResourceOfTheClass(t *testing.T) {
	v := newView(t)
	amount := apiresource.MustParse
	v.declareQueue("q", volcano.QueueSpec{
		Capability: v1.ResourceList{"deviceclass/c": amount("2"), gpuName: amount("3"), "memory.deviceclass/c": amount("5")},
		Guarantee:  volcano.Guarantee{Resource: v1.ResourceList{"deviceclass/c": amount("1")}},
	})
	v.setDeviceClass(classOf("c", gpuName, "a"))
	q := v.sync().queues["q"]
	gpus, _ := q.Capability.Get(gpuName)
	memory, _ := q.Capability.Get("memory.deviceclass/c")
	if gpus != 2 || memory != 5 || len(q.Capability) != 2 || q.Guarantee.Get(gpuName) != 1 {
		t.Errorf("the queue is %+v", q)
	}
}
