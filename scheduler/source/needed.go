package source

import (
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
)

// A gang must not wait for pods that its Jobs will never create. The minimum number of pods that the gang needs is
// therefore capped. The cap is the number of pods that the Jobs still run in parallel, plus the required pods that no
// known Job accounts for. Those other pods may belong to a Job that is not created yet, or that is suspended.
//
// An outdated Job in the cache cannot make a gang start too early. A Job's counts of finished pods only grow, so an old
// status overstates the number of pods that are needed. A Job that the cache still shows as suspended accounts for no
// pods.

// job is a Job that creates members of a gang.
type job struct {
	// state is nil before the Job itself has been seen, and after its deletion.
	state *jobState
	gang  gang.ID
	role  string
	// members is the number of the Job's pods in the gang that have not ended.
	members int
	// singles holds the Job's pods that are gangs of their own.
	singles map[gang.ID]bool
	// peak is the highest parallelism that has been seen.
	peak int
	// edited is true if the spec had been changed before this process first saw the Job, so peak may be too low.
	edited bool
}

// jobState holds the facts of a Job that decide how many pods it needs, and for how long.
type jobState struct {
	parallelism int
	// completions and remaining are math.MaxInt for a Job without spec.completions.
	completions, remaining int
	// draining is true for a Job without spec.completions that has a succeeded pod. Such a Job creates no more pods.
	draining bool
	// paused is true for a Job that is suspended, has parallelism 0, or is being deleted.
	paused            bool
	created, finished time.Time
	// timeLimit is zero if the Job has none.
	timeLimit time.Duration
}

func stateOf(j *batchv1.Job) jobState {
	s := jobState{
		parallelism: int(ptr.Deref(j.Spec.Parallelism, 1)), completions: math.MaxInt, remaining: math.MaxInt,
		draining: j.Spec.Completions == nil && j.Status.Succeeded > 0, created: j.CreationTimestamp.Time,
	}
	s.paused = ptr.Deref(j.Spec.Suspend, false) || s.parallelism == 0 || j.DeletionTimestamp != nil
	if limit := bookkeeping.TimeLimit(j.Annotations, j.Spec.ActiveDeadlineSeconds); limit != "" {
		s.timeLimit, _ = timespan.Parse(limit) // The operators report an invalid value.
	}
	if j.Spec.Completions != nil {
		s.completions = int(*j.Spec.Completions)
		s.remaining = max(s.completions-int(j.Status.Succeeded)-countIndexes(ptr.Deref(j.Status.FailedIndexes, "")), 0)
	}
	final := []batchv1.JobConditionType{batchv1.JobComplete, batchv1.JobFailed, batchv1.JobSuccessCriteriaMet, batchv1.JobFailureTarget}
	for _, c := range j.Status.Conditions {
		if c.Status == v1.ConditionTrue && slices.Contains(final, c.Type) {
			s.finished = c.LastTransitionTime.Time
			break
		}
	}
	return s
}

// countIndexes counts the indexes in a list such as "1,3-5", which the API server has validated.
func countIndexes(list string) int {
	count := 0
	for interval := range strings.SplitSeq(list, ",") {
		first, last, _ := strings.Cut(interval, "-")
		if from, err := strconv.Atoi(first); err == nil {
			to, _ := strconv.Atoi(last)
			count += max(to-from, 0) + 1
		}
	}
	return count
}

// needs returns the number of pods that the Job must still run in parallel.
func (j *job) needs() int {
	switch {
	case !j.state.finished.IsZero():
		return 0
	case j.state.draining:
		return j.members
	}
	return min(j.state.parallelism, j.state.remaining)
}

// share returns how many of a gang's required pods (minimum) the Job is expected to provide. A Job whose parallelism
// has ever reached that number provides all of the pods. A Job whose parallelism was always lower is either
// misconfigured, or one of several Jobs in the gang.
func (j *job) share(minimum int) int {
	if j.peak >= minimum || j.edited && kindOf(j.gang) == kindJob {
		return minimum
	}
	return min(j.peak, j.state.completions)
}

func (c *collector) setJob(obj *batchv1.Job) {
	j, state := c.jobs[obj.UID], stateOf(obj)
	template := &v1.Pod{ObjectMeta: obj.Spec.Template.ObjectMeta, Spec: obj.Spec.Template.Spec}
	c.noticeJobFlavors(obj, template)
	if j == nil {
		j = &job{singles: map[gang.ID]bool{}}
		c.jobs[obj.UID] = j
	}
	if j.state == nil {
		j.edited = obj.Generation > 1
	} else if *j.state == state {
		return
	}
	if state.paused && !slices.Contains(obj.Finalizers, metav1.FinalizerOrphanDependents) {
		c.endNotices(obj.UID)
	}
	hasNewLimit := j.timeLimit() != state.timeLimit
	j.state, j.peak = &state, max(j.peak, state.parallelism)
	if hasNewLimit {
		for _, id := range ordered.Keys(j.singles) {
			c.jobChanged(id)
		}
	}
	// A Job that has no pods left can be assigned to a gang only by its template.
	if of := classify(template); j.gang == "" && c.ours(template) && of.inGroup() && of.kind != kindPod && of.kind != kindController {
		c.linkJob(j, gang.NewID(of.kind, obj.Namespace, of.name), of.role)
	}
	c.jobChanged(j.gang)
}

