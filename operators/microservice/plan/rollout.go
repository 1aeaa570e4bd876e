package plan

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

// RolloutPlan describes which versions a Microservice should run now.
type RolloutPlan struct {
	// Serving is the version of the stable pods. Next is the version of the canary pods, or nil if there are none.
	Serving, Next *Version
	// Share is the percentage of pods that run the canary version, and Weight is the percentage of requests that the
	// canary version gets.
	Share, Weight int32
	// Trial is the rollout state to store in the status, for a canary version that is being tested or was rolled back.
	Trial *v1alpha1.MicroserviceTrial
	// MarksCanary is true if the route must add a header to the canary's requests. See metricCheck.needsMark.
	MarksCanary bool
	// Note is a remark for the history of the latest version.
	Note string
	// After is the delay until the next reconciliation. Zero means to wait for a change.
	After time.Duration
}

const (
	fullWeight = servicespec.FullWeight
	// canaryPollInterval is how often pods are checked during a rollout, because some failures are timeouts.
	canaryPollInterval = 10 * time.Second
	// checkDelay is how long a canary runs before its check is evaluated within a step. A ratio of the first few requests
	// would fail on a single error.
	checkDelay = 30 * time.Second
)

// PlanRollout returns the versions that a Microservice should run now, and advances the rollout of the latest version. ask
// runs a Prometheus query.
func PlanRollout(
	ms *v1alpha1.Microservice, latest *Version, history []Version, seen *Observed, now time.Time, ask func(query string) Answer, o *Options,
) (*RolloutPlan, error) {
	serving := Serving(seen.Deployment)
	trial := trialOf(ms, latest, history, seen)
	from := -1
	if trial != nil {
		from = slices.IndexFunc(history, func(v Version) bool { return v.Number == trial.From })
	}
	check, err := metricCheckOf(ms, o)
	if from < 0 { // No canary is needed, or there is no version to roll back to.
		// An unusable check must not block the way back to an earlier version.
		if err != nil && !isWayBack(ms, latest, serving) && !isAccepted(ms) {
			return nil, err
		}
		return &RolloutPlan{Serving: latest}, nil
	}
	t := &canary{
		ms: ms, latest: latest, from: &history[from], seen: seen, now: now.Truncate(time.Second), trial: trial, check: check, ask: ask,
		splits: seen.HasRoutes && gatewayOf(ms, o) != nil && len(ms.Spec.Hosts) > 0,
	}
	if trial.Phase = servicespec.PhaseOf(trial); trial.Phase == v1alpha1.RolloutFailed && !t.retry() {
		return &RolloutPlan{Serving: t.from, Trial: trial}, nil
	}
	if err != nil {
		return nil, err
	}
	t.steps = servicespec.Steps(ms.Spec.Rollout, t.splits)
	course := t.advance()
	course.MarksCanary, course.Note = check != nil && check.needsMark(), t.note
	return course, nil
}

// trialOf returns a copy of the state of the latest version's canary rollout, or nil if that version needs no canary.
func trialOf(ms *v1alpha1.Microservice, latest *Version, history []Version, seen *Observed) *v1alpha1.MicroserviceTrial {
	serving, rollout, before := Serving(seen.Deployment), ms.Spec.Rollout, ms.Status.Rollout
	continues := before != nil && before.Version == latest.Number
	servesAll := continues && before.Weight == fullWeight && weightOf(seen.Route, NextName(ms.Name)) == fullWeight
	hasNoPods := serving == 0 || seen.Deployment.Status.AvailableReplicas == 0
	failure := servicespec.FailureOf(ms, history, &latest.Spec)
	switch {
	case servesAll && isPromoted(ms, latest):
		passed := before.DeepCopy() // The requests must not return to the old version while its pods are replaced.
		passed.Phase, passed.Since, passed.Held = v1alpha1.RolloutPassed, nil, ""
		return passed
	case isWayBack(ms, latest, serving):
		return nil
	case continues && servicespec.HasFailed(before): // The version stays rolled back, even if spec.rollout is removed.
		return before.DeepCopy()
	case failure != "":
		return failedTrial(ms, latest.Number, serving, failure)
	case rollout == nil:
		return nil
	case ms.Status.Version == 0 && hasNoPods:
		return nil // The previous version never worked, and its pods may use the queue's whole quota.
	case continues:
		return before.DeepCopy()
	case serving == 0, serving == latest.Number:
		return nil
	case before != nil && before.Version == serving: // The serving version has not passed the last step of its own rollout.
		serving = before.From
	}
	return newTrial(rollout, latest.Number, serving)
}

