package demo

import (
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/demo"
)

const (
	// operatorTimeout is how long the operator may take to start processing an application.
	operatorTimeout = 30 * time.Second
	// lag is the maximum expected delay between the arrival of related events on two separate watches.
	lag = time.Second
)

// watcher records events for the final checks, and detects applications that never get a driver.
type watcher struct {
	log       *audit.Log
	logErr    error // Errors from recording events.
	processed atomic.Bool
	failed    chan error
}

func newWatcher() *watcher {
	return &watcher{log: audit.New(), failed: make(chan error, 1)}
}

// expectOperator fails the demo if no operator processes an application within operatorTimeout.
func (w *watcher) expectOperator() {
	time.AfterFunc(operatorTimeout, func() {
		if !w.processed.Load() {
			w.fail("no operator has processed the applications after %s: check that muster-operators is running (chart value "+
				"operators.enabled=true)", operatorTimeout)
		}
	})
}

// fail ends the demo with an error. Only the first error is kept.
func (w *watcher) fail(format string, args ...any) {
	select {
	case w.failed <- fmt.Errorf(format, args...):
	default:
	}
}

// observe records an event.
func (w *watcher) observe(event watch.Event) {
	at := time.Now()
	object, ok := event.Object.(*unstructured.Unstructured)
	if !ok {
		w.logErr = errors.Join(w.logErr, w.log.Observe(at, event))
		return
	}
	switch object.GetKind() {
	case "Reservation":
		reservation := &v1alpha1.Reservation{}
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, reservation)
		if err == nil {
			err = w.log.Observe(at, watch.Event{Type: event.Type, Object: reservation})
		}
		w.logErr = errors.Join(w.logErr, err)
	case "SparkApplication":
		w.observeApplication(object)
	}
}

// observeApplication ends the demo with an error if a SparkApplication failed before it had a driver pod. No pod event
// would show such a failure.
func (w *watcher) observeApplication(object *unstructured.Unstructured) {
	state, _, _ := unstructured.NestedString(object.Object, "status", "applicationState", "state")
	why, _, _ := unstructured.NestedString(object.Object, "status", "applicationState", "errorMessage")
	driver, _, _ := unstructured.NestedString(object.Object, "status", "driverInfo", "podName")
	if state != "" {
		w.processed.Store(true)
	}
	switch sparkv1beta2.ApplicationStateType(state) {
	case sparkv1beta2.ApplicationStateFailedSubmission, sparkv1beta2.ApplicationStateFailed:
		if driver == "" {
			w.fail("%s could not be submitted: %s", object.GetName(), why)
		}
	}
}

// verify checks the recorded pods and Reservations, and returns an error if a gang was placed incorrectly.
func (w *watcher) verify(apps []demo.Application) error {
	timeline := w.log.Timeline()
	gangs, missing := demo.Gangs(timeline, apps)
	reservations, err := audit.Reservations(timeline, nil)
	if err := errors.Join(w.logErr, missing, err); err != nil {
		return fmt.Errorf("verify the gangs: %w", err)
	}
	for _, found := range audit.StrandedGangs(timeline, gangs, audit.Options{Grace: demo.Grace}) {
		if found.Kind == audit.Stranded {
			return fmt.Errorf("%s %s: %s", found.Kind, found.Object, found.Detail)
		}
	}
	return demo.Unreserved(gangs, reservations, lag)
}
