package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestCompletionOfNames(t *testing.T) {
	objects := map[string][]string{
		"team/sparkapplications": {"pi", "both"}, "team/tfjobs": {"train", "both"}, "team/lightvms": {"t1", "t2"},
		"other/tfjobs": {"elsewhere"}, "v1/namespaces": {"team", "other"}, "v1alpha1/queues": {"research", "default"},
		"team/alertrules": {"hot", "slow"},
	}
	remote := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		names, found := objects[path.Base(path.Dir(r.URL.Path))+"/"+path.Base(r.URL.Path)]
		if !found {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		items := make([]string, len(names))
		for i, name := range names {
			items[i] = fmt.Sprintf(`{"metadata": {"name": %q}, "status": {"name": %[1]q}}`, name)
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion": "v1", "kind": "NamespaceList", "items": [%s]}`, strings.Join(items, ","))
	}))
	defer remote.Close()
	noFiles := fmt.Sprintf(":%d", cobra.ShellCompDirectiveNoFileComp)
	for line, want := range map[string]string{
		"status ":                    "pi spark/both t1 t2 tf/both train",
		"status t":                   "t1 t2 tf/both train",
		"status b":                   "both",
		"status pi ":                 "",
		"logs tfjob/":                "tfjob/both tfjob/train",
		"explain -n other ":          "elsewhere",
		"kill pi ":                   "spark/both tf/both train",
		"kill vm/":                   "",
		"vm stop t1 ":                "t2",
		"vm ssh ":                    "t1 t2",
		"vm create x --queue r":      "research",
		"submit spark --after tr":    "train",
		"alert delete hot ":          "slow",
		"alert list --target tr":     "train",
		"alert change hot --metric ": "cpu cpuThrottling memory networkReceive networkTransmit disk gpu gpuMemory restarts requestRate errorRate latency jobFailed jobWaiting vmDown serviceDown rolloutAborted",
		"jobs -n ":                   "other team",
	} {
		out, _, err := runWithKubeconfig(t, kubeconfigFor(remote.URL), strings.Split("__complete "+line, " ")...)
		if got := strings.Join(strings.Fields(out), " "); err != nil || got != strings.TrimSpace(want+" "+noFiles) {
			t.Errorf("%q: got %q and %v, want %q", line, got, err, want)
		}
	}
	if out, _, err := runWithKubeconfig(t, "", "__complete", "status", ""); err != nil || out != noFiles+"\n" {
		t.Errorf("without a cluster: got %q and %v, want no names", out, err)
	}
}
