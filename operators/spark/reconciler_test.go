package spark

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	muster "muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/fakeclient"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/operators/spark/life"
)

var errKilled = errors.New("killed")

// world is a fake API server that can kill the operator at any write.
type world struct {
	t      *testing.T
	client client.WithWatch
	// killAt is the number of the write, starting at 1, at which the operator dies; zero means never. If done is set,
	// the write succeeds, but its response is lost.
	killAt, writes int
	done           bool
	// quota is true if the namespace has too little quota for pods. refuse is the error for creations.
	quota  bool
	refuse error
	// judge is the error for dry-run creations.
	judge error
	// defaultDenied is true if the default service account may not create pods.
	defaultDenied bool
	// refuseAccount is the error for creating a service account.
	refuseAccount error
	// ingress holds the administrator's Ingress settings.
	ingress plan.IngressOptions
	created map[string]int
	// events holds the events of all reconcilers.
	events []string
}

func newWorld(t *testing.T, app client.Object) *world {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1beta2.AddToScheme, v1alpha1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	w := &world{t: t, created: map[string]int{}}
	w.client = fakeclient.Builder(scheme).WithObjects(app).
		WithIndex(&corev1.Pod{}, byApplication, nameOfApplication).WithIndex(&v1beta2.SparkApplication{}, byAirflowTask, airflowTask).
		WithIndex(&corev1.Event{}, "reason", func(o client.Object) []string { return []string{o.(*corev1.Event).Reason} }).
		WithIndex(&corev1.Event{}, "involvedObject.uid", func(o client.Object) []string { return []string{string(o.(*corev1.Event).InvolvedObject.UID)} }).
		WithStatusSubresource(&v1beta2.SparkApplication{}, &v1beta2.ScheduledSparkApplication{}, &v1alpha1.SparkConnect{}).
		WithInterceptorFuncs(interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.CreateOption) error {
				if len((&client.CreateOptions{}).ApplyOptions(opts).DryRun) > 0 {
					return w.judge
				}
				if review, ok := o.(*authorizationv1.LocalSubjectAccessReview); ok {
					review.Status.Allowed = !w.defaultDenied
					return nil
				}
				if _, ok := o.(*corev1.ServiceAccount); ok && w.refuseAccount != nil {
					return w.refuseAccount
				}
				return w.write(func() error {
					if w.refuse != nil {
						return w.refuse
					}
					kind := fmt.Sprintf("%T %s", o, o.GetName())
					o.SetUID(types.UID(fmt.Sprintf("%s %d", kind, w.created[kind])))
					if pod, ok := o.(*corev1.Pod); ok {
						if w.quota {
							return apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, errors.New("exceeded quota: small"))
						}
						pod.Status.Phase, pod.CreationTimestamp = corev1.PodPending, metav1.Now()
					}
					err := c.Create(ctx, o, opts...)
					if err == nil {
						w.created[kind]++
					}
					return err
				})
			},
			Update: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.UpdateOption) error {
				return w.write(func() error { return c.Update(ctx, o, opts...) })
			},
			Delete: func(ctx context.Context, c client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
				return w.write(func() error { return c.Delete(ctx, o, opts...) })
			},
			SubResourceUpdate: func(ctx context.Context, c client.Client, sub string, o client.Object, opts ...client.SubResourceUpdateOption) error {
				return w.write(func() error { return c.SubResource(sub).Update(ctx, o, opts...) })
			},
		}).Build()
	return w
}

func (w *world) write(do func() error) error {
	w.writes++
	if w.writes != w.killAt {
		return do()
	}
	if w.done {
		if err := do(); err != nil {
			return err
		}
	}
	return errKilled
}

// settle reconciles until there are no more writes, with a new reconciler each time.
func (w *world) settle() {
	w.t.Helper()
	for range 30 {
		before := w.writes
		if err := w.reconcile(); err != nil && !errors.Is(err, errKilled) {
			w.t.Fatal(err)
		}
		if w.writes == before {
			return
		}
	}
	w.t.Fatal("the writes never stop")
}

