package gpu

import (
	"os"
	"testing"

	resourceapi "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpureport"
)

func TestOnlyWholeGPUsWithMemoryAreShared(t *testing.T) {
	mig := divided("c", "1g.5gb")
	mig.Parts[0].Memory = 5 << 30
	got := Claimable(&gpureport.Report{}, []devices.GPU{{GPU: gpureport.GPU{Memory: 40<<30 + 4096}}, {}, mig})
	AllowShares(got)
	if got[0].AllowMultipleAllocations == nil || got[1].AllowMultipleAllocations != nil || got[2].AllowMultipleAllocations != nil {
		t.Fatalf("got %+v", got)
	}
	c := got[0].Capacity["memory"]
	if c.Value.String() != "40Gi" || !c.RequestPolicy.Default.Equal(c.Value) || c.RequestPolicy.ValidRange.Min.String() != "1Mi" {
		t.Errorf("got the capacity %+v", c)
	}
}

func TestUnprepareKeepsTheSharesOfOtherClaims(t *testing.T) {
	specs := ShareSpecs{Dir: t.TempDir()}
	memory := map[resourceapi.QualifiedName]resource.Quantity{"memory": resource.MustParse("10Gi")}
	for _, claim := range []types.UID{"a", "b", "a"} {
		names, err := specs.Prepare(claim, []resourceapi.DeviceRequestAllocationResult{
			{Driver: "other", ConsumedCapacity: memory}, {Driver: Driver}, {Driver: Driver, ConsumedCapacity: memory},
		})
		if size, isShare := ShareSize(names[2]); err != nil || len(names) != 1 || !isShare || size != 10<<30 {
			t.Fatalf("got %v, %v", names, err)
		}
	}
	for range 2 {
		err := specs.Unprepare("a")
		if files, _ := os.ReadDir(specs.Dir); err != nil || len(files) != 1 {
			t.Errorf("got %v, %v", files, err)
		}
	}
}

func TestPodsExceedTheirShares(t *testing.T) {
	pod := func(uid types.UID, used uint64, shares ...string) SharingPod {
		p := SharingPod{UID: uid, Used: used, Shares: map[string]uint64{}}
		for _, name := range shares {
			p.Shares[name] = 10
		}
		return p
	}
	for name, c := range map[string]struct {
		pods []SharingPod
		want types.UID
	}{
		"separate claims":        {[]SharingPod{pod("a", 10, "x"), pod("b", 11, "y"), pod("c", 0, "z")}, "b"},
		"two claims":             {[]SharingPod{pod("a", 20, "x", "y")}, ""},
		"one claim, within":      {[]SharingPod{pod("a", 6, "x"), pod("b", 4, "x")}, ""},
		"one claim, above":       {[]SharingPod{pod("a", 6, "x"), pod("b", 5, "x")}, "a"},
		"one claim, equal usage": {[]SharingPod{pod("a", 6, "x"), pod("b", 6, "x")}, "b"},
	} {
		for _, p := range c.pods {
			if _, _, exceeds := p.Exceeds(c.pods); exceeds != (p.UID == c.want) {
				t.Errorf("%s: got %t for pod %s", name, exceeds, p.UID)
			}
		}
	}
}