func (c *collector) removeJob(uid types.UID) {
	c.endNotices(uid)
	if j := c.jobs[uid]; j != nil {
		j.state = nil
		id := j.gang
		c.dropJobIfUnused(uid)
		c.jobChanged(id)
	}
}

func (c *collector) jobChanged(id gang.ID) {
	if g := c.groups[id]; g != nil {
		c.declareGroup(id, g)
	}
}

// linkJob assigns a Job to a gang, or to none if id is empty.
func (c *collector) linkJob(j *job, id gang.ID, role string) {
	if j.role = role; j.gang == id {
		return
	}
	if delete(c.jobsOf[j.gang], j); len(c.jobsOf[j.gang]) == 0 {
		delete(c.jobsOf, j.gang)
	}
	if j.gang = id; id == "" {
		return
	}
	if c.jobsOf[id] == nil {
		c.jobsOf[id] = map[*job]bool{}
	}
	c.jobsOf[id][j] = true
}

// joinJob adds a new gang member to the pod count of its Job, if the pod belongs to a Job. The Job is assigned to the
// gang that the pod names, because a webhook may have changed the labels or annotations from the Job's template.
func (c *collector) joinJob(p *pod) {
	by := controller(p.obj)
	if by == nil || !isJob(by) {
		return
	}
	j := c.jobs[by.UID]
	if j == nil {
		j = &job{singles: map[gang.ID]bool{}}
		c.jobs[by.UID] = j
	}
	if p.job = by.UID; kindOf(p.gang) == kindPod {
		j.singles[p.gang] = true
		return
	}
	j.members++
	c.linkJob(j, p.gang, p.role)
}

func (c *collector) leaveJob(p *pod) {
	if j := c.jobs[p.job]; j != nil {
		if delete(j.singles, p.gang); kindOf(p.gang) != kindPod {
			j.members--
		}
		c.dropJobIfUnused(p.job)
	}
	p.job = ""
}

func (c *collector) dropJobIfUnused(uid types.UID) {
	if j := c.jobs[uid]; j.state == nil && j.members+len(j.singles) == 0 {
		c.linkJob(j, "", "")
		delete(c.jobs, uid)
	}
}

func isJob(o *metav1.OwnerReference) bool {
	return o.Kind == "Job" && o.APIVersion == batchv1.SchemeGroupVersion.String()
}

// timeLimit returns the time limit of a Job, or zero. The Job can be nil.
func (j *job) timeLimit() time.Duration {
	if j == nil || j.state == nil {
		return 0
	}
	return j.state.timeLimit
}

// timeLimitOfJobs returns the longest time limit of a gang's Jobs. It returns zero if any member has no Job with a limit.
func (c *collector) timeLimitOfJobs(id gang.ID, g *group) (longest time.Duration) {
	if kindOf(id) == kindPod {
		for _, p := range g.members {
			longest = max(longest, c.jobs[p.job].timeLimit())
		}
		return longest
	}
	limited := 0
	for j := range c.jobsOf[id] {
		if limit := j.timeLimit(); limit > 0 && j.members > 0 {
			longest, limited = max(longest, limit), limited+j.members
		}
	}
	if limited < len(g.members) {
		return 0
	}
	return longest
}

// capMinimum sets MaxNeeded on a gang and on its roles if the gang's Jobs need fewer pods than the gang's minimum size.
// It sets Refills if the Jobs provide all of the pods that the gang requires.
func (c *collector) capMinimum(e *gang.Gang, members int) {
	jobs, ok := c.currentJobs(e.ID, e.Min())
	if !ok {
		return
	}
	others, accounted := members, 0 // others are the pods of other controllers
	byRole := map[string][]*job{}
	for _, j := range jobs {
		others -= j.members
		accounted += j.share(e.Min())
		byRole[j.role] = append(byRole[j.role], j)
	}
	e.MaxNeeded, e.Refills = maxNeeded(jobs, e.Min(), others), others == 0 && accounted >= e.Min()
	for i := range e.Roles {
		e.Roles[i].MaxNeeded = maxNeeded(byRole[e.Roles[i].Name], e.Roles[i].Min, 0)
	}
}

// currentJobs returns the Jobs of a gang's current run. It reports false if the Jobs do not show how many pods
// are needed: no Job is active, or a member belongs to a Job that is unknown or paused.
func (c *collector) currentJobs(id gang.ID, minimum int) ([]*job, bool) {
	var active, finished []*job
	for j := range c.jobsOf[id] {
		switch {
		case j.state != nil && !j.state.finished.IsZero():
			finished = append(finished, j)
		case j.state != nil && !j.state.paused:
			active = append(active, j)
		case j.members > 0:
			return nil, false
		}
	}
	if len(active) == 0 {
		return nil, false
	}
	began := slices.MinFunc(active, func(a, b *job) int { return a.state.created.Compare(b.state.created) }).state.created
	// A finished Job belongs to an earlier run of the gang if it ended before the current run began, or if that Job
	// alone made up a complete run.
	return append(active, slices.DeleteFunc(finished, func(j *job) bool {
		return !j.state.finished.After(began) || j.share(minimum) >= minimum
	})...), true
}

func maxNeeded(jobs []*job, minimum, others int) *int {
	needed, unaccounted := 0, minimum
	for _, j := range jobs {
		needed += j.needs()
		unaccounted -= j.share(minimum)
	}
	if needed += max(unaccounted, others, 0); needed < minimum {
		return &needed
	}
	return nil
}
