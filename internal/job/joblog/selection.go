package joblog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/logsource"
)

// storedPod is a pod of the workload that has lines in the store.
type storedPod struct {
	labels  map[string]string
	created time.Time
	// containers holds the sum of the runs of each container.
	containers map[string]*StoredRun
}

// listStored updates the workload's pods in the store.
func (r *Reader) listStored(ctx context.Context, w *Workload) error {
	// Look back, to recognize a pod of an earlier workload that was still writing when this workload was created.
	const lookBack = 24 * time.Hour
	pods := map[string]*storedPod{}
	for _, group := range w.PodGroups() {
		runs, err := r.store.Runs(ctx, group.Namespace, group.Label, group.Value, w.Object.GetCreationTimestamp().Add(-lookBack))
		if err != nil {
			return err
		}
		for _, run := range runs {
			pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: run.Labels, CreationTimestamp: metav1.NewTime(run.Created)}}
			if !w.owns(pod) || w.Kind != jobview.Ray && !w.Kind.Claims(pod) { // Ray recognizes its submitter by the spec.
				continue
			}
			if pods[run.Pod] == nil {
				pods[run.Pod] = &storedPod{run.Labels, run.Created, map[string]*StoredRun{}}
			}
			if sum := pods[run.Pod].containers[run.Container]; sum != nil {
				run.First, run.Last, run.Lines = earlier(sum.First, run.First), later(sum.Last, run.Last), sum.Lines+run.Lines
				run.LastLegacy, run.Restarts = later(sum.LastLegacy, run.LastLegacy), max(sum.Restarts, run.Restarts)
			}
			pods[run.Pod].containers[run.Container] = &run
		}
	}
	r.stored = pods
	return nil
}

// knownPods returns the existing pods, and stand-ins for the pods that only the store knows, sorted by role.
func (r *Reader) knownPods(w *Workload) []corev1.Pod {
	pods := slices.Clone(w.Pods)
	for _, name := range slices.Sorted(maps.Keys(r.stored)) {
		if w.pod(name) != nil {
			continue
		}
		pod := corev1.Pod{ObjectMeta: metav1.ObjectMeta{
			Name: name, Labels: r.stored[name].labels, CreationTimestamp: metav1.NewTime(r.stored[name].created),
		}}
		for _, container := range slices.Sorted(maps.Keys(r.stored[name].containers)) {
			pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{Name: container})
		}
		pods = append(pods, pod)
	}
	w.Kind.SortPods(pods)
	return pods
}

// selectPods returns the pods that the query selects. The role that it chooses stays selected for the whole log.
func (r *Reader) selectPods(w *Workload) ([]corev1.Pod, error) {
	pods := r.knownPods(w)
	// The pods of a Job without parallelism are attempts at the same work, but each has a role of its own.
	attempts := w.Kind == jobview.BatchJob && w.Indexes == nil && w.Wanted <= 1 && r.query.Role == ""
	if role := r.query.Role; r.query.All && role != "" {
		if _, err := w.LogPod(pods, role); err != nil && len(pods) > 0 {
			return nil, &Message{Code: NotFound, Text: err.Error()}
		}
		pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return !strings.HasPrefix(w.Kind.Role(&p)+"-", role+"-") })
	}
	if r.query.All || attempts || len(pods) == 0 {
		return pods, nil
	}
	if r.role == "" {
		for i := range pods {
			if slices.ContainsFunc(containerNames(&pods[i]), func(name string) bool {
				_, found := r.cursor.positions[keyOf(pods[i].Name, name)]
				return found
			}) {
				r.role = w.Kind.Role(&pods[i])
			}
		}
	}
	if r.role == "" {
		pod, err := w.LogPod(pods, r.query.Role)
		if err != nil {
			return nil, &Message{Code: NotFound, Text: err.Error()}
		}
		r.role = w.Kind.Role(pod)
	}
	return slices.DeleteFunc(pods, func(p corev1.Pod) bool { return w.Kind.Role(&p) != r.role }), nil
}

