package windows

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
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
	// endsInWindow is true if that time is before the end of the window.
	endsInWindow bool
	// failure is the reason why the workload fails if it is evicted. mayFail is true if that depends on another project's operator.
	failure    string
	mayFail    bool
	isNotebook bool
	// isInReservation is set for a workload without a queue, because kubectl drain would also evict the jobs of the reservation.
	isInReservation bool
}

// outcomesOf returns the outcomes for the workloads on the nodes of a window, the most serious first. A workload that the user
// may not read keeps the name of its gang.
func outcomesOf(ctx context.Context, c client.Reader, w *explainv1.Window) ([]outcome, error) {
	index := workloads{reader: c, jobs: map[jobview.PodGroup]map[string]*jobview.Job{}}
	pods := index.podsOf(ctx, w)
	all := make([]outcome, len(w.Workloads))
	for i := range all {
		o := &all[i]
		o.Occupant, o.name = w.Workloads[i], strings.ToLower(w.Workloads[i].Kind)+"/"+w.Workloads[i].Name
		member := cmp.Or(o.Pods...)
		if member == "" && o.Kind == "Pod" { // A Spark driver on another node has reserved capacity here.
			member = o.Name
		}
		if pod := pods[client.ObjectKey{Namespace: o.Namespace, Name: member}]; pod != nil {
			o.complete(pod, index.jobOf(ctx, pod))
			o.endsInWindow = !o.endsBy.IsZero() && o.endsBy.Before(cmp.Or(w.End, w.Start.Add(assumedDuration)))
		}
		for _, name := range o.Pods {
			delete(pods, client.ObjectKey{Namespace: o.Namespace, Name: name})
		}
	}
	nodes, listed, isReservation := sets.New(w.NodeNames...), sets.New(w.PodsWithoutQueue...), len(w.Queues) > 0
	for key, pod := range pods {
		hasNoQueue := !isReservation || listed.Has(key.String()) // The workloads of a reservation omit its own queues.
		if hasNoQueue && nodes.Has(pod.Spec.NodeName) && needsDrain(pod) {
			o := outcome{Occupant: explainv1.Occupant{Namespace: pod.Namespace, Kind: "Pod", Fate: fateOutside}, name: "pod/" + pod.Name}
			o.isInReservation = isReservation
			o.complete(pod, index.jobOf(ctx, pod))
			all = append(all, o)
		}
	}
	order := func(a, b outcome) int {
		return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.name, b.name))
	}
	// Each pod of a workload can be a gang. The one that leaves last represents those with the same fate.
	slices.SortStableFunc(all, func(a, b outcome) int { return cmp.Or(order(a, b), b.GoneAt.Compare(a.GoneAt)) })
	return slices.CompactFunc(all, func(a, b outcome) bool { return order(a, b) == 0 }), index.err
}

// assumedDuration stands in for the duration of a window without an end.
const assumedDuration = 24 * time.Hour

// fateOutside is the fate of a pod that belongs to no queue.
const fateOutside = "Outside"

// needsDrain reports whether "kubectl drain" would evict a pod.
func needsDrain(pod *corev1.Pod) bool {
	owner := cmp.Or(metav1.GetControllerOf(pod), &metav1.OwnerReference{})
	runs := pod.DeletionTimestamp == nil && pod.Status.Phase != corev1.PodSucceeded && pod.Status.Phase != corev1.PodFailed
	return runs && owner.Kind != "DaemonSet" && owner.Kind != "Node"
}

func (o *outcome) complete(pod *corev1.Pod, job *jobview.Job) {
	switch owner := metav1.GetControllerOf(pod); {
	case job != nil:
		o.name, o.endsBy, o.failure, o.mayFail = job.Name(), job.EndsBy(pod), job.WhyEvictionFails(), job.Kind.External
		o.isNotebook = job.Kind == jobview.Notebook
	case owner == nil:
		o.failure = "no controller re-creates its pods"
	case owner.Kind == "ReplicaSet" && pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey] != "":
		o.name = "deployment/" + strings.TrimSuffix(owner.Name, "-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
	case o.Kind == "Pod":
		o.name = strings.ToLower(owner.Kind) + "/" + owner.Name
	}
	if o.canEndByLimit() && !o.endsBy.After(o.DueAt) {
		o.Fate, o.GoneAt = explainv1.FateEnds, o.endsBy
	}
}

