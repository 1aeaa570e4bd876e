package source

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/kube/flavors"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

// queues describes Volcano's Queue API.
var queues = customAPI{
	resource: volcano.SchemeGroupVersion.WithResource("queues"),
	set: func(c *collector, u *unstructured.Unstructured) {
		spec, groups := queueSpec(u)
		invalid := readPolicies(u.GetAnnotations(), &spec)
		spec.Warnings = slices.Concat(invalid, c.userNotes(&spec), bookkeeping.UnknownAnnotations(u.GetAnnotations()))
		c.setNodeGroups(spec.Name, groups)
		if concernsUsers(&spec) {
			c.needSubmitters()
		}
		if spec.Budget == 0 {
			delete(c.withBudget, spec.Name)
		} else if c.withBudget[spec.Name] == nil {
			c.withBudget[spec.Name] = &budgeted{queue: globalObject(u)}
		}
		c.setQueue(spec)
		notes := slices.Concat(spec.Warnings,
			queueNotes(u.GetAnnotations(), c.bound), ignoredFields(u, queueFields), ignoredAnnotations(u.GetAnnotations()))
		c.notice(globalObject(u), u.GetResourceVersion(), notes)
	},
	gone: func(c *collector, u *unstructured.Unstructured) { c.removeQueue(u.GetName()) },
	none: func(c *collector) {
		for _, name := range ordered.Keys(c.queues) {
			c.removeQueue(name)
		}
	},
}

// setQueue handles a new or changed queue. It ignores updates that leave the spec unchanged, such as this scheduler's
// own status writes.
func (c *collector) setQueue(s queue.Spec) {
	previous, known := c.queues[s.Name]
	if s.Refused != "" && s.Notice == nil { // Running gangs keep their notice period while the queue is invalid.
		s.Notice = previous.Notice
	}
	if known && reflect.DeepEqual(previous, s) {
		return
	}
	c.queues[s.Name], c.allDoubtful = s, true
	c.countFlavors()
	c.queuesChanged()
	c.emitQueue(s.Name)
}

// emitQueue emits an event with a queue's spec. Device class names in the spec are replaced by the names of the
// resources that the devices count as.
func (c *collector) emitQueue(name string) {
	s := c.queues[name]
	for _, l := range []*queue.Limits{&s.Capability, &s.Deserved, &s.MaxExpected, &s.MaxNonPreemptible, &s.MaxPerUser} {
		*l = c.devices.canonicalLimits(*l)
	}
	s.Guarantee = c.devices.canonicalVector(s.Guarantee)
	c.emit(core.QueueSet{Queue: s})
}

func (c *collector) removeQueue(name string) {
	delete(c.queues, name)
	delete(c.withBudget, name)
	c.allDoubtful = true
	c.emit(core.QueueGone{Name: name})
	c.replaceHome(name)
	c.setNodeGroups(name, nil)
	c.countFlavors()
	c.queuesChanged()
}

// setNamespace records a namespace's default queue.
func (c *collector) setNamespace(name string, home string) {
	if c.homes[name] == home {
		return
	}
	c.keepHome(name)
	c.homes[name], c.allDoubtful = home, true
	if home == "" {
		delete(c.homes, name)
	}
	c.queuesChanged()
	c.emit(core.NamespaceSet{Name: name, Queue: home})
}

// queueNamed returns the queue that an object names with Muster's label or Volcano's annotation.
func queueNamed(o metav1.Object) string {
	return cmp.Or(o.GetLabels()[v1alpha1.QueueLabel], o.GetAnnotations()[volcano.QueueNameAnnotationKey])
}

// ReadQueue converts a Queue with its policies, for a simulation. Spec.Refused and Spec.Warnings describe its errors.
func ReadQueue(u *unstructured.Unstructured) queue.Spec {
	spec, _ := queueSpec(u)
	spec.Warnings = readPolicies(u.GetAnnotations(), &spec)
	return spec
}

// queueSpec converts a Queue. If the Queue is invalid, Spec.Refused holds the reason.
func queueSpec(u *unstructured.Unstructured) (queue.Spec, *nodeGroups) {
	s := queue.Spec{Name: u.GetName(), Created: u.GetCreationTimestamp().Time, Weight: 1}
	var q volcano.Queue
	if err := decode(u, &q); err != nil {
		s.Refused = fmt.Sprintf("the Queue can't be read: %v", err)
		return s, nil
	}
	groups, err := nodeGroupsOf(q.Spec.Affinity)
	if err = cmp.Or(readQueue(&q, &s), readNoticePeriod(q.Annotations, &s), err); err != nil {
		s.Refused = err.Error()
	}
	return s, groups
}