func containerNames(pod *corev1.Pod) []string {
	var names []string
	for _, c := range slices.Concat(pod.Spec.InitContainers, pod.Spec.Containers) {
		names = append(names, c.Name)
	}
	for i := range pod.Spec.EphemeralContainers {
		names = append(names, pod.Spec.EphemeralContainers[i].Name)
	}
	return names
}

// selectContainers returns the containers of a pod that the query selects.
func (r *Reader) selectContainers(w *Workload, pod *corev1.Pod) []string {
	names := containerNames(pod)
	if r.container != "" {
		return slices.DeleteFunc(names, func(name string) bool { return name != r.container })
	}
	if w.pod(pod.Name) != nil {
		return []string{Container(pod, w.Kind.Container(pod))}
	}
	// The store does not record the order of a pod's containers, on which the main container can depend.
	if !r.mainKnown {
		r.mainKnown = true
		for _, set := range w.PodSets() {
			planned := &corev1.Pod{ObjectMeta: set.Template.ObjectMeta, Spec: set.Template.Spec}
			r.mainContainers = append(r.mainContainers, w.Kind.Container(planned))
		}
	}
	reversed := pod.DeepCopy()
	slices.Reverse(reversed.Spec.Containers)
	candidates := r.mainContainers
	if main := w.Kind.Container(pod); main == w.Kind.Container(reversed) && !strings.HasPrefix(main, logsource.Prefix) {
		candidates = append([]string{main}, candidates...)
	}
	if i := slices.IndexFunc(candidates, func(name string) bool { return slices.Contains(names, name) }); i >= 0 {
		return candidates[i : i+1]
	}
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, logsource.Prefix) })
}

// selectStreams adds the streams that the query selects in the given state of the workload.
func (r *Reader) selectStreams(w *Workload) error {
	pods, err := r.selectPods(w)
	if err != nil {
		return err
	}
	for i := range pods {
		pod := &pods[i]
		for _, container := range r.selectContainers(w, pod) {
			k := keyOf(pod.Name, container)
			if r.byKey[k] != nil {
				continue
			}
			if len(r.streams) == maxStreams {
				r.reportOnce(&r.batch.Lost, Message{
					Code: TooManyPods, Text: fmt.Sprintf("the log includes only the first %d pods", maxStreams), Fix: "select pods by role",
				})
				return nil
			}
			s := &stream{Reader: r, key: k, pod: pod.Name, role: cmp.Or(w.Kind.Role(pod), pod.Name), container: container}
			s.created = pod.CreationTimestamp.Time
			s.pos, s.begun = r.cursor.positions[k]
			if stored := r.stored[pod.Name]; stored != nil {
				s.summary = stored.containers[container]
			}
			switch runs := s.runs(w); {
			case !r.query.Previous:
			case len(runs) > 0:
				s.previous = runs[0].number
			case s.summary != nil && s.summary.Restarts > 0:
				s.previous = s.summary.Restarts - 1
			default:
				s.summary = nil
			}
			if r.output != nil && s.summary != nil && s.summary.LastLegacy.After(r.query.Since) && !s.begun {
				r.reportOnce(&r.batch.Lost, Message{Code: SourceUnknown, Pod: pod.Name, Fix: "omit the source",
					Text: "an earlier release stored lines of pod " + pod.Name + " without separating stdout from stderr"})
			}
			r.streams, r.byKey[k] = append(r.streams, s), s
		}
	}
	if len(r.streams) == 0 && len(pods) > 0 && r.container != "" {
		return r.noSuchContainer(&pods[0])
	}
	return nil
}

func (r *Reader) noSuchContainer(pod *corev1.Pod) error {
	names := containerNames(pod)
	if r.query.Source == "" {
		return &Message{Code: NotFound, Pod: pod.Name,
			Text: fmt.Sprintf("pod %s has no container %.63s; its containers are %s", pod.Name, r.container, strings.Join(names, ", "))}
	}
	sources := []string{"stdout", "stderr"}
	for _, name := range names {
		if source, ok := strings.CutPrefix(name, logsource.Prefix); ok {
			sources = append(sources, source)
		}
	}
	return &Message{Code: NotFound, Pod: pod.Name,
		Text: fmt.Sprintf("pod %s has no log source %.63s; its sources are %s", pod.Name, r.query.Source, strings.Join(sources, ", "))}
}
