package core_test

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
	"muster.sh/muster/scheduler/preemption"
	"muster.sh/muster/scheduler/queue"
	"muster.sh/muster/scheduler/window"
)

// workload is a controller that keeps a number of pods in existence.
type workload struct {
	name, queue, user string
	// minimum is the minimum of the workload's gang. If it is zero, each pod is its own gang.
	minimum, replicas int
	shape             gang.Shape
	priority          int64
	labels            map[string]string
	topology          gang.Topology
	// template is set for the pods of a Deployment.
	template string
	created  int
	// spark is true if the first pod of a gang is a driver, which creates the other pods once it runs.
	spark  bool
	driver gang.PodID

	flavors, elasticFlavors []string
	// runtime, if set, is how long the gang runs. The gang declares its runtime unless undeclared is true.
	runtime     time.Duration
	undeclared  bool
	replaceable bool
	// hangs is true if the gang never ends, despite its runtime.
	hangs        bool
	minResources resource.Vector
	// started is the time of the first start, and ends is the end of the current run.
	started, ends time.Time
}

func (w *workload) id() gang.ID { return gangtest.Group(w.name, 0).ID }

// steady is a world with default settings, in which controllers replace the pods that are evicted.
type steady struct {
	*coretest.World
	workloads []*workload
	of        map[gang.PodID]*workload
	evictions []time.Time
	notices   int
	// stuck holds the terminating pods that never end.
	stuck map[gang.PodID]bool
	// fail reports a broken invariant.
	fail func(format string, args ...any)
}

func newSteady(fail func(string, ...any), change ...func(*core.Options)) *steady {
	o := core.DefaultOptions()
	o.Reclaim = preemption.Limits{MaxPods: 5000, MaxTries: 200, After: time.Second, Cooldown: time.Minute, Timeout: 5 * time.Minute, AtOnce: 16}
	o.RunningGangsReclaim, o.CheckPlans, o.Reclaim.MaxDelay = true, true, 30*time.Minute
	for _, c := range change {
		c(&o)
	}
	s := &steady{World: coretest.NewWith(o), of: map[gang.PodID]*workload{}, fail: fail}
	s.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if _, evicts := d.(core.Evict); evicts {
				s.evictions = append(s.evictions, s.Now)
			} else if set, is := d.(core.SetNotice); is && !set.Notice.IsZero() {
				s.notices++
			}
		}
	}
	s.Send(core.Synced{})
	return s
}

// nodes adds equal nodes with plenty of memory.
func (s *steady) nodes(count int, cores, gpus int64) {
	for range count {
		n := coretest.NodeEvent(fmt.Sprintf("n%d", len(s.Nodes)), cores, 256).Node
		n.Allocatable = n.Allocatable.With(gpu, gpus)
		s.SetNode(n)
	}
}

const gpu = "example.com/gpu"

func withGPUs(cores, gpus int64) gang.Shape {
	s := gangtest.Shape(cores, 1)
	s.Request = s.Request.With(gpu, gpus)
	return s
}

func (s *steady) queues(specs ...queue.Spec) {
	for _, spec := range specs {
		s.SetQueue(spec)
	}
}

// submit starts a controller and advances the clock by half a minute.
func (s *steady) submit(w workload) *workload {
	added := s.add(w)
	s.run(30 * time.Second)
	return added
}

// add starts a controller.
func (s *steady) add(w workload) *workload {
	s.workloads = append(s.workloads, &w)
	if w.minimum > 0 {
		g := gangtest.Group(w.name, w.minimum)
		g.Queue, g.Created, g.Flavors, g.ElasticFlavors = w.queue, s.Now, w.flavors, w.elasticFlavors
		g.Topology = w.topology
		if g.MinResources = w.minResources; !w.undeclared {
			g.Runtime = w.runtime
		}
		if w.spark = w.spark && w.minimum > 1 && w.minResources.IsZero(); w.spark {
			g.Roles = gangtest.Spark("", w.minimum-1, w.shape).Roles
			g.MinMember, g.Roles[1].Max = 0, w.replicas-1
		}
		s.Declare(g)
	}
	return &w
}

// maxShortSteps limits consecutive steps of a millisecond. Each waiting gang can need one for its search.
const maxShortSteps = 5000

// run advances the clock, one second at a time while pods are evicted. An evicted pod is replaced immediately, and ends
// a second later.
func (s *steady) run(d time.Duration) {
	for end, shortSteps := s.Now.Add(d), 0; s.Now.Before(end); {
		dying := slices.Sorted(maps.Keys(s.Dying))
		s.replace()
		step := s.finishJobs(end).Sub(s.Now)
		if slices.ContainsFunc(s.workloads, s.lacksExecutors) {
			step = 0
		}
		at, due := s.Machine.NextDeadline()
		if due {
			step = min(step, at.Sub(s.Now))
		}
		if shortSteps++; !due || at.Sub(s.Now) > time.Millisecond {
			shortSteps = 0
		} else if shortSteps == maxShortSteps {
			s.fail("the scheduler wakes every millisecond\n%s", s.describe())
		}
		change := window.NextChange(s.Windows)
		if !change.IsZero() {
			step = min(step, change.Sub(s.Now))
		}
		if len(s.Dying) > len(s.stuck) {
			step = min(step, time.Second)
		}
		if s.Pass(max(step, time.Millisecond)); !change.IsZero() && !change.After(s.Now) {
			s.SetWindows(s.Windows...)
		}
		for _, id := range dying {
			if !s.stuck[id] {
				s.end(id, core.Failed)
			}
		}
		if len(s.Faults) > 0 {
			s.fail("%v", s.Faults)
		}
	}
}

