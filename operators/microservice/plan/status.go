package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/servicespec"
)

// Observed holds the observed objects of a Microservice.
type Observed struct {
	Deployment *appsv1.Deployment
	// Next is the Deployment of the canary version.
	Next *appsv1.Deployment
	// Pods is sorted by name.
	Pods       []corev1.Pod
	Public     *corev1.Service
	Autoscaler *autoscalingv2.HorizontalPodAutoscaler
	Route      *gatewayv1.HTTPRoute
	// HasRoutes is true if the HTTPRoute CRD is installed.
	HasRoutes bool
	// Warnings holds events about pods whose volumes cannot be mounted.
	Warnings jobview.Warnings
	// Now is the time of the observation.
	Now time.Time
}

// only returns the Deployment of a track, and its pods that run the given version.
func (seen *Observed) only(track string, version int64) *Observed {
	part := &Observed{Deployment: seen.Deployment, Warnings: seen.Warnings, Now: seen.Now}
	if track == next {
		part.Deployment = seen.Next
	}
	for i := range seen.Pods {
		if pod := &seen.Pods[i]; runs(pod, version) && pod.Labels[v1alpha1.MicroserviceTrackLabel] == track {
			part.Pods = append(part.Pods, *pod)
		}
	}
	return part
}

// Status returns the status of a Microservice whose spec was accepted.
func Status(ms *v1alpha1.Microservice, latest *Version, c *RolloutPlan, seen *Observed, o *Options) v1alpha1.MicroserviceStatus {
	s := newStatus(ms)
	s.now = seen.Now
	wanted := Replicas(ms)
	ready := int32(0)
	s.Replicas = 0
	if d := seen.Deployment; d != nil {
		s.Replicas, ready = d.Status.Replicas, d.Status.AvailableReplicas
	}
	s.Ready = fmt.Sprintf("%d/%d", ready, wanted)
	s.set(v1alpha1.MicroserviceAccepted, yes("Accepted", "the spec is applied"))
	s.set(v1alpha1.MicroserviceAvailable, available(ready, wanted, seen))
	if s.Rollout = c.Trial; c.Trial != nil {
		s.Rollout.URL = ""
		if c.Next != nil {
			s.Rollout.URL = inCluster(NextName(ms.Name), ms.Namespace, c.Next)
		}
		isSettled := c.Serving.Number == c.Trial.From && current(ms, c.Serving, wanted, seen.only(stable, c.Trial.From)).holds
		if s.History = outcomes(ms, latest.Number, c, isSettled, seen.Now); isSettled {
			s.Version = c.Trial.From
		}
		s.set(v1alpha1.MicroserviceUpToDate, canaryFinding(ms, c, seen))
	} else {
		upToDate := current(ms, latest, wanted, seen)
		s.History = outcomes(ms, latest.Number, c, upToDate.holds, seen.Now)
		if upToDate.holds {
			s.Version = latest.Number
		} else if version := s.withdrawnButServing(seen); version != 0 {
			upToDate.message = fmt.Sprintf("version %d still receives requests until its pods are replaced; %s", version, upToDate.message)
			if upToDate.reason == startingReason {
				upToDate.reason = servicespec.ReasonRollingBack
			}
		}
		s.set(v1alpha1.MicroserviceUpToDate, upToDate)
	}
	s.URL = inCluster(ms.Name, ms.Namespace, c.Serving)
	s.setReachable(ms, seen, o)
	s.setScaling(ms, seen.Autoscaler)
	if refused := cmp.Or(refusalOf(seen.Deployment), refusalOf(seen.Next)); refused != nil {
		s.set(string(appsv1.DeploymentReplicaFailure), yes(string(refused.Cause), refused.Short))
	} else {
		meta.RemoveStatusCondition(&s.Conditions, string(appsv1.DeploymentReplicaFailure))
	}
	s.Message = s.firstProblem()
	return s.MicroserviceStatus
}

