// Package status checks on a real node that all views report the same, true status of a workload.
package status

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/jobview/jobviewtest"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/test/testcluster"
)

var record = flag.Bool("record", false, "store the pods and events for the tests of internal/job/jobview")

var only = flag.String("kinds", "", "the prefixes of the kinds to test, separated by commas (default: all)")

var patience = flag.Duration("patience", 4*time.Minute, "timeout for the failure cases of one kind")

const fixtures = `
{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: home}, spec: {}}
---
{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: full}, spec: {capability: {cpu: 1}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {muster.sh/queue: home}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}
---
apiVersion: v1
kind: Pod
metadata: {name: holder, labels: {muster.sh/queue: full}}
spec:
  schedulerName: muster
  containers: [{name: main, image: %s, imagePullPolicy: Never, command: [sleep, "3600"], resources: {requests: {cpu: 1}}}]
`

type fixture struct {
	*testcluster.Cluster
	objects client.Client
	token   string
}

func start(ctx context.Context, t *testing.T) *fixture {
	t.Helper()
	f := &fixture{Cluster: testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: 1, CPUs: 16, Operators: true, API: true,
		Kubelet: func(c *kubeletconfig.KubeletConfiguration) { c.VolumeStatsAggPeriod.Duration = 5 * time.Second },
	})}
	notebook, err := localcluster.NotebookImage(ctx, nil)
	must(t, err)
	must(t, f.LoadImage(ctx, notebook))
	machine, err := localcluster.MachineImage(ctx)
	must(t, err)
	must(t, f.LoadImage(ctx, machine))
	f.token, err = localcluster.APIToken(ctx, f.Client(), time.Hour)
	must(t, err)
	f.objects, err = client.New(f.RESTConfig(), client.Options{})
	must(t, err)
	objects, err := testcluster.Objects(fmt.Sprintf(fixtures, sparkdist.NotebookImage))
	must(t, err)
	must(t, f.Apply(ctx, objects...))
	must(t, f.Pods.Await(ctx, "the queue is full", func(pods []*corev1.Pod) bool { return testcluster.Count(pods, testcluster.Bound) > 0 }))
	t.Setenv("MUSTER_CONFIG", t.TempDir()+"/login")
	_, err = run(ctx, f.token, "login", f.APIURL(), "--token-stdin")
	must(t, err)
	return f
}

func TestAllViewsAgreeOnEachMishap(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 40*time.Minute)
	f := start(ctx, t)
	for i := range columns {
		if c := &columns[i]; *only == "" || slices.Contains(strings.Split(*only, ","), c.kind.Name) {
			t.Run(c.kind.Name, func(t *testing.T) { f.crossWithMishaps(ctx, t, c) })
		}
	}
	t.Run("a Job whose pod was evicted and deleted", func(t *testing.T) { f.evictsAndDeletes(ctx, t) })
	t.Run("an evicted pod that exits with 0", func(t *testing.T) { f.evictsAPodThatExitsWithZero(ctx, t) })
	t.Run("an eviction after the work is done", func(t *testing.T) { f.evictsAFinishedPod(ctx, t) })
	t.Run("a storage limit and exit code 0", func(t *testing.T) { f.exceedsStorageAndExitsWithZero(ctx, t) })
	t.Run("other Job failures", func(t *testing.T) { f.explainsJobs(ctx, t) })
	t.Run("Livy", func(t *testing.T) { f.livyShowsTheCause(ctx, t) })
}

// cell is one workload with one mishap.
type cell struct {
	mishap jobviewtest.Mishap
	// kind and name identify the workload whose views are checked. For a schedule, kind is nil until it has a run.
	kind *jobview.Kind
	name string
	// schedule is the schedule that created the workload, as KIND/NAME, or empty.
	schedule string
	// shown is when a view first showed the mishap, and agreed is when all did.
	shown, agreed time.Time
	disagreement  error
}

