package source

import (
	"context"
	"fmt"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes/fake"
	fwk "k8s.io/kube-scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/apis/config"
	"k8s.io/kubernetes/pkg/scheduler/backend/cache"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/feature"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/interpodaffinity"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/podtopologyspread"
	frameworkruntime "k8s.io/kubernetes/pkg/scheduler/framework/runtime"
	"k8s.io/kubernetes/pkg/scheduler/metrics"
	"pgregory.net/rapid"

	"muster.sh/muster/scheduler/affinity"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/planner"
)

// neighborhood is a cluster in which pods have affinity, anti-affinity and topology spread.
type neighborhood struct {
	t     *rapid.T
	nodes []*v1.Node
	pods  []*v1.Pod
}

func (c *neighborhood) pick(label string, from ...string) string {
	return rapid.SampledFrom(from).Draw(c.t, label)
}

func (c *neighborhood) chance(label string) bool { return rapid.IntRange(0, 2).Draw(c.t, label) == 2 }

func (c *neighborhood) term() v1.PodAffinityTerm {
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{"app": c.pick("selects", "a", "b")}}
	return v1.PodAffinityTerm{LabelSelector: selector, TopologyKey: c.pick("key", "host", "zone")}
}

func (c *neighborhood) pod() *v1.Pod {
	p := &v1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "x", Labels: map[string]string{"app": c.pick("app", "a", "b", "c")}}}
	if p.Spec.Affinity = (&v1.Affinity{}); c.chance("repels") {
		p.Spec.Affinity.PodAntiAffinity = &v1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []v1.PodAffinityTerm{c.term()}}
	}
	return p
}

func (c *neighborhood) waitingPod() *v1.Pod {
	p := c.pod()
	if c.chance("attracts") {
		p.Spec.Affinity.PodAffinity = &v1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []v1.PodAffinityTerm{c.term()}}
	}
	if c.chance("selects nodes") {
		p.Spec.NodeSelector = map[string]string{"pool": "a"}
	}
	for range rapid.IntRange(0, 2).Draw(c.t, "spreads") {
		term := c.term()
		p.Spec.TopologySpreadConstraints = append(p.Spec.TopologySpreadConstraints, v1.TopologySpreadConstraint{
			LabelSelector: term.LabelSelector, TopologyKey: term.TopologyKey, WhenUnsatisfiable: v1.DoNotSchedule,
			MaxSkew: rapid.Int32Range(1, 2).Draw(c.t, "skew"), MinDomains: new(rapid.Int32Range(1, 3).Draw(c.t, "domains")),
			NodeAffinityPolicy: new(v1.NodeInclusionPolicy(c.pick("affinity", "Honor", "Ignore"))),
			NodeTaintsPolicy:   new(v1.NodeInclusionPolicy(c.pick("taints", "Honor", "Ignore"))),
		})
	}
	return p
}

func drawNeighborhood(t *rapid.T) *neighborhood {
	c := &neighborhood{t: t}
	for i := range rapid.IntRange(1, 5).Draw(t, "nodes") {
		name := fmt.Sprint("n", i)
		n := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"host": name, "pool": c.pick("pool", "a", "b")}}}
		if zone := c.pick("zone", "1", "2", ""); zone != "" {
			n.Labels["zone"] = zone
		}
		if c.chance("tainted") {
			n.Spec.Taints = []v1.Taint{{Key: "k", Effect: v1.TaintEffectNoSchedule}}
		}
		n.Status.Allocatable = v1.ResourceList{v1.ResourcePods: *apiresource.NewQuantity(rapid.Int64Range(0, 3).Draw(t, "room"), "")}
		n.Status.Conditions = []v1.NodeCondition{{Type: v1.NodeReady, Status: v1.ConditionTrue}}
		c.nodes = append(c.nodes, n)
		for range rapid.IntRange(0, 2).Draw(t, "pods") {
			p := c.pod()
			if p.Namespace = c.pick("namespace", "x", "x", "y"); c.chance("terminating") {
				p.DeletionTimestamp = &metav1.Time{}
			}
			c.add(p, name)
		}
	}
	return c
}

