package usage

import (
	"cmp"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
)

// These queues exist without a Queue object.
const (
	defaultQueue = "default"
	rootQueue    = "root"
)

// queueRules decides which queue is charged. It mirrors Tree.Charged in scheduler/queue, and a test compares the two.
type queueRules struct {
	// bound is the scheduler's setting queues.bindNamespaces.
	bound  bool
	queues map[string]queueAccess
	// homes holds the queue that each namespace names.
	homes map[string]string
}

// queueAccess is the part of a Queue that decides which namespaces may use it.
type queueAccess struct {
	parent     string
	namespaces []string
	// listed is true if the Queue has a list of namespaces, even an empty one.
	listed    bool
	hasBudget bool
}

func accessOf(queue *unstructured.Unstructured) queueAccess {
	var access queueAccess
	access.parent, _, _ = unstructured.NestedString(queue.Object, "spec", "parent")
	list, listed := queue.GetAnnotations()[v1alpha1.QueueNamespacesAnnotation]
	access.listed, access.hasBudget = listed, queue.GetAnnotations()[v1alpha1.QueueBudgetAnnotation] != ""
	for name := range strings.SplitSeq(list, ",") {
		if name = strings.TrimSpace(name); name != "" {
			access.namespaces = append(access.namespaces, name)
		}
	}
	return access
}

// queueNamed returns the queue that an object names by Muster's label or Volcano's annotation.
func queueNamed(o metav1.Object) string {
	return cmp.Or(o.GetLabels()[v1alpha1.QueueLabel], o.GetAnnotations()[volcano.QueueNameAnnotationKey])
}

// charged returns the named queue if it exists and the namespace may use it. Otherwise it returns the namespace's own
// queue, or the default queue.
func (r *queueRules) charged(named, namespace string) string {
	name, home := r.resolve(named), r.resolve(r.homes[namespace])
	if r.exists(name) && name != rootQueue && r.admits(name, namespace, home) {
		return name
	}
	return cmp.Or(home, defaultQueue)
}

// binds reports whether standalone pods that specify no queue are charged to the queue of their namespace.
func (r *queueRules) binds(namespace string) bool { return r.bound && r.homes[namespace] != "" }

func (r *queueRules) exists(name string) bool {
	_, declared := r.queues[name]
	return declared || name == defaultQueue
}

// resolve maps a YuniKorn path such as root.research.nlp to its last part.
func (r *queueRules) resolve(name string) string {
	if last := name[strings.LastIndexByte(name, '.')+1:]; strings.HasPrefix(name, rootQueue+".") && !r.exists(name) && r.exists(last) {
		return last
	}
	return name
}

// admits reports whether a namespace may use a queue. The decision comes from the queue's list of namespaces or, if the
// queue has no list, from the nearest ancestor that has a list.
func (r *queueRules) admits(name, namespace, home string) bool {
	path := r.path(name)
	for _, at := range path {
		if access := r.queues[at]; len(access.namespaces) > 0 || r.bound && access.listed {
			return slices.Contains(access.namespaces, namespace)
		}
	}
	return !r.bound || home == "" || slices.Contains(path, home)
}

// path returns a queue and its ancestors. A queue whose parents form a cycle is directly below the root.
func (r *queueRules) path(name string) []string {
	path := []string{name}
	for {
		parent := r.queues[path[len(path)-1]].parent
		if _, declared := r.queues[parent]; !declared || parent == rootQueue {
			return append(path, rootQueue)
		}
		if slices.Contains(path, parent) {
			return []string{name, rootQueue}
		}
		path = append(path, parent)
	}
}
