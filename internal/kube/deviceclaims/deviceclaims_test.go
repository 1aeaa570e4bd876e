package deviceclaims

import (
	"fmt"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/resource"
)

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	out := new(T)
	if err := yaml.UnmarshalStrict([]byte(text), out); err != nil {
		t.Fatal(err)
	}
	return out
}

func class(name, expression string) *resourcev1.DeviceClass {
	return &resourcev1.DeviceClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: resourcev1.DeviceClassSpec{
		Selectors: []resourcev1.DeviceSelector{{CEL: &resourcev1.CELDeviceSelector{Expression: expression}}},
	}}
}

func sliceOn(t *testing.T, node, driver, devices string) *resourcev1.ResourceSlice {
	t.Helper()
	return decode[resourcev1.ResourceSlice](t, fmt.Sprintf(
		`{metadata: {name: %[1]s-%[2]s}, spec: {driver: %[2]s, nodeName: %[1]s, pool: {name: %[1]s, resourceSliceCount: 1}, devices: %[3]s}}`, node, driver, devices))
}

// cluster has the class gpu, its subset big, and the classes nic and shared.
func cluster(t *testing.T) *Inventory {
	t.Helper()
	inv := NewInventory()
	const big, small = `attributes: {big: {bool: true}}`, `attributes: {big: {bool: false}}`
	inv.SetSlice(sliceOn(t, "n1", "gpu", `[{name: a, `+big+`}, {name: b, `+small+`}, {name: c, `+small+`}]`))
	inv.SetSlice(sliceOn(t, "n2", "gpu", `[{name: a, `+small+`}]`))
	inv.SetSlice(sliceOn(t, "n2", "nic", `[{name: a}]`))
	inv.SetSlice(sliceOn(t, "n3", "shared", `[
    {name: a, allowMultipleAllocations: true, capacity: {memory: {value: "40"}}},
    {name: b, allowMultipleAllocations: true, capacity: {memory: {value: "80"}}}]`))
	gpu := class("gpu", `device.driver == "gpu"`)
	gpu.Spec.ExtendedResourceName = new("x.io/gpu")
	inv.SetClass(gpu)
	inv.SetClass(class("big", `device.driver == "gpu" && device.attributes["gpu"].big`))
	inv.SetClass(class("nic", `device.driver == "nic"`))
	inv.SetClass(class("shared", `device.driver == "shared"`))
	return inv
}

func expect(t *testing.T, name string, got resource.Vector, want string) {
	t.Helper()
	if got.String() != want {
		t.Errorf("%s is %s, want %s", name, got, want)
	}
}

func TestCapacity(t *testing.T) {
	inv := cluster(t)
	expect(t, "n1", inv.Capacity("n1"), "deviceclass/big=1 x.io/gpu=3")
	expect(t, "n2", inv.Capacity("n2"), "deviceclass/nic=1 x.io/gpu=1")
	expect(t, "n3", inv.Capacity("n3"), fmt.Sprintf("deviceclass/shared=%d memory.deviceclass/shared=120", Unlimited))
	inv.RemoveClass("gpu")
	expect(t, "n1 without the class gpu", inv.Capacity("n1"), "deviceclass/big=1")
}

func TestPoolThatSpansNodesCountsWhenComplete(t *testing.T) {
	inv := cluster(t)
	var changed []string
	for _, node := range []string{"n4", "n5"} {
		expect(t, "n4 before "+node, inv.Capacity("n4"), "nothing")
		s := sliceOn(t, node, "nic", `[{name: `+node+`}]`)
		s.Spec.Pool = resourcev1.ResourcePool{Name: "rack", ResourceSliceCount: 2}
		changed = inv.SetSlice(s)
	}
	expect(t, "n4", inv.Capacity("n4"), "deviceclass/nic=1")
	if !slices.Equal(changed, []string{"n4", "n5"}) {
		t.Errorf("changed nodes are %v, want both", changed)
	}
}