// reconcile runs one step with a new reconciler.
func (w *world) reconcile() error {
	_, err := w.step()
	return err
}

func (w *world) step() (ctrl.Result, error) {
	recorder := events.NewFakeRecorder(100)
	defer func() {
		close(recorder.Events)
		for event := range recorder.Events {
			w.events = append(w.events, event)
		}
	}()
	r := &Reconciler{
		Client: w.client, Live: w.client, Events: recorder,
		Options: Options{Plan: plan.Options{SchedulerName: "muster", User: "spark", Ingress: w.ingress}, MaxExecutors: 10},
	}
	return r.Reconcile(context.Background(), ctrl.Request{NamespacedName: types.NamespacedName{Namespace: "a", Name: "pi"}})
}

// tries reconciles a few times, for cases that are retried forever.
func (w *world) tries() {
	w.t.Helper()
	for range 5 {
		if err := w.reconcile(); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *world) reconcileUntilKilled() {
	w.t.Helper()
	for range 30 {
		if err := w.reconcile(); errors.Is(err, errKilled) {
			return
		} else if err != nil {
			w.t.Fatal(err)
		}
	}
	w.t.Fatal("the operator was never killed")
}

func (w *world) app() *v1beta2.SparkApplication {
	w.t.Helper()
	app := &v1beta2.SparkApplication{}
	if err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: "pi"}, app); err != nil {
		w.t.Fatal(err)
	}
	return app
}

func (w *world) driver() *corev1.Pod {
	w.t.Helper()
	driver := &corev1.Pod{}
	err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: "pi-driver"}, driver)
	if apierrors.IsNotFound(err) {
		return nil
	}
	if err != nil {
		w.t.Fatal(err)
	}
	return driver
}

// becomes sets the phase of the driver pod.
func (w *world) becomes(phase corev1.PodPhase) {
	w.t.Helper()
	driver := w.driver()
	driver.Status.Phase = phase
	if err := w.client.Status().Update(context.Background(), driver); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) edit(change func(*v1beta2.SparkApplication)) {
	w.t.Helper()
	app := w.app()
	change(app)
	app.Generation++
	if err := w.client.Update(context.Background(), app); err != nil {
		w.t.Fatal(err)
	}
}

func (w *world) requireState(state v1beta2.ApplicationStateType) {
	w.t.Helper()
	if got := w.app().Status.AppState; got.State != state {
		w.t.Fatalf("the application is %q (%s), not %q", got.State, got.ErrorMessage, state)
	}
}

func pi() *v1beta2.SparkApplication {
	return &v1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{Name: "pi", Namespace: "a", UID: "uid"},
		Spec: v1beta2.SparkApplicationSpec{
			Type: v1beta2.SparkApplicationTypeScala, SparkVersion: "4.3.0", Image: new("spark"),
			MainClass: new("Pi"), MainApplicationFile: new("local:///pi.jar"),
			Monitoring: &v1beta2.MonitoringSpec{ExposeDriverMetrics: true},
		},
	}
}

func TestAnApplicationRunsToItsEnd(t *testing.T) {
	w := newWorld(t, pi())
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
	w.becomes(corev1.PodRunning)
	w.settle()
	w.requireState(v1beta2.ApplicationStateRunning)
	w.becomes(corev1.PodSucceeded)
	w.settle()
	w.requireState(v1beta2.ApplicationStateCompleted)
	status := w.app().Status
	if status.SubmissionAttempts != 1 || status.ExecutionAttempts != 1 || status.TerminationTime.IsZero() ||
		status.DriverInfo.WebUIServiceName != "pi-ui-svc" || status.SparkApplicationID != plan.NewSubmission(w.app()).AppID {
		t.Errorf("the status is %+v", status)
	}
}

