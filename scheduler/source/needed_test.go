package source

import (
	"fmt"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/gang"
)

type jobOption func(*batchv1.Job)

// newJob returns a Job whose template names the PodGroup g. Its name is also its UID.
func newJob(name string, parallelism, completions int32, options ...jobOption) *batchv1.Job {
	j := &batchv1.Job{
		ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: name, UID: types.UID(name), Generation: 1, CreationTimestamp: metav1.NewTime(epoch)},
		Spec:       batchv1.JobSpec{Parallelism: &parallelism, Completions: &completions},
	}
	template := newPod("", inGroup("g"))
	j.Spec.Template = v1.PodTemplateSpec{ObjectMeta: template.ObjectMeta, Spec: template.Spec}
	for _, o := range options {
		o(j)
	}
	return j
}

func done(n int32) jobOption   { return func(j *batchv1.Job) { j.Status.Succeeded = n } }
func suspended(j *batchv1.Job) { j.Spec.Suspend = new(true) }
func edited(j *batchv1.Job)    { j.Generation = 2 }

func completedAt(after time.Duration) jobOption {
	return func(j *batchv1.Job) {
		j.Status.Succeeded = *j.Spec.Completions
		j.Status.Conditions = []batchv1.JobCondition{
			{Type: batchv1.JobComplete, Status: v1.ConditionTrue, LastTransitionTime: metav1.NewTime(epoch.Add(after))},
		}
	}
}

func TestMinimumIsCappedAtRemainingJobPods(t *testing.T) {
	failed := func(j *batchv1.Job) { j.Status.FailedIndexes = new("0,2-3") }
	workQueue := func(j *batchv1.Job) { j.Spec.Completions = nil }
	type jobs = []*batchv1.Job
	// The PodGroup has minMember 4, and one pod of Job a is pending. A cap of 0 means no cap.
	for name, c := range map[string]struct {
		jobs jobs
		want int
	}{
		"the first wave":                      {jobs{newJob("a", 4, 6)}, 0},
		"the last wave":                       {jobs{newJob("a", 4, 6, done(4))}, 2},
		"failed indexes":                      {jobs{newJob("a", 4, 4, failed)}, 1},
		"completions below parallelism":       {jobs{newJob("a", 4, 2)}, 2},
		"lowered parallelism":                 {jobs{newJob("a", 4, 8), newJob("a", 3, 8, edited)}, 3},
		"a work queue with a success":         {jobs{newJob("a", 4, 0, workQueue, done(1))}, 1},
		"a work queue without a success":      {jobs{newJob("a", 4, 0, workQueue)}, 0},
		"parallelism that was always too low": {jobs{newJob("a", 2, 8), newJob("a", 3, 8, edited)}, 0},

		"a Job that has not been seen":           {nil, 0},
		"a Job that still looks suspended":       {jobs{newJob("a", 4, 4, done(2), suspended)}, 0},
		"a Job that still looks scaled to zero":  {jobs{newJob("a", 4, 4), newJob("a", 0, 4, edited)}, 0},
		"an unseen Job after a stale last wave":  {jobs{newJob("b", 4, 6, done(5))}, 0},
		"a second Job that is not created":       {jobs{newJob("a", 2, 2)}, 0},
		"the same with few completions":          {jobs{newJob("a", 3, 1)}, 0},
		"the same after a restart":               {jobs{newJob("a", 2, 2, edited)}, 0},
		"a second Job that is suspended":         {jobs{newJob("a", 2, 2), newJob("b", 2, 2, suspended)}, 0},
		"a second Job that has finished":         {jobs{newJob("a", 2, 2), newJob("b", 2, 2, completedAt(time.Minute))}, 2},
		"one Job finished and one not created":   {jobs{newJob("a", 1, 1), newJob("b", 2, 2, completedAt(time.Minute))}, 2},
		"a Job of an earlier run":                {jobs{newJob("a", 2, 2), newJob("b", 2, 2, completedAt(-time.Minute))}, 0},
		"an earlier run that overlapped":         {jobs{newJob("a", 2, 2), newJob("b", 4, 4, completedAt(time.Minute))}, 0},
		"the last wave before a suspended rerun": {jobs{newJob("a", 4, 6, done(4)), newJob("b", 4, 6, suspended)}, 2},
	} {
		for _, podFirst := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s/pod first %t", name, podFirst), func(t *testing.T) {
				v, p := newView(t), newPod("p", inGroup("g"), ownedByJob("a", "a"))
				v.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 4}))
				if podFirst {
					v.setPod(p)
				}
				for _, j := range c.jobs {
					v.setJob(j)
				}
				v.setPod(p)
				if got := ptr.Deref(v.sync().gangs["podgroup/team/g"].MaxNeeded, 0); got != c.want {
					t.Errorf("the cap is %d, want %d", got, c.want)
				}
			})
		}
	}
}