// crossWithMishaps runs all mishaps of one kind at the same time, and deletes the workloads afterwards.
func (f *fixture) crossWithMishaps(ctx context.Context, t *testing.T, c *column) {
	var cells []*cell
	for _, m := range jobviewtest.All {
		if why := c.impossible[m.Name]; why != "" {
			t.Logf("%s cannot happen: %s", m.Name, why)
			continue
		}
		if adapt := c.differences[m.Name]; adapt != nil {
			adapt(&m)
		}
		one := &cell{mishap: m, name: c.kind.Name + "-" + m.Name}
		if c.runs == nil {
			one.kind = c.kind
		}
		cells = append(cells, one)
		must(t, f.submit(ctx, c.kind, c.manifest(one.name, &m)))
	}
	submitted, recorded := time.Now(), map[string]jobviewtest.Recording{}
	_ = wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, *patience, true, func(context.Context) (bool, error) {
		done := true
		for _, one := range cells {
			if !one.agreed.IsZero() {
				continue
			}
			if one.kind == nil {
				one.disagreement = f.findRun(ctx, c, one)
			}
			if one.kind != nil {
				if *record && c.kind == jobview.BatchJob {
					recorded[one.mishap.Name] = f.recording(ctx, t, one.name)
				}
				f.compare(ctx, one)
			}
			done = done && !one.agreed.IsZero()
		}
		return done, nil
	}) // Each cell has its own error.
	for _, one := range cells {
		t.Run(one.mishap.Name, func(t *testing.T) {
			must(t, one.disagreement)
			t.Logf("all views agreed %.1f s after the submission, and %.1f s after the first view showed it",
				one.agreed.Sub(submitted).Seconds(), one.agreed.Sub(one.shown).Seconds())
		})
	}
	if len(recorded) > 0 {
		text, err := json.MarshalIndent(recorded, "", " ")
		must(t, err)
		must(t, os.WriteFile("../../../internal/job/jobview/testdata/mishaps.json", append(text, '\n'), 0o600))
	}
	must(t, f.objects.DeleteAllOf(ctx, c.kind.Object(), client.InNamespace(testcluster.Namespace),
		client.MatchingLabelsSelector{Selector: c.kind.Selector()}, client.PropagationPolicy(metav1.DeletePropagationBackground)))
}

// compare checks all views of a cell once.
func (f *fixture) compare(ctx context.Context, c *cell) {
	began := time.Now()
	fromCLI, fromAPI := f.checkStatus(ctx, c.kind, c.name, &c.mishap), f.checkAPI(ctx, c.kind, c.name, &c.mishap)
	if c.shown.IsZero() && (fromCLI == nil || fromAPI == nil) {
		c.shown = began
	}
	if c.disagreement = errors.Join(fromCLI, fromAPI); c.disagreement == nil {
		c.disagreement = f.checkText(ctx, c.kind, c.name, &c.mishap)
	}
	if c.disagreement == nil && c.schedule != "" {
		text, err := f.muster(ctx, "explain", c.schedule)
		c.disagreement = checkSays("explain "+c.schedule, text, err, &c.mishap)
	}
	if c.disagreement == nil {
		c.agreed = time.Now()
	}
}

// submit creates a workload as a user does after "muster login".
func (f *fixture) submit(ctx context.Context, kind *jobview.Kind, manifest string) error {
	if kind == jobview.Submitted {
		return f.sparkSubmit(ctx, manifest)
	}
	_, err := run(ctx, "---\n"+manifest, "submit", "-n", testcluster.Namespace, "-f", "-")
	return err
}

// sparkSubmit creates the objects that spark-submit creates for an application. The tests of the planner compare them
// with a real Spark's.
func (f *fixture) sparkSubmit(ctx context.Context, manifest string) error {
	app := &sparkv1beta2.SparkApplication{}
	if err := yaml.UnmarshalStrict([]byte(manifest), app); err != nil {
		return err
	}
	app.Namespace, app.UID, app.Spec.Driver.PodName = testcluster.Namespace, types.UID(app.Name), &app.Name
	planned, err := plan.Make(app, plan.NewSubmission(app), plan.Options{SchedulerName: "muster"})
	if err != nil {
		return err
	}
	delete(planned.Driver.Labels, jobview.Spark.Label)
	planned.Driver.OwnerReferences = nil
	for _, o := range planned.Owned {
		if err := f.objects.Create(ctx, o); err != nil {
			return err
		}
	}
	return f.objects.Create(ctx, planned.Driver)
}

// findRun points the cell of a schedule at its first run, and suspends the schedule.
func (f *fixture) findRun(ctx context.Context, c *column, one *cell) error {
	runs := c.runs.List()
	if err := f.objects.List(ctx, runs, client.InNamespace(testcluster.Namespace)); err != nil {
		return err
	}
	for i := range runs.Items {
		if owner := metav1.GetControllerOf(&runs.Items[i]); owner != nil && owner.Name == one.name {
			_, err := f.muster(ctx, "suspend", c.kind.Name+"/"+one.name)
			if err == nil {
				one.schedule, one.kind, one.name = c.kind.Name+"/"+one.name, c.runs, runs.Items[i].GetName()
			}
			return err
		}
	}
	return errors.New("the schedule has no run")
}

// await waits until all views show the mishap of a cell.
func (f *fixture) await(ctx context.Context, t *testing.T, c *cell) {
	t.Helper()
	err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, *patience, true, func(context.Context) (bool, error) {
		f.compare(ctx, c)
		return c.disagreement == nil, nil
	})
	must(t, cmp.Or(c.disagreement, err))
}

