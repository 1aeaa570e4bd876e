package submit

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/jobview"
)

func TestEachJobOfABatchIsCheckedOrReportedAsUnchecked(t *testing.T) {
	const jobs = 13
	for answered, want := range map[int]string{jobs: "", 10: "checked only 10 of the 13 jobs", 0: ""} {
		var requests atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			n, forecast := int(requests.Add(1))-1, `{"unknown": "too many requests"}`
			if n < answered { // The dry runs come first.
				forecast = `{"verdict": {"needsAction": true, "summary": "over a limit"}}`
			}
			fmt.Fprintf(w, `{"name": "j%d", "forecast": %s}`, n%jobs, forecast)
		}))
		t.Cleanup(server.Close)
		var objects []*unstructured.Unstructured
		for range jobs {
			objects = append(objects, jobview.BatchJob.Object())
		}
		var warnings strings.Builder
		cmd := &cobra.Command{}
		cmd.SetContext(t.Context())
		cmd.SetOut(io.Discard)
		cmd.SetErr(&warnings)
		conn := &apiclient.Cluster{Server: &apiclient.Server{Login: &apiclient.Login{Server: server.URL}, HTTP: server.Client()}}
		if err := new(submission).createAll(cmd, conn, objects); err != nil {
			t.Fatal(err)
		}
		got := warnings.String()
		hasNote := strings.Contains(got, "checked only")
		if strings.Count(got, "over a limit") != answered || hasNote != (want != "") || !strings.Contains(got, want) {
			t.Errorf("with %d forecasts: got\n%s", answered, got)
		}
	}
}