func TestCapFollowsOtherPodsAndDeletedJobs(t *testing.T) {
	const id = "podgroup/team/g"
	v := newView(t)
	v.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 4}))
	v.setJob(newJob("a", 4, 6, done(4)))
	v.setPod(newPod("p", inGroup("g"), ownedByJob("a", "a")))
	v.setPod(newPod("server", inGroup("g")))
	v.expectGang(id, "default 0..-1; min 4; at most 3")
	v.removePod(newPod("server", inGroup("g")))
	v.expectGang(id, "default 0..-1; min 4; at most 2")
	v.removeJob("a") // it may be created again
	v.expectGang(id, "default 0..-1; min 4")
	if v.removePod(newPod("p", inGroup("g"))); len(v.jobs)+len(v.jobsOf) > 0 {
		t.Errorf("kept %v and %v", v.jobs, v.jobsOf)
	}
}

func TestEditedJobThatIsAWholeGangIsCappedAfterARestart(t *testing.T) {
	v := newView(t)
	v.setJob(newJob("1", 2, 8, edited))
	v.setPod(newPod("p", ofJob("4")))
	v.expectGang("job/team/j/1", "default 0..-1; min 4; at most 2")
}

func TestEachRoleIsCappedByItsOwnJobs(t *testing.T) {
	const task = "volcano.sh/task-spec"
	v := newView(t)
	v.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 5, MinTaskMember: map[string]int32{"ps": 2, "worker": 3}}))
	v.setJob(newJob("a", 3, 3, done(2)))
	v.setPod(newPod("p", inGroup("g"), annotation(task, "worker"), ownedByJob("a", "a")))
	g := v.sync().gangs["podgroup/team/g"]
	if ps, worker := g.Roles[0], g.Roles[1]; ps.MaxNeeded != nil || ptr.Deref(worker.MaxNeeded, 0) != 1 || ptr.Deref(g.MaxNeeded, 0) != 3 {
		t.Errorf("got %s with roles %+v, want both servers and one worker", describeGang(g), g.Roles)
	}
}

func TestLaterWaveOfAJobStartsTogether(t *testing.T) {
	group := kubernetesGroup(newKubernetesGroup(gangPolicy(4)))
	for name, base := range map[string]work{
		"annotation": {pod: ofJob("4")},
		"PodGroup":   {group: &group, pod: func(p *v1.Pod) { inSchedulingGroup("g")(p); ownedByJob("j", "1")(p) }},
	} {
		for _, completions := range []int{5, 6, 8} {
			for _, restart := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s/%d completions/restart %t", name, completions, restart), func(t *testing.T) {
					w := base
					w.size, w.now = 4, epoch
					setJob := func(succeeded int32) {
						j := newJob("1", 4, int32(completions), done(succeeded))
						j.Spec.Template = v1.PodTemplateSpec{}
						w.change(func(c *collector) { c.setJob(j) })
					}
					w.restart()
					setJob(0)
					w.control()
					w.end(v1.PodSucceeded, true)
					if restart {
						w.restart()
					}
					setJob(0) // the status lags behind the pods
					for w.size < completions {
						if n := w.count(runs); n > 0 {
							t.Fatalf("%d pods run before the wave is complete", n)
						}
						w.size++
						w.control()
					}
					if setJob(4); w.count(runs) != completions-4 {
						t.Errorf("%d pods run, want %d", w.count(runs), completions-4)
					}
				})
			}
		}
	}
}

