package tensorflow

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/operators/tensorflow"
	"muster.sh/muster/operators/tensorflow/plan"
	"muster.sh/muster/test/testcluster"
)

// errKilled is the error of every call after the operator is killed.
var errKilled = errors.New("the operator was killed")

// mortal is a client that simulates killing the operator before a given write. Reads have no effects and the operator
// keeps no state, so a kill at any other point is equivalent to a kill before the next write.
type mortal struct {
	client.Client
	writes int // so far
	last   int // the last write that succeeds; negative means no limit
}

func (m *mortal) write(do func() error) error {
	if m.writes == m.last {
		return errKilled
	}
	m.writes++
	return do()
}

func (m *mortal) Create(ctx context.Context, o client.Object, opts ...client.CreateOption) error {
	return m.write(func() error { return m.Client.Create(ctx, o, opts...) })
}

func (m *mortal) Delete(ctx context.Context, o client.Object, opts ...client.DeleteOption) error {
	return m.write(func() error { return m.Client.Delete(ctx, o, opts...) })
}

func (m *mortal) Patch(ctx context.Context, o client.Object, p client.Patch, opts ...client.PatchOption) error {
	return m.write(func() error { return m.Client.Patch(ctx, o, p, opts...) })
}

func (m *mortal) Status() client.SubResourceWriter { return &mortalStatus{m.Client.Status(), m} }

type mortalStatus struct {
	client.SubResourceWriter
	of *mortal
}

func (m *mortalStatus) Update(ctx context.Context, o client.Object, opts ...client.SubResourceUpdateOption) error {
	return m.of.write(func() error { return m.SubResourceWriter.Update(ctx, o, opts...) })
}

// TestTheOperatorMayBeKilledAtAnyCall repeats a job's lifecycle and kills the operator before its first write, its
// second write, and so on. The objects at each steady state must always be the same.
func TestTheOperatorMayBeKilledAtAnyCall(t *testing.T) {
	slowtest.Skip(t)
	definition, err := yaml.Marshal(chart.JobDefinitions()[0])
	if err != nil {
		t.Fatal(err)
	}
	ctx, c := testcluster.Start(t, testcluster.Spec{Manifest: definition})
	server := newClient(t, c)
	undisturbed, writes := life(ctx, t, server, -1)
	const atLeast = 30 // seven pods, services and groups are created and deleted, twice
	if writes < atLeast {
		t.Fatalf("the lifecycle has only %d writes", writes)
	}
	t.Logf("the lifecycle has %d writes", writes)
	for n := range writes {
		got, _ := life(ctx, t, server, n)
		if diff := cmp.Diff(undisturbed, got, cmpopts.EquateEmpty()); diff != "" {
			t.Fatalf("a kill before write %d changes the result (-undisturbed +killed):\n%s", n+1, diff)
		}
	}
}

func newClient(t *testing.T, c *testcluster.Cluster) client.Client {
	t.Helper()
	known := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{scheme.AddToScheme, kubeflow.AddToScheme, volcano.AddToScheme} {
		if err := add(known); err != nil {
			t.Fatal(err)
		}
	}
	server, err := client.New(c.RESTConfig(), client.Options{Scheme: known})
	if err != nil {
		t.Fatal(err)
	}
	return server
}

// absentScheduler is configured as the operator's own scheduler. For any other scheduler, the operator would eventually
// report that it does not respond.
const absentScheduler = "nobody"

// lifecycleRun drives one job through its lifecycle. No scheduler or kubelet handles its pods; the test sets their
// status.
type lifecycleRun struct {
	*testing.T
	ctx    context.Context
	server client.Client
	name   client.ObjectKey
	// operator is the client of the current operator instance.
	operator *mortal
}

// life runs a job's lifecycle: the job starts, retries a failed worker, is suspended and resumed, loses a running and a
// succeeded worker, and ends. The operator is killed before write killedBefore and restarted. life returns each steady
// state, and the number of writes of the last operator.
func life(ctx context.Context, t *testing.T, server client.Client, killedBefore int) (rests []steadyState, writes int) {
	t.Helper()
	l := &lifecycleRun{T: t, ctx: ctx, server: server, operator: &mortal{Client: server, last: killedBefore}}
	created := job("train", map[kubeflow.ReplicaType]int32{"Chief": 1, "Worker": 2}, func(j *kubeflow.TFJob) {
		j.Spec.RunPolicy.CleanPodPolicy = ptr.To(kubeflow.CleanPodPolicyAll)
		j.Spec.RunPolicy.BackoffLimit = ptr.To[int32](2)
		for _, spec := range j.Spec.TFReplicaSpecs {
			spec.RestartPolicy = kubeflow.RestartPolicyExitCode
			spec.Template.Spec.SchedulerName = absentScheduler
			spec.Template.Spec.AutomountServiceAccountToken = new(false) // its volume has a random name
		}
	})
	l.name = client.ObjectKeyFromObject(created)
	for _, deed := range []func(){
		func() { l.must(server.Create(ctx, created)) },
		func() { l.set("chief-0", corev1.PodRunning); l.set("worker-1", corev1.PodRunning) },
		func() { l.set("worker-1", corev1.PodFailed) },
		func() { l.suspend(true) },
		func() { l.suspend(false) },
		func() { l.set("worker-0", corev1.PodFailed); l.set("worker-1", corev1.PodRunning) },
		func() { l.must(server.Delete(ctx, l.pod("worker-0"))) },
		func() { l.set("worker-1", corev1.PodSucceeded) },
		func() { l.must(server.Delete(ctx, l.pod("worker-1"))) },
		func() { l.set("chief-0", corev1.PodSucceeded) },
	} {
		deed()
		l.settle()
		rests = append(rests, l.snapshot())
	}
	l.must(server.Delete(ctx, created))
	return rests, l.operator.writes
}

