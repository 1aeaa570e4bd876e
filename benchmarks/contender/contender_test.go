package contender

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	"k8s.io/kubernetes/pkg/scheduler/apis/config/scheme"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

var folders = Folders{Volcano: "/volcano", YuniKorn: "/yunikorn", KAI: "/kai"}

// sizeAt maps each scheduler to the path of the field that holds a gang's minimum size.
var sizeAt = map[string][]string{
	"muster":              {"spec", "minMember"},
	"volcano":             {"spec", "minMember"},
	"kai":                 {"spec", "minMember"},
	"coscheduling":        {"spec", "minMember"},
	"kube-scheduler-gang": {"spec", "schedulingPolicy", "gang", "minCount"},
}

func TestAGangIsDeclaredWithItsNameAndSize(t *testing.T) {
	for _, c := range All(folders) {
		if c.Declare == nil {
			continue
		}
		object := c.Declare(Gang{Namespace: "n", Name: "g", Size: 7})
		size, found, err := unstructured.NestedInt64(object.Object, sizeAt[c.Name]...)
		if err != nil || !found || size != 7 {
			t.Errorf("%s: at %v is %d, %t, %v", c.Name, sizeAt[c.Name], size, found, err)
		}
		if object.GetNamespace() != "n" || object.GetName() != "g" {
			t.Errorf("%s: it is called %s/%s", c.Name, object.GetNamespace(), object.GetName())
		}
		if got := object.GroupVersionKind().GroupVersion(); got != c.Groups.GroupVersion() {
			t.Errorf("%s: it is of %s, but is sent to %s", c.Name, got, c.Groups.GroupVersion())
		}
	}
}

func TestAMemberNamesItsGang(t *testing.T) {
	for _, c := range All(folders) {
		if c.PlainOnly || c.Blind {
			continue
		}
		pod := &corev1.Pod{}
		pod.Labels = map[string]string{}
		c.Join(pod, Gang{Namespace: "n", Name: "g", Size: 7})
		named := pod.Spec.SchedulingGroup != nil && *pod.Spec.SchedulingGroup.PodGroupName == "g"
		sized := c.Declare != nil
		for _, values := range []map[string]string{pod.Labels, pod.Annotations} {
			for _, value := range values {
				named = named || value == "g"
				sized = sized || strings.Contains(value, "7")
			}
		}
		if !named || !sized {
			t.Errorf("%s: the gang is named: %t; its size is known: %t", c.Name, named, sized)
		}
	}
}

func TestAContenderIsFoundByItsName(t *testing.T) {
	for _, c := range All(Folders{}) {
		if found, err := Find(c.Name, Folders{}); c.Lacks == "" && (err != nil || found.Name != c.Name) {
			t.Errorf("%s: found %s, %v", c.Name, found.Name, err)
		}
	}
	if _, err := Find("no-such", folders); err == nil {
		t.Error("an unknown contender was found")
	}
	for _, name := range []string{"volcano", "yunikorn", "kai"} {
		if _, err := Find(name, Folders{}); err == nil || !strings.Contains(err.Error(), "--"+name+"-dir") {
			t.Errorf("%s without binaries: %v", name, err)
		}
		if found, err := Find(name, folders); found.Name != name || err == nil || !strings.Contains(err.Error(), "--"+name+"-dir must be") {
			t.Errorf("%s with a wrong directory: %v", name, err)
		}
	}
}

func TestTenantsHaveQueuesOfTheirNamesAndParts(t *testing.T) {
	for _, c := range All(folders) {
		if c.Tenants == nil {
			continue
		}
		part := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("7"), corev1.ResourceMemory: resource.MustParse("9Gi")}
		named := map[string]string{}
		for _, u := range c.Tenants(part, []string{"day", "night"}) {
			text, err := u.MarshalJSON()
			if err != nil {
				t.Fatal(err)
			}
			named[u.GetName()] += string(text)
		}
		cpu, memory := "7", "9Gi"
		if c.Name == "kai" {
			cpu, memory = `"quota":7000}`, `"quota":9664}` // millicores and megabytes
		}
		for _, name := range []string{"day", "night"} {
			if text := named[name]; !strings.Contains(text, cpu) || !strings.Contains(text, memory) {
				t.Errorf("%s: %s has %s", c.Name, name, text)
			}
		}
		group, pod := &unstructured.Unstructured{}, c.NewPod(Gang{Name: "g"}, 0)
		g := Gang{Namespace: "n", Name: "g", Size: 2, Queue: "night"}
		if c.Declare != nil {
			group = c.Declare(g)
		}
		c.Join(pod, g)
		queue, _, _ := unstructured.NestedString(group.Object, "spec", "queue")
		if queue != "night" && !slices.Contains(slices.Collect(maps.Values(pod.Labels)), "night") {
			t.Errorf("%s: neither its group nor its pods name its queue", c.Name)
		}
	}
}

func TestPodsAskForGPUsWhereTheirGangDoes(t *testing.T) {
	for _, c := range All(folders) {
		if c.PlainOnly {
			continue
		}
		for gpus, want := range map[int]bool{0: false, 8: true} {
			g := Gang{Namespace: "n", Name: "g", Size: 2, GPUs: gpus}
			pod := c.NewPod(g, 0)
			c.Join(pod, g)
			n, asks := pod.Spec.Containers[0].Resources.Requests[scenario.GPU]
			if asks != want || n.Value() != int64(gpus) {
				t.Errorf("%s: a pod of a gang with %d GPUs each asks for %s", c.Name, gpus, n.String())
			}
			if mentionsGPU := strings.Contains(fmt.Sprint(pod.Annotations), scenario.GPU); mentionsGPU != (want && c.Name == "yunikorn") {
				t.Errorf("%s: with %d GPUs per pod, annotations mention GPUs: %t", c.Name, gpus, mentionsGPU)
			}
		}
	}
}

