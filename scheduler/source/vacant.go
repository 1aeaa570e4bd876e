package source

import (
	"context"
	"maps"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// A PodGroup may outlive the Job whose pods were its members. What core holds for these is of use
// to nobody then, so the controllers of a gang that has lost all of its members are asked whether
// they will make others.

const (
	// vacantFor is how long a gang must be without members before its controllers are asked: a
	// Deployment that recreates its pods, or a JobSet that restarts, makes new ones at once.
	vacantFor = 3 * time.Second
	// askedAgain is after which part of the time that has passed they are asked again.
	askedAgain = 10
	// maxMakers is how many controllers are asked for one gang. Where there are more, its capacity is
	// held as its policy says.
	maxMakers = 50
)

// vacancy is what is known of the controllers of a gang that is declared by an object.
type vacancy struct {
	// makers are the controllers of the members since the gang began, by their UID.
	makers map[types.UID]metav1.OwnerReference
	// lost says that a member is gone that had not done its work.
	lost bool
	// since is when the last member went, and next when the controllers are asked; it is zero
	// while nobody is to be asked.
	since, next time.Time
}

// askControllers asks whether any of these controllers will make another pod. The answer goes to vacated.
type askControllers struct {
	gang      gang.ID
	namespace string
	makers    []metav1.OwnerReference
}

func (askControllers) isErrand() {}

func (v *vacancy) join(p *v1.Pod) {
	v.next = time.Time{}
	if by := controller(p); by != nil && len(v.makers) <= maxMakers {
		if v.makers == nil {
			v.makers = map[types.UID]metav1.OwnerReference{}
		}
		v.makers[by.UID] = *by
	}
}

// checkVacancy has the controllers asked of a gang that has lost its last member.
func (c *collector) checkVacancy(id gang.ID, g *group) {
	if len(g.members) > 0 || !g.vacancy.lost || g.told == nil || declaredByMembers(kindOf(id)) || len(g.vacancy.makers) > maxMakers {
		return
	}
	g.vacancy.since = c.now
	c.askLater(id, g, vacantFor)
}

func (c *collector) askLater(id gang.ID, g *group, after time.Duration) {
	g.vacancy.next = c.now.Add(after)
	c.ask(wake{id, g.vacancy.next})
}

// askControllers has the controllers asked if that is due.
func (c *collector) askControllers(id gang.ID, g *group) {
	v := &g.vacancy
	if g.told == nil || v.next.IsZero() || c.now.Before(v.next) {
		return // others have come, or have come and gone
	}
	v.next = time.Time{}
	c.ask(askControllers{id, g.declared.gang.Owner.Namespace, slices.Collect(maps.Values(v.makers))})
}

// vacated takes in whether the controllers of a gang without members will make others. If not, the
// gang has ended, and all that it held is free. Its PodGroup is there for the next.
func (c *collector) vacated(id gang.ID, awaited bool) {
	g := c.groups[id]
	if g == nil || len(g.members) > 0 || g.told == nil || !g.vacancy.next.IsZero() {
		return
	}
	if awaited {
		c.askLater(id, g, max(vacantFor, c.now.Sub(g.vacancy.since)/askedAgain))
		return
	}
	g.vacancy, g.done, g.told = vacancy{}, nil, nil
	c.emit(core.GangGone{ID: id})
	c.declareGroup(id, g)
}

// anyWantsPods says whether one of these controllers will make another pod, as far as is known.
func (s *Source) anyWantsPods(ctx context.Context, e askControllers) bool {
	return slices.ContainsFunc(e.makers, func(by metav1.OwnerReference) bool { return s.wantsMorePods(ctx, e.namespace, by) })
}

// wantsMorePods says whether a controller is there and wants to have pods. Of one that can't be asked that
// is believed.
func (s *Source) wantsMorePods(ctx context.Context, namespace string, by metav1.OwnerReference) bool {
	resource, known := makers[by.APIVersion+" "+by.Kind]
	if !known {
		return true
	}
	found, err := s.cfg.Dynamic.Resource(resource).Namespace(namespace).Get(ctx, by.Name, metav1.GetOptions{})
	if err != nil {
		return !apierrors.IsNotFound(err)
	}
	return found.GetUID() == by.UID && found.GetDeletionTimestamp() == nil && wantsPods(found)
}

// makers are the controllers that can be asked.
var makers = map[string]schema.GroupVersionResource{
	"batch/v1 Job":             batchv1.SchemeGroupVersion.WithResource("jobs"),
	"apps/v1 ReplicaSet":       appsv1.SchemeGroupVersion.WithResource("replicasets"),
	"apps/v1 StatefulSet":      appsv1.SchemeGroupVersion.WithResource("statefulsets"),
	"v1 ReplicationController": v1.SchemeGroupVersion.WithResource("replicationcontrollers"),
	// KubeRay deletes the cluster of a RayJob that is suspended or has ended, but keeps its PodGroup.
	"ray.io/v1 RayCluster": {Group: "ray.io", Version: "v1", Resource: "rayclusters"},
}

// wantsPods says whether a controller asks for any pod: it isn't scaled to none, and a Job is
// neither suspended nor at its end.
func wantsPods(u *unstructured.Unstructured) bool {
	for _, field := range []string{"replicas", "parallelism"} {
		if n, set, err := unstructured.NestedInt64(u.Object, "spec", field); err == nil && set && n == 0 {
			return false
		}
	}
	var job batchv1.Job
	if u.GetKind() != "Job" || runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, &job) != nil {
		return true
	}
	return !ptr.Deref(job.Spec.Suspend, false) && !slices.ContainsFunc(job.Status.Conditions, func(c batchv1.JobCondition) bool {
		return c.Status == v1.ConditionTrue && c.Type != batchv1.JobSuspended
	})
}
