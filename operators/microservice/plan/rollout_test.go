package plan

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	k8slabels "k8s.io/apimachinery/pkg/labels"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
)

// stage simulates a Microservice whose pods follow the plan.
type stage struct {
	*testing.T
	ms       *v1alpha1.Microservice
	history  []Version
	seen     *Observed
	now      time.Time
	response Answer
	asked    []string
	bad      func(*corev1.Pod)
	// onMissingData is the administrator's default.
	onMissingData v1alpha1.MissingDataAction
}

func newStage(t *testing.T, change func(*v1alpha1.MicroserviceSpec)) *stage {
	ms := shop(func(s *v1alpha1.MicroserviceSpec) {
		s.Replicas = ptr.To[int32](4)
		s.Hosts = []v1alpha1.MicroserviceHost{"shop.example"}
		s.Rollout = &v1alpha1.MicroserviceRollout{}
		if change != nil {
			change(s)
		}
	})
	s := &stage{T: t, ms: ms, seen: &Observed{HasRoutes: true}, now: time.Unix(1_900_000_000, 0)}
	s.step()
	s.step()
	return s
}

// step reconciles the Microservice once, updates its pods, and advances the clock by a minute.
func (s *stage) step() *RolloutPlan {
	s.Helper()
	s.seen.Now = s.now
	latest, isNew := Latest(s.ms, s.history, Serving(s.seen.Deployment))
	c, err := PlanRollout(s.ms, latest, s.history, s.seen, s.now, func(query string) Answer {
		s.asked = append(s.asked, query)
		return s.response
	}, &Options{Gateway: options.Gateway, HasMetrics: true, OnMissingData: s.onMissingData, Checks: map[string]v1alpha1.MicroserviceCheck{"traefik": {Query: "good{{{service}}}[{{seconds}}s]", AtLeast: "0.99"}}})
	if err != nil {
		s.Fatal(err)
	}
	if isNew {
		s.history = append(s.history, *latest)
	}
	s.ms.Status = Status(s.ms, latest, c, s.seen, options)
	s.seen.Deployment, s.seen.Next, s.seen.Pods = nil, nil, nil
	for i, d := range Deployments(s.ms, c, options) {
		n := *d.Spec.Replicas
		d.Status = appsv1.DeploymentStatus{Replicas: n, UpdatedReplicas: n, AvailableReplicas: n}
		if i == 0 {
			s.seen.Deployment = d
		} else {
			s.seen.Next = d
		}
		pod := corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta}
		pod.Name = d.Name
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue, LastTransitionTime: metav1.Time{Time: s.now}}, {Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		if s.bad != nil && strings.HasSuffix(d.Spec.Template.Spec.Containers[0].Image, ":2") {
			s.bad(&pod)
		}
		s.seen.Pods = append(s.seen.Pods, pod)
	}
	s.now = s.now.Add(time.Minute)
	return c
}

// rolls rolls out a new image until nothing changes, and returns the sequence of versions and their weights.
func (s *stage) rolls(image string) string {
	s.Helper()
	s.ms.Spec.Image = image
	var seen []string
	for range 20 {
		c := s.step()
		now := "v" + strconv.Itoa(int(c.Serving.Number))
		if c.Next != nil {
			now += "+" + strconv.Itoa(int(c.Weight)) + "%v" + strconv.Itoa(int(c.Next.Number))
		}
		if len(seen) == 0 || seen[len(seen)-1] != now {
			seen = append(seen, now)
		}
	}
	return strings.Join(seen, " ")
}

// through is the course of a good version with the default steps.
const through = "v1+0%v2 v1+5%v2 v1+25%v2 v1+100%v2 v2+100%v2 v2"