func readQueue(q *volcano.Queue, s *queue.Spec) error {
	s.Parent, s.Priority = q.Spec.Parent, int64(q.Spec.Priority)
	s.Backfill = q.Spec.DequeueStrategy != volcano.DequeueStrategyFIFO // CRDs before Volcano 1.14 lack the field
	s.NotReclaimable = !ptr.Deref(q.Spec.Reclaimable, true)
	s.Closed = q.Status.State == volcano.QueueStateClosed || q.Status.State == volcano.QueueStateClosing
	if q.Spec.Weight < 0 {
		return fmt.Errorf("spec.weight=%d is negative; set it to 1 or more", q.Spec.Weight)
	}
	s.Weight = max(int64(q.Spec.Weight), 1)
	list, listed := q.Annotations[v1alpha1.QueueNamespacesAnnotation]
	s.Namespaces, s.Listed = namesIn(list), listed
	if text, ok := q.Annotations[v1alpha1.QueueMaxPriorityAnnotation]; ok {
		n, err := strconv.ParseInt(text, 10, 32)
		if err != nil {
			return fmt.Errorf("the annotation %s=%.64q is not a priority; set it to a whole number", v1alpha1.QueueMaxPriorityAnnotation, text)
		}
		s.MaxPriority = &n
	}
	err := readGrants(q.Annotations, s)
	if err != nil {
		return err
	}
	if s.MaxRuntime, err = positiveTime(q.Annotations, v1alpha1.QueueMaxRuntimeAnnotation); err != nil {
		return err
	}
	if s.MaxExpected, err = amountsIn(q.Annotations, v1alpha1.QueueMaxExpectedAnnotation); err != nil {
		return err
	}
	if s.MaxNonPreemptible, err = amountsIn(q.Annotations, v1alpha1.QueueMaxNonPreemptibleAnnotation); err != nil {
		return err
	}
	guarantee, err := limits("spec.guarantee.resource", q.Spec.Guarantee.Resource)
	if err != nil {
		return err
	}
	for _, a := range guarantee {
		s.Guarantee = s.Guarantee.With(a.Name, a.Value)
	}
	if s.Deserved, err = limits("spec.deserved", q.Spec.Deserved); err != nil {
		return err
	}
	s.Capability, err = limits("spec.capability", q.Spec.Capability)
	return err
}

// namesIn parses a comma-separated list.
func namesIn(text string) []string {
	var names []string
	for name := range strings.SplitSeq(text, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// amountsIn parses resource amounts from an annotation, such as "cpu=10, memory=40Gi". It returns nil if the annotation
// is absent.
func amountsIn(annotations map[string]string, key string) (queue.Limits, error) {
	text, ok := annotations[key]
	if !ok {
		return nil, nil
	}
	return parseAmounts(key, text)
}

// parseAmounts parses the value of such an annotation.
func parseAmounts(key, text string) (queue.Limits, error) {
	list := v1.ResourceList{}
	for pair := range strings.SplitSeq(text, ",") {
		name, amount, _ := strings.Cut(strings.TrimSpace(pair), "=")
		q, err := quantity.Parse(amount)
		if _, twice := list[v1.ResourceName(name)]; err != nil || twice {
			return nil, fmt.Errorf("the annotation %s=%.64q is not a list of resources, each once; set it to one such as cpu=10, memory=40Gi",
				key, text)
		}
		list[v1.ResourceName(name)] = q
	}
	return limits("the annotation "+key, list)
}

// maxAmount is the upper bound for a resource amount. It exceeds the capacity of any cluster, but is small enough that
// sums do not overflow.
const maxAmount = 1 << 56

// limits converts a resource list of a Queue to queue.Limits. Unlike resource.Vector, queue.Limits distinguishes a zero
// amount from a missing amount.
func limits(field string, list v1.ResourceList) (queue.Limits, error) {
	amounts := map[string]int64{}
	for _, name := range ordered.Keys(list) {
		plain, flavor := resource.CutFlavor(string(name))
		q := list[name]
		value := vector(v1.ResourceList{v1.ResourceName(plain): q}).Get(plain)
		if plain == resource.GPU && q.CmpInt64(resource.MaxWhole) < 0 && value > 0 {
			value = q.MilliValue() // Unlike a request, a quota can be a fraction.
		}
		switch {
		case strings.HasPrefix(plain, "muster.sh/lent") && !resource.IsLent(string(name)):
			return nil, fmt.Errorf("%s[%s] is not a resource; use %s or %s", field, name, resource.LentCPU, resource.LentMemory)
		case !isStandard(v1.ResourceName(plain)) && !counted(v1.ResourceName(plain)), value == 0 && !q.IsZero():
			return nil, fmt.Errorf("%s[%s] is not a resource of nodes; fix its name, or remove it", field, name)
		case plain != string(name) && !flavors.IsName(flavor):
			return nil, fmt.Errorf("%s[%s] has an invalid flavor; use the name of a Flavor, as in nvidia.com/gpu@h100", field, name)
		case value < 0 || value > maxAmount:
			return nil, fmt.Errorf("%s[%s]=%s is not between 0 and %s; set it to the amount that the queue may use",
				field, name, q.String(), resource.Format(plain, maxAmount))
		}
		amounts[string(name)] = value
	}
	return queue.LimitsOf(amounts), nil
}

func isStandard(name v1.ResourceName) bool {
	switch name {
	case v1.ResourceCPU, v1.ResourceMemory, v1.ResourceEphemeralStorage, v1.ResourcePods:
		return true
	}
	return false
}