func TestASidecarEndsWithItsDriverWhichKeepsItsLog(t *testing.T) {
	app := pi()
	app.Spec.Driver.Sidecars = []corev1.Container{{Name: "proxy", Image: "proxy"}}
	w := newWorld(t, app)
	w.settle()
	driver := w.driver()
	driver.Status.Phase = corev1.PodRunning
	driver.Status.ContainerStatuses = []corev1.ContainerStatus{
		{Name: "proxy", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
		{Name: "spark-kubernetes-driver", State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}},
	}
	if err := w.client.Status().Update(context.Background(), driver); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.requireState(v1beta2.ApplicationStateCompleted)
	if driver := w.driver(); driver == nil || ptr.Deref(driver.Spec.ActiveDeadlineSeconds, 0) != life.StoppedDeadline {
		t.Errorf("the driver is %v", driver)
	}
}

func TestSubmissionTakesOneStepAndReadsOnlyTheDefaults(t *testing.T) {
	w := newWorld(t, pi())
	asked := interceptor.NewClient(w.client, interceptor.Funcs{
		Get: func(_ context.Context, _ client.WithWatch, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
			if key.Name == defaults.ConfigMap {
				return apierrors.NewNotFound(corev1.Resource("configmaps"), key.Name)
			}
			t.Errorf("the API server was asked for %T %s", object, key.Name)
			return errKilled
		},
	})
	w.reconcileBy(&Reconciler{Client: w.client, Live: asked})
	w.requireState(v1beta2.ApplicationStateSubmitted)
}

// An operator may die before or after any write takes effect. There must still be exactly one driver, with all its
// objects.
func TestASubmissionSurvivesADeathAtAnyWrite(t *testing.T) {
	whole := newWorld(t, pi())
	whole.settle()
	for killAt := 1; killAt <= whole.writes; killAt++ {
		for _, done := range []bool{false, true} {
			t.Run(fmt.Sprintf("write %d, done %v", killAt, done), func(t *testing.T) {
				w := newWorld(t, pi())
				w.killAt, w.done = killAt, done
				w.settle()
				w.settle()
				w.requireState(v1beta2.ApplicationStateSubmitted)
				requireOneSubmission(t, w, whole)
			})
		}
	}
}

// requireOneSubmission compares the created objects with the objects of an uninterrupted operator.
func requireOneSubmission(t *testing.T, w, whole *world) {
	t.Helper()
	for object, count := range w.created {
		if count != 1 {
			t.Errorf("%s was created %d times", object, count)
		}
	}
	if len(w.created) != len(whole.created) {
		t.Errorf("created %v, want %v", w.created, whole.created)
	}
	if status := w.app().Status; status.SubmissionAttempts != 1 || status.ExecutionAttempts != 1 {
		t.Errorf("there were %d submissions and %d runs", status.SubmissionAttempts, status.ExecutionAttempts)
	}
	driver := w.driver()
	if life.CurrentDriver(w.app(), []*corev1.Pod{driver}) == nil || !metav1.IsControlledBy(driver, w.app()) {
		t.Errorf("the driver is %v", driver.ObjectMeta)
	}
	var policies networkingv1.NetworkPolicyList
	if err := w.client.List(context.Background(), &policies); err != nil || len(policies.Items) != 1 ||
		!metav1.IsControlledBy(&policies.Items[0], driver) {
		t.Errorf("the network policy doesn't belong to the driver: %v (%v)", policies.Items, err)
	}
}

func TestAFailedApplicationIsRunAgain(t *testing.T) {
	app := pi()
	app.Spec.RestartPolicy = v1beta2.RestartPolicy{Type: v1beta2.RestartPolicyOnFailure, OnFailureRetries: ptr.To[int32](1), OnFailureRetryInterval: ptr.To[int64](0)}
	w := newWorld(t, app)
	w.settle()
	first := w.driver()
	w.becomes(corev1.PodFailed)
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
	second := w.driver()
	if first.UID == second.UID || first.Labels[plan.LabelSubmissionID] == second.Labels[plan.LabelSubmissionID] {
		t.Error("the second run has the first one's driver")
	}
	w.becomes(corev1.PodFailed)
	w.settle()
	w.requireState(v1beta2.ApplicationStateFailed)
	w.requireCause(cause.ProgramFailed)
}