// evictsAndDeletes evicts a pod as "kubectl drain" does. Its Job has no pod failure policy, so it fails.
func (f *fixture) evictsAndDeletes(ctx context.Context, t *testing.T) {
	c := &cell{kind: jobview.BatchJob, name: "drained", mishap: jobviewtest.Mishap{
		Script: "sleep 3600", Annotations: `muster.sh/gang-members: "1"`, State: jobview.PhaseRunning,
	}}
	objects, err := testcluster.Objects("---\n" + fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: drained, namespace: %s}, spec: %s}`,
		testcluster.Namespace, strings.Replace(jobSpec(&c.mishap), "restartPolicy:", "schedulerName: muster, restartPolicy:", 1)))
	must(t, err)
	must(t, f.Apply(ctx, objects...))
	f.await(ctx, t, c)
	pod := f.recording(ctx, t, c.name).Pod.Name
	must(t, f.Client().PolicyV1().Evictions(testcluster.Namespace).Evict(ctx, &policyv1.Eviction{
		ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: pod},
	}))
	must(t, f.Pods.Await(ctx, "the pod is deleted", func(pods []*corev1.Pod) bool {
		return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Name == pod })
	}))
	c.mishap = jobviewtest.Mishap{State: jobview.Failed, Reason: jobview.EndedByCluster, Cause: cause.Evicted, NeedsAction: true, MessagePart: "evicted"}
	f.await(ctx, t, c)
}

// explainsJobs checks the mishaps that the status of a pod does not explain.
func (f *fixture) explainsJobs(ctx context.Context, t *testing.T) {
	const probe = `{exec: {command: ["false"]}, periodSeconds: 2, failureThreshold: 1}`
	var cells []*cell
	for _, m := range []jobviewtest.Mishap{
		{
			Name: "restarted", Script: "x=a; while true; do x=$x$x; done", Container: "resources: {limits: {memory: 64Mi}}", Restarts: true,
			State: jobview.Failed, Reason: jobview.OutOfMemory, Cause: cause.OOMKilled, NeedsAction: true, MessagePart: "64Mi",
		},
		{
			Name: "liveness", Script: "sleep 3600", Container: "livenessProbe: " + probe,
			State: jobview.Failed, Reason: jobview.ProgramFailed, Cause: cause.ProgramFailed, NeedsAction: true, MessagePart: "Liveness probe failed",
		},
		{
			Name: "hook", Script: "sleep 3600", Container: `lifecycle: {postStart: {exec: {command: ["false"]}}}`,
			State: jobview.Failed, Reason: jobview.ProgramFailed, Cause: cause.ProgramFailed, NeedsAction: true, MessagePart: "PostStartHook failed",
		},
		{Name: "readiness", Script: "sleep 3600", Container: "readinessProbe: " + probe, State: jobview.PhaseRunning, MessagePart: "Readiness probe failed"},
		{
			Name: "large-gang", Script: "sleep 3600", Annotations: `muster.sh/gang-members: "2"`,
			State: jobview.Queued, Reason: jobview.CannotStart, Cause: cause.InvalidSetting, NeedsAction: true, MessagePart: "gang-members is 2",
		},
	} {
		cells = append(cells, &cell{kind: jobview.BatchJob, name: m.Name, mishap: m})
		must(t, f.submit(ctx, jobview.BatchJob, fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: %s}, spec: {backoffLimit: 0, template: %s}}`,
			m.Name, podTemplate(&m, "main"))))
	}
	for _, c := range cells {
		t.Run(c.name, func(t *testing.T) { f.await(ctx, t, c) })
	}
}

// livyShowsTheCause starts a batch and a session whose drivers lack a Secret. Livy's clients print the field log.
func (f *fixture) livyShowsTheCause(ctx context.Context, t *testing.T) {
	conf := fmt.Sprintf(`"conf": {"spark.kubernetes.container.image": %q, "spark.version": "4.0.0",
  "spark.kubernetes.driver.secretKeyRef.PASSWORD": "db:password"}`,
		sparkdist.NotebookImage)
	for path, body := range map[string]string{"/livy/batches": `{"file": "local:///pi.py", ` + conf + `}`, "/livy/sessions": `{"kind": "pyspark", ` + conf + `}`} {
		var created struct {
			ID  int
			Log []string
		}
		must(t, f.call(ctx, http.MethodPost, path, body, &created))
		err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, *patience, true, func(context.Context) (bool, error) {
			err := f.call(ctx, http.MethodGet, fmt.Sprint(path, "/", created.ID), "", &created)
			return strings.Contains(strings.Join(created.Log, "\n"), `secret "db" not found`), err
		})
		if err != nil {
			t.Errorf("%s has the log %q: %v", path, created.Log, err)
		}
	}
}

func (f *fixture) recording(ctx context.Context, t *testing.T, job string) (r jobviewtest.Recording) {
	t.Helper()
	core := f.Client().CoreV1()
	pods, err := core.Pods(testcluster.Namespace).List(ctx, metav1.ListOptions{LabelSelector: jobview.BatchJob.Label + "=" + job})
	must(t, err)
	if len(pods.Items) == 0 {
		return r
	}
	pod := &pods.Items[0]
	events, err := core.Events(testcluster.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "type=Warning,involvedObject.name=" + pod.Name})
	must(t, err)
	return jobviewtest.Record(pod, events.Items)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
