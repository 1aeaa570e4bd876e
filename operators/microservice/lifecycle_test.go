package microservice

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/fakeclient"
	"muster.sh/muster/internal/servicespec"
	"muster.sh/muster/operators/microservice/plan"
)

// world runs the reconciler and the operations of the CLI with a simulated Deployment controller, Gateway, Prometheus
// and clock. Images whose name starts with "bad" fail the check, and "bad-late" images fail it only when they get
// all requests.
type world struct {
	*testing.T
	server   client.WithWatch
	user     servicespec.Client
	operator *Reconciler
	now      time.Time
	// writesLeft is the number of writes after which the operator crashes. It is negative if no crash is planned.
	writesLeft int
	// pods holds the images that the pods of each Deployment run.
	pods map[string][]string
	// weights holds the backends of the route that the Gateway has applied.
	weights map[string]int32
	log     []string
}

var errCrash = errors.New("the operator has crashed")

func newWorld(t *testing.T) *world {
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		corev1.AddToScheme, appsv1.AddToScheme, autoscalingv2.AddToScheme, policyv1.AddToScheme, v1alpha1.AddToScheme, gatewayv1.Install,
	} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	w := &world{T: t, now: time.Unix(1_900_000_000, 0), pods: map[string][]string{}}
	w.server = fakeclient.Builder(known).WithStatusSubresource(&v1alpha1.Microservice{}).Build()
	w.user.Objects = interceptor.NewClient(w.server, interceptor.Funcs{
		Update: func(ctx context.Context, c client.WithWatch, o client.Object, _ ...client.UpdateOption) error {
			o.SetGeneration(o.GetGeneration() + 1)
			return c.Update(ctx, o)
		},
	})
	w.restart()
	ms := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "shop", UID: "u", Generation: 1}}
	w.must(w.user.Create(t.Context(), ms, &servicespec.Options{
		Image: "good:0", Ports: []string{"8080"}, Hosts: []string{"shop.example"}, Steps: []int32{25, 100}, Interval: "40s", Check: "errors",
	}))
	w.run(4, true)
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatalf("%v, after: %s", err, strings.Join(w.log, ", "))
	}
}

// restart replaces the operator with one that has no state in memory.
func (w *world) restart() {
	write := func(do func() error) error {
		if w.writesLeft == 0 {
			return errCrash
		}
		w.writesLeft--
		return do()
	}
	w.writesLeft = -1
	w.operator = &Reconciler{
		Client: interceptor.NewClient(w.server, interceptor.Funcs{
			Apply: func(_ context.Context, _ client.WithWatch, o runtime.ApplyConfiguration, options ...client.ApplyOption) error {
				if slices.Contains(options, client.ApplyOption(client.DryRunAll)) {
					return nil
				}
				return write(func() error { return w.apply(o.(runtime.Unstructured)) })
			},
			Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, _ ...client.PatchOption) error {
				o.SetGeneration(o.GetGeneration() + 1)
				return write(func() error { return c.Patch(ctx, o, p) })
			},
			SubResourceUpdate: func(ctx context.Context, c client.Client, _ string, o client.Object, _ ...client.SubResourceUpdateOption) error {
				return write(func() error { return c.Status().Update(ctx, o) })
			},
		}),
		Live: w.server, Events: &events.FakeRecorder{}, Now: func() time.Time { return w.now },
		HasRoutes: func(context.Context) (bool, error) { return true, nil },
		Options: plan.Options{
			Gateway: &v1alpha1.MicroserviceGateway{Name: "web"}, HasMetrics: true,
			Checks: map[string]v1alpha1.MicroserviceCheck{"errors": {Query: "{{service}}", AtMost: "0"}},
		},
		Ask: func(_ context.Context, service string) plan.Answer {
			if slices.ContainsFunc(w.pods[service], func(image string) bool {
				return isBad(image) && (!strings.HasPrefix(image, "bad-late") || w.weights[service] == 100)
			}) {
				return plan.Answer{Known: w.weights[service] > 0, Value: 1}
			}
			return plan.Answer{Known: w.weights[service] > 0}
		},
	}
}

func isBad(image string) bool { return strings.HasPrefix(image, "bad") }

