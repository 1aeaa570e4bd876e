package usage

import (
	"log/slog"
	"maps"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/uuid"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/notebooks-api/history"
)

// server is the usage side of one muster-api process.
type server struct {
	*Pods
	t     *testing.T
	store *history.Store
}

// newServer returns a server that knows no job, and has not started recording.
func newServer(t *testing.T, database string) *server {
	store, err := history.Open(database)
	if err != nil {
		t.Fatal(err)
	}
	recorder := history.NewRecorder(store, 0, slog.New(slog.DiscardHandler))
	var running sync.WaitGroup
	running.Go(func() { recorder.Run(t.Context(), func() bool { return false }) })
	t.Cleanup(func() {
		running.Wait()
		_ = store.Close()
	})
	return &server{NewPods(recorder, func(string, map[string]string) (Owner, bool) { return Owner{}, false }, false), t, store}
}

// apply passes an object to the mirror of a resource, which is named like podgroups.scheduling.volcano.sh.
func (s *server) apply(groupResource, manifest string) {
	s.t.Helper()
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(manifest), &object.Object); err != nil {
		s.t.Fatal(err)
	}
	for _, m := range s.mirrors() {
		if m.resource.GroupResource().String() == groupResource {
			m.set(object)
			return
		}
	}
	s.t.Fatalf("%s is not watched", groupResource)
}

// usage returns the only item of a report by queue.
func (s *server) usage() history.Usage {
	s.t.Helper()
	s.recorder.Flush(s.t.Context(), time.Minute)
	used, err := s.store.Usage(s.t.Context(), &history.UsageQuery{By: history.ByQueue, Periods: []history.Period{{Since: time.Unix(0, 0), Until: time.Now()}}})
	if err != nil || len(used) != 1 {
		s.t.Fatalf("got %v, want one item: %v", used, err)
	}
	return used[0]
}

// applyQueues creates the queues a (the home of team-a), b (only for team-b) and shared.
func (s *server) applyQueues() {
	s.apply("namespaces", `metadata: {name: team-a, annotations: {scheduling.volcano.sh/queue-name: a}}`)
	for name, list := range map[string]string{"a": "team-a", "b": "team-b", "shared": "team-b, team-a"} {
		s.apply("queues.scheduling.volcano.sh", `metadata: {name: `+name+`, annotations: {muster.sh/namespaces: "`+list+`"}}`)
	}
}