// forbidFutileEvictions fails as soon as a preemption ends without a start.
func (s *steady) forbidFutileEvictions() {
	observe := s.Observe
	s.Observe = func(e core.Stamped, out []core.Decision) {
		observe(e, out)
		if id := s.Machine.Futile(); id != "" {
			s.fail("%s\npods were evicted in vain for %s\n%s", strings.Join(s.Log[max(len(s.Log)-60, 0):], "\n"), id, s.describe())
		}
	}
}

func (s *steady) lacksExecutors(w *workload) bool {
	return w.spark && s.Bound[w.driver] != "" && !s.Dying[w.driver] && strings.HasSuffix(string(w.driver), fmt.Sprintf("-%03d", w.created))
}

// finishJobs ends the gangs that have reached their runtime. It returns the next end, or limit if that is earlier.
func (s *steady) finishJobs(limit time.Time) time.Time {
	for _, w := range s.workloads {
		if !w.ends.IsZero() && !w.ends.After(s.Now) {
			w.replicas, w.ends = 0, time.Time{}
			s.Remove(w.id())
			for _, id := range s.pods(w, false) {
				s.end(id, core.Succeeded)
			}
		}
	}
	runs := map[*workload]bool{}
	for id := range s.Bound {
		runs[s.of[id]] = runs[s.of[id]] || !s.Dying[id]
	}
	for _, w := range s.workloads {
		if !runs[w] || w.runtime == 0 || w.hangs {
			w.ends = time.Time{}
			continue
		}
		if w.started, w.ends = cmp.Or(w.started, s.Now), cmp.Or(w.ends, s.Now.Add(w.runtime)); w.ends.Before(limit) {
			limit = w.ends
		}
	}
	return limit
}

func (s *steady) end(id gang.PodID, how core.End) {
	of := s.Members[id].Gang
	if s.End(string(id), how); s.Gangs[of].SinglePod {
		s.Remove(of)
	}
}

func (s *steady) replace() {
	existing := map[*workload]int{}
	for id := range s.Members {
		if !s.Dying[id] {
			existing[s.of[id]]++
		}
	}
	for _, w := range s.workloads {
		for n := existing[w]; n < w.replicas; n++ {
			role := ""
			if w.spark && w.minimum > 0 {
				if role = "executor"; s.Members[w.driver] == nil {
					role, w.driver = "driver", gang.PodID(fmt.Sprintf("%s-%03d", w.name, w.created+1))
				} else if s.Bound[w.driver] == "" || s.Dying[w.driver] {
					break
				}
			}
			w.created++
			name, id, controller := fmt.Sprintf("%s-%03d", w.name, w.created), w.id(), ""
			if w.minimum == 0 {
				g := gangtest.Group(name, 1)
				g.Queue, g.Created, g.SinglePod = w.queue, s.Now, true
				s.Declare(g)
				id, controller = g.ID, w.name
			}
			pod := gang.PodID(name)
			s.of[pod] = w
			s.Members[pod] = &core.Member{
				ID: pod, Namespace: "default", Name: name, Gang: id, Shape: w.shape, Created: s.Now, Priority: w.priority, Controller: controller, Role: role,
				User: w.user, Replaceable: w.replaceable,
			}
			if s.Members[pod].Labels = w.labels; w.template != "" {
				s.Members[pod].Deployment, s.Members[pod].Template = w.name, w.template
			}
			s.SendPod(pod)
		}
	}
}

// pods returns the pods of a workload that are not terminating: all of them, or the bound ones.
func (s *steady) pods(w *workload, bound bool) []gang.PodID {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Members)), func(id gang.PodID) bool {
		return s.of[id] != w || s.Dying[id] || bound && s.Bound[id] == ""
	})
}

func (s *steady) running(w *workload) int { return len(s.pods(w, true)) }

// want checks how many pods of each workload run, in the order of submission.
func (s *steady) want(running ...int) {
	var got []int
	for _, w := range s.workloads {
		got = append(got, s.running(w))
	}
	if !slices.Equal(got, running) {
		s.fail("%v pods run, want %v\n%s", got, running, s.describe())
	}
}

// wantEvictions checks the number of evictions, after an hour in which more could happen.
func (s *steady) wantEvictions(n int) {
	if s.run(time.Hour); len(s.evictions) != n {
		s.fail("%d pods were evicted, want %d\n%s", len(s.evictions), n, s.describe())
	}
}

// wantMessage checks that the explanation of a workload contains a text.
func (s *steady) wantMessage(w *workload, text string) {
	if r, _ := s.Machine.Record(w.id()); !strings.Contains(r.Verdict.String(), text) {
		s.fail("the explanation of %s lacks %q\n%s", w.name, text, s.describe())
	}
}

func (s *steady) describe() (text string) {
	for _, q := range s.Machine.QueueRecords() {
		text += fmt.Sprintf("queue %s uses %s of %s\n", q.Name, q.Used, q.FairShare)
	}
	for _, w := range s.workloads {
		if w.replicas == 0 || len(s.workloads) > 50 && w.runtime < time.Hour { // omits streams of short jobs
			continue
		}
		text += fmt.Sprintf("%s in %s: minimum %d, %d of %d × %s, priority %d, %d created\n",
			w.name, w.queue, w.minimum, s.running(w), w.replicas, w.shape.Request, w.priority, w.created)
		if r, ok := s.Machine.Record(w.id()); ok {
			text += fmt.Sprintf("  %s start: %+v\n", record(r), r.Start)
		}
	}
	return text
}