// apply replaces the spec of an object, and counts generations like the API server.
func (w *world) apply(o runtime.Unstructured) error {
	wanted, stored := &unstructured.Unstructured{Object: o.UnstructuredContent()}, &unstructured.Unstructured{}
	stored.SetGroupVersionKind(wanted.GroupVersionKind())
	if err := w.server.Get(w.Context(), client.ObjectKeyFromObject(wanted), stored); apierrors.IsNotFound(err) {
		wanted.SetGeneration(1)
		return w.server.Create(w.Context(), wanted)
	}
	if !w.haveSameSpec(wanted, stored) {
		stored.Object["spec"] = wanted.Object["spec"]
		stored.SetGeneration(stored.GetGeneration() + 1)
		w.must(w.server.Update(w.Context(), stored))
	}
	wanted.SetGeneration(stored.GetGeneration())
	return nil
}

func (w *world) haveSameSpec(a, b *unstructured.Unstructured) bool {
	var specs []any
	for _, u := range []*unstructured.Unstructured{a, b} {
		typed, err := w.server.Scheme().New(u.GroupVersionKind())
		w.must(err)
		text, err := u.MarshalJSON()
		w.must(errors.Join(err, json.Unmarshal(text, typed)))
		specs = append(specs, reflect.ValueOf(typed).Elem().FieldByName("Spec").Interface())
	}
	return equality.Semantic.DeepEqual(specs[0], specs[1])
}

func (w *world) get(name string, into client.Object) bool {
	err := w.server.Get(w.Context(), client.ObjectKey{Namespace: "team", Name: name}, into)
	w.must(client.IgnoreNotFound(err))
	return err == nil
}

func (w *world) service() *v1alpha1.Microservice {
	ms := &v1alpha1.Microservice{}
	w.get("shop", ms)
	return ms
}

func (w *world) reconcile() {
	if _, err := w.operator.Reconcile(w.Context(), request); errors.Is(err, errCrash) {
		w.restart()
	} else {
		w.must(err)
	}
}

// runPods starts the pods of each Deployment. If finish is false, the old pods keep running beside the new pods.
func (w *world) runPods(finish bool) {
	for _, name := range []string{"shop", "shop-next"} {
		d := &appsv1.Deployment{}
		if !w.get(name, d) {
			delete(w.pods, name)
			w.storePods(name, nil)
			continue
		}
		image, n := d.Spec.Template.Spec.Containers[0].Image, *d.Spec.Replicas
		if finish {
			w.pods[name] = nil
		}
		if !slices.Contains(w.pods[name], image) {
			w.pods[name] = append(w.pods[name], image)
		}
		w.storePods(name, &d.Spec.Template)
		all := n * int32(len(w.pods[name]))
		status := appsv1.DeploymentStatus{ObservedGeneration: d.Generation, Replicas: all, UpdatedReplicas: n, AvailableReplicas: all}
		if !equality.Semantic.DeepEqual(d.Status, status) {
			d.Status = status
			w.must(w.server.Status().Update(w.Context(), d))
		}
	}
}