func TestCanaryIsPromotedOrRolledBack(t *testing.T) {
	restarts := func(p *corev1.Pod) {
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{RestartCount: 3, LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1, Message: "no such table"}}}}
	}
	check := func(s *v1alpha1.MicroserviceSpec) { s.Rollout.Check = &v1alpha1.MicroserviceCheck{Name: "traefik"} }
	// A dependency became available shortly after the pod started.
	slow := func(p *corev1.Pod) {
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{RestartCount: 1, LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 1}}}}
		p.Status.ContainerStatuses[0].State.Running = &corev1.ContainerStateRunning{}
	}
	late := func(p *corev1.Pod) {
		slow(p)
		p.Status.ContainerStatuses[0].LastTerminationState.Terminated.FinishedAt = p.Status.Conditions[0].LastTransitionTime
	}
	evicted := func(p *corev1.Pod) {
		p.Status = corev1.PodStatus{Phase: corev1.PodFailed, Reason: "Evicted", ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137}}}},
			Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}}}
	}
	for name, tc := range map[string]struct {
		change   func(*v1alpha1.MicroserviceSpec)
		response Answer
		bad      func(*corev1.Pod)
		want     string
		why      string
	}{
		"no check":                  {nil, Answer{}, nil, through, ""},
		"check passes":              {check, Answer{Known: true, Value: 1}, nil, through, ""},
		"no requests":               {check, Answer{}, nil, through, ""},
		"Prometheus is unavailable": {check, Answer{Missing: "no response"}, nil, "v1+0%v2 v1+5%v2", ""},
		"check fails":               {check, Answer{Known: true, Value: 0.5}, nil, "v1+0%v2 v1+5%v2 v1", "returned 0.5, below the minimum of 0.99"},
		"crash":                     {nil, Answer{}, restarts, "v1+0%v2 v1", "no such table"},
		"restart before ready":      {nil, Answer{}, slow, through, ""},
		"restart after ready":       {nil, Answer{}, late, "v1+0%v2 v1+5%v2 v1", "exits with code 1"},
		"a node evicts a pod":       {nil, Answer{}, evicted, through, ""},
		"no traffic splitting":      {func(s *v1alpha1.MicroserviceSpec) { s.Hosts = nil }, Answer{}, nil, "v1+0%v2 v2+0%v2 v2", ""},
		"all at once":               {func(s *v1alpha1.MicroserviceSpec) { s.Rollout.Steps = []int32{100} }, Answer{}, nil, "v1+0%v2 v1+100%v2 v2+100%v2 v2", ""},
		"paused":                    {func(s *v1alpha1.MicroserviceSpec) { s.Rollout.Paused = true }, Answer{}, nil, "v1+0%v2", ""},
		"promoted":                  {func(s *v1alpha1.MicroserviceSpec) { s.Rollout.Promote = 2 }, Answer{}, nil, "v2", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, tc.change)
			s.response, s.bad = tc.response, tc.bad
			if got := s.rolls("shop:2"); got != tc.want {
				t.Errorf("got %s, want %s", got, tc.want)
			}
			failed := ""
			if s.ms.Status.Rollout != nil {
				failed = s.ms.Status.Rollout.Failed
			}
			if tc.why == "" && failed != "" || !strings.Contains(failed, tc.why) || tc.why != "" && !strings.Contains(s.ms.Status.Message, tc.why) {
				t.Errorf("rolled back because of %q, with message %q", failed, s.ms.Status.Message)
			}
			// Alerts identify the failure by its time, so the time must not change afterward.
			if at := s.ms.Status.History[1].StoppedAt; (at != nil) != (tc.why != "") || at != nil && s.now.Sub(at.Time) < 10*time.Minute {
				t.Errorf("the rollout stopped at %v, and it is now %v", at, s.now)
			}
			if tc.change != nil && len(s.asked) > 0 && s.asked[0] != "good{shop-next}[60s]" {
				t.Errorf("got Prometheus queries %v", s.asked)
			}
		})
	}
}

// Restoring the old version in the spec takes effect immediately, at any step of the rollout.
func TestRollbackIsImmediate(t *testing.T) {
	for steps := range 9 {
		s := newStage(t, nil)
		s.ms.Spec.Image = "shop:2"
		for range steps {
			s.step()
		}
		tried := s.ms.Status.Rollout != nil
		s.ms.Spec.Image = "shop:1"
		if c := s.step(); tried && (c.Serving.Number != 1 || c.Next != nil || len(s.history) != 2) {
			t.Errorf("after %d steps: %+v", steps, c)
		}
	}
}

