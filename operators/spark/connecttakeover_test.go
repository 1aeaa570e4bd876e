package spark

import (
	"context"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/spark/connect"
)

// kubeflowObjects returns the server pod and the Service that Kubeflow's operator creates for a SparkConnect.
func kubeflowObjects() (*corev1.Pod, *corev1.Service) {
	labels := map[string]string{
		"sparkoperator.k8s.io/launched-by-spark-operator": "true", connect.Label: "pi", "spark-role": "connect-server", "spark-version": "4.3.0",
	}
	of := metav1.ObjectMeta{Name: "pi-server", Namespace: "a", Labels: labels, OwnerReferences: []metav1.OwnerReference{
		{APIVersion: "sparkoperator.k8s.io/v1alpha1", Kind: "SparkConnect", Name: "pi", UID: "connect", Controller: new(true)},
	}}
	return &corev1.Pod{ObjectMeta: of}, &corev1.Service{ObjectMeta: *of.DeepCopy(), Spec: corev1.ServiceSpec{Selector: labels}}
}

// Clients keep their existing server until it ends. Muster then starts the next server.
func TestServerOfAnotherOperatorKeepsRunning(t *testing.T) {
	for name, end := range map[string]func(connected){
		"it has ended": func(c connected) { c.serverBecomes(corev1.PodFailed) },
		"it is deleted": func(c connected) {
			if err := c.client.Delete(context.Background(), c.server()); err != nil {
				c.t.Fatal(err)
			}
		},
		"its SparkConnect is edited": func(c connected) {
			conn := c.connect()
			conn.Generation++
			c.update(conn)
		},
		"its SparkConnect is suspended and resumed": func(c connected) {
			for _, suspended := range []string{"true", "false"} {
				conn := c.connect()
				conn.Annotations = map[string]string{"muster.sh/suspend": suspended}
				c.update(conn)
				c.steps(1)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			server, service := kubeflowObjects()
			c := newConnected(t, nil, server, service)
			c.serverBecomes(corev1.PodRunning)
			for range 3 {
				if err := c.reconcileConnect(); err != nil {
					t.Fatal(err)
				}
			}
			c.requireState(v1alpha1.SparkConnectStateReady)
			kept := &corev1.Service{}
			if c.get("pi-server", kept); c.server().UID != server.UID || kept.UID != service.UID {
				t.Fatal("the existing server was replaced")
			}
			end(c)
			if err := c.reconcileConnect(); err != nil { // This deletes the ended server.
				t.Fatal(err)
			}
			c.steps(3)
			if next := c.server(); next.UID == server.UID || !metav1.IsControlledBy(next, c.app()) {
				t.Errorf("the next server is %v", next.ObjectMeta)
			}
			c.get("pi-server", kept)
			if kept.Spec.Selector["spark-role"] != "driver" {
				t.Errorf("the Service selects %v", kept.Spec.Selector)
			}
		})
	}
}
