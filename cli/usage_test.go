package cli

import (
	"io"
	"net/http"
	"strings"
	"testing"

	"muster.sh/muster/cli/internal/clitest"
)

func TestUsageShowsTheServersReport(t *testing.T) {
	clitest.Isolate(t)
	var asked string
	at := clitest.NewServer(t, map[string]http.HandlerFunc{"/v1/usage": func(w http.ResponseWriter, r *http.Request) {
		asked = r.URL.RawQuery
		if r.FormValue("format") == "csv" {
			_, _ = io.WriteString(w, "queue,since\n'=1,2\n")
			return
		}
		_, _ = io.WriteString(w, `{"by":"queue","since":"2030-01-01T00:00:00Z","until":"2030-02-01T00:00:00Z","items":[
			{"name":"research","since":"2030-01-01T00:00:00Z","pods":12,"cpuHours":1234.56,"memoryGiBHours":8,"gpuHours":0},
			{"name":"","since":"2030-01-01T00:00:00Z","pods":1,"cpuHours":0.04,"memoryGiBHours":0.5,"gpuHours":2}]}`)
	}})
	usage := func(args ...string) string {
		t.Helper()
		out, err := runWithoutKubeconfig(t, "", append([]string{"usage", "--server", at, "--token", "of-ann"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	const want = `QUEUE             PODS  CPU HOURS  GIB HOURS  GPU HOURS
2030-01 research    12     1234.6          8          0
2030-01 (none)       1       <0.1        0.5          2
`
	if out := usage("--by", "queue", "--per", "month", "-n", "team", "--since", "2030-01-01"); out != want || asked != "by=queue&namespace=team&per=month&since=2030-01-01" {
		t.Errorf("query %s: got\n%s", asked, out)
	}
	if out := usage("-o", "csv", "--flavor", "h100"); out != "queue,since\n'=1,2\n" || asked != "by=namespace&flavor=h100&format=csv" {
		t.Errorf("query %s: got\n%s", asked, out)
	}
	if out := usage("-o", "json"); !strings.Contains(out, `"cpuHours": 1234.56`) {
		t.Errorf("JSON: got\n%s", out)
	}
}