func TestTheQueueThatAPodIsBilledTo(t *testing.T) {
	id := uuid.NewString()
	for name, c := range map[string]struct{ namespace, pod, want string }{
		"a permitted queue":              {"team-a", `metadata: {labels: {muster.sh/queue: shared}}`, "shared"},
		"Volcano's annotation":           {"team-a", `metadata: {annotations: {scheduling.volcano.sh/queue-name: shared}}`, "shared"},
		"another team's queue":           {"team-a", `metadata: {labels: {muster.sh/queue: b}}`, "a"},
		"a queue that does not exist":    {"team-a", `metadata: {labels: {muster.sh/queue: typo}}`, "a"},
		"a namespace without a queue":    {"other", `metadata: {labels: {muster.sh/queue: b}}`, "default"},
		"a single pod":                   {"other", `{}`, ""},
		"a gang that names none":         {"other", `metadata: {annotations: {muster.sh/gang-members: "1"}}`, "default"},
		"a Volcano PodGroup":             {"team-a", `metadata: {labels: {muster.sh/queue: a}, annotations: {scheduling.k8s.io/group-name: volcano}}`, "shared"},
		"a PodGroup without a queue":     {"team-a", `metadata: {labels: {muster.sh/queue: shared}, annotations: {scheduling.k8s.io/group-name: plain}}`, "a"},
		"a PodGroup with a barred queue": {"team-a", `metadata: {annotations: {scheduling.k8s.io/group-name: barred}}`, "a"},
		"a Kubernetes PodGroup":          {"team-a", `spec: {schedulingGroup: {podGroupName: labeled}}`, "shared"},
		"the published queue":            {"other", `metadata: {uid: ` + id + `, annotations: {scheduler.muster.sh/charged-to: ` + id + `/b}}`, "b"},
		"the queue of a copied pod":      {"team-a", `metadata: {annotations: {scheduler.muster.sh/charged-to: other/b, muster.sh/gang-members: "1"}}`, "a"},
		"a coscheduling PodGroup":        {"team-a", `metadata: {labels: {scheduling.x-k8s.io/pod-group: labeled}}`, "shared"},
	} {
		t.Run(name, func(t *testing.T) {
			s, p := newServer(t, filepath.Join(t.TempDir(), "history.db")), pod(uuid.NewString(), c.namespace, nil)
			if err := yaml.Unmarshal([]byte(c.pod), p); err != nil {
				t.Fatal(err)
			}
			s.observe(p, false) // At the start of a server, pods can be listed before queues.
			s.recorder.Flush(t.Context(), time.Minute)
			s.applyQueues()
			for group, named := range map[string]string{"volcano": "shared", "plain": "default", "barred": "b"} {
				s.apply("podgroups.scheduling.volcano.sh", `{metadata: {namespace: team-a, name: `+group+`}, spec: {queue: `+named+`}}`)
			}
			for _, groups := range []string{"podgroups.scheduling.k8s.io", "podgroups.scheduling.x-k8s.io"} {
				s.apply(groups, `metadata: {namespace: team-a, name: labeled, labels: {muster.sh/queue: shared}}`)
			}
			s.start()
			if got := s.usage().Name; got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestARunningPodIsBilledOnceTheSchedulerChargesIt(t *testing.T) {
	s, p := newServer(t, filepath.Join(t.TempDir(), "history.db")), pod(uuid.NewString(), "other", nil)
	s.start()
	s.observe(p, false)
	if got := s.usage().Name; got != "" {
		t.Fatalf("a pod without a queue is billed to %q", got)
	}
	for _, want := range []string{"late", "corrected"} {
		p.Annotations = podcharge.Annotations(p, want)
		s.observe(p, false)
		if got := s.usage().Name; got != want {
			t.Errorf("got %q, want %s", got, want)
		}
	}
}

func TestASinglePodIsBilledToTheQueueOfItsNamespaceOnlyIfTheSchedulerChargesIt(t *testing.T) {
	for name, c := range map[string]struct {
		bound     bool
		pod, want string
	}{
		"namespaces are not bound":        {false, `{}`, ""},
		"a gang in an unbound namespace":  {false, `metadata: {annotations: {scheduling.volcano.sh/group-min-member: "2"}}`, "a"},
		"namespaces are bound":            {true, `{}`, "a"},
		"a system priority class":         {true, `spec: {priorityClassName: system-node-critical}`, ""},
		"a mirror pod":                    {true, `metadata: {annotations: {kubernetes.io/config.mirror: x}}`, ""},
		"a system pod that names a queue": {true, `{metadata: {labels: {muster.sh/queue: a}}, spec: {priorityClassName: system-node-critical}}`, "a"},
	} {
		t.Run(name, func(t *testing.T) {
			s, p := newServer(t, filepath.Join(t.TempDir(), "history.db")), pod(uuid.NewString(), "team-a", nil)
			if err := yaml.Unmarshal([]byte(c.pod), p); err != nil {
				t.Fatal(err)
			}
			s.rules.bound = c.bound
			s.applyQueues()
			s.start()
			s.observe(p, false)
			if got := s.usage().Name; got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestExecutorsAreBilledToTheQueueOfTheirDriver(t *testing.T) {
	s := newServer(t, filepath.Join(t.TempDir(), "history.db"))
	s.applyQueues()
	s.start()
	s.observe(pod(uuid.NewString(), "team-a", map[string]string{"spark-role": "driver", "spark-app-selector": "app", v1alpha1.QueueLabel: "shared"}), false)
	s.observe(pod(uuid.NewString(), "team-a", map[string]string{"spark-role": "executor", "spark-app-selector": "app"}), false)
	if got := s.usage(); got.Name != "shared" || got.Pods != 2 {
		t.Errorf("got %+v, want both pods in the queue shared", got)
	}
}

func TestARunningPodStaysInItsQueue(t *testing.T) {
	database := filepath.Join(t.TempDir(), "history.db")
	p := pod(uuid.NewString(), "team-a", map[string]string{v1alpha1.QueueLabel: "a"})
	relabeled := p.DeepCopy()
	relabeled.Labels[v1alpha1.QueueLabel] = "shared"
	for _, seen := range [][]*corev1.Pod{{p, relabeled}, {relabeled}} { // The second server starts after the change.
		s := newServer(t, database)
		s.applyQueues()
		s.start()
		for _, version := range seen {
			s.observe(version, false)
		}
		if got := s.usage().Name; got != "a" {
			t.Errorf("got %q, want a", got)
		}
	}
}

// claimsServer has one node with two GPUs and a network card. gpuClass is the start of the GPU class's spec.
func claimsServer(t *testing.T, gpuClass string) *server {
	s := newServer(t, filepath.Join(t.TempDir(), "history.db"))
	s.apply("deviceclasses.resource.k8s.io", `{metadata: {name: gpu.nvidia.com}, spec: {`+gpuClass+`selectors: [{cel: {expression: 'device.driver == "gpu"'}}]}}`)
	s.apply("deviceclasses.resource.k8s.io", `{metadata: {name: a100}, spec: {selectors: [{cel: {expression: 'device.driver == "gpu"'}}]}}`)
	s.apply("deviceclasses.resource.k8s.io", `{metadata: {name: nic}, spec: {selectors: [{cel: {expression: 'device.driver == "nic"'}}]}}`)
	for _, driver := range []string{"gpu", "nic"} {
		s.apply("resourceslices.resource.k8s.io", strings.ReplaceAll(
			`{metadata: {name: D}, spec: {driver: D, nodeName: node, pool: {name: node, resourceSliceCount: 1}, devices: [{name: a}, {name: b}]}}`, "D", driver))
	}
	s.start()
	return s
}

func (s *server) reserveClaim(first *corev1.Pod) {
	s.apply("resourceclaims.resource.k8s.io", `
metadata: {namespace: team-a, name: devices}
spec: {devices: {requests: [{name: gpus, exactly: {deviceClassName: a100, count: 2}}, {name: nic, exactly: {deviceClassName: nic}}]}}
status:
  reservedFor: [{resource: pods, name: p, uid: "`+string(first.UID)+`"}]
  allocation: {devices: {results: [
    {request: gpus, driver: gpu, pool: node, device: a}, {request: gpus, driver: gpu, pool: node, device: b}, {request: nic, driver: nic, pool: node, device: a}]}}`)
}

// claimPod returns a pod with one CPU that uses the claim.
func claimPod(age time.Duration) *corev1.Pod {
	p := pod(uuid.NewString(), "team-a", nil)
	p.CreationTimestamp = metav1.NewTime(time.Now().Add(-age))
	p.Spec.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1")}
	p.Spec.ResourceClaims = []corev1.PodResourceClaim{{Name: "devices", ResourceClaimName: new("devices")}}
	return p
}

func (s *server) requireGPUsPerCPU(want float64) {
	s.t.Helper()
	if got := s.usage(); rounded(got.GPU/got.CPU) != want {
		s.t.Errorf("got %+v, want %v GPUs per CPU", got, want)
	}
}

func TestGPUsOfResourceClaimsAreBilled(t *testing.T) {
	for name, gpuClass := range map[string]string{"by extended resource": "extendedResourceName: nvidia.com/gpu, ", "by class name": ""} {
		t.Run(name, func(t *testing.T) {
			s, p := claimsServer(t, gpuClass), claimPod(time.Second)
			s.observe(p, false) // The watch of claims can lag behind.
			s.reserveClaim(p)
			s.requireGPUsPerCPU(2)
			s.locked(func() { s.devices.RemoveClaim("team-a", "devices") })
			s.observe(p, true)
			s.observe(p, true) // An ended pod is seen again, for example after a restart.
			s.requireGPUsPerCPU(2)
		})
	}
	t.Run("requested by the name of the class", func(t *testing.T) {
		s, p := claimsServer(t, "extendedResourceName: nvidia.com/gpu, "), claimPod(time.Hour)
		maps.Copy(p.Spec.Containers[0].Resources.Requests, corev1.ResourceList{"deviceclass.resource.kubernetes.io/gpu.nvidia.com": resource.MustParse("3")})
		s.observe(p, false)
		s.requireGPUsPerCPU(3)
	})
}

func TestAGPUShareIsBilledAsAFraction(t *testing.T) {
	result := func(device, memory string) string {
		return `{request: gpu, driver: gpu, pool: node, device: ` + device + `, shareID: s, consumedCapacity: {memory: ` + memory + `}},`
	}
	for results, want := range map[string]float64{result("a", "10Gi"): 0.25, result("a", "24Gi") + result("b", "24Gi"): 1.2} {
		s, p := claimsServer(t, "extendedResourceName: nvidia.com/gpu, "), claimPod(time.Hour)
		s.apply("resourceslices.resource.k8s.io", `
metadata: {name: gpu}
spec: {driver: gpu, nodeName: node, pool: {name: node, resourceSliceCount: 1}, devices: [
  {name: a, allowMultipleAllocations: true, capacity: {memory: {value: 40Gi}}},
  {name: b, allowMultipleAllocations: true, capacity: {memory: {value: 40Gi}}}]}`)
		s.apply("resourceclaims.resource.k8s.io", `
metadata: {namespace: team-a, name: devices}
status: {reservedFor: [{resource: pods, name: p, uid: "`+string(p.UID)+`"}], allocation: {devices: {results: [`+results+`]}}}`)
		s.observe(p, false)
		s.requireGPUsPerCPU(want)
		s.locked(func() { s.devices.RemoveClaim("team-a", "devices") })
		s.observe(p, true)
		s.observe(p, true)
		s.requireGPUsPerCPU(want)
	}
}

func TestASharedClaimIsBilledToThePodThatHeldItLongest(t *testing.T) {
	for remaining, want := range map[time.Duration]float64{time.Minute: 0, 2 * time.Hour: 2} {
		s, first, second := claimsServer(t, ""), claimPod(time.Hour), claimPod(time.Hour)
		s.reserveClaim(first)
		s.observe(first, false)
		s.observe(second, false)
		s.observe(first, true)
		s.reserveClaim(second)
		s.locked(func() {
			h := s.holding[string(second.UID)]
			if s.release(h, time.Now().Add(remaining)); h.GPU != want {
				t.Errorf("a pod that inherits the claim after 1h and runs for another %v is billed for %v GPUs, want %v", remaining, h.GPU, want)
			}
		})
	}
}

func TestAResizeDoesNotChangeEarlierUsage(t *testing.T) {
	database := filepath.Join(t.TempDir(), "history.db")
	s := newServer(t, database)
	s.start()
	vm := pod(uuid.NewString(), "team-a", nil)
	resize := func(s *server, cpu string) {
		vm.Spec.Containers[0].Resources.Requests[corev1.ResourceCPU] = resource.MustParse(cpu)
		_ = s.Update(vm)
	}
	resize(s, "4")
	resize(s, "100m")
	s.usage()
	restarted := newServer(t, database)
	restarted.start()
	resize(restarted, "200m")
	// The pod has had 4 CPUs for two hours, and the smaller sizes only while this test runs.
	if used := restarted.usage(); used.Pods != 1 || used.CPU < 8 || used.CPU > 12 {
		t.Errorf("got %+v, want one pod with 8 CPU hours", used)
	}
}

func TestNotebooksVMsAndServicesAreBilledToTheirCreator(t *testing.T) {
	for label, resource := range map[string]schema.GroupVersionResource{
		v1alpha1.NotebookLabel: v1alpha1.NotebookResource, v1alpha1.LightVMLabel: v1alpha1.LightVMResource,
		v1alpha1.MicroserviceLabel: v1alpha1.MicroserviceResource,
	} {
		s := newServer(t, filepath.Join(t.TempDir(), "history.db"))
		s.apply(resource.GroupResource().String(), `metadata: {namespace: team-a, name: box, annotations: {muster.sh/submitted-by: ann}}`)
		s.apply(resource.GroupResource().String(), `metadata: {namespace: team-b, name: box, annotations: {muster.sh/submitted-by: bob}}`)
		s.start()
		_ = s.Add(pod(uuid.NewString(), "team-a", map[string]string{label: "box"}))
		s.usage()
		query := &history.UsageQuery{By: history.ByUser, Periods: []history.Period{{Since: time.Unix(0, 0), Until: time.Now()}}}
		if used, err := s.store.Usage(t.Context(), query); err != nil || len(used) != 1 || used[0].Name != "ann" {
			t.Errorf("%s: got %+v, %v; want the user ann", resource.Resource, used, err)
		}
	}
}

func TestLentCapacityIsBilledSeparately(t *testing.T) {
	s := newServer(t, filepath.Join(t.TempDir(), "history.db"))
	s.start()
	executor := pod(uuid.NewString(), "team-a", nil) // It has run for two hours.
	executor.Spec.Containers[0].Resources.Requests = corev1.ResourceList{
		"cpu": {}, v1alpha1.ResourceLentMilliCPU: resource.MustParse("2k"), v1alpha1.ResourceLentMemory: resource.MustParse("1073741824"),
	}
	_ = s.Add(executor)
	if used := s.usage(); used.CPU+used.Memory+used.GPU != 0 || int(used.LentCPU) != 4 || int(used.LentMemory/(1<<30)) != 2 {
		t.Errorf("got %+v, want only 4 lent CPU hours and 2 lent GiB hours", used)
	}
}
