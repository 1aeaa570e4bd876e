package spark

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/report"
)

func TestAnEditWaitsForASchedulerThatIsInstalled(t *testing.T) {
	w := runningOnANode(t)
	for status, waits := range map[int]bool{
		http.StatusServiceUnavailable: true, http.StatusTooManyRequests: true, http.StatusNotFound: false, http.StatusForbidden: false,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }))
		t.Cleanup(server.Close)
		scheduler, err := schedulerclient.New(&rest.Config{Host: server.URL})
		w.must(err)
		r, edit := &Reconciler{Live: w.client, scheduler: scheduler}, &plannedEdit{}
		r.Options.Plan.SchedulerName = w.driver().Spec.SchedulerName
		problem, err := r.sizeProblem(t.Context(), w.app(), admission.Gang{Driver: w.driver(), Executor: w.driver()}, edit)
		if err != nil || problem != "" || (edit.obstacle != "") != waits {
			t.Errorf("status %d: got the problem %q, the obstacle %q and the error %v", status, problem, edit.obstacle, err)
		}
	}
}

func TestAPolicyRejectsAnEditWithAnyStatusCode(t *testing.T) {
	for _, code := range []int{http.StatusBadRequest, http.StatusForbidden, http.StatusUnprocessableEntity} {
		w := runningOnANode(t)
		first := w.driver().UID
		denial := apierrors.NewGenericServerResponse(code, "create", corev1.Resource("pods"), "", "", 0, false)
		denial.ErrStatus.Message, w.judge = "admission webhook denied the request", denial
		w.setArguments("v2")
		if message := w.app().Status.AppState.ErrorMessage; w.driver().UID != first || !strings.Contains(message, "denied the request") {
			t.Errorf("code %d: the driver was replaced, or the message is %q", code, message)
		}
	}
}

func TestARunRecordsThatAPolicyDeniedItsPredictedExecutor(t *testing.T) {
	w := newWorld(t, pi())
	w.judge = apierrors.NewForbidden(corev1.Resource("pods"), "x", errors.New("admission webhook denied the request"))
	if w.settle(); w.driver() == nil || !report.Read(w.app()).PredictionDenied {
		t.Errorf("got the driver %v and the record %+v", w.driver(), report.Read(w.app()))
	}
}
