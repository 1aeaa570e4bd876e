package export

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/metrics/workloadmetrics"
	"muster.sh/muster/internal/vm/vmpod"
)

var noon = time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)

// scene holds the objects of a cluster.
type scene struct {
	t         *testing.T
	collector collector
	workloads []*workload
	pods      []*pod
	rules     []Rule
	stale     bool
}

func newScene(t *testing.T) *scene {
	s := &scene{t: t}
	s.collector.list = func() view { return view{workloads: s.workloads, pods: s.pods, stale: s.stale} }
	s.collector.rules = func() []Rule { return s.rules }
	return s
}

// decode reads an object that was created at noon. The parameter name has the form NAMESPACE/NAME.
func (s *scene) decode(into any, name, labels, rest string) {
	s.t.Helper()
	namespace, name, _ := strings.Cut(name, "/")
	text := fmt.Sprintf("{metadata: {namespace: %s, name: %s, uid: id-%[2]s, creationTimestamp: %q, labels: {%s}}, %s}",
		namespace, name, noon.Format(time.RFC3339), labels, rest)
	if err := yaml.Unmarshal([]byte(text), into); err != nil {
		s.t.Fatal(err)
	}
}

// set adds or replaces a workload.
func (s *scene) set(kind *jobview.Kind, name, labels, rest string) *workload {
	s.t.Helper()
	o := &unstructured.Unstructured{}
	s.decode(o, name, labels, "kind: "+kind.API+", "+rest)
	w := newWorkload(kind, o)
	s.workloads = append(slices.DeleteFunc(s.workloads, func(old *workload) bool { return old.UID == w.UID }), w)
	return w
}

func (s *scene) addPod(name, labels, rest string) {
	s.t.Helper()
	p := &corev1.Pod{}
	s.decode(p, name, labels, rest)
	s.pods = append(s.pods, newPod(p))
}

func (s *scene) addRule(name, spec string) {
	s.t.Helper()
	ar := &v1alpha1.AlertRule{}
	s.decode(ar, name, "", "spec: {"+spec+"}")
	r, err := workloadmetrics.Parse(ar)
	if err != nil {
		s.t.Fatal(err)
	}
	s.rules = append(s.rules, Rule{ar, r})
}

// require scrapes at a number of minutes after noon, and compares one series. Each sample consists of the values of the
// given labels and its own value. The time of an event is in minutes after noon.
func (s *scene) require(minutes int, series, labels string, want ...string) {
	s.t.Helper()
	registry := prometheus.NewRegistry()
	registry.MustRegister(prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		s.collector.collect(out, noon.Add(time.Duration(minutes)*time.Minute))
	}))
	families, err := registry.Gather()
	if err != nil {
		s.t.Fatal(err)
	}
	var got []string
	for _, family := range families {
		for _, m := range family.GetMetric() {
			if family.GetName() != series {
				break
			}
			line, value := "", m.GetGauge().GetValue()+m.GetCounter().GetValue()
			for _, l := range m.GetLabel() {
				if slices.Contains(strings.Fields(labels), l.GetName()) {
					line += l.GetValue() + " "
				}
			}
			if series == workloadmetrics.EventSeries {
				value = (value - float64(noon.Unix())) / 60
			}
			got = append(got, fmt.Sprint(line, value))
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		s.t.Errorf("%s at minute %d: got %q, want %q", series, minutes, got, want)
	}
}

const (
	onNode  = "spec: {nodeName: node}, status: {phase: Running, conditions: [{type: Ready, status: 'True'}]}"
	gangJob = "spec: {template: {metadata: {annotations: {" + v1alpha1.GangMembersAnnotation + ": '1'}}}}"
	failed  = gangJob + ", status: {conditions: [{type: Failed, status: 'True', lastTransitionTime: '2026-01-01T12:05:00Z'}]}"
)

