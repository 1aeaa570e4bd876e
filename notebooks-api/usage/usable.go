package usage

import (
	"cmp"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"
)

// UsableQueues returns the sorted names of the open leaf queues that the scheduler lets a namespace use, and the queue
// that is charged if a workload names none. queues holds all Queue objects, and bindNamespaces is the scheduler's
// setting queues.bindNamespaces.
func UsableQueues(queues []unstructured.Unstructured, namespace metav1.Object, bindNamespaces bool) (usable []string, fallback string) {
	rules, closed := queueRules{bound: bindNamespaces, queues: map[string]queueAccess{}}, map[string]bool{}
	for i := range queues {
		name := queues[i].GetName()
		state, _, _ := unstructured.NestedString(queues[i].Object, "status", "state")
		rules.queues[name] = accessOf(&queues[i])
		closed[name] = state == string(volcano.QueueStateClosed) || state == string(volcano.QueueStateClosing)
	}
	leaves := map[string]bool{defaultQueue: true}
	for name := range rules.queues {
		leaves[name] = true
	}
	for name := range rules.queues {
		delete(leaves, rules.path(name)[1])
	}
	home := rules.resolve(queueNamed(namespace))
	usable = slices.DeleteFunc(slices.Sorted(maps.Keys(leaves)), func(name string) bool {
		isClosed := slices.ContainsFunc(rules.path(name), func(at string) bool { return closed[at] })
		return isClosed || name != home && !rules.admits(name, namespace.GetName(), home)
	})
	return usable, cmp.Or(home, defaultQueue)
}