// A version that never worked, or whose rollout did not finish, is not the baseline for its successor.
func TestCanaryBaselineIsAGoodVersion(t *testing.T) {
	s := newStage(t, nil)
	s.ms.Spec.Image = "shop:2"
	for s.step().Serving.Number != 2 { // Its pods are replacing the stable pods.
	}
	s.ms.Spec.Image = "shop:3"
	if c := s.step(); c.Serving.Number != 1 || c.Next != nil {
		t.Errorf("the pods of the previous canary are not removed first: %+v", c)
	}
	if c := s.step(); c.Serving.Number != 1 || c.Next == nil || c.Next.Number != 3 {
		t.Errorf("with version 3 as canary, the stable version is %+v", c.Serving)
	}
	s.ms.Status.Version, s.ms.Status.Rollout, s.ms.Spec.Image = 0, nil, "shop:4"
	s.seen.Deployment.Status = appsv1.DeploymentStatus{Replicas: 4, UpdatedReplicas: 4}
	if c := s.step(); c.Serving.Number != 4 || c.Next != nil {
		t.Errorf("a version that never worked is kept: %+v", c)
	}
}

// Waiting in the queue is not a failure of the version.
func TestPodsThatWaitForTheQueueAreNotBad(t *testing.T) {
	s := newStage(t, nil)
	s.bad = func(p *corev1.Pod) {
		p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "waiting for quota: 1 CPU in queue web"}}
	}
	s.ms.Spec.Image = "shop:2"
	for range 20 {
		s.step()
		s.seen.Next.Status = appsv1.DeploymentStatus{}
	}
	if r := s.ms.Status.Rollout; r == nil || r.Failed != "" || !strings.Contains(s.ms.Status.Message, "waiting for quota") {
		t.Errorf("got %+v: %s", r, s.ms.Status.Message)
	}
}

func withCheck(s *v1alpha1.MicroserviceSpec) {
	s.Rollout.Check = &v1alpha1.MicroserviceCheck{Name: "traefik"}
}

func TestMissingDataPausesOrContinues(t *testing.T) {
	const pause, proceed = v1alpha1.MissingDataPause, v1alpha1.MissingDataContinue
	for _, tc := range []struct {
		own, byDefault v1alpha1.MissingDataAction
		pauses         bool
	}{{"", "", false}, {"", pause, true}, {proceed, pause, false}, {pause, proceed, true}} {
		s := newStage(t, withCheck)
		s.ms.Spec.Rollout.Check.OnMissingData, s.onMissingData = tc.own, tc.byDefault
		s.rolls("shop:2")
		if paused := strings.Contains(s.ms.Status.Message, "stays at 5 % of the requests, because check traefik has no data"); paused != tc.pauses {
			t.Errorf("%+v: got message %q", tc, s.ms.Status.Message)
		}
		s.response = Answer{Known: true, Value: 1}
		s.rolls("shop:2")
		if r := s.ms.Status.History[1]; r.Outcome != v1alpha1.OutcomeServed || strings.Contains(r.Message, "has no data") == tc.pauses {
			t.Errorf("%+v: got the record %+v", tc, r)
		}
	}
}

func TestACheckFailsWithinAStep(t *testing.T) {
	s := newStage(t, withCheck)
	s.ms.Spec.Rollout.Interval, s.response = &metav1.Duration{Duration: time.Hour}, Answer{Known: true}
	if got := s.rolls("shop:2"); got != "v1+0%v2 v1+5%v2 v1" {
		t.Errorf("got %s", got)
	}
	s.ms.Spec.Rollout = nil
	if got := s.rolls("shop:2"); got != "v1" {
		t.Errorf("after spec.rollout is removed: got %s", got)
	}
	s.ms.Spec.Rollout, s.response = &v1alpha1.MicroserviceRollout{Retry: 1}, Answer{Known: true, Value: 1}
	if got := s.rolls("shop:2"); got != through {
		t.Errorf("after a retry: got %s", got)
	}
}

// The Services of a canary and of the stable pods have the same names for all versions.
func TestACheckSeesNoRequestsOfOtherVersions(t *testing.T) {
	s := newStage(t, withCheck)
	s.ms.Spec.Rollout.Steps, s.ms.Spec.Rollout.Interval, s.ms.Spec.Image = []int32{50}, &metav1.Duration{Duration: 10 * time.Second}, "shop:2"
	for range 8 {
		s.step()
		s.now = s.now.Add(-50 * time.Second)
	}
	if got := strings.Join(s.asked, " "); got != "good{shop-next}[10s] good{shop-next}[30s] good{shop-next}[40s]" {
		t.Errorf("got the queries %s", got)
	}
}