func TestPodsBelongToTheirWorkload(t *testing.T) {
	s, ofShop := newScene(t), v1alpha1.MicroserviceLabel+": shop"
	shop := s.set(jobview.Microservice, "a/shop", "", "spec: {}")
	s.addPod("a/shop-x", ofShop, `spec: {nodeName: node,
		initContainers: [{resources: {limits: {memory: 9000}}}, {restartPolicy: Always, resources: {requests: {memory: 10}, limits: {memory: 10}}}],
		containers: [{resources: {requests: {memory: 100, cpu: 500m}, limits: {memory: 200, cpu: 1}}}],
		volumes: [{persistentVolumeClaim: {claimName: data}}, {persistentVolumeClaim: {claimName: data}}, {name: tmp, ephemeral: {}}]},
		status: {startTime: "`+noon.Format(time.RFC3339)+`", containerStatuses: [{restartCount: 2}], initContainerStatuses: [{restartCount: 1}]}`)
	s.addPod("a/shop-waiting", ofShop, "spec: {}")
	s.addPod("b/shop-other", ofShop, onNode)
	s.require(0, workloadmetrics.PodSeries, "pod role uid", "shop-x pod id-shop 1")
	s.require(0, workloadmetrics.RequestSeries, "resource", "cpu 0.5", "memory 110")
	s.require(0, workloadmetrics.LimitSeries, "resource", "memory 210") // The sidecar has no CPU limit, so the pod has none.
	s.require(0, workloadmetrics.RestartSeries, "", "3")
	s.require(9, workloadmetrics.EarlyRestartSeries, "", "3")
	s.require(10, workloadmetrics.EarlyRestartSeries, "")
	s.require(0, workloadmetrics.VolumeSeries, "persistentvolumeclaim", "data 1", "shop-x-tmp 1")

	shop.CreationTimestamp.Time = noon.Add(time.Second) // The service was deleted and created again.
	s.require(0, workloadmetrics.PodSeries, "pod")
}

func TestAmbiguousBackendsAreOmitted(t *testing.T) {
	s := newScene(t)
	for _, name := range []string{"a-b/c", "a/b--c", "a/shop"} {
		s.set(jobview.Microservice, name, "", "spec: {}")
	}
	s.require(0, workloadmetrics.BackendSeries, "backend", "a-shop 1", "a-shop-next 1")

	const routed = "spec: {hosts: [c.example]}, status: {conditions: [{type: Reachable, status: 'True'}]}"
	s.set(jobview.Microservice, "a-b/c", "", routed)
	s.require(0, workloadmetrics.BackendSeries, "backend workload", "a-b-c c 1", "a-b-c-next c 1", "a-shop shop 1", "a-shop-next shop 1")
	s.set(jobview.Microservice, "a/b--c", "", routed)
	s.require(0, workloadmetrics.BackendSeries, "backend", "a-shop 1", "a-shop-next 1")
}

func TestThresholdsStayInTheirNamespace(t *testing.T) {
	s := newScene(t)
	s.set(jobview.Microservice, "a/shop", "team: web", "spec: {}")
	s.set(jobview.Microservice, "a/cart", "", "spec: {}")
	s.set(jobview.Microservice, "b/secret", "team: web", "spec: {}")
	s.set(jobview.BatchJob, "a/ended", "team: web", failed)
	s.addRule("a/all", "metric: cpu, threshold: 1")
	s.addRule("a/web", "metric: cpu, threshold: 2, target: {selector: team=web}")
	s.addRule("a/one", "metric: cpu, threshold: 3, target: {kind: svc, name: cart}")
	s.addRule("a/slow", "metric: jobWaiting, for: 1m")
	s.require(6, workloadmetrics.ThresholdSeries, "rule uid", "all id-cart 1", "all id-shop 1", "one id-cart 3", "web id-shop 2")
}

func TestFailuresOutliveTheirWorkload(t *testing.T) {
	s := newScene(t)
	s.collector.events.noteMomentary(s.set(jobview.BatchJob, "a/deleted", "", failed), noon.Add(5*time.Minute))
	s.workloads = nil
	s.set(jobview.Microservice, "a/shop", "", "spec: {replicas: 0}, status: {history: [{version: 2, outcome: Aborted, stoppedAt: '2026-01-01T12:30:00Z'}]}")
	s.require(60, workloadmetrics.EventSeries, "event workload", "jobFailed deleted 5", "rolloutAborted shop 30")
	s.require(70, workloadmetrics.EventSeries, "event workload", "rolloutAborted shop 30")
}