func TestRuntimesAreDeclaredOnlyToSchedulersThatUseThem(t *testing.T) {
	silent := scenario.Scenario{Name: "trace/e13805", Mode: scenario.Trace}
	declared := scenario.Scenario{Name: "trace-declared/e13805", Mode: scenario.Trace, Declared: true}
	for _, c := range All(folders) {
		gangs := !c.PlainOnly && !c.Blind
		if does(c, silent) != gangs || does(c, declared) != (gangs && c.Runtimes) || c.Runtimes != (c.Name == "muster") {
			t.Errorf("%s: it does a trace: %t; with runtimes: %t", c.Name, does(c, silent), does(c, declared))
		}
		if c.Declare == nil {
			continue
		}
		annotation := c.Declare(Gang{Namespace: "n", Name: "g", Size: 2, Runtime: 2500 * time.Millisecond}).GetAnnotations()[v1alpha1.RuntimeAnnotation]
		if (annotation == "2.5s") != c.Runtimes || (annotation == "") == c.Runtimes {
			t.Errorf("%s: declared runtime is %q", c.Name, annotation)
		}
		if annotations := c.Declare(Gang{Namespace: "n", Name: "g", Size: 2}).GetAnnotations(); len(annotations) > 0 {
			t.Errorf("%s: a gang without a runtime has the annotations %v", c.Name, annotations)
		}
	}
}

func TestKueueHasAllGPUsOfTheCluster(t *testing.T) {
	for shape, want := range map[string]string{
		"cpu=16,memory=64Gi":                  "nvidia.com/gpu, nominalQuota: 0}",
		"cpu=16,memory=64Gi,nvidia.com/gpu=8": "nvidia.com/gpu, nominalQuota: 88}",
	} {
		parsed, err := localcluster.ParseShape(shape)
		if err != nil {
			t.Fatal(err)
		}
		objects := kueueQueue(&localcluster.Spec{SimNodes: 11, SimNodeShape: parsed})
		if !strings.Contains(objects, want) || !strings.Contains(objects, "coveredResources: [cpu, memory, nvidia.com/gpu]") {
			t.Errorf("on nodes of %s there is no %q in\n%s", shape, want, objects)
		}
	}
}

func TestKueueCRDsNeedNoConversion(t *testing.T) {
	manifest, err := kueueCRD([]byte("spec: {versions: [{name: v1beta1}, {name: v1beta2, storage: true}]}"))
	if err != nil {
		t.Fatal(err)
	}
	if text := string(manifest); strings.Contains(text, "v1beta1") || !strings.Contains(text, "v1beta2") || !strings.Contains(text, "clientConfig") {
		t.Errorf("want only v1beta2 and a conversion webhook, got\n%s", text)
	}
}

func TestVolcanoEvictsAndPacksOnlyWhereNeeded(t *testing.T) {
	for _, s := range scenario.All() {
		text := volcanoConfig(s)
		var config struct{ Actions string }
		if err := yaml.Unmarshal([]byte(text), &config); err != nil {
			t.Fatalf("%s: %v", s.Name, err)
		}
		for _, action := range []string{"preempt", "reclaim"} {
			if strings.Contains(config.Actions, action) != (s.Mode == scenario.Contention) {
				t.Errorf("%s: the actions are %q", s.Name, config.Actions)
			}
		}
		if packs := strings.Contains(text, "binpack.resources: "+scenario.GPU); packs != (s.Mode == scenario.Trace) {
			t.Errorf("%s: packs GPUs: %t", s.Name, packs)
		}
	}
}

func TestKAIRunsGangsButNotPlainPods(t *testing.T) {
	for _, s := range scenario.All() {
		want := !s.Plain && !s.Declared && s.Mode != scenario.Burst && s.Mode != scenario.Loop && len(s.Pools()) == 0
		if got := does(kaiAt("/kai"), s); got != want {
			t.Errorf("%s: got %t, want %t", s.Name, got, want)
		}
	}
}

func TestKAIGangsArePreemptibleAtAnyPriority(t *testing.T) {
	group := declareKAI(Gang{Name: "g", Size: 2, Priority: "high"})
	for field, want := range map[string]string{"preemptibility": "preemptible", "priorityClassName": "high", "queue": "default"} {
		if got, _, _ := unstructured.NestedString(group.Object, "spec", field); got != want {
			t.Errorf("spec.%s is %q, want %q", field, got, want)
		}
	}
}

func TestKubeSchedulerPacksGPUsWithAndWithoutCoscheduling(t *testing.T) {
	for _, plugins := range []string{"", coschedulingPlugins} {
		var c config.KubeSchedulerConfiguration
		if _, _, err := scheme.Codecs.UniversalDecoder().Decode([]byte(kubeSchedulerConfig+plugins+binPacking), nil, &c); err != nil {
			t.Fatal(err)
		}
		if !slices.ContainsFunc(c.Profiles[0].PluginConfig, func(p config.PluginConfig) bool {
			fit, ok := p.Args.(*config.NodeResourcesFitArgs)
			return ok && fit.ScoringStrategy.Type == config.MostAllocated && fit.ScoringStrategy.Resources[0].Name == scenario.GPU
		}) {
			t.Errorf("the profile does not pack GPUs: %+v", c.Profiles[0].PluginConfig)
		}
	}
}

func does(c Contender, s scenario.Scenario) bool { return c.Unsupported(s) == "" }
