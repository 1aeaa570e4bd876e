package plugin

import (
	"context"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/defaultbinder"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/queuesort"
	frameworkruntime "k8s.io/kubernetes/pkg/scheduler/framework/runtime"
	"k8s.io/kubernetes/pkg/scheduler/profile"

	"muster.sh/muster/scheduler/core"
)

// volumes is a PreBind plugin that records each pod that has a volume.
type volumes struct{ taken []string }

func (*volumes) Name() string { return "Volumes" }

func (*volumes) PreBindPreFlight(_ context.Context, _ fwk.CycleState, pod *v1.Pod, _ string) (*fwk.PreBindPreFlightResult, *fwk.Status) {
	if len(pod.Spec.Volumes) == 0 {
		return nil, fwk.NewStatus(fwk.Skip)
	}
	return nil, nil
}

func (v *volumes) PreBind(_ context.Context, _ fwk.CycleState, pod *v1.Pod, _ string) *fwk.Status {
	v.taken = append(v.taken, pod.Name)
	return nil
}

// PostFilter fails unless the plugin's own PreFilter has run.
func (*volumes) PostFilter(context.Context, fwk.CycleState, *v1.Pod, fwk.NodeToStatusReader) (*fwk.PostFilterResult, *fwk.Status) {
	return nil, fwk.AsStatus(fwk.ErrNotFound)
}

func claiming(p *v1.Pod, name string) *v1.Pod {
	p.Spec.Volumes = []v1.Volume{{VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: name}}}}
	return p
}

// guardedBy returns a guarded profile with the given PreBind plugin, in a cluster with the given pods.
func guardedBy(t *testing.T, g *gate, prebinds *volumes, pods ...*v1.Pod) framework.Framework {
	t.Helper()
	client := fake.NewClientset()
	factory := informers.NewSharedInformerFactory(client, 0)
	named := func(name string) config.PluginSet { return config.PluginSet{Enabled: []config.Plugin{{Name: name}}} }
	made := func(context.Context, runtime.Object, fwk.Handle) (fwk.Plugin, error) { return prebinds, nil }
	f, err := frameworkruntime.NewFramework(t.Context(), frameworkruntime.Registry{
		queuesort.Name: queuesort.New, defaultbinder.Name: defaultbinder.New, prebinds.Name(): made,
	}, &config.KubeSchedulerProfile{SchedulerName: "muster", Plugins: &config.Plugins{
		QueueSort: named(queuesort.Name), Bind: named(defaultbinder.Name), PreBind: named(prebinds.Name()), PostFilter: named(prebinds.Name()),
	}}, frameworkruntime.WithClientSet(client), frameworkruntime.WithInformerFactory(factory))
	if err != nil {
		t.Fatal(err)
	}
	profiles := profile.Map{"muster": f, "default-scheduler": f}
	if err := Guard(profiles, g.Latch, &core.Board{}); err != nil {
		t.Fatal(err)
	}
	for _, p := range pods {
		if err := factory.Core().V1().Pods().Informer().GetIndexer().Add(p); err != nil {
			t.Fatal(err)
		}
	}
	return profiles["muster"]
}

// preBind runs the PreBind plugins for a pod, which is a member if place is not nil.
func preBind(ctx context.Context, f framework.Framework, pod *v1.Pod, place *core.Placement) <-chan *fwk.Status {
	state := framework.NewCycleState()
	state.Write(cycleKey, &cycle{place: place})
	status := make(chan *fwk.Status, 1)
	go func() { status <- f.RunPreBindPlugins(ctx, state, pod, "n") }()
	return status
}

var placed = core.Placement{Gang: "g", Epoch: 1}

func TestVolumesOfAMemberAreBoundOnceAllHaveNodes(t *testing.T) {
	g, v := newGate(), &volumes{}
	f := guardedBy(t, g, v)
	g.places.set("a", 1)
	a := preBind(t.Context(), f, claiming(podOn("", "a", "1", "1Gi"), "own"), &placed)
	if e := <-g.arrivals; e != (core.AtPreBind{ID: "a", Epoch: 1}) || len(v.taken) != 0 {
		t.Fatalf("%v, taken: %v", e, v.taken)
	}
	g.OpenPreBind("g", 1)
	if status := <-a; !status.IsSuccess() || len(v.taken) != 1 {
		t.Errorf("%v, taken: %v", status, v.taken)
	}
}

