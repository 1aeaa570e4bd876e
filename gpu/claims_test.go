package gpu

import (
	"testing"

	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/gpureport"
)

func TestClaimsSelectGPUsAsWithNVIDIAsDriver(t *testing.T) {
	partitioned := divided("b", "1g.5gb", "2g.10gb")
	partitioned.Index, partitioned.Parts[1].Health = 1, gpuhealth.Health{State: gpuhealth.Unhealthy, Reason: "XID 48: an error in memory"}
	whole := devices.GPU{
		GPU:   gpureport.GPU{UUID: "GPU-a", Name: "NVIDIA A100-SXM4-40GB", Compute: "8.0", Memory: 40 << 30},
		Place: devices.Place{PCIRoot: "pci0000:00", Zone: new(0)},
	}
	got := Claimable(&gpureport.Report{Driver: "535.104.05", CUDA: "12.2"}, []devices.GPU{whole, partitioned})
	if len(got) != 3 || got[0].Name != "gpu-0" || got[0].CDI != "muster.sh/gpu=GPU-a" || got[0].Taints != nil {
		t.Fatalf("claims can have %+v", got)
	}
	attrs := got[0].Attributes
	if *attrs["type"].StringValue != "gpu" || *attrs["driverVersion"].VersionValue != "535.104.5" || *attrs["cudaComputeCapability"].VersionValue != "8.0.0" || *attrs["resource.kubernetes.io/numaNode"].IntValue != 0 {
		t.Errorf("a GPU has the attributes %+v", attrs)
	}
	if _, has := got[1].Attributes["resource.kubernetes.io/numaNode"]; has || *got[1].Attributes["profile"].StringValue != "1g.5gb" {
		t.Errorf("a part of unknown place has the attributes %+v", got[1].Attributes)
	}
	if taints := got[2].Taints; len(taints) != 1 || taints[0].Value != "XID-48" || got[2].Problem == "" {
		t.Errorf("an unhealthy MIG device has taints %+v", taints)
	}
	for _, device := range got {
		if errs := validation.IsDNS1123Label(device.Name); len(errs) > 0 {
			t.Errorf("%s: %v", device.Name, errs)
		}
	}
}

func FuzzVersions(f *testing.F) {
	f.Add("535.104.05")
	f.Add("12")
	f.Add("-1.2")
	f.Fuzz(func(t *testing.T, text string) {
		version, is := toSemver(text)
		if again, still := toSemver(version); is && (!still || again != version) {
			t.Errorf("%q is %q, and that is %q", text, version, again)
		}
	})
}
