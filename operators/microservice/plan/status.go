package plan

import (
	"cmp"
	"fmt"
	"strconv"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"

	"muster.sh/muster/api/v1alpha1"
)

// Seen is what there is of a Microservice.
type Seen struct {
	Deployment *appsv1.Deployment
	// Next is that of a new version beside the one that serves.
	Next *appsv1.Deployment
	// Pods are sorted by their names.
	Pods       []corev1.Pod
	Public     *corev1.Service
	Autoscaler *autoscalingv2.HorizontalPodAutoscaler
	Route      *gatewayv1.HTTPRoute
	// HasRoutes says that the cluster knows HTTPRoutes.
	HasRoutes bool
}

// Status is what there is to say of a Microservice on its course to the latest version.
func Status(ms *v1alpha1.Microservice, latest *Version, c *Course, seen *Seen, o *Options) v1alpha1.MicroserviceStatus {
	s := about(ms)
	wanted := Replicas(ms)
	ready := int32(0)
	s.Replicas = 0
	if d := seen.Deployment; d != nil {
		s.Replicas, ready = d.Status.Replicas, d.Status.AvailableReplicas
	}
	s.Ready = fmt.Sprintf("%d/%d", ready, wanted)
	s.set(v1alpha1.MicroserviceAccepted, yes("Accepted", "it is made as its spec wants it"))
	s.set(v1alpha1.MicroserviceAvailable, available(ready, wanted, seen))
	if s.Rollout = c.Trial; c.Trial != nil {
		s.Rollout.URL = ""
		if c.Next != nil {
			s.Rollout.URL = inCluster(NextName(ms.Name), ms.Namespace, c.Next)
		}
		s.set(v1alpha1.MicroserviceUpToDate, trying(c, wanted, seen))
	} else {
		upToDate := current(latest, wanted, seen)
		s.set(v1alpha1.MicroserviceUpToDate, upToDate)
		if upToDate.holds {
			s.Version = latest.Number
		}
	}
	s.URL = inCluster(ms.Name, ms.Namespace, c.Serving)
	s.reach(ms, seen, o)
	s.scales(ms, seen.Autoscaler)
	if refused := cmp.Or(refusalOf(seen.Deployment), refusalOf(seen.Next)); refused != nil {
		s.set(string(appsv1.DeploymentReplicaFailure), yes(string(refused.Cause), refused.Short))
	} else {
		meta.RemoveStatusCondition(&s.Conditions, string(appsv1.DeploymentReplicaFailure))
	}
	s.Message = s.matter()
	return s.MicroserviceStatus
}

// Refused is the status of one that can't be as its spec wants it. What it was before, it is still.
func Refused(ms *v1alpha1.Microservice, reason, why string) v1alpha1.MicroserviceStatus {
	s := about(ms)
	s.set(v1alpha1.MicroserviceAccepted, no(reason, why))
	s.Message = why
	return s.MicroserviceStatus
}

// Reasons of one that isn't accepted.
const (
	// ReasonInvalid needs another spec.
	ReasonInvalid = "Invalid"
	// ReasonTaken needs another name, host or port, or somebody to give his up.
	ReasonTaken = "Taken"
	// ReasonWaiting is over by itself.
	ReasonWaiting = "Waiting"
)

// finding is what is found out about a condition.
type finding struct {
	holds           bool
	reason, message string
}

func yes(reason, message string) finding { return finding{true, reason, message} }

func no(reason, message string) finding { return finding{false, reason, message} }

// status is one that is written.
type status struct {
	v1alpha1.MicroserviceStatus
	generation int64
}

func about(ms *v1alpha1.Microservice) *status {
	s := &status{*ms.Status.DeepCopy(), ms.Generation}
	s.ObservedGeneration = ms.Generation
	s.Selector = v1alpha1.MicroserviceLabel + "=" + ms.Name + "," + v1alpha1.MicroserviceTrackLabel + "=" + stable
	return s
}

func (s *status) set(kind string, f finding) {
	c := metav1.Condition{Type: kind, Status: metav1.ConditionFalse, Reason: f.reason, Message: f.message, ObservedGeneration: s.generation}
	if f.holds {
		c.Status = metav1.ConditionTrue
	}
	meta.SetStatusCondition(&s.Conditions, c)
}

