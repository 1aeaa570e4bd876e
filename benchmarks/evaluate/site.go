package evaluate

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/yaml"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/source"
)

const (
	defaultGPU  = "nvidia.com/gpu"
	maxNodes    = 20_000
	inPartition = "true"
	// maxPods is the kubelet's default.
	maxPods = 110
)

// site is one configuration of a cluster.
type site struct {
	// The labels of the nodes are the names of their Slurm partitions.
	nodes  []cluster.Node
	queues []queue.Spec
	// notes describes what the files contain, but the replay ignores.
	notes []string
	// copies describes the nodes that were given only by a count.
	copies []string
}

// gpuName returns the resource as which the site's nodes offer GPUs.
func (s *site) gpuName() string {
	for i := range s.nodes {
		for _, a := range s.nodes[i].Allocatable.Extra {
			if resource.IsGPU(a.Name) {
				return a.Name
			}
		}
	}
	return defaultGPU
}

// allNotes returns the notes, and names the kinds of GPUs that jobs cannot use, and the quotas for resources that no node has.
func (s *site) allNotes() []string {
	notes, used, total := slices.Clone(s.notes), s.gpuName(), s.total()
	for i := range s.queues {
		for _, a := range quotasOf(&s.queues[i]) {
			if !resource.HasFlavor(a.Name) && total.Get(a.Name) == 0 {
				notes = append(notes, fmt.Sprintf("the amounts of %s in queue %s, because no node has that resource", a.Name, s.queues[i].Name))
			}
		}
	}
	for _, a := range total.Extra {
		if resource.IsGPU(a.Name) && a.Name != used {
			notes = append(notes, "the resource "+a.Name+", because all jobs request "+used)
		}
	}
	return notes
}

func (s *site) total() (sum resource.Vector) {
	for i := range s.nodes {
		sum = sum.Add(s.nodes[i].Allocatable)
	}
	return sum
}

// checkAmounts returns an error if only some nodes have CPUs or memory. The others could run no job that requests any.
func (s *site) checkAmounts() error {
	for _, name := range []string{resource.CPU, resource.Memory} {
		if s.total().Get(name) > 0 && slices.ContainsFunc(s.nodes, func(n cluster.Node) bool { return n.Allocatable.Get(name) == 0 }) {
			return fmt.Errorf("only some nodes have an amount of %s: give it to all nodes, or to none to ignore it", name)
		}
	}
	return nil
}

var inlineNodes = regexp.MustCompile(`^(\d+)(?::(.*=.*))?$`)

// addNodes adds the nodes that a flag's value describes: a file, COUNT:RESOURCES, or COUNT copies of the most common node with GPUs.
func (s *site) addNodes(text string) error {
	parts := inlineNodes.FindStringSubmatch(text)
	if parts == nil && strings.Contains(text, "=") {
		return fmt.Errorf("invalid value %.80q: use a file, or a value such as 16:cpu=64,memory=512Gi,gpu=8", text)
	} else if n, err := strconv.Atoi(text); err == nil && n < 0 {
		return fmt.Errorf("invalid count %d: to try fewer nodes, use --compare-nodes", n)
	} else if parts == nil {
		return s.addNodesOfFile(text)
	}
	count, err := strconv.Atoi(parts[1])
	if err != nil || count < 1 || count > maxNodes-len(s.nodes) {
		return fmt.Errorf("invalid count %.20s: a cluster has from 1 to %d nodes", parts[1], maxNodes)
	}
	node, err := s.typicalNode()
	if parts[2] != "" {
		node, err = parseNode(parts[2], s.gpuName())
	} else if err == nil {
		s.copies = append(s.copies, describeNodes(count, &node))
	}
	if err == nil {
		s.nodes = append(s.nodes, slices.Repeat([]cluster.Node{node}, count)...)
	}
	return err
}

func describeNodes(count int, n *cluster.Node) string {
	text := gang.Plural(count, "node", "nodes") + " with " + n.Allocatable.With(resource.Pods, 0).Describe()
	if len(n.Labels) > 0 {
		text += " in the partition " + list(slices.Collect(maps.Keys(n.Labels)))
	}
	return text
}

func (s *site) typicalNode() (typical cluster.Node, err error) {
	if len(s.nodes) == 0 {
		return typical, errors.New("the count needs resources, as in 16:cpu=64,memory=512Gi,gpu=8")
	}
	counts, most, needsGPUs := map[string]int{}, 0, s.total().HasGPUs()
	for _, n := range s.nodes {
		key := fmt.Sprint(n.Allocatable, n.Labels)
		if counts[key]++; counts[key] > most && n.Allocatable.HasGPUs() == needsGPUs {
			typical, most = n, counts[key]
		}
	}
	return typical, nil
}

func parseNode(text, gpu string) (cluster.Node, error) {
	n := cluster.Node{Allocatable: resource.Vector{Pods: maxPods}, Labels: map[string]string{}}
	for item := range strings.SplitSeq(text, ",") {
		name, amount, _ := strings.Cut(strings.TrimSpace(item), "=")
		q, err := quantity.Positive(amount)
		switch name {
		case "partition":
			n.Labels[strings.ToLower(amount)] = inPartition
			continue
		case "memory", "mem":
			name = resource.Memory
			q, err = quantity.ParseBinarySize(amount)
		case "gpu", "gpus":
			name = gpu
		case "cpu", "cpus":
			name = resource.CPU
		case resource.Pods:
		default:
			if !resource.IsGPU(name) {
				return n, fmt.Errorf("unknown name %.40q: use cpu, memory, gpu, pods or partition", name)
			}
		}
		const maxCount, maxBytes = 1 << 20, 1 << 46
		if size := q.AsApproximateFloat64(); err != nil || size > maxBytes || size > maxCount && name != resource.Memory {
			return n, fmt.Errorf("invalid amount %.40q: use amounts such as cpu=64,memory=512Gi,gpu=8", item)
		}
		n.Allocatable = n.Allocatable.With(name, source.Amounts(corev1.ResourceList{corev1.ResourceName(name): q}).Get(name))
	}
	return n, nil
}