// storePods keeps one ready Pod object for each image of a Deployment.
func (w *world) storePods(deployment string, template *corev1.PodTemplateSpec) {
	stored := &corev1.PodList{}
	w.must(w.server.List(w.Context(), stored, client.MatchingLabels{"deployment": deployment}))
	for i := range stored.Items {
		if pod := &stored.Items[i]; !slices.Contains(w.pods[deployment], pod.Spec.Containers[0].Image) {
			w.must(w.server.Delete(w.Context(), pod))
		}
	}
	if template == nil {
		return
	}
	pod := &corev1.Pod{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	pod.Namespace, pod.Name = "team", deployment+"-"+pod.Labels[v1alpha1.MicroserviceVersionLabel]
	pod.Labels["deployment"] = deployment
	pod.Status.Conditions = []corev1.PodCondition{
		{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}, {Type: corev1.PodReady, Status: corev1.ConditionTrue},
	}
	w.must(client.IgnoreAlreadyExists(w.server.Create(w.Context(), pod)))
}

// runGateway applies and acknowledges the route.
func (w *world) runGateway() {
	route := &gatewayv1.HTTPRoute{}
	if !w.get("shop", route) || len(route.Status.Parents) > 0 && route.Status.Parents[0].Conditions[0].ObservedGeneration == route.Generation {
		return
	}
	w.weights = map[string]int32{}
	for _, b := range route.Spec.Rules[0].BackendRefs {
		w.weights[string(b.Name)] = *b.Weight
	}
	route.Status.Parents = []gatewayv1.RouteParentStatus{{
		ParentRef:  route.Spec.ParentRefs[0],
		Conditions: []metav1.Condition{{Type: "Accepted", Status: metav1.ConditionTrue, ObservedGeneration: route.Generation}},
	}}
	w.must(w.server.Update(w.Context(), route))
}

// run lets all components work for some rounds of 20 seconds.
func (w *world) run(rounds int, withGateway bool) {
	for range rounds {
		w.reconcile()
		w.runPods(true)
		if withGateway {
			w.runGateway()
		}
		w.now = w.now.Add(20 * time.Second)
	}
}

// traffic returns the images that get requests.
func (w *world) traffic() (images []string) {
	w.Helper()
	for _, service := range []string{"shop", "shop-next"} {
		if w.weights[service] > 0 && len(w.pods[service]) == 0 {
			w.must(fmt.Errorf("the Gateway sends requests to %s, which has no pods", service))
		}
		if w.weights[service] > 0 {
			images = append(images, w.pods[service]...)
		}
	}
	return images
}

func (w *world) deploy(image string) {
	w.must(w.user.Change(w.Context(), w.service(), &servicespec.Options{Image: image}))
}

// A version that failed its check never gets traffic again unless the user names it. A change of the route is enough to
// take the traffic away, in any step.
func TestRandomOperationsNeverReviveAFailedVersion(t *testing.T) {
	t.Parallel()
	const seeds, operations = 8, 30
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			m := &scenario{world: newWorld(t), random: rand.New(rand.NewPCG(seed, 0)), failed: map[string]bool{}, forced: map[string]bool{}}
			for i := range operations {
				m.operate(i)
				for range m.random.IntN(10) {
					m.tick()
				}
			}
			m.writesLeft = -1
			m.run(20, true)
			m.verify()
			if ms, images := m.service(), m.traffic(); len(images) != 1 || m.failed[images[0]] || m.get("shop-next", &appsv1.Deployment{}) {
				m.must(fmt.Errorf("at the end, %v get requests, with status %+v", images, ms.Status))
			}
		})
	}
}

// scenario performs random operations, and tracks which images may get requests.
type scenario struct {
	*world
	random *rand.Rand
	// failed has a key for each image that failed its check and that the user has not named since. The value is true once
	// the requests have moved away from the image.
	failed map[string]bool
	// forced holds the images that the user has put on the stable pods without a check.
	forced map[string]bool
	// failure identifies the last failure that was added to failed.
	failure string
}

func (m *scenario) operate(i int) {
	ctx, ms := m.Context(), m.service()
	operations := []string{
		"deploy good", "deploy bad", "deploy bad-late", "deploy bad-late", "deploy again", "deploy again", "abort", "promote", "step",
		"retry", "roll back", "roll back to", "scale", "restart",
	}
	operation, namesVersion := operations[m.random.IntN(len(operations))], false
	var err error
	switch operation {
	case "deploy good", "deploy bad", "deploy bad-late":
		m.deploy(fmt.Sprintf("%s:%d", strings.TrimPrefix(operation, "deploy "), i+1))
	case "deploy again":
		versions, err := m.user.Versions(ctx, ms)
		m.must(err)
		m.deploy(versions[m.random.IntN(min(len(versions), 4))].Image)
	case "abort":
		_, err = m.user.Abort(ctx, ms)
	case "promote":
		err, namesVersion = m.user.Promote(ctx, ms), true
	case "step":
		err = m.user.PromoteStep(ctx, ms)
	case "retry":
		_, err = m.user.Retry(ctx, ms)
		namesVersion = true
	case "roll back":
		_, err = m.user.Rollback(ctx, ms, 0)
	case "roll back to":
		_, err = m.user.Rollback(ctx, ms, 1+m.random.Int64N(int64(len(ms.Status.History))))
		namesVersion = true
	case "scale":
		err = m.user.Change(ctx, ms, &servicespec.Options{Replicas: new(1 + m.random.Int32N(8))})
	case "restart":
		m.writesLeft = m.random.IntN(3)
	}
	m.log = append(m.log, fmt.Sprintf("%s (%s)", operation, m.service().Spec.Image))
	if apierrors.IsInvalid(err) { // The operation is not possible in this state.
		return
	}
	m.must(err)
	if namesVersion {
		delete(m.failed, ms.Spec.Image)
		m.forced[ms.Spec.Image] = m.forced[ms.Spec.Image] || operation != "retry"
	}
}

