package spark

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

func TestServicesFollowAnEditWhileTheDriverRuns(t *testing.T) {
	w := newWorld(t, pi())
	w.settle()
	w.becomes(corev1.PodRunning)
	w.settle()
	kept := w.driver().UID
	w.edit(func(app *v1beta2.SparkApplication) {
		app.Spec.SparkUIOptions = &v1beta2.SparkUIConfiguration{ServicePort: ptr.To[int32](80)}
		app.Spec.DriverIngressOptions = []v1beta2.DriverIngressConfiguration{{ServicePort: ptr.To[int32](5000), ServicePortName: new("app")}}
	})
	w.settle()
	w.requireState(v1beta2.ApplicationStateRunning)
	if driver := w.driver(); driver == nil || driver.UID != kept {
		t.Fatal("the driver was replaced")
	}
	if err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: "pi-driver-5000"}, &corev1.Service{}); err != nil {
		t.Error(err)
	}
	service := &corev1.Service{}
	if err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: "pi-ui-svc"}, service); err != nil {
		t.Fatal(err)
	}
	if port := service.Spec.Ports[0]; port.Port != 80 || port.TargetPort.IntValue() != 4040 {
		t.Errorf("the port is %+v", port)
	}
	if got := w.app().Status.DriverInfo.WebUIPort; got != 80 {
		t.Errorf("the status reports port %d", got)
	}
}

// An invalid Service or Ingress setting must not stop a running driver.
func TestDriverKeepsRunningIfPortsCannotBeExposed(t *testing.T) {
	w := newWorld(t, pi())
	w.settle()
	kept := w.driver().UID
	w.edit(func(app *v1beta2.SparkApplication) {
		app.Spec.SparkUIOptions = &v1beta2.SparkUIConfiguration{ServicePort: ptr.To[int32](70000)}
	})
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
	if driver := w.driver(); driver == nil || driver.UID != kept {
		t.Error("the driver was replaced")
	}
	if !slices.ContainsFunc(w.events, func(event string) bool { return strings.Contains(event, "spec.sparkUIOptions.servicePort") }) {
		t.Errorf("got events %q", w.events)
	}
}

// An Ingress outlives the run that it was created for, follows edits, and is owned by the application.
func TestAnIngressFollowsItsApplication(t *testing.T) {
	w := newWorld(t, pi())
	w.ingress.URLFormat = "{{$appName}}.example.com"
	get := func() *networkingv1.Ingress {
		ingress := &networkingv1.Ingress{}
		if err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: "pi-ui-ingress"}, ingress); err != nil {
			t.Fatal(err)
		}
		return ingress
	}
	w.settle()
	if status := w.app().Status.DriverInfo; status.WebUIIngressName != "pi-ui-ingress" || status.WebUIIngressAddress != "http://pi.example.com" {
		t.Errorf("the status is %+v", status)
	}
	first := get()
	w.edit(func(app *v1beta2.SparkApplication) { app.Spec.Arguments = []string{"10"} })
	w.settle()
	if get().UID != first.UID || !metav1.IsControlledBy(first, w.app()) {
		t.Error("the second run has a different Ingress")
	}
	w.edit(func(app *v1beta2.SparkApplication) {
		app.Spec.SparkUIOptions = &v1beta2.SparkUIConfiguration{IngressAnnotations: map[string]string{"a": "b"}}
	})
	w.settle()
	if get().Annotations["a"] != "b" {
		t.Error("the Ingress doesn't follow an edit")
	}
}

func TestAnIngressOfAnotherOwnerIsLeftAlone(t *testing.T) {
	w := newWorld(t, pi())
	w.ingress.URLFormat = "{{$appName}}.example.com"
	foreign := &networkingv1.Ingress{ObjectMeta: metav1.ObjectMeta{Name: "pi-ui-ingress", Namespace: "a"}}
	if err := w.client.Create(context.Background(), foreign); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.requireState(v1beta2.ApplicationStateFailed)
	if why := w.app().Status.AppState.ErrorMessage; !strings.Contains(why, "pi-ui-ingress") || w.driver() != nil {
		t.Errorf("got message %q", why)
	}
}
