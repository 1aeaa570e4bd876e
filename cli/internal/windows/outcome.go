package windows

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
)

// The scheduler knows only gangs and pods. The names, time limits and restart policies of their workloads come from the cluster.

// outcome is the effect of a window on a workload.
type outcome struct {
	explainv1.Occupant
	name string
	// endsBy is the time at which a limit ends the workload, if any.
	endsBy time.Time
	// failure is the reason why the workload fails if it is evicted. mayFail is true if that depends on another project's operator.
	failure string
	mayFail bool
}

// outcomesOf returns one outcome for each workload on the nodes of a window. The most serious come first. A workload that the user
// cannot read keeps the name of its gang.
func outcomesOf(ctx context.Context, c client.Reader, w *explainv1.Window) []outcome {
	index := workloads{reader: c, pods: map[string]map[string]*corev1.Pod{}, jobs: map[jobview.PodGroup]map[string]*jobview.Job{}}
	all := make([]outcome, len(w.Workloads))
	for i := range all {
		o := &all[i]
		o.Occupant, o.name = w.Workloads[i], strings.ToLower(w.Workloads[i].Kind)+"/"+w.Workloads[i].Name
		if pod := index.pod(ctx, o.Namespace, cmp.Or(o.Pods...)); pod != nil {
			o.complete(pod, index.jobOf(ctx, pod))
		}
	}
	for _, pod := range podsOutsideQueues(ctx, c, w) {
		o := outcome{Occupant: explainv1.Occupant{Namespace: pod.Namespace, Kind: "Pod", Fate: fateOutside}, name: "pod/" + pod.Name}
		o.complete(pod, index.jobOf(ctx, pod))
		all = append(all, o)
	}
	slices.SortStableFunc(all, func(a, b outcome) int { return cmp.Compare(a.rank(), b.rank()) })
	seen := map[[2]string]bool{}
	return slices.DeleteFunc(all, func(o outcome) bool {
		key := [2]string{o.Namespace, o.name}
		defer func() { seen[key] = true }()
		return seen[key]
	})
}

// fateOutside is the fate of a pod that belongs to no queue.
const fateOutside = "Outside"

// podsOutsideQueues returns the other pods that "kubectl drain" would evict from the nodes of a maintenance window.
func podsOutsideQueues(ctx context.Context, c client.Reader, w *explainv1.Window) (found []*corev1.Pod) {
	var list corev1.PodList
	if len(w.Queues) > 0 || w.Nodes == 0 || c.List(ctx, &list) != nil {
		return nil
	}
	nodes, known := sets.New(w.NodeNames...), sets.New[client.ObjectKey]()
	for i := range w.Workloads {
		for _, name := range w.Workloads[i].Pods {
			known.Insert(client.ObjectKey{Namespace: w.Workloads[i].Namespace, Name: name})
		}
	}
	for i := range list.Items {
		pod := &list.Items[i]
		owner := cmp.Or(metav1.GetControllerOf(pod), &metav1.OwnerReference{})
		runs := pod.DeletionTimestamp == nil && pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed
		belongsToNode := owner.Kind == "DaemonSet" || owner.Kind == "Node"
		if runs && !belongsToNode && nodes.Has(pod.Spec.NodeName) && !known.Has(client.ObjectKeyFromObject(pod)) {
			found = append(found, pod)
		}
	}
	return found
}

func (o *outcome) complete(pod *corev1.Pod, job *jobview.Job) {
	switch owner := metav1.GetControllerOf(pod); {
	case job != nil:
		o.name, o.endsBy, o.failure, o.mayFail = job.Name(), job.EndsBy(pod), job.WhyEvictionFails(), job.Kind.External
	case owner == nil:
		o.failure = "no controller re-creates its pods"
	case owner.Kind == "ReplicaSet" && pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey] != "":
		o.name = "deployment/" + strings.TrimSuffix(owner.Name, "-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
	case o.Kind == "Pod":
		o.name = strings.ToLower(owner.Kind) + "/" + owner.Name
	}
	if o.Fate != explainv1.FateEnds && !o.endsBy.IsZero() && !o.endsBy.After(o.DueAt) {
		o.Fate, o.GoneAt = explainv1.FateEnds, o.endsBy
	}
}

func (o *outcome) fails() bool { return o.Fate == explainv1.FateEvicted && o.failure != "" }