func TestAPausedRolloutAdvancesByOneStep(t *testing.T) {
	s := newStage(t, func(s *v1alpha1.MicroserviceSpec) { s.Rollout.Paused, s.Rollout.Advance = true, 7 })
	for _, want := range []string{"v1+0%v2", "v1+5%v2", "v1+5%v2 v1+25%v2", "v1+25%v2 v1+100%v2"} {
		if got := s.rolls("shop:2"); got != want || s.ms.Status.Rollout == nil {
			t.Errorf("got %s, want %s", got, want)
		}
		s.ms.Spec.Rollout.Advance++
	}
	if s.rolls("shop:2"); s.ms.Status.Version != 2 {
		t.Errorf("after the last step: %+v", s.ms.Status)
	}
}

func (s *stage) reachLastStep() {
	s.ms.Spec.Image = "shop:2"
	for r := s.ms.Status.Rollout; r == nil || r.Weight != fullWeight; r = s.ms.Status.Rollout {
		s.step()
	}
}

func (s *stage) requireUpToDateMessage(parts ...string) {
	s.Helper()
	message := meta.FindStatusCondition(s.ms.Status.Conditions, v1alpha1.MicroserviceUpToDate).Message
	for _, part := range parts {
		if !strings.Contains(message, part) || strings.Contains(message, "is serving") {
			s.Errorf("got the message %q, want %q", message, part)
		}
	}
}

func TestALastStepOfAnEarlierReleaseFinishes(t *testing.T) {
	for _, weight := range []int32{25, fullWeight} {
		s := newStage(t, withCheck)
		s.reachLastStep()
		s.seen.Deployment.Spec.Template = template(s.ms, &s.history[1], stable, options)
		s.ms.Status.Rollout.Phase = ""
		if s.ms.Status.Rollout.Weight, s.asked = weight, nil; weight < fullWeight {
			s.ms.Status.Rollout.Since = nil
		} else {
			s.seen.Next = nil
		}
		got := s.rolls("shop:2")
		if got != "v2" || s.ms.Status.Version != 2 || !slices.Contains(s.asked, "good{shop}[60s]") {
			t.Errorf("at %d %%: got %s, the queries %v and the status %+v", weight, got, s.asked, s.ms.Status)
		}
	}
}

func TestTheLastStepDoesNotWaitSilentlyForCapacity(t *testing.T) {
	s := newStage(t, nil)
	s.reachLastStep()
	waits := []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: "waiting for quota: 1 CPU in queue web"}}
	s.seen.Pods[1].Status.Conditions, s.seen.Next.Status.AvailableReplicas = waits, 2
	s.step()
	s.requireUpToDateMessage("the last step needs", "waiting for quota", "muster service promote shop -n "+s.ms.Namespace)
	s.step()
	s.seen.Deployment.Status.UpdatedReplicas = 1
	if c := s.step(); c.Serving.Number != 2 || c.Weight != fullWeight {
		t.Errorf("while the stable pods are replaced: %+v", c)
	}
	s.seen.Pods[0].Status.Conditions, s.seen.Deployment.Status.UpdatedReplicas = waits, 1
	if c := s.step(); c.Serving.Number != 2 || c.Next != nil {
		t.Errorf("the canary keeps the capacity that the stable pods need: %+v", c)
	}
}

func TestTheAutoscalerMeasuresTheCanary(t *testing.T) {
	s := newStage(t, nil)
	s.reachLastStep()
	selector, err := k8slabels.Parse(s.ms.Status.Selector)
	for _, d := range []*appsv1.Deployment{s.seen.Deployment, s.seen.Next} {
		if err != nil || !selector.Matches(k8slabels.Set(d.Spec.Template.Labels)) || *d.Spec.Replicas != 4 {
			t.Errorf("%s has %d pods, and the selector is %s (%v)", d.Name, *d.Spec.Replicas, s.ms.Status.Selector, err)
		}
	}
}

