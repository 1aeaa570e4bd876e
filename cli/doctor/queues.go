package doctor

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
)

const (
	// defaultQueue is the queue that always exists, even without a Queue object. rootQueue is the ancestor of all
	// queues.
	defaultQueue = "default"
	rootQueue    = "root"
)

// tenancy describes which namespaces use which queues.
type tenancy struct {
	queues map[string]*unstructured.Unstructured
	// defaults maps each namespace to its default queue.
	defaults map[string]string
}

// queues checks for namespaces whose queue is missing, for invalid queues, and for queues without namespaces.
func (e *examination) queues(ctx context.Context) ([]Finding, error) {
	queues, err := e.queueList()
	if apierrors.IsNotFound(err) {
		queues, err = &unstructured.UnstructuredList{}, nil // The Definitions check reports the missing CRD.
	}
	if err != nil {
		return nil, err
	}
	namespaces, err := e.Kube.CoreV1().Namespaces().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	t := tenancy{queues: map[string]*unstructured.Unstructured{}, defaults: map[string]string{}}
	for i := range queues.Items {
		t.queues[queues.Items[i].GetName()] = &queues.Items[i]
	}
	for i := range namespaces.Items {
		n := &namespaces.Items[i]
		t.defaults[n.Name] = cmp.Or(n.Labels[v1alpha1.QueueLabel], n.Annotations[volcano.QueueNameAnnotationKey])
	}
	return slices.Concat(t.missingQueues(), t.invalidQueues(), t.missingNamespaces(), t.unassignedQueues()), nil
}

// find returns the name of the queue that a reference selects. A YuniKorn reference is a path, such as root.a.b.
func (t *tenancy) find(name string) string {
	if _, exists := t.queues[name]; !exists && strings.HasPrefix(name, rootQueue+".") {
		return name[strings.LastIndexByte(name, '.')+1:]
	}
	return name
}

// missingQueues reports namespaces whose default queue does not exist.
func (t *tenancy) missingQueues() []Finding {
	without := map[string][]string{}
	for _, namespace := range slices.Sorted(maps.Keys(t.defaults)) {
		defaultName := t.find(t.defaults[namespace])
		if _, exists := t.queues[defaultName]; !exists && defaultName != "" && defaultName != defaultQueue {
			without[defaultName] = append(without[defaultName], namespace)
		}
	}
	var found []Finding
	for _, queue := range slices.Sorted(maps.Keys(without)) {
		found = append(found, Finding{
			Level: Fault,
			Problem: fmt.Sprintf("Queue %s does not exist. No gang can start in %s, which %s.",
				queue, namespacesText(without[queue]), useVerb(len(without[queue]))),
			Fix: fmt.Sprintf("Create the queue, or set the namespace label %s to another queue.", v1alpha1.QueueLabel),
		})
	}
	return found
}

func useVerb(n int) string {
	if n == 1 {
		return "uses it by default"
	}
	return "use it by default"
}

func namespacesText(names []string) string {
	if len(names) == 1 {
		return "namespace " + names[0]
	}
	return "namespaces " + list(names)
}

// invalidQueues reports queues whose Accepted condition is false, or has warnings.
func (t *tenancy) invalidQueues() []Finding {
	var found []Finding
	for _, name := range slices.Sorted(maps.Keys(t.queues)) {
		conditions, _, _ := unstructured.NestedSlice(t.queues[name].Object, "status", "conditions")
		for _, c := range conditions {
			switch condition, _ := c.(map[string]any); {
			case condition["type"] != "Accepted":
			case condition["status"] == string(metav1.ConditionFalse):
				found = append(found, Finding{
					Level: Fault, Problem: fmt.Sprintf("Nothing can start in queue %s, because it is %s", name, condition["message"]),
					Fix: "kubectl edit queue " + name,
				})
			case condition["message"] != nil && condition["message"] != "":
				problem := fmt.Sprintf("In queue %s, %s.", name, condition["message"])
				found = append(found, Finding{Level: Warning, Problem: problem, Fix: "kubectl edit queue " + name})
			}
		}
	}
	return found
}

// listedNamespaces returns the namespaces that a queue's annotation allows to use the queue.
func (t *tenancy) listedNamespaces(queue string) []string {
	object, exists := t.queues[queue]
	if !exists {
		return nil
	}
	return strings.FieldsFunc(object.GetAnnotations()[v1alpha1.QueueNamespacesAnnotation], func(r rune) bool { return r == ',' || r == ' ' })
}

// missingNamespaces reports nonexistent namespaces in a queue's list of allowed namespaces.
func (t *tenancy) missingNamespaces() []Finding {
	var found []Finding
	for _, queue := range slices.Sorted(maps.Keys(t.queues)) {
		gone := slices.DeleteFunc(t.listedNamespaces(queue), func(n string) bool { _, exists := t.defaults[n]; return exists })
		if len(gone) > 0 {
			found = append(found, Finding{
				Level: Warning, Problem: fmt.Sprintf("Queue %s lists %s, which %s.", queue, namespacesText(gone), existVerb(len(gone))),
				Fix: fmt.Sprintf("Create the missing namespaces, or correct the annotation %s.", v1alpha1.QueueNamespacesAnnotation),
			})
		}
	}
	return found
}

func existVerb(n int) string {
	if n == 1 {
		return "does not exist"
	}
	return "do not exist"
}

// unassignedQueues reports queues that every namespace may use because the queue is not assigned to specific
// namespaces. It considers only leaf queues, because workloads are charged only to leaf queues.
func (t *tenancy) unassignedQueues() []Finding {
	given := map[string]bool{defaultQueue: true, rootQueue: true}
	for _, defaultName := range t.defaults {
		given[t.find(defaultName)] = true
	}
	for _, queue := range t.queues {
		given[t.parent(queue)] = true // A parent is not a leaf.
	}
	var open []string
	for _, name := range slices.Sorted(maps.Keys(t.queues)) {
		if !given[name] && !t.isListed(name) {
			open = append(open, name)
		}
	}
	if len(open) == 0 {
		return nil
	}
	subject := "Queue " + open[0] + " has"
	if len(open) > 1 {
		subject = "Queues " + list(open) + " have"
	}
	return []Finding{{
		Level: Warning, Problem: subject + " no namespaces assigned, so jobs from any namespace can use this quota.",
		Fix: fmt.Sprintf("kubectl annotate queue %s %s=NAMESPACE,…", open[0], v1alpha1.QueueNamespacesAnnotation),
	}}
}

func (t *tenancy) parent(queue *unstructured.Unstructured) string {
	parent, _, _ := unstructured.NestedString(queue.Object, "spec", "parent")
	return parent
}

// isListed reports whether a queue or one of its ancestors has a list of allowed namespaces. An empty list denies all
// namespaces.
func (t *tenancy) isListed(queue string) bool {
	for range t.queues { // Limit the iterations in case the parents form a cycle.
		object, exists := t.queues[queue]
		if !exists {
			return false
		}
		if _, listed := object.GetAnnotations()[v1alpha1.QueueNamespacesAnnotation]; listed {
			return true
		}
		queue = t.parent(object)
	}
	return false
}