func newTrial(r *v1alpha1.MicroserviceRollout, version, from int64) *v1alpha1.MicroserviceTrial {
	return &v1alpha1.MicroserviceTrial{Version: version, From: from, Phase: v1alpha1.RolloutStarting, Advance: r.Advance, Retry: r.Retry}
}

// failedTrial returns the rollout state of a version whose spec has failed in an earlier rollout.
func failedTrial(ms *v1alpha1.Microservice, version, serving int64, failure string) *v1alpha1.MicroserviceTrial {
	from := cmp.Or(serving, ms.Status.Version)
	if before := ms.Status.Rollout; before != nil {
		from = before.From
	}
	trial := newTrial(cmp.Or(ms.Spec.Rollout, &v1alpha1.MicroserviceRollout{}), version, from)
	trial.Phase, trial.FailureCode, trial.Failed = v1alpha1.RolloutFailed, v1alpha1.RolloutFailedBefore, failure
	if trial.Retry > 0 && servicespec.IsRestoredByRetry(ms, version) {
		trial.Retry-- // The retry is still to be processed.
	}
	return trial
}

// isWayBack reports whether the user has asked for the latest version without canary steps, by a promotion or by a
// return to the version that served before.
func isWayBack(ms *v1alpha1.Microservice, latest *Version, serving int64) bool {
	isBaseline := ms.Status.Rollout != nil && ms.Status.Rollout.From == latest.Number
	servedLast := ms.Status.Version == latest.Number && serving != latest.Number
	return isPromoted(ms, latest) || isBaseline || servedLast
}

func isPromoted(ms *v1alpha1.Microservice, v *Version) bool {
	return ms.Spec.Rollout != nil && ms.Spec.Rollout.Promote == v.Number
}

// isAccepted reports whether the current generation of the spec has been applied before.
func isAccepted(ms *v1alpha1.Microservice) bool {
	return ms.Status.ObservedGeneration == ms.Generation && meta.IsStatusConditionTrue(ms.Status.Conditions, v1alpha1.MicroserviceAccepted)
}

// Serving returns the version number in a Deployment's pod template, or zero if there is none.
func Serving(d *appsv1.Deployment) int64 {
	if d == nil {
		return 0
	}
	n, _ := strconv.ParseInt(d.Spec.Template.Labels[v1alpha1.MicroserviceVersionLabel], 10, 64)
	return n
}

// canary is the rollout of one new version.
type canary struct {
	ms           *v1alpha1.Microservice
	latest, from *Version
	seen         *Observed
	now          time.Time
	trial        *v1alpha1.MicroserviceTrial
	steps        []int32
	splits       bool // whether traffic can be split between the versions
	check        *metricCheck
	ask          func(query string) Answer
	note         string
}

// on moves the rollout to the phase that follows a trigger.
func (t *canary) on(trigger servicespec.Trigger) {
	t.trial.Phase, _ = servicespec.Next(t.trial, trigger)
}

// retry restarts a failed rollout if the user has asked for that, and reports whether it did. The restart waits until
// the failed pods are gone, because their restarts and age would fail the new attempt.
func (t *canary) retry() bool {
	rollout := t.ms.Spec.Rollout
	if rollout == nil {
		t.trial.Retry = 0
		return false
	}
	t.trial.Retry = min(t.trial.Retry, rollout.Retry) // Replacing the object with a manifest resets the counter.
	if rollout.Retry == t.trial.Retry || t.seen.Next != nil || t.hasPodsOf(t.latest.Number) {
		return false
	}
	*t.trial = *newTrial(rollout, t.trial.Version, t.trial.From)
	return true
}

func (t *canary) hasPodsOf(version int64) bool {
	for i := range t.seen.Pods {
		if runs(&t.seen.Pods[i], version) {
			return true
		}
	}
	return false
}