var ranks = []string{explainv1.FateStays, fateOutside, explainv1.FateEvicted, explainv1.FateShrinks, explainv1.FateEnds}

func (o *outcome) rank() int {
	if o.fails() {
		return -1
	}
	return slices.Index(ranks, o.Fate)
}

func (o *outcome) String() string {
	at := formatTime(o.GoneAt)
	if o.Fate == explainv1.FateEvicted || o.Fate == explainv1.FateShrinks {
		at = formatTime(o.EvictedAt)
	}
	switch {
	case o.Fate == fateOutside:
		return "stays, because it has no queue: use kubectl drain"
	case o.fails():
		return "is evicted at " + at + ", and fails: " + o.failure
	case o.Fate == explainv1.FateEvicted && o.mayFail:
		return "is evicted at " + at + ", and can fail, depending on its restart policy"
	case o.Fate == explainv1.FateEvicted:
		return "is evicted at " + at + ", and waits again"
	case o.Fate == explainv1.FateShrinks:
		return "loses its pods on the nodes at " + at + ", and continues"
	case o.Fate == explainv1.FateEnds:
		return "ends by " + at
	case o.GoneAt.IsZero():
		return "stays: stop or move it"
	}
	return "stays until " + at + ": stop or move it"
}

// delayForLimits returns how much later a window must begin, so that the workloads with a time limit end before they are due to leave.
func delayForLimits(all []outcome) (delay time.Duration) {
	for i := range all {
		if o := &all[i]; o.Fate != explainv1.FateEnds && o.Fate != fateOutside && !o.endsBy.IsZero() {
			const margin = 10 * time.Second // The controller needs time to end the job.
			delay = max(delay, o.endsBy.Sub(o.DueAt).Truncate(time.Second)+margin)
		}
	}
	return delay
}

func tableOfOutcomes(all []outcome) *output.Table {
	t := &output.Table{Headings: []string{"NAMESPACE", "WORKLOAD", "QUEUE", "OUTCOME"}}
	for i := range min(len(all), maxShown) {
		t.Rows = append(t.Rows, output.Row{Cells: []string{all[i].Namespace, all[i].name, output.OrDash(all[i].Queue), all[i].String()}})
	}
	return t
}

// workloads finds the workloads of pods. It lists each kind at most once in a namespace, and treats a failed list as empty.
type workloads struct {
	reader client.Reader
	pods   map[string]map[string]*corev1.Pod
	// jobs is indexed by a group without a label, and then by the group's selector.
	jobs map[jobview.PodGroup]map[string]*jobview.Job
}

func (w *workloads) pod(ctx context.Context, namespace, name string) *corev1.Pod {
	if w.pods[namespace] == nil {
		var list corev1.PodList
		_ = w.reader.List(ctx, &list, client.InNamespace(namespace))
		w.pods[namespace] = map[string]*corev1.Pod{}
		for i := range list.Items {
			w.pods[namespace][list.Items[i].Name] = &list.Items[i]
		}
	}
	return w.pods[namespace][name]
}

// jobOf returns the outermost workload of a pod, or nil.
func (w *workloads) jobOf(ctx context.Context, pod *corev1.Pod) (found *jobview.Job) {
	for _, g := range jobview.GroupsOf(pod, jobview.All) {
		if j := w.jobsOf(ctx, g.Kind, g.Namespace)[g.Selector()]; j != nil && (found == nil || jobview.IsPartOfJob(found.Object)) {
			found = j
		}
	}
	return found
}

func (w *workloads) jobsOf(ctx context.Context, k *jobview.Kind, namespace string) map[string]*jobview.Job {
	key := jobview.PodGroup{Kind: k, Namespace: namespace}
	if w.jobs[key] == nil {
		list := k.List()
		_ = w.reader.List(ctx, list, client.InNamespace(namespace), client.MatchingLabelsSelector{Selector: k.Selector()})
		w.jobs[key] = map[string]*jobview.Job{}
		for i := range list.Items {
			j := k.Stored(&list.Items[i])
			for _, g := range j.PodGroups() {
				w.jobs[key][g.Selector()] = &j
			}
		}
	}
	return w.jobs[key]
}

// caveatOf returns the words that limit a statement that the nodes are free, or "".
func caveatOf(all []outcome) string {
	if slices.ContainsFunc(all, func(o outcome) bool { return o.Fate == fateOutside }) {
		return ", except for the workloads without a queue"
	}
	return ""
}
