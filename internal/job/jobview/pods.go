package jobview

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/internal/spark/sparkconf"
)

// PodGroup identifies some pods of a workload by a label.
type PodGroup struct {
	Kind                    *Kind
	Namespace, Label, Value string
}

// Selector returns the label selector of the group. Filter the selected pods with Kind.Claims, because several kinds
// share labels.
func (g PodGroup) Selector() string { return g.Label + "=" + g.Value }

// LabelOf returns the value that Label has on the pods of a workload.
func (k *Kind) LabelOf(job client.Object) string {
	if k.group != nil {
		return k.group(job)
	}
	return job.GetName()
}

// Claims reports whether a pod with one of the kind's labels belongs to the kind. Several kinds share labels.
func (k *Kind) Claims(pod *corev1.Pod) bool { return k.claims == nil || k.claims(pod) }

// PodGroups returns the groups that contain the pods of the workload.
func (j *Job) PodGroups() []PodGroup {
	k, namespace := j.Kind, j.Object.GetNamespace()
	if k.Label == "" {
		return nil
	}
	groups := []PodGroup{{k, namespace, k.Label, k.LabelOf(j.Object)}}
	if k.secondGroup != nil && k.secondGroup(j.Object) != "" {
		groups = append(groups, PodGroup{k, namespace, k.secondLabel, k.secondGroup(j.Object)})
	}
	return groups
}

// GroupsOf returns the pod groups of the given kinds that contain a pod.
func GroupsOf(pod *corev1.Pod, kinds []*Kind) []PodGroup {
	var groups []PodGroup
	for _, k := range kinds {
		for _, label := range []string{k.Label, k.secondLabel} {
			if value := pod.Labels[label]; label != "" && value != "" && k.Claims(pod) {
				groups = append(groups, PodGroup{k, pod.Namespace, label, value})
			}
		}
	}
	return groups
}

// ListPods returns the pods of the workload, sorted by role. The function list must return the pods in the workload's
// namespace that match a label selector.
func (j *Job) ListPods(list func(selector string) ([]corev1.Pod, error)) ([]corev1.Pod, error) {
	var pods []corev1.Pod
	for _, g := range j.PodGroups() {
		found, err := list(g.Selector())
		if err != nil {
			return nil, err
		}
		for i := range found {
			if j.Kind.Claims(&found[i]) {
				pods = append(pods, found[i])
			}
		}
	}
	j.Kind.SortPods(pods)
	return pods, nil
}

// PodSet is a group of identical pods that a workload's spec defines.
type PodSet struct {
	Role     string
	Count    int
	Template corev1.PodTemplateSpec
	// TemplatePath is the path of the pod template in the manifest, and SetCount changes the number of pods in the
	// manifest. SetCount is nil if the number of pods cannot be changed.
	TemplatePath []string
	SetCount     func(o *unstructured.Unstructured, count int64) error
}

// PodSets returns the pods that the workload starts with. It returns nil if only the workload's operator can compute
// the pods.
func (j *Job) PodSets() []PodSet {
	if j.Kind.podSets == nil {
		return nil
	}
	sets := j.Kind.podSets(j.Object)
	for i := range sets {
		if slices.ContainsFunc(sets[i].Template.Spec.Containers, hasFixedSize) {
			sets[i].SetCount = nil
		}
	}
	return sets
}

// hasFixedSize reports whether a container runs a script whose command contains the number of its pods.
func hasFixedSize(c corev1.Container) bool {
	return len(c.Command) > 1 && c.Command[1] == "worker" &&
		slices.ContainsFunc(c.Command, func(word string) bool { return strings.HasPrefix(word, "--coordinator=") })
}

// LabeledPodSets returns PodSets with the lent-capacity label that the workers of a TFJob inherit from the job.
func (j *Job) LabeledPodSets() []PodSet {
	sets := j.PodSets()
	for i := range sets {
		if s := &sets[i]; j.Kind.API == "TFJob" && s.Role == "worker" && podclass.WantsLent(j.Object.GetLabels()) {
			s.Template.Labels = labels.Merge(labels.Set{v1alpha1.LentCapacityLabel: "true"}, s.Template.Labels)
		}
	}
	return sets
}

// noteUnconvertedShare records the cause if a job that Muster neither submitted nor runs requests a GPU share.
func (j *Job) noteUnconvertedShare() {
	isForeign := j.Kind.External || j.Kind.IsBuiltIn()
	if isForeign && !j.Ended && slices.ContainsFunc(j.PodSets(), func(s PodSet) bool { return gpuclaim.IsUnconverted(&s.Template.Spec) }) {
		j.Cause, j.Message = cause.InvalidSetting, "can't start: kubectl does not convert "+gpuclaim.MemoryPerGPU+
			". Delete the job, and create it with muster submit"
	}
}

func countPods(sets []PodSet) (count int) {
	for i := range sets {
		count += sets[i].Count
	}
	return count
}

func requestsOf(sets []PodSet) corev1.ResourceList {
	var sum corev1.ResourceList
	for i := range sets {
		spec := sets[i].Template.Spec
		spec.InitContainers, spec.Containers = withDefaultRequests(spec.InitContainers), withDefaultRequests(spec.Containers)
		_ = gpuclaim.ConvertPod(&spec) // The operator reports an invalid share.
		pod := podclass.Admitted(&corev1.Pod{ObjectMeta: sets[i].Template.ObjectMeta, Spec: spec})
		sum = addRequests(sum, podRequests(&pod.Spec), sets[i].Count)
	}
	return sum
}

// podRequests returns the requests of a pod, including the memory of its GPU shares.
func podRequests(spec *corev1.PodSpec) corev1.ResourceList {
	requests := sparkconf.PodRequests(spec)
	for _, share := range gpuclaim.OfPod(spec) {
		requests = share.AddTo(requests)
	}
	return requests
}

// withDefaultRequests returns the containers with each missing request set to the corresponding limit, as the API
// server does for a pod.
func withDefaultRequests(containers []corev1.Container) []corev1.Container {
	containers = slices.Clone(containers)
	for i := range containers {
		r, requests := &containers[i].Resources, corev1.ResourceList{}
		maps.Copy(requests, r.Limits)
		maps.Copy(requests, r.Requests)
		r.Requests = requests
	}
	return containers
}

// addRequests adds the requests of a number of identical pods to sum, which may be nil.
func addRequests(sum, each corev1.ResourceList, pods int) corev1.ResourceList {
	for name, amount := range each {
		if sum == nil {
			sum = corev1.ResourceList{}
		}
		total := amount.DeepCopy()
		total.Mul(int64(pods))
		total.Add(sum[name])
		sum[name] = *resource.NewDecimalQuantity(*total.AsDec(), amount.Format)
	}
	return sum
}

// oneContainer returns a pod set with one container, for a workload whose spec has resources but no pod template.
func oneContainer(role string, count int, resources corev1.ResourceRequirements) []PodSet {
	return []PodSet{{Role: role, Count: count, Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{
		Containers: []corev1.Container{{Resources: resources}},
	}}}}
}

// NeedMore reports whether some pods request more of any resource than other pods.
func NeedMore(sets, others []PodSet) bool {
	limits := requestsOf(others)
	for name, amount := range requestsOf(sets) {
		if amount.Cmp(limits[name]) > 0 {
			return true
		}
	}
	return false
}