// advance moves the rollout forward by at most one step.
func (t *canary) advance() *RolloutPlan {
	rollout, trial := t.ms.Spec.Rollout, t.trial
	trial.Retry, trial.Advance = rollout.Retry, min(trial.Advance, rollout.Advance)
	if trial.Checked == nil || t.check == nil {
		trial.JudgedBy = t.check.criteria()
	}
	if t.seen.Next != nil && Serving(t.seen.Next) != t.latest.Number {
		// The Gateway may still send requests to the previous canary, so its pods must not be replaced in place.
		return &RolloutPlan{Serving: t.from, Trial: trial, After: canaryPollInterval}
	}
	if why := t.failure(); why != "" && !isPromoted(t.ms, t.latest) {
		return t.rollBack(v1alpha1.RolloutPodsFailed, why)
	}
	if trial.Phase == v1alpha1.RolloutPassed {
		if verdict, why := t.evaluate(false, false); verdict == failed && !isPromoted(t.ms, t.latest) {
			return t.rollBack(v1alpha1.RolloutCheckFailed, why)
		}
		return t.handOver()
	}
	if Replicas(t.ms) == 0 { // The steps begin again when the service has pods.
		*trial = *newTrial(rollout, trial.Version, trial.From)
		return &RolloutPlan{Serving: t.from, Trial: trial}
	}
	isReady := t.isReady()
	if isReady {
		t.beginStep()
	}
	isRouted := t.isRouted()
	if trial.Since != nil && !isRouted { // A step lasts from the time when the Gateway applies its weight.
		trial.Since = &metav1.Time{Time: t.now}
	}
	canEnd, isSkipped := isReady && isRouted, rollout.Advance > trial.Advance
	hasEnded := canEnd && (isSkipped || !rollout.Paused && t.left() <= 0)
	if !hasEnded {
		trial.Held = ""
	}
	verdict, why := t.evaluate(hasEnded, isSkipped)
	switch {
	case verdict == failed:
		return t.rollBack(v1alpha1.RolloutCheckFailed, why)
	case !hasEnded && canEnd && !rollout.Paused:
		return t.course(min(t.left(), canaryPollInterval))
	case !hasEnded:
		return t.course(canaryPollInterval)
	case isSkipped:
		trial.Advance++
	case verdict == held:
		trial.Held = why
		return t.course(canaryPollInterval)
	}
	if verdict != passed {
		t.note = "a step ended without a result: " + why
	}
	return t.endStep()
}

// beginStep gives a ready canary the weight of its step, and starts the step's clock if the step has not begun.
func (t *canary) beginStep() {
	rollout, trial := t.ms.Spec.Rollout, t.trial
	weight, isNew := t.weight(), trial.Since == nil
	t.on(servicespec.PodsReady)
	if rollout.Paused && trial.Step == 0 && trial.Weight == 0 && weight > 0 { // The rollout is paused before its first request.
		if rollout.Advance > trial.Advance {
			trial.Advance++
		} else {
			weight = 0
		}
	}
	if isNew || weight != trial.Weight {
		trial.Since = &metav1.Time{Time: t.now}
		if trial.Started == nil || trial.Weight == 0 && weight > 0 {
			trial.Started = trial.Since
		}
		trial.Weight = weight
	}
	if trial.Started == nil { // An earlier release of Muster began the step.
		trial.Started = trial.Since
	}
}

func (t *canary) endStep() *RolloutPlan {
	if t.isInPlace() {
		return &RolloutPlan{Serving: t.latest}
	}
	t.trial.Step++
	t.trial.Since, t.trial.Held = nil, ""
	if t.trial.Weight == fullWeight {
		t.on(servicespec.LastStepEnded)
		return t.handOver()
	}
	t.on(servicespec.StepEnded)
	return t.course(time.Second)
}

// handOver updates the stable pods to a version that has passed its last step. The canary keeps all requests until the
// update is complete, unless the canary cannot serve them, or the new stable pods need the canary's capacity.
func (t *canary) handOver() *RolloutPlan {
	seen := t.seen
	canServe := t.splits && seen.Next != nil && seen.Next.Status.AvailableReplicas > 0
	if Serving(seen.Deployment) == t.latest.Number &&
		(!canServe || current(t.ms, t.latest, Replicas(t.ms), seen).holds || lacksCapacity(seen.only(stable, t.latest.Number))) {
		return &RolloutPlan{Serving: t.latest}
	}
	return &RolloutPlan{Serving: t.latest, Next: t.latest, Share: fullWeight, Weight: fullWeight, Trial: t.trial, After: canaryPollInterval}
}

// left returns the remaining time of a step that has begun.
func (t *canary) left() time.Duration {
	return servicespec.Interval(t.ms.Spec.Rollout) - t.now.Sub(t.trial.Since.Time)
}