// tick lets the operator work once. The pods and the Gateway may lag behind.
func (m *scenario) tick() {
	m.reconcile()
	m.runPods(m.random.IntN(4) > 0)
	m.verify()
	if m.random.IntN(4) > 0 {
		m.runGateway()
		m.verify()
	}
	m.now = m.now.Add(20 * time.Second)
}

func (m *scenario) verify() {
	ms, failure := m.service(), ""
	if t := ms.Status.Rollout; t != nil && t.Failed != "" && !servicespec.IsRetrying(ms, t) {
		failure = fmt.Sprint(t.Version, "/", t.Retry)
	}
	if failure != "" && failure != m.failure {
		m.failed[ms.Spec.Image], m.log = false, append(m.log, ms.Spec.Image+" fails")
		if !isBad(ms.Spec.Image) {
			m.must(fmt.Errorf("%s failed for the errors of another version", ms.Spec.Image))
		}
	}
	m.failure = failure
	images := m.traffic()
	for image, isDrained := range m.failed {
		if isDrained && slices.Contains(images, image) {
			m.must(fmt.Errorf("%s failed its check, and gets requests again", image))
		}
		if slices.Contains(m.pods["shop"], image) && !m.forced[image] {
			m.must(fmt.Errorf("%s failed its check, and runs on the stable pods, where the route cannot avoid it", image))
		}
		m.failed[image] = !slices.Contains(images, image)
	}
}

// No pod starts or stops after the last step has begun.
func TestOnlyTheRouteChangesWhenTheLastStepEnds(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		image, want, message string
		end                  func(w *world) error
	}{
		{"bad-late:1", "good:0", "version 1 is serving", func(w *world) error { w.now = w.now.Add(time.Minute); return nil }},
		{"good:1", "good:0", "", func(w *world) error { _, err := w.user.Abort(w.Context(), w.service()); return err }},
		{"good:1", "good:1", "has passed", func(w *world) error { w.now = w.now.Add(time.Minute); return nil }},
		{"good:1", "good:1", "has passed", func(w *world) error { return w.user.Promote(w.Context(), w.service()) }},
	} {
		w := newWorld(t)
		w.deploy(tc.image)
		for !slices.Equal(w.traffic(), []string{tc.image}) {
			w.run(1, true)
		}
		w.must(tc.end(w))
		for range 3 {
			w.reconcile()
			if message := w.service().Status.Message; strings.Contains(message, "is serving") && slices.Contains(w.traffic(), tc.image) {
				t.Errorf("%s gets requests, with message %q", tc.image, message)
			}
			w.runGateway()
		}
		if message := w.service().Status.Message; !slices.Equal(w.traffic(), []string{tc.want}) || !strings.Contains(message, tc.message) {
			t.Errorf("%v get requests, with message %q; want %s and %q", w.traffic(), message, tc.want, tc.message)
		}
		for range 4 {
			if w.run(1, true); !slices.Equal(w.traffic(), []string{tc.want}) {
				t.Errorf("later, %v get requests, want %s", w.traffic(), tc.want)
			}
		}
		if w.get("shop-next", &appsv1.Deployment{}) {
			t.Errorf("the canary %s is not removed", tc.image)
		}
	}
}

func TestRollbackUndoesAnUnfinishedRollback(t *testing.T) {
	w := newWorld(t)
	w.deploy("good:1")
	w.reconcile()
	w.deploy("good:2")
	w.run(16, true)
	_, err := w.user.Rollback(t.Context(), w.service(), 2)
	w.must(err)
	w.reconcile()
	if v, err := w.user.Rollback(t.Context(), w.service(), 0); err != nil || v.Number != 3 || v.Outcome != "Served" || v.Warning == "" {
		t.Errorf("the rollback chose %+v (%v)", v, err)
	}
}