// canEndByLimit reports whether a time limit could spare a gang the window.
func (o *outcome) canEndByLimit() bool {
	return o.Fate != explainv1.FateEnds && o.Fate != fateOutside && o.EarlierWindow == "" && !o.endsBy.IsZero()
}

func (o *outcome) fails() bool {
	isAtRisk := o.failure != "" || o.endsInWindow
	return o.isEvicted() && isAtRisk
}

// isEvicted reports whether this window evicts the whole gang.
func (o *outcome) isEvicted() bool { return o.Fate == explainv1.FateEvicted && o.EarlierWindow == "" }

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
		if o.EvictedAt.Before(time.Now()) {
			at = "once"
		}
	}
	switch {
	case o.isInReservation:
		return "stays, because it has no queue: stop or move it"
	case o.Fate == fateOutside:
		return "stays, because it has no queue: use kubectl drain"
	case o.EarlierWindow != "":
		return "is evicted at " + at + " by the earlier window " + o.EarlierWindow + ", unless it has ended"
	case o.fails() && o.failure == "":
		return "is evicted at " + at + ", and fails unless it can finish on other nodes by its time limit at " + formatTime(o.endsBy)
	case o.fails():
		return "is evicted at " + at + ", and fails: " + o.failure
	case o.Fate == explainv1.FateEvicted && o.mayFail:
		return "is evicted at " + at + ", and can fail, depending on its restart policy"
	case o.Fate == explainv1.FateEvicted && o.isNotebook:
		return "is evicted at " + at + ", and restarts without the state of its kernels"
	case o.Fate == explainv1.FateEvicted && !o.endsBy.IsZero():
		return "is evicted at " + at + ", and waits again; its time limit ends it at " + formatTime(o.endsBy)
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
		if o := &all[i]; o.canEndByLimit() {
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

// workloads finds the workloads of pods. It lists each kind at most once in a namespace.
type workloads struct {
	reader client.Reader
	// jobs is indexed by a group without a label, and then by the group's selector.
	jobs map[jobview.PodGroup]map[string]*jobview.Job
	// err is the first failure, apart from missing permissions and kinds.
	err error
}

// list reports whether the user may list the objects.
func (w *workloads) list(ctx context.Context, into client.ObjectList, options ...client.ListOption) bool {
	err := w.reader.List(ctx, into, options...)
	if err != nil && w.err == nil && !apierrors.IsForbidden(err) && !meta.IsNoMatchError(err) {
		w.err = fmt.Errorf("cannot list the workloads on the nodes: %w", err)
	}
	return !apierrors.IsForbidden(err)
}

// podsOf returns all pods. If the user may not list them, it lists the namespaces of the window's workloads.
func (w *workloads) podsOf(ctx context.Context, window *explainv1.Window) map[client.ObjectKey]*corev1.Pod {
	pods := map[client.ObjectKey]*corev1.Pod{}
	add := func(namespace string) bool {
		var list corev1.PodList
		isAllowed := w.list(ctx, &list, client.InNamespace(namespace))
		for i := range list.Items {
			pods[client.ObjectKeyFromObject(&list.Items[i])] = &list.Items[i]
		}
		return isAllowed
	}
	if add(metav1.NamespaceAll) {
		return pods
	}
	listed := sets.New[string]()
	for i := range window.Workloads {
		if namespace := window.Workloads[i].Namespace; !listed.Has(namespace) {
			listed.Insert(namespace)
			add(namespace)
		}
	}
	return pods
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
		w.list(ctx, list, client.InNamespace(namespace), client.MatchingLabelsSelector{Selector: k.Selector()})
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
