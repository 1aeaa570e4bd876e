package api

import (
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func (s *fixture) sharesGPUs(t *testing.T) {
	const tenant = "shares"
	s.tenant(tenant, "edit")
	manifest, err := os.ReadFile("../../../docs/examples/gpu-share.yaml")
	if err != nil {
		t.Fatal(err)
	}
	templates := s.Client().ResourceV1().ResourceClaimTemplates(tenant)
	type sharedJob struct {
		ID       string
		Requests map[string]string
		Forecast struct{ Start, Unknown string }
	}
	submit := func(path string, body []byte, status, wantTemplates int) sharedJob {
		t.Helper()
		j := read[sharedJob](t, s.send(request{by: tenant, method: post, path: "/v1/jobs" + path, body: string(body)}), status)
		if list, err := templates.List(s.ctx, metav1.ListOptions{}); err != nil || len(list.Items) != wantTemplates {
			t.Fatalf("after %s: got %v, %v, want %d templates", path, list, err, wantTemplates)
		}
		return j
	}
	submit("?gpuMemory=16384", manifest, http.StatusBadRequest, 0)
	if j := submit("?dryRun=All", manifest, http.StatusOK, 0); j.Forecast.Start != "never" {
		t.Errorf("got %+v in a cluster without GPUs", j)
	}
	j := submit("?gpuMemory=5Gi", manifest, http.StatusCreated, 1)
	if j.Requests["muster.sh/gpu-memory"] != "20Gi" || j.Requests["nvidia.com/gpu"] != "" {
		t.Errorf("got %v, want only 4 shares of 5Gi", j.Requests)
	}
	clone := read[struct{ Manifest json.RawMessage }](t, s.send(request{by: tenant, path: "/v1/jobs/" + j.ID + "/clone"}), http.StatusOK)
	if !strings.Contains(string(clone.Manifest), `"muster.sh/memory-per-gpu":"5Gi"`) {
		t.Errorf("the clone has no editable share: %s", clone.Manifest)
	}
	submit("?schedule=@yearly", clone.Manifest, http.StatusCreated, 1)
	submit("/"+j.ID+":cancel", nil, http.StatusOK, 1)
	if err := templates.Delete(s.ctx, "muster-gpu-1x5120mi", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	retry := submit("/"+j.ID+":retry", nil, http.StatusCreated, 1)
	submit("/"+retry.ID+":cancel", nil, http.StatusOK, 1)
}
