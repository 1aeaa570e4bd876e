package metrics

import (
	"encoding/json"
	"strings"
	"testing"

	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/metrics/metricsapi"
)

func TestRender(t *testing.T) {
	const use = `"cpu": {"current": 0.25, "peak": 1.5, "request": 2}, "memory": {"peak": 2254857830, "request": 8589934592, "limit": 8589934592}`
	const gpu = `, "gpu": {"current": 40, "peak": 90, "request": 1}`
	for response, want := range map[string]string{
		`"pods": [{"name": "etl-0", ` + use + gpu + `}], "roles": [{"role": "pod", "pods": 1, ` + use + gpu + `}]`: `
job/etl, peaks since 2030-01-31 02:00 UTC

POD     CPU  PEAK  REQUEST  LIMIT  MEMORY   PEAK  REQUEST  LIMIT  GPU  PEAK  REQUEST  GPU MEMORY  PEAK
etl-0  0.25   1.5        2      -       -  2.1Gi      8Gi    8Gi  40%   90%        1           -     -`,
		`"finished": true, "omitted": 1, "pods": [{"name": "etl-0", ` + use + `}], "roles": [{"role": "pod", "pods": 2, "tooShort": true, ` + use + `}],
		"advice": [{"message": "request 3 GiB"}]`: `
job/etl, peaks since 2030-01-31 02:00 UTC

POD    PEAK CPU  REQUEST  LIMIT  PEAK MEMORY  REQUEST  LIMIT
etl-0       1.5        2      -        2.1Gi      8Gi    8Gi
1 other pod is not listed.

ROLE  PODS  PEAK CPU  REQUEST  LIMIT  PEAK MEMORY  REQUEST  LIMIT
pod      2       1.5        2      -        2.1Gi      8Gi    8Gi

Note    every pod has too few samples (it was short, or the store was down), so the peaks can be far too low
Advice  request 3 GiB`,
		`"missing": {"message": "the job ended before it was measured"}`: `
No values for job/etl: the job ended before it was measured.`,
	} {
		var top metricsapi.WorkloadTop
		if err := json.Unmarshal([]byte(`{"workload": "job/etl", "since": "2030-01-31T02:00:00Z", `+response+`}`), &top); err != nil {
			t.Fatal(err)
		}
		if got := "\n" + strings.Join(render(output.Terminal{}, &top), "\n"); got != want {
			t.Errorf("got%s\nwant%s", got, want)
		}
	}
}
