package sparkjobs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"text/tabwriter"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/sparkconf"
)

// pod holds the times at which a pod reached each state. The time of a state that it has not reached is zero. The
// times are taken when watch events arrive, because the API's timestamps have a resolution of one second.
type pod struct {
	uid               types.UID
	name, application string
	driver            bool
	phase             corev1.PodPhase

	created, bound, running time.Time
	// firstTask is when an executor began its first task.
	firstTask time.Time
	// deleted is when the pod's deletion or eviction began. ended is when the pod stopped using capacity.
	deleted, ended time.Time
}

// pods lists pods in the order of their creation.
type pods []pod

func (ps pods) where(matches func(pod) bool) pods {
	return slices.DeleteFunc(slices.Clone(ps), func(p pod) bool { return !matches(p) })
}

// driver returns an application's driver, or the zero value.
func (ps pods) driver(application string) pod {
	if found := ps.where(func(p pod) bool { return p.application == application && p.driver }); len(found) > 0 {
		return found[0]
	}
	return pod{}
}

// workers returns the executors of an application that have begun a task, in the order of their first tasks.
func (ps pods) workers(application string) pods {
	found := ps.where(func(p pod) bool { return p.application == application && !p.firstTask.IsZero() })
	slices.SortFunc(found, func(a, b pod) int { return a.firstTask.Compare(b.firstTask) })
	return found
}

// lastEndedBefore returns the last bound pod that ended no later than limit, or the zero value.
func (ps pods) lastEndedBefore(limit time.Time) (last pod) {
	for _, p := range ps {
		if !p.bound.IsZero() && p.ended.After(last.ended) && !p.ended.After(limit) {
			last = p
		}
	}
	return last
}

// write prints the times of all pods in seconds, relative to the creation of the first pod.
func (ps pods) write(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "POD\tCREATED\tBOUND\tRUNNING\tFIRST TASK\tDELETED\tENDED")
	for _, p := range ps {
		fmt.Fprint(table, p.name)
		for _, at := range []time.Time{p.created, p.bound, p.running, p.firstTask, p.deleted, p.ended} {
			if at.IsZero() {
				fmt.Fprint(table, "\t-")
			} else {
				fmt.Fprintf(table, "\t%.2f", at.Sub(ps[0].created).Seconds())
			}
		}
		fmt.Fprintln(table)
	}
	return table.Flush()
}

// recorder records the state changes of the applications' pods.
type recorder struct {
	mu   sync.Mutex
	pods pods
}

// watch starts recording until ctx is canceled.
func (r *recorder) watch(ctx context.Context, client kubernetes.Interface) error {
	note := func(object any, gone bool) {
		if p, ok := object.(*corev1.Pod); ok {
			r.note(p, gone, time.Now())
		}
	}
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: cache.NewListWatchFromClient(client.CoreV1().RESTClient(), "pods", sparksubmit.Namespace, fields.Everything()),
		ObjectType:    &corev1.Pod{},
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc:    func(object any) { note(object, false) },
			UpdateFunc: func(_, object any) { note(object, false) },
			DeleteFunc: func(object any) { note(object, true) },
		},
	})
	go informer.RunWithContext(ctx)
	if !cache.WaitForCacheSync(ctx.Done(), informer.HasSynced) {
		return errors.New("cannot list the pods")
	}
	return nil
}

func (r *recorder) note(object *corev1.Pod, gone bool, now time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := slices.IndexFunc(r.pods, func(p pod) bool { return p.uid == object.UID })
	if i < 0 {
		i, r.pods = len(r.pods), append(r.pods, pod{
			uid: object.UID, name: object.Name, application: object.Labels[plan.LabelAppName],
			driver: object.Labels[sparkconf.LabelRole] == sparkconf.RoleDriver, created: now,
		})
	}
	p := &r.pods[i]
	p.phase = object.Status.Phase
	for at, reached := range map[*time.Time]bool{
		&p.bound: object.Spec.NodeName != "", &p.running: p.phase == corev1.PodRunning, &p.deleted: object.DeletionTimestamp != nil,
		&p.ended: gone || p.phase == corev1.PodSucceeded || p.phase == corev1.PodFailed,
	} {
		if reached && at.IsZero() {
			*at = now
		}
	}
}

// snapshot returns a copy of the records, with the times of the executors' first tasks.
func (r *recorder) snapshot(shared sharedDir) pods {
	r.mu.Lock()
	all := slices.Clone(r.pods)
	r.mu.Unlock()
	for i := range all {
		all[i].firstTask = shared.firstTask(all[i].name)
	}
	return all
}
