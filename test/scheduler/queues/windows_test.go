package queues

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/metricstore"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/test/testcluster"
)

// requireOutput runs a command of the CLI, whose output or error must contain each text.
func (s *fixture) requireOutput(command string, want ...string) {
	s.t.Helper()
	var out bytes.Buffer
	root := cli.NewRoot("muster")
	root.SetArgs(append([]string{"--kubeconfig", s.c.Kubeconfig()}, strings.Fields(command)...))
	root.SetOut(&out)
	if err := root.ExecuteContext(s.ctx); err != nil {
		fmt.Fprint(&out, "error: ", err)
	}
	if slices.ContainsFunc(want, func(text string) bool { return !strings.Contains(out.String(), text) }) {
		s.t.Errorf("muster %s: got\n%s\nwant %q", command, &out, want)
	}
}

// submitJob creates a gang of pods with two GPUs each in the queue lab.
func (s *fixture) submitJob(name string, pods int, annotations string) {
	s.t.Helper()
	s.applyText(fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: %s, namespace: default}, spec: {parallelism: %d,
  podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}, template: {
  metadata: {labels: {muster.sh/queue: lab}, annotations: {muster.sh/gang-members: "%[2]d", %s}},
  spec: {schedulerName: muster, restartPolicy: Never, containers: [{name: main, image: simulated, resources: {limits: {nvidia.com/gpu: 2}}}]}}}}`,
		name, pods, annotations))
}

func TestAWindowDrainsNodesAndEnds(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=8,memory=64Gi,nvidia.com/gpu=2"})
	s := &fixture{t: t, ctx: ctx, c: c}
	s.createQueue("lab", "", "default")
	s.submitJob("wide", 2, "")
	s.run("wide", 2)
	var node string
	s.await("a node is known", func(pods []*corev1.Pod) bool { node = pods[0].Spec.NodeName; return true })

	s.requireOutput("drain missing", "error: node missing does not exist")
	s.requireOutput("drain "+node+" --start 2h --dry-run", "would be created", "job/wide", "and waits again")
	s.requireOutput("window list", "There are no windows")
	s.applyText(`{apiVersion: muster.sh/v1alpha1, kind: NodeWindow, metadata: {name: typo}, spec: {nodeSelector: {}, schedule: nightly, duration: 1h}}`)
	s.must(c.AwaitGlobal(ctx, v1alpha1.NodeWindowResource, "typo", "the error is reported", func(w *unstructured.Unstructured) bool {
		return strings.Contains(fmt.Sprint(w.Object["status"]), "is not a schedule")
	}))

	s.requireOutput("drain "+node+" --name repair --start now --wait", "window/repair created", "The nodes are free")
	s.awaitEvent("wide", "GangInWindow", "reserved by the window repair")
	s.must(c.Outage(ctx, testcluster.MusterComponent))
	s.submitJob("narrow", 1, "")
	s.run("narrow", 1)
	s.requireOutput("nodes", "ready, in the maintenance window repair")
	s.requireOutput("explain wide", "reserved by the window repair")
	s.requireOutput("whatif 2 --gpus 2 --queue lab", "reserved by the window repair")
	s.requireOutput("window create course "+node+" --start 1h --duration 1h --queue lab --dry-run", "window repair", "overlaps on 1 node")
	s.requireOutput("kill narrow", "killed")
	s.applyText(`{apiVersion: v1, kind: Pod, metadata: {name: outside, namespace: default}, spec: {schedulerName: muster,
  nodeSelector: {kubernetes.io/hostname: ` + node + `}, containers: [{name: main, image: simulated}]}}`)
	s.awaitEvent("outside", "FailedScheduling", "reserved by the window repair")
	_, err := c.Dynamic.Resource(v1alpha1.NodeWindowResource).Patch(ctx, "repair", types.MergePatchType, []byte(`{"spec":{"duration":"1s"}}`), metav1.PatchOptions{})
	s.must(err)
	s.run("wide", 2)
	s.await("the pod outside queues has a node", func(pods []*corev1.Pod) bool {
		return slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Name == "outside" && p.Spec.NodeName != "" })
	})
	s.requireOutput("window list", "Ended", "Invalid")
}

// The metrics store is real, and its samples are written by the test.
func TestIdleGPUsGoToAWaitingJob(t *testing.T) {
	slowtest.Skip(t)
	store, err := metricstore.StartStore(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(store.Stop)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=8,memory=64Gi,nvidia.com/gpu=4",
		Operators: true, OperatorsConfig: "apiVersion: config.muster.sh/v1alpha1\nkind: OperatorsConfiguration\nmetrics: {url: " + store.URL + "}\n",
	})
	s := &fixture{t: t, ctx: ctx, c: c}
	s.createQueue("lab", "", "default")
	s.patch(queues.Resource, "lab", `{"metadata":{"annotations":{"muster.sh/idle-gpu-timeout":"1m"}}}`)
	var samples strings.Builder
	for name, utilization := range map[string]int{"busy": 50, "idle": 0} {
		s.submitJob(name, 1, "")
		s.run(name, 1)
		var pod string
		var job types.UID
		s.await("the pod is known", func(pods []*corev1.Pod) bool {
			p := pods[slices.IndexFunc(pods, has(name))]
			pod, job = p.Name, p.OwnerReferences[0].UID
			return true
		})
		for at := time.Now().Add(-time.Minute); time.Until(at) < 15*time.Minute; at = at.Add(15 * time.Second) {
			of := fmt.Sprintf(`namespace="default",pod=%q`, pod)
			fmt.Fprintf(&samples, "%s{%s,kind=\"job\",workload=%q,uid=%q} 1 %d\n", workloadmetrics.PodSeries, of, name, job, at.UnixMilli())
			for gpu := range 2 {
				fmt.Fprintf(&samples, "DCGM_FI_DEV_GPU_UTIL{%s,UUID=\"%s-%d\"} %d %d\n", of, name, gpu, utilization, at.UnixMilli())
			}
		}
	}
	s.must(store.Insert(ctx, strings.NewReader(samples.String())))
	s.submitJob("next", 1, "")
	s.awaitEvent("idle", "GPUsIdle", "it will be suspended after")
	s.requireOutput("status idle", "another job waits for them")
	s.requireOutput("explain next", "queue lab releases idle GPUs after")
	s.requireOutput("queues", "idle GPUs are released after 1m")
	s.run("next", 1)
	s.run("busy", 1)
	s.requireOutput("status idle", "Suspended", "muster resume job/idle")
}

func TestAJobWithATimeLimitStartsBeforeAWindow(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=8,memory=64Gi"})
	s := &fixture{t: t, ctx: ctx, c: c}
	s.createQueue("lab", "", "default")
	s.requireOutput("window create all --selector= --start 3h --duration 1h", "created")
	s.requireOutput("submit script --name unlimited --queue lab --image simulated -- true", "unlimited")
	s.awaitEvent("unlimited", "GangInWindow", "reserved by the window all")
	s.requireOutput("submit script --name limited --queue lab --image simulated --time-limit 1h -- true", "limited")
	s.run("limited", 1)
}
