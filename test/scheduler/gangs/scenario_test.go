package gangs

import (
	"context"
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/test/testcluster"
)

// scenario is a subtest of the placement of Volcano PodGroups.
type scenario struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
	// node lists the node names in order.
	node []string
}

// runScenarios runs each scenario on a cleared cluster.
func runScenarios(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	nodes, err := c.Client().CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	// A Job whose controller has not yet counted a succeeded pod would replace that pod when Clear deletes it.
	withPods := metav1.DeleteOptions{PropagationPolicy: new(metav1.DeletePropagationBackground)}
	if err := c.Client().BatchV1().Jobs(testcluster.Namespace).DeleteCollection(ctx, withPods, metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
	all := scenario{Cluster: c, ctx: ctx}
	for _, n := range nodes.Items {
		all.node = append(all.node, n.Name)
	}
	for _, of := range []struct {
		name string
		play func(*scenario)
	}{
		// The first scenario also waits until the scheduler has read the network topology.
		{"a gang that fits in no network domain waits until a higher tier is allowed", tooWide},
		{"a gang is placed in one network domain", inOnePart},
		{"a gang that prefers one domain is placed anywhere if none fits", preferred},
		{"each subgroup is placed in its own network domain", subGroups},
		{"a subgroup that fits in no network domain waits", largeSubGroup},
		{"placement follows the strategy", strategies},
		{"members with exclusive CPUs are placed in a zone that has enough", zones},
	} {
		t.Run(of.name, func(t *testing.T) {
			s := all
			s.T = t
			s.must(s.Clear(ctx))
			of.play(&s)
		})
	}
	if err := c.Clear(ctx); err != nil {
		t.Fatal(err)
	}
}

func (s *scenario) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// start creates a gang, waits until it is placed, and returns its number of members by node index.
func (s *scenario) start(g testcluster.PodGroup) map[int]int {
	s.Helper()
	s.must(s.CreatePodGroups(s.ctx, g))
	return s.placed(g)
}

func (s *scenario) placed(g testcluster.PodGroup) map[int]int {
	s.Helper()
	placed, err := s.AwaitPlaced(s.ctx, g.Name, g.Members)
	s.must(err)
	on := map[int]int{}
	for i, name := range s.node {
		if n := placed[name]; n > 0 {
			on[i] = n
		}
	}
	return on
}

func (s *scenario) require(on, want map[int]int) {
	s.Helper()
	if !maps.Equal(on, want) {
		s.Errorf("members by node: %v, want %v", on, want)
	}
}

// awaitReason waits until a gang reports why it waits.
func (s *scenario) awaitReason(g testcluster.PodGroup, why ...string) {
	s.Helper()
	s.must(s.Await(s.ctx, testcluster.PodGroups, g.Name, "it reports why it waits", testcluster.HasConditionMessage(why...)))
}

// occupy uses three of the five CPUs on each of the given nodes.
func (s *scenario) occupy(nodes ...int) {
	s.Helper()
	for _, i := range nodes {
		s.start(testcluster.PodGroup{Name: "on-" + s.node[i], Members: 1, CPUs: 3, Change: s.onto(i)})
	}
}

// onto pins a pod to a node.
func (s *scenario) onto(i int) func(*corev1.Pod) {
	return func(p *corev1.Pod) { p.Spec.NodeSelector = map[string]string{corev1.LabelHostname: s.node[i]} }
}

func (s *scenario) patchStatus(i int, patch string) {
	s.Helper()
	_, err := s.Client().CoreV1().Nodes().Patch(s.ctx, s.node[i], types.MergePatchType, []byte(patch), metav1.PatchOptions{}, "status")
	s.must(err)
}