// Without traffic splitting, the last step replaces the old pods, which then cannot start again.
func TestTheStatusAdmitsThatAWithdrawnVersionServes(t *testing.T) {
	for _, isAborted := range []bool{false, true} {
		s := newStage(t, func(spec *v1alpha1.MicroserviceSpec) { withCheck(spec); spec.Hosts = nil })
		old := s.seen.Pods[0]
		old.Name, old.Status.Phase, old.Status.Conditions = "old", corev1.PodPending, old.Status.Conditions[:1]
		old.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{
			Waiting: &corev1.ContainerStateWaiting{Reason: "CreateContainerConfigError", Message: `secret "db" not found`},
		}}}
		s.reachLastStep()
		if s.response.Known = true; isAborted {
			s.ms.Spec.Image = "shop:1"
		}
		bad := s.seen.Pods[0]
		crashing := *bad.DeepCopy()
		crashing.Name, crashing.Status.Conditions = "crashing", nil
		crashing.Status.ContainerStatuses = []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}}}}
		s.step()
		s.seen.Pods, s.seen.Deployment.Status.Replicas = []corev1.Pod{bad, crashing, old}, 5
		s.step()
		s.requireUpToDateMessage("still receives requests", `secret "db" not found`)
		s.seen.Pods, s.seen.Deployment.Status.AvailableReplicas = []corev1.Pod{old}, 0
		s.step()
		s.requireUpToDateMessage(`secret "db" not found`)
	}
}

// The Deployment counts the pod as available, although a container keeps exiting.
func TestABrieflyReadyPodProvesNothing(t *testing.T) {
	for _, container := range []string{"main", "sidecar"} {
		for _, rollout := range []*v1alpha1.MicroserviceRollout{nil, {}} {
			s := newStage(t, func(s *v1alpha1.MicroserviceSpec) { s.Rollout = rollout })
			s.bad = func(p *corev1.Pod) {
				recently := metav1.NewTime(s.now.Add(time.Minute - time.Second))
				statuses := []corev1.ContainerStatus{{
					Name: container, RestartCount: 1, Ready: true, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: recently}},
					LastTerminationState: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{}},
				}}
				if container == "main" {
					p.Status.ContainerStatuses = statuses
					return
				}
				p.Spec.InitContainers = []corev1.Container{{Name: container, RestartPolicy: ptr.To(corev1.ContainerRestartPolicyAlways)}}
				p.Status.InitContainerStatuses = statuses
			}
			got, status := s.rolls("shop:2"), &s.ms.Status
			if rollout != nil && got != "v1+0%v2" || status.Version != 1 || status.History[1].Outcome != v1alpha1.OutcomeRollingOut ||
				!strings.Contains(status.Message, "container "+container+" has restarted") {
				t.Errorf("%s: got %s, with status %+v", container, got, status)
			}
			crashes := s.bad
			s.bad = nil
			s.rolls("shop:2")
			s.bad = crashes
			if s.rolls("shop:2"); status.Version != 2 || strings.Contains(status.Message, "restarted") {
				t.Errorf("%s: after a restart of a version that has served: %+v", container, status)
			}
			if s.seen.Deployment.Spec.MinReadySeconds < 10 { // The kubelet reports an exit a few seconds late.
				t.Error("a pod that is ready for a moment replaces an old pod")
			}
		}
	}
}

func TestNothingServesAtZeroReplicas(t *testing.T) {
	s := newStage(t, nil)
	s.bad = func(p *corev1.Pod) {
		p.Status.ContainerStatuses = []corev1.ContainerStatus{{RestartCount: maxRestarts}}
	}
	s.rolls("shop:2")
	s.ms.Spec.Replicas = new(int32)
	s.step()
	if got := s.ms.Status.Message; !strings.Contains(got, "version 2 was rolled back, and the service is scaled to zero") || strings.Contains(got, "serving") {
		t.Errorf("got the message %q", got)
	}

	if got := s.rolls("shop:4"); got != "v1" || !strings.Contains(s.ms.Status.Message, "starts as a canary when you scale") {
		t.Errorf("got %s, and the message %q", got, s.ms.Status.Message)
	}

	before := s.ms.Status.DeepCopy()
	s.ms.Spec.Rollout = nil
	s.rolls("shop:3")
	if events := Events(before, &s.ms.Status); len(events) != 1 || events[0].Message != "version 4 starts when you scale the service up" {
		t.Errorf("got the events %v", events)
	}
}