func (w *world) requireCause(want cause.Code) {
	w.t.Helper()
	app := w.app()
	if got := app.Annotations[muster.CauseAnnotation]; got != jobview.CauseAnnotation(want, app.Status.AppState.ErrorMessage) {
		w.t.Errorf("%q has the cause %q, want %s", app.Status.AppState.ErrorMessage, got, want)
	}
}

func TestAnApplicationIsSuspendedAndResumed(t *testing.T) {
	w := newWorld(t, pi())
	w.settle()
	w.edit(func(app *v1beta2.SparkApplication) { app.Spec.Suspend = new(true) })
	w.settle()
	w.requireState(v1beta2.ApplicationStateSuspended)
	if w.driver() != nil {
		t.Error("a suspended application has a driver")
	}
	w.edit(func(app *v1beta2.SparkApplication) { app.Spec.Suspend = nil })
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
}

func TestEditedApplicationIsResubmitted(t *testing.T) {
	w := newWorld(t, pi())
	w.settle()
	w.edit(func(app *v1beta2.SparkApplication) { app.Spec.Arguments = []string{"10"} })
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
	args := w.driver().Spec.Containers[0].Args
	if args[len(args)-1] != "10" {
		t.Errorf("the driver's arguments are %q", args)
	}
	w.edit(func(app *v1beta2.SparkApplication) { app.Spec.TimeToLiveSeconds = ptr.To[int64](1000) })
	kept := w.driver().UID
	w.settle()
	if w.driver().UID != kept {
		t.Error("an edit that needs no restart ended the driver")
	}
}

func TestInvalidSpecIsReportedAndCanBeFixed(t *testing.T) {
	app := pi()
	app.Spec.Image = nil
	w := newWorld(t, app)
	w.settle()
	w.requireState(v1beta2.ApplicationStateFailed)
	w.edit(func(app *v1beta2.SparkApplication) { app.Spec.Image = new("spark") })
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
}

func TestAPodOfAnotherOwnerIsLeftAlone(t *testing.T) {
	w := newWorld(t, pi())
	foreign := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "pi-driver", Namespace: "a"}}
	if err := w.client.Create(context.Background(), foreign); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.requireState(v1beta2.ApplicationStateFailed)
	if driver := w.driver(); driver == nil || driver.UID != foreign.UID {
		t.Error("the pod of another owner is gone")
	}
}

// The objects of the deleted driver will be garbage collected, so a new driver would wait for them forever.
func TestADriverThatIsDeletedWhileItIsSubmitted(t *testing.T) {
	app := pi()
	app.Spec.RestartPolicy = v1beta2.RestartPolicy{
		Type: v1beta2.RestartPolicyOnFailure, OnSubmissionFailureRetries: ptr.To[int32](1), OnSubmissionFailureRetryInterval: ptr.To[int64](0)}
	w := newWorld(t, app)
	whole := newWorld(t, app.DeepCopy())
	whole.settle()
	w.killAt = whole.writes // The status write is the write that fails.
	w.reconcileUntilKilled()
	first := w.driver()
	if err := w.client.Delete(context.Background(), first); err != nil {
		t.Fatal(err)
	}
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
	if second := w.driver(); second.Labels[plan.LabelSubmissionID] == first.Labels[plan.LabelSubmissionID] {
		t.Error("the driver belongs to the submission whose objects are being deleted")
	}
}

// #690, #1863 and #2290 of Kubeflow's operator
func TestAQuotaIsWaitedFor(t *testing.T) {
	w := newWorld(t, pi())
	w.quota = true
	var again time.Duration
	for range 3 {
		result, err := w.step()
		if err != nil {
			t.Fatal(err) // An error would eventually back off to minutes between retries.
		}
		again = result.RequeueAfter
	}
	w.requireState(v1beta2.ApplicationStateSubmitted)
	if w.app().Status.ExecutionAttempts != 0 {
		t.Fatal("the application did not wait")
	}
	if why := w.app().Status.AppState.ErrorMessage; !strings.Contains(why, "exceeded quota: small") || again <= 0 || again > time.Minute {
		t.Errorf("got message %q, retried after %s", why, again)
	}
	w.requireCause(cause.ResourceQuotaExceeded)
	w.quota = false
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
}