// Refused returns the status of a Microservice whose spec cannot be applied. The rest of the previous status is kept.
func Refused(ms *v1alpha1.Microservice, reason, why string) v1alpha1.MicroserviceStatus {
	s := newStatus(ms)
	s.set(v1alpha1.MicroserviceAccepted, no(reason, why))
	s.Message = why
	return s.MicroserviceStatus
}

// WithdrawCanary updates the status of a refused Microservice whose route no longer sends requests to the canary.
func WithdrawCanary(refused *v1alpha1.MicroserviceStatus) {
	if t := refused.Rollout; t != nil && !servicespec.HasFailed(t) {
		t.Phase, _ = servicespec.Next(t, servicespec.SpecRefused)
		t.Weight, t.Held = 0, ""
		meta.SetStatusCondition(&refused.Conditions, metav1.Condition{
			Type: v1alpha1.MicroserviceUpToDate, Status: metav1.ConditionFalse, Reason: "Trying",
			ObservedGeneration: refused.ObservedGeneration,
			Message:            fmt.Sprintf("the canary of version %d gets no requests until the spec is corrected", t.Version),
		})
	}
}

// Reasons for a false Accepted condition.
const (
	// ReasonInvalid means that the spec must be changed.
	ReasonInvalid = "Invalid"
	// ReasonTaken means that a name, host or port is in use by another object.
	ReasonTaken = "Taken"
	// ReasonWaiting means that the problem will resolve without intervention.
	ReasonWaiting = "Waiting"
)

// finding is the status, reason and message of a condition.
type finding struct {
	holds           bool
	reason, message string
}

func yes(reason, message string) finding { return finding{true, reason, message} }

func no(reason, message string) finding { return finding{false, reason, message} }

// status is a MicroserviceStatus under construction.
type status struct {
	v1alpha1.MicroserviceStatus
	generation int64
	// now is the time of changed conditions. If it is zero, they get the current time.
	now time.Time
}

func newStatus(ms *v1alpha1.Microservice) *status {
	s := &status{MicroserviceStatus: *ms.Status.DeepCopy(), generation: ms.Generation}
	s.ObservedGeneration = ms.Generation
	// The autoscaler must also measure the canary. Otherwise it would remove pods as the requests move to the canary.
	s.Selector = v1alpha1.MicroserviceLabel + "=" + ms.Name
	return s
}

