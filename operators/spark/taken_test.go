package spark

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

// An application is deleted and re-created while its previous objects still exist or are terminating. There must never
// be a second driver, and the application must run as soon as the first driver is gone.
func TestAnApplicationIsCreatedAgainAtOnce(t *testing.T) {
	for _, ending := range []bool{false, true} { // the previous objects are already terminating
		for _, unseen := range []bool{false, true} { // the cache has no pods yet
			for _, name := range []string{"pi-driver", "other"} { // the name of the next driver
				if unseen && name == "other" {
					continue // The operator cannot detect this case.
				}
				t.Run(fmt.Sprintf("ending %v, unseen %v, next driver %s", ending, unseen, name), func(t *testing.T) {
					w := newWorld(t, pi())
					w.ingress.URLFormat = "{{$appName}}.example.com"
					w.settle()
					w.becomes(corev1.PodRunning)
					if ending {
						w.deletes(func(client.Object) bool { return true })
					}
					w.createsAgain(name)
					if unseen {
						w.reconcileBy(&Reconciler{Client: interceptor.NewClient(w.client, interceptor.Funcs{
							List: func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error { return nil },
						}), Live: w.client})
					}
					w.tries()
					w.requireState(v1beta2.ApplicationStateSubmitted)
					if w.app().Status.ExecutionAttempts != 0 {
						t.Fatal("the application did not wait")
					}
					if why := w.app().Status.AppState.ErrorMessage; why == "" || len(w.pods()) != 1 {
						t.Fatalf("got message %q and %d pods", why, len(w.pods()))
					}
					w.collects()
					w.settle()
					w.requireState(v1beta2.ApplicationStateSubmitted)
					if pods := w.pods(); len(pods) != 1 || !metav1.IsControlledBy(&pods[0], w.app()) || w.app().Status.SubmissionAttempts != 1 {
						t.Errorf("there are %d drivers, after %d submissions", len(pods), w.app().Status.SubmissionAttempts)
					}
				})
			}
		}
	}
}

func (w *world) pods() []corev1.Pod {
	w.t.Helper()
	var pods corev1.PodList
	if err := w.client.List(context.Background(), &pods); err != nil {
		w.t.Fatal(err)
	}
	return pods.Items
}

// createsAgain replaces the application with a new application of the same name.
func (w *world) createsAgain(driver string) {
	w.t.Helper()
	if err := w.client.Delete(context.Background(), w.app()); err != nil {
		w.t.Fatal(err)
	}
	again := pi()
	again.Spec.Driver.PodName = new(driver)
	if err := w.client.Create(context.Background(), again); err != nil {
		w.t.Fatal(err)
	}
}

// deletes deletes objects that take some time to terminate.
func (w *world) deletes(match func(client.Object) bool) {
	w.t.Helper()
	for _, object := range w.objects() {
		if !match(object) {
			continue
		}
		object.SetFinalizers([]string{"example.com/slow"})
		w.update(object)
		if err := w.client.Delete(context.Background(), object); err != nil {
			w.t.Fatal(err)
		}
	}
}

// collects deletes the objects whose owner is gone, like the garbage collector.
func (w *world) collects() {
	w.t.Helper()
	for _, object := range w.objects() {
		if owner := metav1.GetControllerOf(object); owner.Kind != "SparkApplication" || owner.UID == w.app().UID {
			continue
		}
		if object.GetDeletionTimestamp() != nil {
			object.SetFinalizers(nil)
			w.update(object)
		} else if err := w.client.Delete(context.Background(), object); err != nil {
			w.t.Fatal(err)
		}
	}
}

// objects returns the pods, Services and Ingresses.
func (w *world) objects() []client.Object {
	w.t.Helper()
	var all []client.Object
	for _, list := range []client.ObjectList{&corev1.PodList{}, &corev1.ServiceList{}, &networkingv1.IngressList{}} {
		if err := w.client.List(context.Background(), list); err != nil {
			w.t.Fatal(err)
		}
		if err := meta.EachListItem(list, func(item runtime.Object) error {
			all = append(all, item.(client.Object))
			return nil
		}); err != nil {
			w.t.Fatal(err)
		}
	}
	return all
}

// A replaced Service remains until its load balancer is removed.
func TestAServiceThatIsSlowToGoIsWaitedFor(t *testing.T) {
	w := newWorld(t, pi())
	w.settle()
	w.deletes(func(object client.Object) bool { return object.GetName() == "pi-ui-svc" })
	w.edit(func(app *v1beta2.SparkApplication) { app.Spec.Arguments = []string{"10"} })
	w.tries()
	w.requireState(v1beta2.ApplicationStatePendingRerun)
	service := &corev1.Service{}
	if err := w.client.Get(context.Background(), client.ObjectKey{Namespace: "a", Name: "pi-ui-svc"}, service); err != nil {
		t.Fatal(err)
	}
	service.Finalizers = nil
	w.update(service)
	w.settle()
	w.requireState(v1beta2.ApplicationStateSubmitted)
}

// A creation fails with a conflict when many requests update one quota at the same time. No watch event follows.
func TestAConflictOnCreationIsTriedAgain(t *testing.T) {
	conflict := apierrors.NewConflict(schema.GroupResource{Resource: "resourcequotas"}, "small", errors.New("the object has been modified"))
	for name, tc := range map[string]struct {
		of        client.Object
		reconcile func(*world) error
	}{
		"an application": {pi(), (*world).reconcile},
		"a schedule":     {hourly(v1beta2.ConcurrencyAllow), (*world).reconcileSchedule},
		"a SparkConnect": {shell(), (*world).reconcileConnect},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, tc.of)
			w.refuse = conflict
			for range 3 {
				if err := tc.reconcile(w); !apierrors.IsConflict(err) {
					t.Fatalf("got %v, want an error that causes a retry", err)
				}
			}
			w.refuse = nil
			if err := tc.reconcile(w); err != nil {
				t.Fatal(err)
			}
			if len(w.created) == 0 {
				t.Error("nothing was created")
			}
		})
	}
}

// No retry is needed, because the newer version triggers another reconciliation.
func TestAConflictWithANewerApplicationIsNoError(t *testing.T) {
	w := newWorld(t, pi())
	w.reconcileBy(&Reconciler{Live: w.client, Client: interceptor.NewClient(w.client, interceptor.Funcs{
		SubResourceUpdate: func(context.Context, client.Client, string, client.Object, ...client.SubResourceUpdateOption) error {
			return apierrors.NewConflict(schema.GroupResource{Resource: "sparkapplications"}, "pi", errors.New("the object has been modified"))
		},
	})})
	if len(w.created) > 0 {
		t.Errorf("created %v", w.created)
	}
}
