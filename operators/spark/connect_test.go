package spark

import (
	"context"
	"strconv"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/spark/connect"
)

// connected is a world with a SparkConnect and an application of the same name.
type connected struct{ *world }

func newConnected(t *testing.T, change func(*v1alpha1.SparkConnect), others ...client.Object) connected {
	t.Helper()
	conn := shell()
	if change != nil {
		change(conn)
	}
	c := connected{newWorld(t, conn)}
	for _, other := range others {
		if err := c.client.Create(context.Background(), other); err != nil {
			t.Fatal(err)
		}
	}
	return c
}

func shell() *v1alpha1.SparkConnect {
	return &v1alpha1.SparkConnect{
		ObjectMeta: metav1.ObjectMeta{Name: "pi", Namespace: "a", UID: "connect", Generation: 1},
		Spec:       v1alpha1.SparkConnectSpec{SparkVersion: "4.3.0", Image: new("spark")},
	}
}

// reconcileConnect runs one step with a new reconciler.
func (w *world) reconcileConnect() error {
	r := &ConnectReconciler{Client: w.client, Live: w.client, Events: events.NewFakeRecorder(100)}
	_, err := r.Reconcile(context.Background(), ctrl.Request{NamespacedName: client.ObjectKey{Namespace: "a", Name: "pi"}})
	return err
}

// step reconciles the SparkConnect once, and its application until nothing changes.
func (c connected) step() error {
	c.t.Helper()
	err := c.reconcileConnect()
	c.settle()
	return err
}

func (c connected) steps(n int) {
	c.t.Helper()
	for range n {
		if err := c.step(); err != nil {
			c.t.Fatal(err)
		}
	}
}

func (c connected) get(name string, into client.Object) {
	c.t.Helper()
	if err := c.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: name}, into); err != nil {
		c.t.Fatal(err)
	}
}

func (c connected) connect() *v1alpha1.SparkConnect {
	c.t.Helper()
	conn := &v1alpha1.SparkConnect{}
	c.get("pi", conn)
	return conn
}

func (c connected) server() *corev1.Pod {
	c.t.Helper()
	server := &corev1.Pod{}
	c.get("pi-server", server)
	return server
}

// serverBecomes sets the phase of the server pod, and marks a running pod as ready.
func (c connected) serverBecomes(phase corev1.PodPhase) {
	c.t.Helper()
	server := c.server()
	server.Status.Phase, server.Status.PodIP = phase, "10.0.0.1"
	server.Status.Conditions = nil
	if phase == corev1.PodRunning {
		server.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
	}
	if err := c.client.Status().Update(context.Background(), server); err != nil {
		c.t.Fatal(err)
	}
}

func (c connected) requireState(want v1alpha1.SparkConnectState) {
	c.t.Helper()
	if status := c.connect().Status; status.State != want {
		c.t.Fatalf("got state %q (%v), want %q", status.State, status.Conditions, want)
	}
}

func TestAConnectServerIsSubmittedAndRunsAgain(t *testing.T) {
	c := newConnected(t, nil)
	c.steps(2)
	c.requireState(v1alpha1.SparkConnectStateNotReady)
	c.serverBecomes(corev1.PodRunning)
	executor := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "exec", Namespace: "a", Labels: map[string]string{
		"spark-role": "executor", "sparkoperator.k8s.io/app-name": "pi", "sparkoperator.k8s.io/submission-id": c.app().Status.SubmissionID,
	}}}
	if err := c.client.Create(context.Background(), executor); err != nil {
		t.Fatal(err)
	}
	c.steps(2)
	c.requireState(v1alpha1.SparkConnectStateReady)
	status := c.connect().Status
	if status.Server != (v1alpha1.SparkConnectServerStatus{PodName: "pi-server", PodIP: "10.0.0.1", ServiceName: "pi-server"}) ||
		status.Executors["pending"] != 1 || status.StartTime.IsZero() || status.LastUpdateTime.IsZero() {
		t.Errorf("the status is %+v", status)
	}
	args := c.server().Spec.Containers[0].Args
	if last := args[len(args)-2:]; last[0] != "org.apache.spark.sql.connect.service.SparkConnectServer" || last[1] != "spark-internal" {
		t.Errorf("got server arguments %q", args)
	}
	first := c.server().UID
	c.serverBecomes(corev1.PodSucceeded)
	c.steps(2)
	if c.server().UID == first {
		t.Error("an ended server was not restarted")
	}
}

func TestUnchangedSparkConnectCausesNoWrites(t *testing.T) {
	c := newConnected(t, nil)
	c.steps(3)
	before := c.writes
	c.steps(1)
	if c.writes != before {
		t.Errorf("there were %d writes", c.writes-before)
	}
}