// settle lets the operator work until it has nothing left to do.
func (l *lifecycleRun) settle() {
	l.Helper()
	for {
		before := l.operator.writes
		r := &tensorflow.Reconciler{
			Client: l.operator, Live: l.server, Events: events.NewFakeRecorder(1000),
			Options: plan.Options{SchedulerName: absentScheduler, Gangs: config.GangByPodGroup},
		}
		_, err := r.Reconcile(l.ctx, ctrl.Request{NamespacedName: l.name})
		switch {
		case errors.Is(err, errKilled):
			l.operator = &mortal{Client: l.server, last: -1}
		case err != nil:
			l.Fatal(err)
		case l.operator.writes == before:
			return
		}
	}
}

func (l *lifecycleRun) must(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

func (l *lifecycleRun) pod(name string) *corev1.Pod {
	l.Helper()
	pod := &corev1.Pod{}
	l.must(l.server.Get(l.ctx, client.ObjectKey{Namespace: l.name.Namespace, Name: l.name.Name + "-" + name}, pod))
	return pod
}

func (l *lifecycleRun) set(name string, phase corev1.PodPhase) {
	l.Helper()
	pod := l.pod(name)
	pod.Status.Phase = phase
	l.must(l.server.Status().Update(l.ctx, pod))
}

func (l *lifecycleRun) suspend(yes bool) {
	l.Helper()
	j := l.job()
	j.Spec.RunPolicy.Suspend = &yes
	l.must(l.server.Update(l.ctx, j))
}

func (l *lifecycleRun) job() *kubeflow.TFJob {
	l.Helper()
	j := &kubeflow.TFJob{}
	l.must(l.server.Get(l.ctx, l.name, j))
	return j
}

// objects returns all objects of the job.
func (l *lifecycleRun) objects() []client.Object {
	l.Helper()
	var pods corev1.PodList
	var services corev1.ServiceList
	var groups volcano.PodGroupList
	of := []client.ListOption{client.InNamespace(l.name.Namespace), client.MatchingLabels(plan.Labels(l.name.Name))}
	l.must(errors.Join(l.server.List(l.ctx, &pods, of...), l.server.List(l.ctx, &services, of...), l.server.List(l.ctx, &groups, of...)))
	var all []client.Object
	for i := range pods.Items {
		all = append(all, &pods.Items[i])
	}
	for i := range services.Items {
		all = append(all, &services.Items[i])
	}
	for i := range groups.Items {
		all = append(all, &groups.Items[i])
	}
	return all
}

// steadyState is a snapshot of the objects when the operator has nothing left to do.
type steadyState struct {
	Status   kubeflow.JobStatus
	Restarts int
	Objects  []string // without timestamps, UIDs and resource versions
}

func (l *lifecycleRun) snapshot() steadyState {
	l.Helper()
	j := l.job()
	var r jobview.Restarts
	if text := j.Annotations[bookkeeping.Restarts]; text != "" {
		l.must(json.Unmarshal([]byte(text), &r))
	}
	seen := steadyState{Status: j.Status, Restarts: r.Count}
	for i := range seen.Status.Conditions {
		seen.Status.Conditions[i].LastUpdateTime, seen.Status.Conditions[i].LastTransitionTime = metav1.Time{}, metav1.Time{}
	}
	for _, at := range []**metav1.Time{&seen.Status.StartTime, &seen.Status.CompletionTime} {
		if *at != nil {
			*at = &metav1.Time{}
		}
	}
	for _, o := range l.objects() {
		if !metav1.IsControlledBy(o, j) {
			l.Fatalf("%s does not belong to the job", o.GetName())
		}
		o.SetUID("")
		o.SetResourceVersion("")
		o.SetCreationTimestamp(metav1.Time{})
		o.SetManagedFields(nil)
		o.SetGeneration(0)
		o.SetOwnerReferences(nil)
		text, err := json.Marshal(o)
		l.must(err)
		seen.Objects = append(seen.Objects, fmt.Sprintf("%T %s", o, text))
	}
	slices.Sort(seen.Objects)
	return seen
}