func (s *status) set(kind string, f finding) {
	c := metav1.Condition{Type: kind, Status: metav1.ConditionFalse, Reason: f.reason, Message: f.message, ObservedGeneration: s.generation}
	c.LastTransitionTime = metav1.NewTime(s.now)
	if f.holds {
		c.Status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(&s.Conditions, c)
}

// firstProblem returns the message of the first false condition, or "".
func (s *status) firstProblem() string {
	if c := meta.FindStatusCondition(s.Conditions, v1alpha1.MicroserviceReachable); c != nil && c.Reason == overdueReason {
		return c.Message // The other conditions describe weights that the Gateway has not applied.
	}
	for _, kind := range []string{
		v1alpha1.MicroserviceAvailable, v1alpha1.MicroserviceUpToDate, v1alpha1.MicroserviceReachable, v1alpha1.MicroserviceScaling,
	} {
		if c := meta.FindStatusCondition(s.Conditions, kind); c != nil && c.Status == metav1.ConditionFalse {
			return c.Message
		}
	}
	return ""
}

func available(ready, wanted int32, seen *Observed) finding {
	switch {
	case wanted == 0:
		return yes(servicespec.ReasonScaledToZero, "no pods are running, because spec.replicas is 0")
	case ready >= wanted:
		return yes("Ready", count(ready, wanted)+" ready")
	}
	reason, why := whyNotReady(seen)
	return no(reason, count(ready, wanted)+" ready: "+why)
}

// current reports whether all pods run the given version. Until the version has served once, its containers must
// also keep running.
func current(ms *v1alpha1.Microservice, v *Version, wanted int32, seen *Observed) finding {
	d := seen.Deployment
	if d == nil {
		return no("Starting", fmt.Sprintf("version %d is starting", v.Number))
	}
	observed, updated := d.Status, int32(0)
	if d.Spec.Template.Labels[v1alpha1.MicroserviceVersionLabel] == strconv.FormatInt(v.Number, 10) &&
		observed.ObservedGeneration >= d.Generation {
		updated = observed.UpdatedReplicas
		if updated >= wanted && observed.Replicas == updated && observed.AvailableReplicas >= wanted &&
			(hasServed(ms, v.Number) || recentExit(seen, v.Number) == "") {
			return yes("UpToDate", fmt.Sprintf("all pods have version %d", v.Number))
		}
	}
	reason, why := whyNotProven(seen.only(stable, v.Number), v.Number)
	if wanted == 0 {
		return no(reason, fmt.Sprintf("version %d is being applied; the service is scaled to zero", v.Number))
	}
	return no(reason, fmt.Sprintf("version %d: %s created: %s", v.Number, count(min(updated, wanted), wanted), why))
}

// canaryFinding returns the UpToDate condition for a canary version that is being tested or was rolled back.
func canaryFinding(ms *v1alpha1.Microservice, c *RolloutPlan, seen *Observed) finding {
	t := c.Trial
	pods := seen.only(next, t.Version)
	reason, why := whyNotProven(pods, t.Version)
	isHeldBack := t.Phase != v1alpha1.RolloutFailed && c.Next == nil && c.Serving.Number != t.Version
	switch {
	case isHeldBack && Replicas(ms) == 0:
		return no(servicespec.ReasonScaledToZero, fmt.Sprintf("version %d starts as a canary when you scale the service up", t.Version))
	case isHeldBack, servicespec.IsRetrying(ms, t):
		return no(startingReason, fmt.Sprintf("version %d starts when the pods of the previous canary are removed", t.Version))
	case t.Phase == v1alpha1.RolloutFailed && Replicas(ms) == 0:
		return no(servicespec.ReasonRolledBack, fmt.Sprintf("version %d was rolled back, %s: %s. Version %d starts when you scale the service up",
			t.Version, afterFailure(ms, t, seen), describeFailure(t), t.From))
	case t.Phase == v1alpha1.RolloutFailed:
		return no(servicespec.ReasonRolledBack, fmt.Sprintf("version %d was rolled back, %s: %s. Fix the new version, "+
			"retry it, or promote it to serve it anyway", t.Version, afterFailure(ms, t, seen), describeFailure(t)))
	case t.Phase == v1alpha1.RolloutPassed:
		f := current(ms, c.Serving, Replicas(ms), seen)
		if !hasReadyPod(pods) {
			return no(f.reason, "the canary has passed, but has no ready pods while the old pods are replaced; "+f.message)
		}
		return no(f.reason, "the canary has passed, and serves while the old pods are replaced; "+f.message)
	case c.Share == fullWeight && lacksCapacity(pods):
		return no(reason, fmt.Sprintf("the last step needs as many pods of version %d as version %d has: %s. "+
			"Add capacity, or skip the step with: muster service promote %s -n %s",
			t.Version, t.From, strings.TrimSuffix(why, "."), ms.Name, ms.Namespace))
	case t.Held != "":
		return no(ReasonWaiting, fmt.Sprintf("version %d stays at %d %% of the requests, because %s. The rollout continues when the check "+
			"passes. To continue without the check, run: muster service promote %s --step -n %s",
			t.Version, t.Weight, t.Held, ms.Name, ms.Namespace))
	case t.Phase == v1alpha1.RolloutTesting && ms.Spec.Rollout.Paused && t.Weight > 0:
		return no("Trying", fmt.Sprintf("version %d gets %d %% of the requests, and the rollout is paused. It is evaluated by %s",
			t.Version, t.Weight, t.JudgedBy))
	case t.Phase == v1alpha1.RolloutTesting && t.Weight == 0:
		return no("Trying",
			fmt.Sprintf("version %d is available at its own URL, and gets no other requests. It is evaluated by %s", t.Version, t.JudgedBy))
	case t.Phase == v1alpha1.RolloutTesting:
		return no("Trying", fmt.Sprintf("version %d gets %d %% of the requests, evaluated by %s", t.Version, t.Weight, t.JudgedBy))
	case c.Serving.Number == t.Version:
		return current(ms, c.Serving, Replicas(ms), seen)
	case t.Weight > 0:
		return no(reason, fmt.Sprintf("version %d gets %d %% of the requests while the pods for the next step start: %s",
			t.Version, t.Weight, why))
	}
	return no(reason, fmt.Sprintf("version %d is starting alongside version %d: %s", t.Version, t.From, why))
}

// describeFailure returns why a canary was rolled back.
func describeFailure(t *v1alpha1.MicroserviceTrial) string {
	if t.FailureCode == v1alpha1.RolloutFailedBefore {
		return "the same spec failed before: " + t.Failed
	}
	return t.Failed
}

// afterFailure describes which version receives the requests after a canary has failed.
func afterFailure(ms *v1alpha1.Microservice, t *v1alpha1.MicroserviceTrial, seen *Observed) string {
	old := seen.only(stable, t.From)
	_, why := whyNotReady(old)
	switch {
	case hasReadyPod(seen.only(stable, t.Version)):
		return fmt.Sprintf("but still receives requests until pods of version %d replace its pods (%s)", t.From, why)
	case Serving(seen.Next) == t.Version && (weightOf(seen.Route, seen.Next.Name) > 0 || IsPending(seen.Route)):
		return "but may still receive requests until the Gateway applies the route"
	case Replicas(ms) == 0:
		return "and the service is scaled to zero"
	case !hasReadyPod(old):
		return fmt.Sprintf("but version %d has no ready pods (%s)", t.From, why)
	}
	return fmt.Sprintf("and version %d is serving", t.From)
}

// withdrawnButServing returns a version that has failed or was aborted, and still has a ready stable pod. It returns
// zero if there is none.
func (s *status) withdrawnButServing(seen *Observed) int64 {
	for _, r := range s.History {
		if isStopped(&r) && hasReadyPod(seen.only(stable, r.Version)) {
			return r.Version
		}
	}
	return 0
}

func hasReadyPod(seen *Observed) bool {
	return slices.ContainsFunc(seen.Pods, func(pod corev1.Pod) bool { return isReady(&pod) })
}

// count formats a pod count with its verb, such as "1 of 3 pods is".
func count(n, total int32) string {
	verb := "are"
	if n == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %d pods %s", n, total, verb)
}

// setScaling sets the Scaling condition from the ScalingActive condition of the autoscaler.
func (s *status) setScaling(ms *v1alpha1.Microservice, autoscaler *autoscalingv2.HorizontalPodAutoscaler) {
	if ms.Spec.Autoscaling == nil {
		meta.RemoveStatusCondition(&s.Conditions, v1alpha1.MicroserviceScaling)
		return
	}
	if autoscaler == nil {
		return
	}
	for _, c := range autoscaler.Status.Conditions {
		if c.Type != autoscalingv2.ScalingActive {
			continue
		}
		if c.Status == corev1.ConditionFalse && c.Reason != "ScalingDisabled" {
			s.set(v1alpha1.MicroserviceScaling, no("NoMetrics", "autoscaling is inactive: "+c.Message+
				"; it requires metrics-server in the cluster, and resources.requests.cpu in the Microservice"))
			return
		}
		s.set(v1alpha1.MicroserviceScaling, yes("Scaling", "autoscaling is active"))
	}
}