func TestAConnectServerFollowsEdits(t *testing.T) {
	c := newConnected(t, nil)
	c.steps(2)
	first := c.server().UID
	conn := c.connect()
	conn.Spec.SparkConf = map[string]string{"spark.connect.grpc.binding.port": "15003"}
	conn.Generation++
	if err := c.client.Update(context.Background(), conn); err != nil {
		t.Fatal(err)
	}
	c.steps(1)
	// The API server increments the generation when the spec changes.
	c.edit(func(*v1beta2.SparkApplication) {})
	c.steps(2)
	service := &corev1.Service{}
	c.get("pi-server", service)
	if c.app().Spec.SparkConf["spark.connect.grpc.binding.port"] != "15003" || service.Spec.Ports[0].Port != 15003 || c.server().UID == first {
		t.Errorf("the server has the settings %v, the Service the port %v", c.app().Spec.SparkConf, service.Spec.Ports)
	}
	if err := c.client.Delete(context.Background(), service); err != nil {
		t.Fatal(err)
	}
	c.steps(1)
	c.get("pi-server", service)
}

func TestAConnectServerIsSuspendedAndResumed(t *testing.T) {
	c := newConnected(t, nil)
	c.steps(2)
	for _, suspended := range []bool{true, false} {
		conn := c.connect()
		conn.Annotations = map[string]string{"muster.sh/suspend": strconv.FormatBool(suspended)}
		if err := c.client.Update(context.Background(), conn); err != nil {
			t.Fatal(err)
		}
		c.steps(2)
		var pods corev1.PodList
		if err := c.client.List(context.Background(), &pods); err != nil || (len(pods.Items) == 0) != suspended {
			t.Fatalf("suspended %v, there are %d pods (%v)", suspended, len(pods.Items), err)
		}
	}
}

// Errors of the application name the fields of the SparkConnect.
func TestInvalidSparkConnectIsReported(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*v1alpha1.SparkConnect)
		want   string
	}{
		"memory of the server": {func(c *v1alpha1.SparkConnect) { c.Spec.Server.Memory = new("1.5g") }, "spec.server.memory"},
		"no image":             {func(c *v1alpha1.SparkConnect) { c.Spec.Image = nil }, "spark.kubernetes.container.image"},
		"invalid port": {func(c *v1alpha1.SparkConnect) {
			c.Spec.SparkConf = map[string]string{"spark.connect.grpc.binding.port": "grpc"}
		}, "spec.sparkConf[spark.connect.grpc.binding.port]"},
		"invalid Service": {func(c *v1alpha1.SparkConnect) {
			c.Spec.Server.Service = &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "A"}}
		}, "spec.server.service.metadata.name"},
	} {
		t.Run(name, func(t *testing.T) {
			c := newConnected(t, tc.change)
			for range 3 {
				if err := c.reconcileConnect(); err != nil {
					t.Fatal(err)
				}
				if err := c.reconcile(); err != nil {
					t.Fatal(err)
				}
			}
			c.requireState(v1alpha1.SparkConnectStateFailed)
			if message := c.connect().Status.Conditions[0].Message; !strings.Contains(message, tc.want) {
				t.Errorf("message %q does not contain %s", message, tc.want)
			}
		})
	}
}

func TestForeignObjectsAreNotAdopted(t *testing.T) {
	for name, foreign := range map[string]client.Object{
		"an application": &v1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{Name: "pi", Namespace: "a"}, Spec: pi().Spec},
		"a Service":      &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "pi-server", Namespace: "a"}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newConnected(t, nil, foreign)
			for range 2 {
				if err := c.step(); err == nil || !refused(err) {
					t.Fatalf("the reconciliation is not retried: %v", err)
				}
			}
			c.requireState(v1alpha1.SparkConnectStateFailed)
			if message := c.connect().Status.Conditions[0].Message; !strings.Contains(message, foreign.GetName()) {
				t.Errorf("got message %q", message)
			}
			c.get(foreign.GetName(), foreign)
			if foreign.GetLabels()[connect.Label] != "" {
				t.Error("the object was adopted")
			}
		})
	}
}

// Until the objects of the previous SparkConnect are garbage collected, no new server starts and nothing fails.
func TestASparkConnectIsCreatedAgainAtOnce(t *testing.T) {
	c := newConnected(t, nil)
	c.steps(2)
	last := c.app()
	if err := c.client.Delete(context.Background(), c.connect()); err != nil {
		t.Fatal(err)
	}
	if err := c.client.Create(context.Background(), shell()); err != nil { // with another UID
		t.Fatal(err)
	}
	for range 3 {
		if err := c.reconcileConnect(); err != nil {
			t.Fatal(err)
		}
	}
	c.requireState(v1alpha1.SparkConnectStateProvisioning)
	if c.app().UID != last.UID {
		t.Fatal("a new application exists while the previous driver is running")
	}
	for _, object := range []client.Object{last, &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "pi-server", Namespace: "a"}}} {
		if err := c.client.Delete(context.Background(), object); err != nil {
			t.Fatal(err)
		}
	}
	c.steps(2)
	if server := c.server(); metav1.IsControlledBy(server, c.app()) {
		t.Fatal("a new server exists while the previous server is running")
	}
	c.collects()
	c.steps(3)
	c.requireState(v1alpha1.SparkConnectStateNotReady)
}
