package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestQueuesShowDeservedGPUs(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"items": [{"name": "research", "deserved": {"cpu": "8", "nvidia.com/gpu": "4"}, "used": {"cpu": "1"}}]}`)
	}))
	defer server.Close()
	for flag, wantGPUs := range map[string]bool{"--resource=": true, "--resource=cpu": false} {
		out, _, err := runWithKubeconfig(t, kubeconfigFor(server.URL), "queues", "--scheduler", server.URL, flag)
		if err != nil || !strings.Contains(out, "CPUs") || strings.Contains(out, "GPUs") != wantGPUs {
			t.Errorf("%s: got %q, error %v", flag, out, err)
		}
	}
}