func TestRollbackSkipsVersionsThatDidNotServe(t *testing.T) {
	w := newWorld(t)
	for _, image := range []string{"good:1", "bad:2", "good:3"} {
		w.deploy(image)
		w.run(14, true)
	}
	w.deploy("good:4")
	w.run(3, true)
	_, err := w.user.Abort(t.Context(), w.service())
	w.must(err)
	for _, want := range []string{"good:1", "good:0"} {
		w.run(4, true)
		_, err := w.user.Rollback(t.Context(), w.service(), 0)
		w.must(err)
		if w.run(2, true); !slices.Equal(w.traffic(), []string{want}) {
			t.Errorf("after the rollback, %v get requests, want %s", w.traffic(), want)
		}
	}
	var got []string
	for _, record := range w.service().Status.History {
		got = append(got, string(record.Outcome))
	}
	if want := "Served Served Failed RolledBack Aborted RolledBack Served"; strings.Join(got, " ") != want {
		t.Errorf("the outcomes are %v, want %s", got, want)
	}
}

// The operator crashes at each write in turn, and Prometheus then has no data.
func TestACrashDoesNotUndoAFailure(t *testing.T) {
	for writes := range 4 {
		w := newWorld(t)
		w.deploy("bad:1")
		w.run(3, true)
		w.now, w.writesLeft = w.now.Add(time.Minute), writes
		w.run(1, true)
		wasWithdrawn := !slices.Contains(w.traffic(), "bad:1")
		w.restart()
		w.operator.Ask = func(context.Context, string) plan.Answer { return plan.Answer{} }
		if w.run(3, true); wasWithdrawn && slices.Contains(w.traffic(), "bad:1") || writes == 3 && !wasWithdrawn {
			t.Errorf("after a crash at write %d, %v get requests", writes, w.traffic())
		}
	}
}

func TestCanaryPodsStayUntilTheGatewayAcknowledges(t *testing.T) {
	w := newWorld(t)
	w.deploy("good:1")
	w.run(3, true)
	_, err := w.user.Abort(t.Context(), w.service())
	w.must(err)
	w.run(5, false)
	if message := w.service().Status.Message; !slices.Contains(w.traffic(), "good:1") ||
		!strings.Contains(message, "has not acknowledged") || !strings.Contains(message, "delete deployment shop-next") {
		t.Errorf("%v get requests, with message %q", w.traffic(), message)
	}
	if w.run(2, true); w.get("shop-next", &appsv1.Deployment{}) || w.service().Status.Message != "" {
		t.Errorf("after the acknowledgement: pods %v, message %q", w.pods, w.service().Status.Message)
	}
}

func TestACheckWithoutPrometheusIsRefused(t *testing.T) {
	w := newWorld(t)
	w.deploy("good:1")
	w.run(14, true)
	w.operator.Options.HasMetrics = false
	w.deploy("bad:2")
	if w.run(14, true); !slices.Equal(w.traffic(), []string{"good:1"}) || !strings.Contains(w.service().Status.Message, "no Prometheus") {
		t.Errorf("%v get requests, with status %+v", w.traffic(), w.service().Status)
	}
	_, err := w.user.Rollback(t.Context(), w.service(), 1)
	w.must(err)
	if w.run(3, true); !slices.Equal(w.traffic(), []string{"good:0"}) || w.service().Status.Message != "" {
		t.Errorf("after a rollback, %v get requests, with status %+v", w.traffic(), w.service().Status)
	}
}

func TestACanaryGetsNoRequestsWhileTheSpecIsRefused(t *testing.T) {
	w := newWorld(t)
	w.deploy("good:1")
	w.run(3, true)
	for _, step := range []struct {
		check  string
		rounds int
		want   []string
	}{
		{"errors", 0, []string{"good:0", "good:1"}}, {"typo", 5, []string{"good:0"}},
		{"errors", 2, []string{"good:0", "good:1"}}, {"errors", 14, []string{"good:1"}},
	} {
		w.must(w.user.Change(t.Context(), w.service(), &servicespec.Options{Check: step.check}))
		if w.run(step.rounds, true); !slices.Equal(w.traffic(), step.want) {
			t.Fatalf("with the check %s, %v get requests, want %v", step.check, w.traffic(), step.want)
		}
		if status := fmt.Sprint(w.service().Status.Conditions); strings.Contains(status, "% of the requests") != (len(step.want) == 2) {
			t.Errorf("%v get requests, with the conditions %s", step.want, status)
		}
	}
}