// matter is the first thing that isn't as it is to be.
func (s *status) matter() string {
	for _, kind := range []string{v1alpha1.MicroserviceAvailable, v1alpha1.MicroserviceUpToDate, v1alpha1.MicroserviceReachable, v1alpha1.MicroserviceScaling} {
		if c := meta.FindStatusCondition(s.Conditions, kind); c != nil && c.Status == metav1.ConditionFalse {
			return c.Message
		}
	}
	return ""
}

func available(ready, wanted int32, seen *Seen) finding {
	switch {
	case wanted == 0:
		return yes("ScaledToZero", "it has no pods, because spec.replicas is 0")
	case ready >= wanted:
		return yes("Ready", count(ready, wanted)+" ready")
	}
	reason, why := trouble(seen)
	return no(reason, count(ready, wanted)+" ready: "+why)
}

// current says whether all pods have a version.
func current(v *Version, wanted int32, seen *Seen) finding {
	d := seen.Deployment
	if d == nil {
		return no("Starting", fmt.Sprintf("version %d is started", v.Number))
	}
	its, has := d.Status, int32(0)
	if d.Spec.Template.Labels[v1alpha1.MicroserviceVersionLabel] == strconv.FormatInt(v.Number, 10) && its.ObservedGeneration >= d.Generation {
		has = its.UpdatedReplicas
		if has >= wanted && its.Replicas == has && its.AvailableReplicas >= wanted {
			return yes("UpToDate", fmt.Sprintf("all pods have version %d", v.Number))
		}
	}
	reason, why := trouble(seen)
	return no(reason, fmt.Sprintf("version %d: %s created: %s", v.Number, count(min(has, wanted), wanted), why))
}

// trying is what there is to say of a version that is tried, or was taken back.
func trying(c *Course, wanted int32, seen *Seen) finding {
	t := c.Trial
	switch {
	case t.Failed != "":
		return no("TakenBack", fmt.Sprintf("version %d was taken back, and version %d serves: %s. Correct it, or have it serve all the same by promoting it", t.Version, t.From, t.Failed))
	case t.Since != nil && t.Weight == 0:
		return no("Trying", fmt.Sprintf("version %d can be tried at its own URL, and gets no other requests. It is judged by %s", t.Version, t.JudgedBy))
	case t.Since != nil:
		return no("Trying", fmt.Sprintf("version %d gets %d %% of the requests, judged by %s", t.Version, t.Weight, t.JudgedBy))
	case c.Serving.Number == t.Version:
		return current(c.Serving, wanted, seen)
	}
	reason, why := trouble(&Seen{Deployment: seen.Next, Pods: seen.Pods})
	return no(reason, fmt.Sprintf("version %d starts beside version %d: %s", t.Version, t.From, why))
}

// count counts pods, for what is said of them: "1 of 3 pods is".
func count(n, of int32) string {
	verb := "are"
	if n == 1 {
		verb = "is"
	}
	return fmt.Sprintf("%d of %d pods %s", n, of, verb)
}

// scales says whether its autoscaler knows how many pods it needs.
func (s *status) scales(ms *v1alpha1.Microservice, by *autoscalingv2.HorizontalPodAutoscaler) {
	if ms.Spec.Autoscaling == nil {
		meta.RemoveStatusCondition(&s.Conditions, v1alpha1.MicroserviceScaling)
		return
	}
	if by == nil {
		return
	}
	for _, c := range by.Status.Conditions {
		if c.Type != autoscalingv2.ScalingActive {
			continue
		}
		if c.Status == corev1.ConditionFalse && c.Reason != "ScalingDisabled" {
			s.set(v1alpha1.MicroserviceScaling, no("NoMetrics", "its number of pods doesn't follow the load: "+c.Message+
				"; the cluster needs metrics-server, and the Microservice resources.requests.cpu"))
			return
		}
		s.set(v1alpha1.MicroserviceScaling, yes("Scaling", "its number of pods follows the load"))
	}
}