func TestARestartKeepsTheMinimumOfAJobThatReplacesItsPods(t *testing.T) {
	v := newView(t)
	v.setPod(newPod("done", ofJob("4"), on("n1"), phaseOf(v1.PodSucceeded)))
	v.setPod(newPod("p", ofJob("4"), on("n1")))
	v.setJob(newJob("1", 4, 8, done(1)))
	if g := v.sync().gangs["job/team/j/1"]; g.Min() != 4 || g.MaxNeeded != nil || !g.Refills {
		t.Errorf("got %+v, want a minimum of 4 that is refilled", g)
	}
}

func TestSucceededPodsLowerTheMinimumIfNoJobAccountsForIt(t *testing.T) {
	for name, c := range map[string]struct {
		job    *batchv1.Job
		member *v1.Pod
	}{
		"a suspended Job":                 {newJob("1", 4, 8, done(1), suspended), newPod("p", ofJob("4"))},
		"a parallelism below the minimum": {newJob("1", 3, 8, done(1)), newPod("p", ofJob("4"))},
	} {
		t.Run(name, func(t *testing.T) {
			v := newView(t)
			v.setJob(c.job)
			v.setPod(newPod("done", ofJob("4"), on("n1"), phaseOf(v1.PodSucceeded)))
			v.setPod(c.member)
			v.expectGang("job/team/j/1", "default 0..-1; min 3")
		})
	}
}

func TestAGangHasTheTimeLimitOfItsJob(t *testing.T) {
	const limit, state = v1alpha1.TimeLimitAnnotation, v1alpha1.TimeLimitStateAnnotation
	for id, membership := range map[gang.ID]podOption{
		"podgroup/team/g": inGroup("g"), "job/team/a/a": annotation(v1alpha1.GangMembersAnnotation, "1"),
		"pod/team/p": label(v1alpha1.QueueLabel, "q"),
	} {
		v, p := newView(t), newPod("p", membership, ownedByJob("a", "a"))
		v.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 1}))
		v.setPod(p)
		for _, edit := range []struct {
			annotations map[string]string
			deadline    *int64
			want        time.Duration
		}{
			{nil, new(int64(600)), 10 * time.Minute},
			{map[string]string{limit: "1h"}, nil, time.Hour},
			{map[string]string{limit: "1h"}, new(int64(7200)), 2 * time.Hour},
			{map[string]string{limit: "1h", state: `{"deadline":7200}`}, new(int64(7200)), time.Hour},
			{map[string]string{limit: "soon"}, nil, 0},
		} {
			v.setJob(newJob("a", 1, 1, func(j *batchv1.Job) {
				j.Annotations, j.Spec.ActiveDeadlineSeconds, j.Spec.Template.ObjectMeta = edit.annotations, edit.deadline, p.ObjectMeta
			}))
			if g, exists := v.sync().gangs[id]; !exists || g.TimeLimit != edit.want {
				t.Errorf("%s after the edit %+v: got %+v", id, edit, g)
			}
		}
		v.removeJob("a")
		if v.removePod(p); len(v.jobs) > 0 {
			t.Errorf("%s: kept %v", id, v.jobs)
		}
	}
}

func TestAGangHasNoTimeLimitIfOneOfItsPodsHasNone(t *testing.T) {
	v := newView(t)
	v.setVolcano(newPodGroup("g", volcano.PodGroupSpec{MinMember: 2}))
	v.setJob(newJob("a", 1, 1, func(j *batchv1.Job) { j.Spec.ActiveDeadlineSeconds = new(int64(600)) }))
	v.setPod(newPod("p", inGroup("g"), ownedByJob("a", "a")))
	v.setPod(newPod("server", inGroup("g")))
	if got := v.sync().gangs["podgroup/team/g"].TimeLimit; got != 0 {
		t.Errorf("got %s", got)
	}
}
