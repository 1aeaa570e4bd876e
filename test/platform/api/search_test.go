package api

import (
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/test/testcluster"
)

func (s *fixture) searches(t *testing.T) {
	for _, name := range []string{"needle-b", "needle-c", "needle-a"} {
		path := "/v1/jobs/" + s.send(request{by: "a", method: post, path: "/v1/jobs", body: example(t, name)}).job(t, http.StatusCreated).ID
		s.send(request{by: "a", method: post, path: path + ":cancel"}).job(t, http.StatusOK)
		defer s.send(request{by: "a", method: http.MethodDelete, path: path})
		if name == "needle-b" {
			s.send(request{by: "a", method: http.MethodDelete, path: path})
			s.send(request{by: "a", path: path + "?gone=true"}).job(t, http.StatusOK) // Waits until the deletion is recorded.
		}
	}
	const filter = "?search=EEDLE-&gone=true"
	var names []string
	for cursor := ""; len(names) == 0 || cursor != ""; {
		page := read[struct {
			Items []jobs.Job
			Next  string
		}](t, s.send(request{by: "a", path: "/v1/jobs" + filter + "&sort=-name&limit=1&cursor=" + cursor}), http.StatusOK)
		if len(page.Items) != 1 {
			t.Fatalf("after %v, a page has %d jobs, want 1", names, len(page.Items))
		}
		names, cursor = append(names, page.Items[0].Name), page.Next
	}
	if want := []string{"needle-c", "needle-b", "needle-a"}; !slices.Equal(names, want) {
		t.Errorf("got %v, want %v", names, want)
	}
	for by, want := range map[string]map[jobs.State]int{"a": {jobs.Cancelled: 3}, "b": {}} {
		if counts := read[jobs.JobCounts](t, s.send(request{by: by, path: "/v1/job-counts" + filter}), http.StatusOK); !maps.Equal(counts.States, want) {
			t.Errorf("tenant %s counts %v, want %v", by, counts.States, want)
		}
	}
}

const trainingTemplate = `
apiVersion: batch/v1
kind: Job
metadata:
  annotations: {kubernetes.io/description: Two pods that train, muster.sh/locked: spec.parallelism}
spec:
  parallelism: 2
  completions: 2
  template:
    spec:
      restartPolicy: Never
      containers: [{name: main, image: "training:7", resources: {requests: {cpu: 100m}}}]
`

// This test has its own cluster, because start estimates depend on all other jobs.
func TestADataScientistSubmitsJobsInABrowser(t *testing.T) {
	slowtest.Skip(t)
	s := newFixture(t)
	if err := os.WriteFile(filepath.Join(s.templates, "training.yaml"), []byte(trainingTemplate), 0o600); err != nil {
		t.Fatal(err)
	}
	testcluster.Browse(s.ctx, t, "scientist.spec.ts", s.replicas[0], s.tokens["a"])
}