func TestNoVolumeIsBoundForAGangThatIsTurnedBack(t *testing.T) {
	g, v := newGate(), &volumes{}
	f := guardedBy(t, g, v)
	g.places.set("a", 1)
	a := preBind(t.Context(), f, claiming(podOn("", "a", "1", "1Gi"), "own"), &placed)
	<-g.arrivals
	g.places.drop("a")
	g.Shut("g", 1, "why")
	if status := <-a; !status.IsRejected() || !turned(status.AsError()) || len(v.taken) != 0 {
		t.Errorf("%v, taken: %v", status, v.taken)
	}
}

func TestPostFilterIsSkippedAfterPreFilterRefusal(t *testing.T) {
	m := member(podOn("", "m", "1", "1Gi"))
	f := guardedBy(t, newGate(), &volumes{})
	r := newRig(t, []*v1.Node{node("n", "9", "9Gi", "")})
	for _, refused := range []bool{true, false} {
		if !refused {
			r.board.places["m"] = core.Placement{Gang: "g", Node: "n", Epoch: 1}
		}
		state, _, _ := r.begin(t, m)
		if _, status := f.RunPostFilterPlugins(t.Context(), state, m, framework.NewDefaultNodeToStatus()); status.IsRejected() != refused {
			t.Errorf("refused: %v, yet %v", refused, status)
		}
	}
}

// A pod that has nothing to bind, or no gang to wait for, is not reported to the loop.
func TestPodsThatDoNotWaitForNodes(t *testing.T) {
	with := func(claim string) *v1.Pod { return claiming(podOn("", "a", "1", "1Gi"), claim) }
	for name, tc := range map[string]struct {
		pod   *v1.Pod
		place *core.Placement
		open  core.Epoch
	}{
		"a member without volumes":                  {podOn("", "a", "1", "1Gi"), &placed, 0},
		"a pod of no gang":                          {with("own"), nil, 0},
		"a member that comes when its gang runs":    {with("own"), &placed, 1},
		"a member whose claim others wait for, too": {with("shared"), &placed, 0},
	} {
		t.Run(name, func(t *testing.T) {
			g, v := newGate(), &volumes{}
			mate := claiming(podOn("", "b", "1", "1Gi"), "shared")
			f := guardedBy(t, g, v, tc.pod, mate)
			g.places.set("a", 1)
			g.places.set("b", 1)
			if tc.open > 0 {
				g.Open("g", tc.open)
			}
			select {
			case status := <-preBind(t.Context(), f, tc.pod, tc.place):
				if !status.IsSuccess() || len(g.arrivals) > 0 || len(v.taken) != len(tc.pod.Spec.Volumes) {
					t.Errorf("%v, taken: %v, announced: %d", status, v.taken, len(g.arrivals))
				}
			case <-time.After(10 * time.Second):
				t.Error("it waits")
			}
		})
	}
}

// A bound claim does not block other members from getting nodes.
func TestMemberThatSharesBoundClaimWaits(t *testing.T) {
	g, v := newGate(), &volumes{}
	a := claiming(podOn("", "a", "1", "1Gi"), "shared")
	f := guardedBy(t, g, v, a, claiming(podOn("", "b", "1", "1Gi"), "shared"))
	bound := &v1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "ns", Name: "shared"}, Spec: v1.PersistentVolumeClaimSpec{VolumeName: "v"}}
	if err := f.SharedInformerFactory().Core().V1().PersistentVolumeClaims().Informer().GetIndexer().Add(bound); err != nil {
		t.Fatal(err)
	}
	g.places.set("a", 1)
	g.places.set("b", 1)
	status := preBind(t.Context(), f, a, &placed)
	<-g.arrivals
	g.OpenPreBind("g", 1)
	if s := <-status; !s.IsSuccess() {
		t.Error(s)
	}
}