func TestAFailedSpecGetsNoRequestsUntilItIsNamed(t *testing.T) {
	t.Parallel()
	names := map[string]func(w *world) error{
		"retry":         func(w *world) error { _, err := w.user.Retry(w.Context(), w.service()); return err },
		"promote":       func(w *world) error { return w.user.Promote(w.Context(), w.service()) },
		"rollback --to": func(w *world) error { _, err := w.user.Rollback(w.Context(), w.service(), 2); return err },
	}
	for name, request := range names {
		for _, between := range []string{"good:0", "good:2"} {
			w := newWorld(t)
			w.deploy("bad:1")
			w.run(8, true)
			w.deploy(between)
			w.run(14, true)
			if between == "good:2" {
				ms := w.service()
				ms.Spec.Rollout = nil
				w.must(w.user.Objects.Update(t.Context(), ms))
			}
			w.deploy("bad:1")
			for range 4 {
				if w.run(1, true); !slices.Equal(w.traffic(), []string{between}) {
					t.Fatalf("after %s, %v get requests", between, w.traffic())
				}
			}
			if s := w.service().Status; !strings.Contains(s.Message, "failed before: check errors") ||
				s.History[1].Outcome != v1alpha1.OutcomeFailed || !strings.HasPrefix(s.History[1].Message, "check errors") {
				t.Errorf("after %s, got the status %+v", between, s)
			}
			w.must(request(w))
			if w.run(3, true); !slices.Contains(w.traffic(), "bad:1") {
				t.Errorf("after %s and %s, %v get requests", between, name, w.traffic())
			}
		}
	}
}

func TestARetryAfterARollbackAppliesOnce(t *testing.T) {
	w := newWorld(t)
	w.deploy("bad:1")
	rollBack := func() {
		w.run(8, true)
		_, err := w.user.Rollback(t.Context(), w.service(), 0)
		w.must(err)
		w.run(2, true)
	}
	rollBack()
	_, err := w.user.Retry(t.Context(), w.service())
	w.must(err)
	if w.run(3, true); !slices.Contains(w.traffic(), "bad:1") {
		t.Errorf("after the retry, %v get requests", w.traffic())
	}
	rollBack()
	w.deploy("bad:1")
	if w.run(3, true); slices.Contains(w.traffic(), "bad:1") {
		t.Errorf("after the second failure, %v get requests", w.traffic())
	}
}

func TestARepeatedRollbackStaysAtTheServingVersion(t *testing.T) {
	w := newWorld(t)
	ms := w.service()
	ms.Spec.Rollout = nil
	w.must(w.user.Objects.Update(t.Context(), ms))
	w.deploy("good:1")
	w.run(4, true)
	w.deploy("good:2")
	w.reconcile()
	w.runPods(false)
	for i := range 4 {
		if v, err := w.user.Rollback(t.Context(), w.service(), 0); err != nil || v.Image != "good:1" {
			t.Fatalf("rollback %d chose %+v (%v)", i, v, err)
		}
		if i > 0 {
			w.reconcile()
			w.runPods(false)
		}
	}
	w.run(4, true)
	if v, err := w.user.Rollback(t.Context(), w.service(), 0); err != nil || v.Image != "good:0" {
		t.Errorf("after the rollback had finished, the next one chose %+v (%v)", v, err)
	}
}

func TestACanaryCanFailWhileTheOldPodsAreReplaced(t *testing.T) {
	t.Parallel()
	for want, fail := range map[string]func(w *world){
		"check errors": func(w *world) {
			w.operator.Ask = func(context.Context, string) plan.Answer { return plan.Answer{Known: true, Value: 1} }
		},
		"has exited": func(w *world) {
			pod := &corev1.Pod{}
			w.get("shop-next-2", pod)
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "main", RestartCount: 1}}
			w.must(w.server.Status().Update(w.Context(), pod))
		},
	} {
		w := newWorld(t)
		w.deploy("good:1")
		for !strings.Contains(w.service().Status.Message, "has passed") {
			w.reconcile()
			w.runPods(false)
			w.runGateway()
			w.now = w.now.Add(20 * time.Second)
		}
		fail(w)
		if w.run(4, true); !slices.Equal(w.traffic(), []string{"good:0"}) || !strings.Contains(w.service().Status.Message, want) {
			t.Errorf("%v get requests, with the message %q; want %q", w.traffic(), w.service().Status.Message, want)
		}
	}
}