func (c *neighborhood) add(p *v1.Pod, node string) {
	p = p.DeepCopy()
	p.Name, p.Spec.NodeName = fmt.Sprint("p", len(c.pods)), node
	c.pods = append(c.pods, p)
}

// accepts runs kube-scheduler's plugins.
func (c *neighborhood) accepts(ctx context.Context, p *v1.Pod, node string) bool {
	snapshot := cache.NewSnapshot(c.pods, c.nodes)
	handle, err := frameworkruntime.NewFramework(ctx, nil, nil, frameworkruntime.WithSnapshotSharedLister(snapshot),
		frameworkruntime.WithInformerFactory(informers.NewSharedInformerFactory(fake.NewSimpleClientset(), 0)))
	if err != nil {
		c.t.Fatal(err)
	}
	features := feature.Features{EnableNodeInclusionPolicyInPodTopologySpread: true}
	near, err1 := interpodaffinity.New(ctx, &config.InterPodAffinityArgs{}, handle, features)
	spread, err2 := podtopologyspread.New(ctx, &config.PodTopologySpreadArgs{DefaultingType: config.ListDefaulting}, handle, features)
	if err1 != nil || err2 != nil {
		c.t.Fatal(err1, err2)
	}
	all, _ := snapshot.List()
	info, _ := snapshot.Get(node)
	return !slices.ContainsFunc([]fwk.Plugin{near, spread}, func(plugin fwk.Plugin) bool {
		state := framework.NewCycleState()
		_, status := plugin.(fwk.PreFilterPlugin).PreFilter(ctx, state, p, all)
		return !status.IsSkip() && (!status.IsSuccess() || !plugin.(fwk.FilterPlugin).Filter(ctx, state, p, info).IsSuccess())
	})
}

// request returns the free capacity, which the existing pods do not use, and the request for copies of a pod.
func (c *neighborhood) request(p *v1.Pod, count int) (v cluster.View, r planner.Request) {
	for _, n := range c.nodes {
		converted := node(n)
		v.Rows = append(v.Rows, cluster.NewRow(&converted, converted.Allocatable))
	}
	index := affinity.NewIndex()
	for _, other := range c.pods {
		index.Set(gang.PodID(other.Name), affinity.Pod{
			Namespace: other.Namespace, Node: other.Spec.NodeName, Labels: other.Labels, Repels: ShapeOf(other).Repels,
			Terminating: other.DeletionTimestamp != nil,
		})
	}
	r.Wants = []planner.Want{{Shape: ShapeOf(p), Count: count, Pods: gang.Labeled{Namespace: p.Namespace, Labels: []map[string]string{p.Labels}}}}
	r.Strategy = rapid.SampledFrom([]planner.Strategy{planner.Pack{}, planner.Spread{}}).Draw(c.t, "strategy")
	index.AddRules(&r, v)
	return v, r
}

// kube-scheduler accepts the pods of a plan in their order. The planner fails only if kube-scheduler has no node for another pod.
func TestRulesAgreeWithKubeScheduler(t *testing.T) {
	metrics.Register()
	rapid.Check(t, func(rt *rapid.T) {
		c := drawNeighborhood(rt)
		p := c.waitingPod()
		v, r := c.request(p, rapid.IntRange(1, 6).Draw(rt, "count"))
		w := &r.Wants[0]
		if len(w.Shape.Attracts) > 0 && !r.Near.Required && !slices.ContainsFunc(w.Obeys, func(r *planner.Rule) bool { return r.Kind == planner.Beside }) {
			return // The pods need a pod that does not exist.
		}
		left, on := w.Count, map[string]int{}
		for _, s := range planner.Fill(v, r) {
			for range s.Count {
				if !c.accepts(t.Context(), p, s.Node) {
					rt.Fatalf("kube-scheduler rejects %s after %v", s.Node, on)
				}
				c.add(p, s.Node)
				left, on[s.Node] = left-1, on[s.Node]+1
			}
		}
		for _, row := range v.Rows {
			name := row.Node.Name
			if left > 0 && (len(on) > 0 || !r.Near.Required) && row.Times(&w.Shape, 9) > on[name] && c.accepts(t.Context(), p, name) {
				rt.Fatalf("kube-scheduler accepts another pod on %s after %v", name, on)
			}
		}
	})
}
