package prepull

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/api/v1alpha1"
)

// fixture is a cluster with the nodes a to e, in which each queue can run two pulls.
type fixture struct {
	*reconciler
	t    *testing.T
	time time.Time
	// admit is the admission control for pods, and requests counts its calls.
	admit    func(*corev1.Pod) error
	requests int
}

func newFixture(t *testing.T, objects ...client.Object) *fixture {
	f := &fixture{t: t, time: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), admit: func(*corev1.Pod) error { return nil }}
	scheme := runtime.NewScheme()
	f.must(errors.Join(corev1.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	for name := range strings.FieldsSeq("a b c d e") {
		objects = append(objects, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}})
	}
	c := fake.NewClientBuilder().WithScheme(scheme).WithObjects(objects...).WithStatusSubresource(&v1alpha1.ImagePull{}).
		WithInterceptorFuncs(interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, options ...client.CreateOption) error {
				f.requests++
				if err := f.admit(o.(*corev1.Pod)); err != nil {
					return err
				}
				return c.Create(ctx, o, options...)
			},
		}).Build()
	f.reconciler = &reconciler{client: c, live: c, maxPerQueue: 2, now: func() time.Time { return f.time }}
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func imagePull(name, queue, nodes string) *v1alpha1.ImagePull {
	return &v1alpha1.ImagePull{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, UID: types.UID(name)},
		Spec: v1alpha1.ImagePullSpec{
			Queue: queue, Groups: []v1alpha1.ImagePullGroup{{Name: "g", Images: []string{"app"}, Nodes: strings.Fields(nodes)}},
		},
	}
}

func (f *fixture) pods() []corev1.Pod {
	var list corev1.PodList
	f.must(f.client.List(f.t.Context(), &list))
	return list.Items
}

// step reconciles an ImagePull, checks the nodes of all pods, and returns the ImagePull.
func (f *fixture) step(name, wantNodes string) *v1alpha1.ImagePull {
	f.t.Helper()
	key := client.ObjectKey{Namespace: "team", Name: name}
	_, err := f.Reconcile(f.t.Context(), ctrl.Request{NamespacedName: key})
	f.must(err)
	var nodes []string
	for _, pod := range f.pods() {
		nodes = append(nodes, pod.Spec.NodeName)
	}
	slices.Sort(nodes)
	pull := &v1alpha1.ImagePull{}
	f.must(f.client.Get(f.t.Context(), key, pull))
	if got := strings.Join(nodes, " "); got != wantNodes {
		f.t.Fatalf("got pods on %q, want %q; the status is %+v", got, wantNodes, pull.Status)
	}
	return pull
}

// report sets the container status of the pods on the given nodes.
func (f *fixture) report(nodes string, status corev1.ContainerStatus) {
	for _, pod := range f.pods() {
		if strings.Contains(nodes, pod.Spec.NodeName) {
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{status}
			f.must(f.client.Status().Update(f.t.Context(), &pod))
		}
	}
}

var (
	pulled   = corev1.ContainerStatus{ImageID: "sha256:1"}
	notFound = corev1.ContainerStatus{State: corev1.ContainerState{
		Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull", Message: "not found"},
	}}
)

func TestQueueLimitHoldsAcrossGangsAndRestarts(t *testing.T) {
	f := newFixture(t, imagePull("one", "q", "a b c"), imagePull("two", "q", "d"), imagePull("other", "r", "e"))
	f.step("one", "a b")
	f.step("two", "a b")
	f.step("other", "a b e")
	f.running = nil // a restart
	f.step("two", "a b e")
	f.report("a b", pulled)
	if s := f.step("one", "c e").Status; s.Nodes != 3 || s.Pulled != 2 || s.Pulling != 1 {
		t.Errorf("got the status %+v", s)
	}
	f.step("two", "c d e")
}

func TestWarmAndUnfitNodesGetNoPod(t *testing.T) {
	warm := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "warm"}}
	warm.Status.Images = []corev1.ContainerImage{{Names: []string{"docker.io/library/app:latest"}}}
	full := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "full"}}
	full.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeDiskPressure, Status: corev1.ConditionTrue}}
	f := newFixture(t, warm, full, imagePull("one", "q", "full gone warm"))
	if s := f.step("one", "").Status; s.Pulled != 1 || !strings.Contains(s.Problem, "DiskPressure") {
		t.Errorf("got the status %+v", s)
	}
	full.Status.Conditions = nil
	f.must(f.client.Status().Update(t.Context(), full))
	f.time = f.time.Add(firstRetry)
	f.step("one", "full")
}

func TestFailedPullsBackOffAndSpareOtherNodes(t *testing.T) {
	f := newFixture(t, imagePull("one", "q", "a b c d e"))
	f.step("one", "a b")
	f.report("a b", notFound)
	f.step("one", "c d")
	f.report("c d", notFound)
	if s := f.step("one", "").Status; s.Problem != "node a: not found" {
		t.Errorf("got the status %+v", s)
	}
	f.time = f.time.Add(firstRetry)
	f.step("one", "a b")
	f.report("a b", pulled)
	f.step("one", "c d")
	f.report("c d", notFound)
	f.step("one", "e")
	f.time = f.time.Add(firstRetry)
	f.step("one", "e")
}

func TestRefusalCostsOneRequestPerMinute(t *testing.T) {
	for want, admit := range map[string]func(*corev1.Pod) error{
		"minimum cpu": func(*corev1.Pod) error {
			return apierrors.NewForbidden(corev1.Resource("pods"), "p", errors.New("minimum cpu"))
		},
		"adds containers": func(p *corev1.Pod) error {
			p.Spec.Containers = append(p.Spec.Containers, corev1.Container{Name: "proxy"})
			return nil
		},
	} {
		f := newFixture(t, imagePull("one", "q", "a b c"))
		f.admit = admit
		f.step("one", "")
		if s := f.step("one", "").Status; !strings.Contains(s.Problem, want) || f.requests != 1 {
			t.Errorf("got the problem %q after %d requests, want %q after one request", s.Problem, f.requests, want)
		}
	}
}

func TestPodQuotaIsLeftForExpectedPods(t *testing.T) {
	quota := &corev1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "pods"}, Status: corev1.ResourceQuotaStatus{
		Hard: corev1.ResourceList{"pods": resource.MustParse("5")}, Used: corev1.ResourceList{"pods": resource.MustParse("1")},
	}}
	pull := imagePull("one", "q", "a")
	pull.Spec.ExpectedPods = 4
	if s := newFixture(t, quota, pull).step("one", "").Status; !strings.Contains(s.Problem, "ResourceQuota pods") {
		t.Errorf("got the status %+v", s)
	}
}

func TestRunningPullFinishesAfterTheBookingMoves(t *testing.T) {
	f := newFixture(t, imagePull("one", "q", "a"))
	pull := f.step("one", "a")
	pull.Spec.Groups[0].Nodes = []string{"b"}
	f.must(f.client.Update(t.Context(), pull))
	f.step("one", "a b")
	f.report("a", pulled)
	if s := f.step("one", "b").Status; s.Nodes != 1 || s.Pulled != 0 || s.Pulling != 1 {
		t.Errorf("got the status %+v", s)
	}
}