func TestAnExitBetweenStepsFailsACanary(t *testing.T) {
	t.Parallel()
	for _, hosts := range [][]v1alpha1.MicroserviceHost{nil, {"shop.example"}} {
		w := newWorld(t)
		ms := w.service()
		ms.Spec.Hosts, ms.Spec.Image = hosts, "good:1"
		w.must(w.user.Objects.Update(t.Context(), ms))
		for r := ms.Status.Rollout; r == nil || r.Step == 0; r = w.service().Status.Rollout {
			w.run(1, true)
		}
		pod := &corev1.Pod{}
		w.get("shop-next-2", pod)
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "main", RestartCount: 1}}
		w.must(w.server.Status().Update(t.Context(), pod))
		if w.run(4, true); !slices.Equal(w.pods["shop"], []string{"good:0"}) || w.service().Status.History[1].Outcome != v1alpha1.OutcomeFailed {
			t.Errorf("with the hosts %v, got the pods %v and the status %+v", hosts, w.pods, w.service().Status)
		}
	}
}

func TestTheStatusFollowsAPromotionThatAnotherChangeInterrupts(t *testing.T) {
	w := newWorld(t)
	w.deploy("good:1")
	w.run(3, true)
	w.must(w.user.Promote(t.Context(), w.service()))
	w.reconcile()
	w.deploy("bad:2")
	w.run(12, true)
	if s := w.service().Status; !slices.Equal(w.traffic(), []string{"good:1"}) || s.Version != 2 || s.History[1].Outcome != v1alpha1.OutcomeServed {
		t.Errorf("%v get requests, with the status %+v", w.traffic(), s)
	}
}

func TestAPromotionThatNeverFinishesKeepsTheFailure(t *testing.T) {
	w := newWorld(t)
	w.deploy("bad:1")
	w.run(8, true)
	w.must(w.user.Promote(t.Context(), w.service()))
	w.reconcile()
	w.deploy("good:2")
	w.reconcile()
	w.must(w.user.Promote(t.Context(), w.service()))
	w.reconcile()
	w.run(4, true)
	w.deploy("bad:1")
	if w.run(3, true); !slices.Equal(w.traffic(), []string{"good:2"}) {
		t.Errorf("%v get requests, with the status %+v", w.traffic(), w.service().Status)
	}
}

func TestUndoingARetryRestoresTheFailure(t *testing.T) {
	w := newWorld(t)
	w.deploy("bad:1")
	w.run(8, true)
	_, err := w.user.Retry(t.Context(), w.service())
	w.must(err)
	w.run(2, true)
	_, err = w.user.Abort(t.Context(), w.service())
	w.must(err)
	w.run(4, true)
	w.deploy("bad:1")
	if w.run(3, true); slices.Contains(w.traffic(), "bad:1") || !strings.Contains(w.service().Status.Message, "failed before: check") {
		t.Errorf("%v get requests, with the status %+v", w.traffic(), w.service().Status)
	}
}

func TestUndoingAPromotionRestoresTheFailure(t *testing.T) {
	t.Parallel()
	for _, between := range []string{"", "good:2"} {
		w := newWorld(t)
		w.deploy("bad:1")
		w.run(8, true)
		if between != "" {
			w.deploy(between)
			w.run(14, true)
			w.deploy("bad:1")
			w.run(2, true)
		}
		w.must(w.user.Promote(t.Context(), w.service()))
		w.run(4, true)
		_, err := w.user.Rollback(t.Context(), w.service(), 0)
		w.must(err)
		w.run(4, true)
		w.deploy("bad:1")
		for range 4 {
			if w.run(1, true); slices.Contains(w.traffic(), "bad:1") {
				t.Fatalf("with %q in between, %v get requests", between, w.traffic())
			}
		}
	}
}