func TestDemand(t *testing.T) {
	for name, c := range map[string]struct{ request, least, most string }{
		"one device by default": {`exactly: {deviceClassName: gpu}`, "x.io/gpu=1", ""},
		"a subset of a class":   {`exactly: {deviceClassName: big, count: 2}`, "deviceclass/big=2 x.io/gpu=2", ""},
		"an unknown class":      {`exactly: {deviceClassName: typo}`, "deviceclass/typo=1", ""},
		"admin access":          {`exactly: {deviceClassName: gpu, adminAccess: true}`, "nothing", ""},
		"a huge count":          {`exactly: {deviceClassName: gpu, count: 9223372036854775807}`, "x.io/gpu=1024", ""},
		"all devices":           {`exactly: {deviceClassName: gpu, allocationMode: All}`, "x.io/gpu=1", "x.io/gpu=3"},
		"overlapping alternatives": {
			`firstAvailable: [{name: a, deviceClassName: big}, {name: b, deviceClassName: gpu, count: 2}]`,
			"x.io/gpu=1", "deviceclass/big=1 x.io/gpu=2",
		},
		"disjoint alternatives": {
			`firstAvailable: [{name: a, deviceClassName: gpu}, {name: b, deviceClassName: nic}]`, "nothing", "deviceclass/nic=1 x.io/gpu=1",
		},
		"shares": {
			`exactly: {deviceClassName: shared, count: 2, capacity: {requests: {shared/memory: "10.5"}}}`,
			"deviceclass/shared=2 memory.deviceclass/shared=20", "",
		},
		"a share without a size":        {`exactly: {deviceClassName: shared}`, "deviceclass/shared=1 memory.deviceclass/shared=40", ""},
		"a share that no device offers": {`exactly: {deviceClassName: shared, capacity: {requests: {memory: 1e99}}}`, "deviceclass/shared=1", ""},
	} {
		t.Run(name, func(t *testing.T) {
			d := cluster(t).Demand(decode[resourcev1.ResourceClaimSpec](t, `devices: {requests: [{name: r, `+c.request+`}]}`))
			if c.most == "" {
				c.most = c.least
			}
			expect(t, "the least", d.Least, c.least)
			expect(t, "the most", d.Most, c.most)
		})
	}
}

// claimOf returns a claim for the class gpu that holds one device and is shared by the pods first and second.
func claimOf(t *testing.T, result string) *resourcev1.ResourceClaim {
	t.Helper()
	return decode[resourcev1.ResourceClaim](t, `{metadata: {name: c},
    spec: {devices: {requests: [{name: r, exactly: {deviceClassName: gpu}}]}},
    status: {reservedFor: [{uid: first}, {uid: second}], allocation: {devices: {results: [{request: r, `+result+`}]}}}}`)
}

func TestHeld(t *testing.T) {
	for result, want := range map[string]string{
		`driver: gpu, pool: n1, device: a`:                                      "deviceclass/big=1 x.io/gpu=1",
		`driver: gpu, pool: n1, device: b`:                                      "x.io/gpu=1",
		`driver: gpu, pool: withdrawn, device: a`:                               "x.io/gpu=1",
		`driver: gpu, pool: n1, device: a, adminAccess: true`:                   "nothing",
		`driver: shared, pool: n3, device: b, consumedCapacity: {memory: "16"}`: "deviceclass/shared=1 memory.deviceclass/shared=16",
	} {
		inv := cluster(t)
		inv.SetClaim(claimOf(t, result))
		pod := decode[v1.Pod](t, `{metadata: {uid: first}, spec: {resourceClaims: [{name: a, resourceClaimName: c}, {name: b, resourceClaimName: c}]}}`)
		expect(t, result, inv.Held(pod), want)
		pod.UID = "second"
		expect(t, "the second consumer of "+result, inv.Held(pod), "nothing")
	}
}

func TestTaintedDeviceCountsWhileHeldOrTolerated(t *testing.T) {
	inv := cluster(t)
	inv.SetSlice(sliceOn(t, "n4", "nic", `[{name: a, taints: [{key: broken, effect: NoSchedule}]}]`))
	held := claimOf(t, `driver: nic, pool: n4, device: a`)
	tolerant := decode[resourcev1.ResourceClaim](t,
		`{metadata: {name: c}, spec: {devices: {requests: [{name: r, exactly: {deviceClassName: nic, tolerations: [{operator: Exists}]}}]}}}`)
	for _, claim := range []*resourcev1.ResourceClaim{held, tolerant} {
		expect(t, "n4 without the claim", inv.Capacity("n4"), "nothing")
		added := inv.SetClaim(claim)
		expect(t, "n4 with the claim", inv.Capacity("n4"), "deviceclass/nic=1")
		if removed := inv.RemoveClaim("", "c"); !slices.Contains(added, "n4") || !slices.Contains(removed, "n4") {
			t.Errorf("changed nodes are %v and %v, want n4 in both", added, removed)
		}
	}
}

func TestImplicitNamesCountLikeClaims(t *testing.T) {
	request := resource.Of(map[string]int64{resourcev1.ResourceDeviceClassPrefix + "big": 1, "x.io/gpu": 1})
	expect(t, "the request", cluster(t).Resolve(request), "deviceclass/big=1 x.io/gpu=2")
}

func TestVersionChangesOnlyWithTheTypesOfDevices(t *testing.T) {
	inv := cluster(t)
	before := inv.Version()
	inv.SetSlice(sliceOn(t, "n2", "nic", `[{name: a}, {name: b}]`))
	inv.SetClass(class("nic", `device.driver == "nic"`))
	if inv.Version() != before {
		t.Error("the version changed with another device of a known type")
	}
	if inv.RemoveSlice("n2-nic"); inv.Version() == before {
		t.Error("the version did not change when the last NIC was removed")
	}
}
