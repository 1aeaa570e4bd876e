package source

import (
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	dynamicfake "k8s.io/client-go/dynamic/fake"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"
)

const ptGang = "podgroup/team/pt"

var ptJob = metav1.OwnerReference{APIVersion: "kubeflow.org/v1", Kind: "PyTorchJob", Name: "pt", UID: "uid-job", Controller: new(true)}

// ofPyTorchJob returns the PodGroup that training-operator creates. The operator waits for its phase before it creates
// pods.
func ofPyTorchJob() *volcano.PodGroup {
	pg := newPodGroup("pt", volcano.PodGroupSpec{MinMember: 4, Queue: "default"})
	pg.OwnerReferences = []metav1.OwnerReference{ptJob}
	return pg
}

func TestAPodGroupWhoseOwnerNamesUsIsOursBeforeItHasPods(t *testing.T) {
	s := newScenario(t)
	s.expect("synced")
	s.setVolcano(ofPyTorchJob())
	s.expect("ask PyTorchJob pt for the schedulers of " + ptGang)
	s.setVolcano(ofPyTorchJob())
	s.expect() // the owner is read only once
	s.schedulersNamed(ptGang, []string{"other", testScheduler})
	s.expect("gang podgroup/team/pt; min 4")
	s.setPod(newPod("pt-master-0", inGroup("pt")))
	s.expect("gang podgroup/team/pt; default 0..-1; min 4", "pt-master-0 is default of podgroup/team/pt")
}

func TestUnhandledPodGroupIsReported(t *testing.T) {
	inqueue := ofPyTorchJob()
	inqueue.Status.Phase = volcano.PodGroupInqueue
	for name, c := range map[string]struct {
		names     []string
		meanwhile func(*scenario)
		want      string
	}{
		"its owner names no scheduler":     {nil, func(*scenario) {}, "no pod names this PodGroup"},
		"its owner names another":          {[]string{"volcano"}, func(*scenario) {}, "scheduler volcano"},
		"another scheduler has taken it":   {[]string{"volcano"}, func(s *scenario) { s.setVolcano(inqueue) }, ""},
		"a pod of ours has come meanwhile": {nil, func(s *scenario) { s.setPod(newPod("p", inGroup("pt"))) }, ""},
		"it is gone":                       {nil, func(s *scenario) { s.removeGroup(ptGang) }, ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScenario(t)
			s.setVolcano(ofPyTorchJob())
			s.take()
			s.schedulersNamed(ptGang, c.names)
			s.expect("wake podgroup/team/pt at 10s")
			s.after(phaseTimeout - time.Second).woken(ptGang)
			s.expect()
			c.meanwhile(s)
			s.take()
			s.after(time.Second).woken(ptGang)
			_, tasks := s.take()
			if c.want == "" {
				if len(tasks) > 0 {
					t.Fatalf("asked for %v", tasks)
				}
				return
			}
			report, is := tasks[0].(leftAlone)
			if !is || report.about.Name != "pt" || !strings.Contains(report.note, c.want) {
				t.Errorf("got %+v, want %q", tasks, c.want)
			}
		})
	}
}

func TestTheSchedulersThatAnOwnerNamesAreFound(t *testing.T) {
	template := func(scheduler string) any {
		return map[string]any{"template": map[string]any{"spec": map[string]any{"schedulerName": scheduler}}}
	}
	job := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": ptJob.APIVersion, "kind": ptJob.Kind, "metadata": map[string]any{"namespace": "team", "name": "pt", "uid": "uid-job"},
		"spec": map[string]any{"pytorchReplicaSpecs": map[string]any{"Master": template("muster"), "Worker": template("muster"), "Other": template("")}},
	}}
	s := &Source{cfg: Config{Dynamic: dynamicfake.NewSimpleDynamicClient(runtime.NewScheme(), job)}}
	earlier, unknown := ptJob, ptJob
	earlier.UID, unknown.Kind = "uid-earlier", "Secret"
	for owner, want := range map[*metav1.OwnerReference][]string{&ptJob: {"muster"}, &earlier: nil, &unknown: nil} {
		if got := s.schedulersOf(t.Context(), askSchedulers{ptGang, "team", *owner}); !slices.Equal(got, want) {
			t.Errorf("%+v names %v, want %v", owner, got, want)
		}
	}
}
