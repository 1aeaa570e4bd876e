package spark

import (
	"net/http"
	"net/http/httptest"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/sparkconf"
)

func TestOnlyALargerEditWaitsForAnUnreachableScheduler(t *testing.T) {
	w := runningOnANode(t)
	executor := w.driver()
	executor.Name, executor.ResourceVersion, executor.Labels[sparkconf.LabelRole] = "executor", "", sparkconf.RoleExecutor
	w.must(w.client.Create(t.Context(), executor))
	executor.Status.Phase = corev1.PodRunning
	w.must(w.client.Status().Update(t.Context(), executor))
	for _, test := range []struct {
		status, executors int
		waits             bool
	}{{http.StatusServiceUnavailable, 2, true}, {http.StatusServiceUnavailable, 1, false}, {http.StatusNotFound, 2, false}, {http.StatusForbidden, 2, false}} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(test.status) }))
		t.Cleanup(server.Close)
		scheduler, err := schedulerclient.New(&rest.Config{Host: server.URL})
		w.must(err)
		r := &Reconciler{Live: w.client, scheduler: scheduler}
		obstacle, err := r.growthObstacle(t.Context(), w.app(), admission.Gang{Driver: w.driver(), Executor: executor, Executors: test.executors})
		if err != nil || (obstacle != "") != test.waits {
			t.Errorf("%+v: got the obstacle %q and the error %v", test, obstacle, err)
		}
	}
}