func (s *site) addNodesOfFile(path string) error {
	objects, err := readObjects(path, "Node")
	if err != nil {
		return err
	}
	omitted, cordoned := 0, 0
	for _, o := range objects {
		var n corev1.Node
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &n); err != nil {
			return fmt.Errorf("%s: node %.253s: %w", path, o.GetName(), err)
		}
		if len(n.Status.Allocatable) == 0 {
			return fmt.Errorf(`%s: node %.253s has no status.allocatable: use the output of "kubectl get nodes -o yaml"`, path, n.Name)
		}
		if slices.ContainsFunc(n.Spec.Taints, func(t corev1.Taint) bool { return t.Key == "node-role.kubernetes.io/control-plane" }) {
			omitted++
			continue
		}
		if n.Spec.Unschedulable {
			cordoned++
		}
		all := source.Amounts(n.Status.Allocatable)
		all.Pods = cmp.Or(all.Pods, maxPods)
		s.nodes = append(s.nodes, cluster.Node{Allocatable: all})
	}
	if omitted == len(objects) || len(s.nodes) > maxNodes {
		return fmt.Errorf("%s: a cluster needs from 1 to %d nodes outside the control plane", path, maxNodes)
	}
	if cordoned > 0 {
		s.notes = append(s.notes, fmt.Sprintf("that nodes in %s are cordoned (%d)", path, cordoned))
	}
	if omitted > 0 {
		s.notes = append(s.notes, fmt.Sprintf("the control plane's nodes in %s (%d)", path, omitted))
	}
	return nil
}

// setQueues reads the queues from a file.
func (s *site) setQueues(path string) error {
	objects, err := readObjects(path, "Queue")
	if err != nil {
		return err
	}
	byName := map[string]queue.Spec{}
	for _, o := range objects {
		q := source.ReadQueue(o)
		if problem := cmp.Or(q.Refused, strings.Join(q.Warnings, "; "), unknownFields(o)); problem != "" {
			return fmt.Errorf("%s: queue %.253s: %s", path, q.Name, problem)
		}
		if omitted := ignoredSettings(&q); len(omitted) > 0 {
			s.notes = append(s.notes, fmt.Sprintf("these settings of queue %s in %s: %s", q.Name, path, list(omitted)))
		}
		q.Namespaces, q.Listed, q.Closed = nil, false, false
		byName[q.Name] = q
	}
	s.queues = slices.SortedFunc(maps.Values(byName), func(a, b queue.Spec) int { return cmp.Compare(a.Name, b.Name) })
	return nil
}

// ignoredSettings names the settings of a queue that have no effect in a replay.
func ignoredSettings(q *queue.Spec) (names []string) {
	if q.Budget > 0 {
		names = append(names, "the budget")
	}
	if q.IdleGPUTimeout != nil {
		names = append(names, "the timeout for idle GPUs")
	}
	for _, a := range quotasOf(q) {
		if resource.HasFlavor(a.Name) {
			names = append(names, "the amounts of "+a.Name)
		}
	}
	return names
}

func quotasOf(q *queue.Spec) []resource.Amount {
	return slices.Concat(q.Capability, q.Deserved, q.Guarantee.Extra)
}

// unknownFields describes the unknown fields in the spec of a Queue, or returns "". No API server checks a file for a comparison.
func unknownFields(o *unstructured.Unstructured) string {
	spec, _ := o.Object["spec"].(map[string]any)
	err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(spec, &volcano.QueueSpec{}, true)
	if strict, isStrict := runtime.AsStrictDecodingError(err); isStrict {
		return fmt.Sprintf("%.200s in spec: correct or remove it", strict.Errors()[0])
	}
	return ""
}

// readObjects returns the objects of a kind from YAML or JSON documents and lists.
func readObjects(path, kind string) (found []*unstructured.Unstructured, err error) {
	text, err := userfile.ReadYAML(path)
	if err != nil {
		return nil, err
	}
	add := func(o runtime.Object) error {
		if u, ok := o.(*unstructured.Unstructured); ok && u.GetKind() == kind {
			found = append(found, u)
		}
		return nil
	}
	for d := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), len(text)); err == nil; {
		o := &unstructured.Unstructured{}
		if err = d.Decode(&o.Object); err == nil && o.IsList() {
			err = o.EachListItem(add)
		} else if err == nil {
			err = add(o)
		}
	}
	hint := fmt.Sprintf(`use manifests, or the output of "kubectl get %ss -o yaml"`, strings.ToLower(kind))
	if !errors.Is(err, io.EOF) {
		return nil, fmt.Errorf("%s: %w; %s", path, err, hint)
	} else if len(found) == 0 {
		return nil, fmt.Errorf("%s has no %s: %s", path, kind, hint)
	}
	return found, nil
}
