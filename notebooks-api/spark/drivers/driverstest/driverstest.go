// Package driverstest provides a fake Spark application whose driver is a test server.
package driverstest

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/spark/drivers"
)

// World is a fake cluster with one job, by default a running Spark application.
type World struct {
	Job jobview.Job
	App *sparkv1beta2.SparkApplication
	Pod *corev1.Pod
	// Allowed is true if the caller may forward ports.
	Allowed bool
}

// New returns a World with the application pi in namespace a. Its Spark application ID is spark-1.
func New() *World {
	app := &sparkv1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "pi", UID: "pi"}}
	app.Status.AppState.State, app.Status.SparkApplicationID = sparkv1beta2.ApplicationStateRunning, "spark-1"
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "pi-driver", UID: "driver",
		Labels: map[string]string{sparkconf.LabelRole: sparkconf.RoleDriver}}}
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(app, sparkv1beta2.SchemeGroupVersion.WithKind("SparkApplication"))}
	pod.Spec.Containers = []corev1.Container{{Name: sparkconf.DriverContainer,
		Ports: []corev1.ContainerPort{{Name: sparkconf.UIPortName, ContainerPort: 4040}}}}
	pod.Status.Phase = corev1.PodRunning
	return &World{App: app, Pod: pod, Allowed: true}
}

// OpenRun is the same as Open.
func (w *World) OpenRun(ctx context.Context, id string) (*jobview.Job, error) { return w.Open(ctx, id) }

// Open returns the job, regardless of the ID.
func (w *World) Open(context.Context, string) (*jobview.Job, error) {
	job := w.Job
	if job.Kind == nil {
		job = jobview.Spark.Of(w.App)
	}
	return &job, nil
}

// Pods returns only the driver.
func (w *World) Pods(context.Context, *jobview.Job) ([]corev1.Pod, error) {
	return []corev1.Pod{*w.Pod}, nil
}

// May allows only port forwarding.
func (w *World) May(_ context.Context, verb string, of schema.GroupResource, namespace string) (bool, error) {
	return w.Allowed && verb == "create" && of.Resource == "pods/portforward" && namespace == "a", nil
}

// Caller always returns the user ann.
func (w *World) Caller(*http.Request) (*auth.Caller, error) { return &auth.Caller{Name: "ann"}, nil }

// Drivers returns a Drivers whose connections reach the given handler.
func (w *World) Drivers(t *testing.T, driver http.HandlerFunc) *drivers.Drivers {
	t.Helper()
	fake := httptest.NewServer(driver)
	t.Cleanup(fake.Close)
	transport := &http.Transport{DialContext: func(ctx context.Context, network, address string) (net.Conn, error) {
		if !strings.HasPrefix(address, "a.driver.") || !strings.HasSuffix(address, ".pi-driver:4040") {
			t.Errorf("unexpected connection to %s", address)
		}
		return (&net.Dialer{}).DialContext(ctx, network, fake.Listener.Addr().String())
	}}
	t.Cleanup(transport.CloseIdleConnections)
	return &drivers.Drivers{Jobs: w, Access: w, Transport: transport}
}