// isInPlace reports whether the current step runs on the stable pods. That is the case for the last step if traffic
// cannot be split, or if an earlier release of Muster has already updated the stable Deployment.
func (t *canary) isInPlace() bool {
	return t.isLast() && (!t.splits || Serving(t.seen.Deployment) == t.latest.Number)
}

// isRouted reports whether the Gateway has applied the weight of the current step.
func (t *canary) isRouted() bool {
	route := t.seen.Route
	if !t.splits || route == nil || t.isInPlace() {
		return true
	}
	return weightOf(route, NextName(t.ms.Name)) == t.trial.Weight && !IsPending(route)
}

// evaluate runs the check at the end of a step, and periodically before that. It returns the verdict with its reason.
func (t *canary) evaluate(hasEnded, isSkipped bool) (verdict, string) {
	trial := t.trial
	if t.check == nil || trial.Started == nil {
		return passed, ""
	}
	isRecent := trial.Checked != nil && t.now.Sub(trial.Checked.Time) < canaryPollInterval
	switch {
	case hasEnded && trial.Held != "" && isRecent && !isSkipped:
		return held, trial.Held
	case hasEnded:
	case isRecent, t.now.Sub(trial.Started.Time) < checkDelay, t.ms.Spec.Rollout.Paused && trial.Weight == 0:
		return passed, ""
	}
	trial.Checked = &metav1.Time{Time: t.now}
	isCanary, start := true, trial.Started
	if t.isInPlace() && trial.Since != nil {
		isCanary, start = false, trial.Since
	}
	answer := t.ask(t.check.queryFor(t.ms, isCanary, t.window(start.Time)))
	result, why := t.check.evaluate(answer)
	if trial.JudgedBy = byPods + ", because " + why; result == passed {
		trial.JudgedBy = why + ", " + byPods
	}
	return result, why
}

// window returns the time range that the check evaluates: the current step, but at least a minute, so that Prometheus
// has enough samples. The range never begins before start, when another version may have used the same Service.
func (t *canary) window(start time.Time) time.Duration {
	window := time.Minute
	if t.trial.Since != nil {
		window = max(window, t.now.Sub(t.trial.Since.Time))
	}
	return max(min(window, t.now.Sub(start)), time.Second)
}

// share returns the percentage of pods that run the canary version in the current rollout step.
func (t *canary) share() int32 { return t.steps[min(int(t.trial.Step), len(t.steps)-1)] }

// weight returns the percentage of requests that the new version should get.
func (t *canary) weight() int32 {
	if t.splits || t.isLast() {
		return t.share()
	}
	return 0
}

func (t *canary) isLast() bool { return t.share() == fullWeight }

// course returns the RolloutPlan of an unfinished rollout. The old version keeps all its pods, so that a failure only changes
// the route. A step that runs in place is the exception: it replaces the stable pods, and then removes the canary pods.
func (t *canary) course(after time.Duration) *RolloutPlan {
	c := &RolloutPlan{Serving: t.from, Next: t.latest, Share: t.share(), Weight: t.trial.Weight, Trial: t.trial, After: after}
	if !t.isInPlace() {
		return c
	}
	c.Serving = t.latest
	if t.trial.Since != nil || len(t.steps) == 1 {
		c.Next, c.Weight = nil, 0
	} else {
		c.Share = t.steps[len(t.steps)-2]
	}
	return c
}

func (t *canary) rollBack(code v1alpha1.RolloutFailure, why string) *RolloutPlan {
	t.on(servicespec.CanaryFailed)
	t.trial.FailureCode, t.trial.Failed, t.trial.Weight, t.trial.Since, t.trial.Held = code, why, 0, nil, ""
	t.trial.JudgedBy = t.check.criteria()
	return &RolloutPlan{Serving: t.from, Trial: t.trial}
}

// isReady reports whether the new version has as many available pods as the current step needs, and none of
// their containers has exited recently.
func (t *canary) isReady() bool {
	replicas := Replicas(t.ms)
	if t.isInPlace() {
		return current(t.ms, t.latest, replicas, t.seen).holds
	}
	d := t.seen.Next
	return Serving(d) == t.latest.Number && d.Status.ObservedGeneration >= d.Generation &&
		d.Status.UpdatedReplicas == d.Status.Replicas && d.Status.AvailableReplicas >= percentOf(replicas, t.share()) &&
		recentExit(t.seen, t.latest.Number) == ""
}

// percentOf returns a percentage of a pod count, rounded up, and at least 1.
func percentOf(total, percent int32) int32 { return max(1, (total*percent+fullWeight-1)/fullWeight) }