func TestAWaitStartsAgainAfterARun(t *testing.T) {
	s := newScene(t)
	s.set(jobview.BatchJob, "a/train", "", gangJob)
	s.require(10, workloadmetrics.EventSeries, "event", "jobWaiting 0")
	s.addPod("a/train-x", jobview.BatchJob.Label+": train", onNode)
	s.require(20, workloadmetrics.EventSeries, "event")
	s.pods = nil
	s.require(30, workloadmetrics.EventSeries, "event", "jobWaiting 30")
	s.require(40, workloadmetrics.EventSeries, "event", "jobWaiting 30")
}

func TestAVMIsDownUnlessItWasStopped(t *testing.T) {
	s := newScene(t)
	s.set(jobview.LightVM, "a/box", "", "status: {phase: Running}")
	s.addPod("a/box", v1alpha1.LightVMLabel+": box", onNode)
	s.require(1, workloadmetrics.EventSeries, "event")
	s.pods[0].ready = false
	s.require(2, workloadmetrics.EventSeries, "event", "vmDown 2")
	s.set(jobview.LightVM, "a/box", "", "spec: {stopped: true}, status: {phase: Stopping}")
	s.require(3, workloadmetrics.EventSeries, "event")
}

func TestAWaitDoesNotGrowWhileTheCachesAreStale(t *testing.T) {
	s := newScene(t)
	s.set(jobview.BatchJob, "a/train", "", gangJob)
	s.require(1, workloadmetrics.EventSeries, "event", "jobWaiting 0")
	s.stale = true
	s.require(10, workloadmetrics.EventSeries, "event", "jobWaiting 9")
	s.stale = false
	s.require(11, workloadmetrics.EventSeries, "event", "jobWaiting 0")
}

func TestAServiceIsDownWithoutAReadyPod(t *testing.T) {
	s := newScene(t)
	s.set(jobview.Microservice, "a/shop", "", "spec: {}")
	s.addPod("a/shop-x", v1alpha1.MicroserviceLabel+": shop", onNode)
	s.require(1, workloadmetrics.EventSeries, "event")
	s.pods[0].ready = false
	s.require(2, workloadmetrics.EventSeries, "event", "serviceDown 2")
	s.set(jobview.Microservice, "a/shop", "", "spec: {replicas: 0}")
	s.require(3, workloadmetrics.EventSeries, "event")
}

func TestARestartedOperatorDoesNotCountADowntimeFromTheCreation(t *testing.T) {
	s := newScene(t)
	s.set(jobview.LightVM, "a/podless", "", "status: {phase: Pending}").written = noon.Add(50 * time.Minute)
	s.set(jobview.LightVM, "a/box", "", "status: {phase: Starting}")
	s.addPod("a/box", v1alpha1.LightVMLabel+": box",
		"status: {phase: Pending, conditions: [{type: Ready, status: 'False', lastTransitionTime: '2026-01-01T12:55:00Z'}]}")
	s.require(60, workloadmetrics.EventSeries, "workload", "box 55", "podless 50")
}

func TestAFailedVMIsDownUntilAUserStopsIt(t *testing.T) {
	for annotations, want := range map[string]bool{vmpod.FailedSpecAnnotation + ": hash": true, "": false} {
		o := jobview.LightVM.Object()
		manifest := "{kind: LightVM, metadata: {annotations: {" + annotations + "}}, spec: {stopped: true}, status: {phase: Failed}}"
		if err := yaml.Unmarshal([]byte(manifest), &o.Object); err != nil {
			t.Fatal(err)
		}
		if e := lastingEvent(newWorkload(jobview.LightVM, o), nil); (e != nil && e.metric == workloadmetrics.VMDown) != want {
			t.Errorf("with the annotations {%s}, the event is %+v; want vmDown: %t", annotations, e, want)
		}
	}
}

func TestLentRequestsCountAsCPUAndMemory(t *testing.T) {
	const lent = "muster.sh/lent-millicpu: 1500, muster.sh/lent-memory: 1k"
	var p corev1.Pod
	newScene(t).decode(&p, "a/worker", "",
		"spec: {containers: [{resources: {requests: {cpu: 0, memory: 0, "+lent+"}, limits: {cpu: 2, memory: 1k, "+lent+"}}}]}")
	if got, want := fmt.Sprint(amounts(&p.Spec)), "map[cpu:1.5 memory:1000] map[cpu:2 memory:1000]"; got != want {
		t.Errorf("got the requests and limits %s, want %s", got, want)
	}
}
