package metrics

import (
	"fmt"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/prometheus/common/expfmt"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/dev/metricsdoc"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/gpureport"
)

// example returns a view with one allocated GPU that has an error, and one shared GPU in MIG mode.
func example() View {
	v := View{
		GPUs: []devices.GPU{
			{GPU: gpureport.GPU{UUID: "GPU-a", Name: "NVIDIA A100", Health: gpuhealth.Health{State: gpuhealth.Unhealthy, XID: 79, Errors: map[uint64]int{79: 1, 31: 2}}}},
			{GPU: gpureport.GPU{UUID: "GPU-b", Index: 1, Name: "NVIDIA A100", MIG: true, Parts: []gpureport.Part{{UUID: "MIG-b", Profile: "1g.5gb", GPUInstance: 7}}}},
		},
		Usage:   []gpureport.Usage{{UUID: "GPU-a", Values: map[string]float64{}}, {UUID: "MIG-b", Values: map[string]float64{gpureport.MemoryUsed: 100}}, {UUID: "GPU-gone"}},
		Holders: map[string][]Holder{"GPU-a": {{"team-a", "train", "main"}}, "MIG-b": {{"team-a", "one", "main"}, {"team-b", "two", "main"}}},
	}
	for i, m := range gpureport.Measures {
		v.Usage[0].Values[m.Name] = float64(i)
	}
	return v
}

func TestTheReferenceHasAllMetrics(t *testing.T) {
	metricsdoc.Require(t, "../../docs/reference/metrics.md", "metrics of GPUs", metricsdoc.Complete{Collector: &Collector{Look: example}})
}

func TestMetricsNameThePodThatHasAGPU(t *testing.T) {
	c := &Collector{Node: "n", Look: example}
	of := func(metric string, gpu int, id, profile, uuid string, h Holder) string {
		return fmt.Sprintf(`%s{GPU_I_ID=%q,GPU_I_PROFILE=%q,Hostname="n",UUID=%q,container=%q,device="nvidia%d",gpu="%d",modelName="NVIDIA A100",namespace=%q,pod=%q} `,
			metric, id, profile, uuid, h.Container, gpu, gpu, h.Namespace, h.Pod)
	}
	train, one, two := Holder{"team-a", "train", "main"}, Holder{"team-a", "one", "main"}, Holder{"team-b", "two", "main"}
	want := `
# HELP DCGM_FI_DEV_FB_USED Memory in use, in MiB.
# TYPE DCGM_FI_DEV_FB_USED gauge
` + of("DCGM_FI_DEV_FB_USED", 0, "", "", "GPU-a", train) + `4
` + of("DCGM_FI_DEV_FB_USED", 1, "7", "1g.5gb", "GPU-b", Holder{}) + `100
# HELP muster_gpu_holders 1 for each container that is allocated the GPU, including containers that share it.
# TYPE muster_gpu_holders gauge
` + of("muster_gpu_holders", 0, "", "", "GPU-a", train) + `1
` + of("muster_gpu_holders", 1, "7", "1g.5gb", "GPU-b", one) + `1
` + of("muster_gpu_holders", 1, "7", "1g.5gb", "GPU-b", two) + `1
`
	if err := testutil.CollectAndCompare(c, strings.NewReader(want), gpureport.MemoryUsed, "muster_gpu_holders"); err != nil {
		t.Error(err)
	}
}

func TestTheMemoryOfASharedGPUIsSplitByPod(t *testing.T) {
	v := example()
	v.GPUs[0].Memory, v.Shares = 100*mebibyte, map[string][]gpu.SharingPod{}
	v.Usage = []gpureport.Usage{{UUID: "GPU-a", Values: map[string]float64{gpureport.MemoryUsed: 16, gpureport.MemoryFree: 84}}}
	for name, used := range map[string]uint64{"a": 3, "b": 12} {
		pod := gpu.SharingPod{Used: used * mebibyte, Shares: map[string]uint64{name: 10 * mebibyte}}
		pod.Name = name
		v.Shares["GPU-a"] = append(v.Shares["GPU-a"], pod)
	}
	for metric, want := range map[string][]string{
		gpureport.MemoryUsed: {`""} 1`, `"a"} 3`, `"b"} 12`}, gpureport.MemoryFree: {`""} 77`, `"a"} 7`, `"b"} 0`},
	} {
		text, err := testutil.CollectAndFormat(&Collector{Look: func() View { return v }}, expfmt.TypeTextPlain, metric)
		for _, series := range want {
			if err != nil || strings.Count(string(text), "pod=") != len(want) || !strings.Contains(string(text), "pod="+series+"\n") {
				t.Errorf("want pod=%s, got %v:\n%s", series, err, text)
			}
		}
	}
}
