package connect

import (
	"cmp"
	"strings"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	muster "muster.sh/muster/api/v1alpha1"
)

// Seen is a SparkConnect with the observed state of its objects.
type Seen struct {
	Connect *v1alpha1.SparkConnect
	// Problem is the reason why the server cannot be created, or nil.
	Problem error
	// Idle reports whether the server is being stopped by the idle timeout.
	Idle bool
	// App is the application that runs the server, or nil if it does not exist yet.
	App *v1beta2.SparkApplication
	// Server is the current pod of the server, or nil.
	Server    *corev1.Pod
	Executors []*corev1.Pod
	// Service is the name of the Service for clients.
	Service string
	Now     time.Time
}

// Status computes the status of a SparkConnect.
func Status(seen Seen) v1alpha1.SparkConnectStatus {
	status := *seen.Connect.Status.DeepCopy()
	if status.StartTime.IsZero() {
		status.StartTime = metav1.NewTime(seen.Now)
	}
	state, message := seen.state()
	status.State = state
	condition := metav1.Condition{
		Type: string(v1alpha1.SparkConnectConditionServerPodReady), Status: metav1.ConditionFalse,
		Reason: string(v1alpha1.SparkConnectConditionReasonServerPodNotReady), Message: message,
		LastTransitionTime: metav1.NewTime(seen.Now), ObservedGeneration: seen.Connect.Generation,
	}
	if state == v1alpha1.SparkConnectStateReady {
		condition.Status, condition.Reason = metav1.ConditionTrue, string(v1alpha1.SparkConnectConditionReasonServerPodReady)
	}
	meta.SetStatusCondition(&status.Conditions, condition)
	if seen.App != nil && seen.App.Status.AppState.State == v1beta2.ApplicationStateFailing && seen.reason() != "" {
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{
			Type: restartedCondition, Status: metav1.ConditionTrue, Reason: "ServerFailed", Message: seen.reason(),
			LastTransitionTime: metav1.NewTime(seen.Now), ObservedGeneration: seen.Connect.Generation,
		})
	}
	if seen.Idle {
		meta.SetStatusCondition(&status.Conditions, metav1.Condition{
			Type: idleCondition, Status: metav1.ConditionTrue, Reason: "IdleTimeout", Message: IdleMessage(seen.Connect),
			LastTransitionTime: metav1.NewTime(seen.Now), ObservedGeneration: seen.Connect.Generation,
		})
	}
	status.Server = v1alpha1.SparkConnectServerStatus{ServiceName: seen.Service}
	if seen.Server != nil {
		status.Server.PodName, status.Server.PodIP = seen.Server.Name, seen.Server.Status.PodIP
	}
	status.Executors = nil
	for _, executor := range seen.Executors {
		if status.Executors == nil {
			status.Executors = map[string]int{}
		}
		status.Executors[strings.ToLower(string(executor.Status.Phase))]++
	}
	if !equality.Semantic.DeepEqual(status, seen.Connect.Status) {
		status.LastUpdateTime = metav1.NewTime(seen.Now)
	}
	return status
}

// state returns the state of the server, and a message that explains it.
func (s *Seen) state() (v1alpha1.SparkConnectState, string) {
	switch {
	case s.Problem != nil:
		return v1alpha1.SparkConnectStateFailed, s.Problem.Error()
	case s.App == nil:
		return v1alpha1.SparkConnectStateProvisioning, "server isn't submitted yet"
	case s.App.Status.AppState.State == v1beta2.ApplicationStateFailed:
		return v1alpha1.SparkConnectStateFailed, s.reason()
	case s.App.Status.AppState.State == v1beta2.ApplicationStateCompleted:
		return v1alpha1.SparkConnectStateFailed, "server has exited"
	case s.App.Status.AppState.State == v1beta2.ApplicationStateSuspended && s.Idle:
		return v1alpha1.SparkConnectStateProvisioning, "server has ended: " + IdleMessage(s.Connect)
	case s.App.Status.AppState.State == v1beta2.ApplicationStateSuspended:
		return v1alpha1.SparkConnectStateProvisioning, "server is suspended by the annotation " + muster.SuspendAnnotation
	case s.Server == nil:
		return v1alpha1.SparkConnectStateProvisioning, cmp.Or(s.reason(), "server has no pod yet")
	case ready(s.Server):
		return v1alpha1.SparkConnectStateReady, "Server pod is ready"
	}
	return v1alpha1.SparkConnectStateNotReady, cmp.Or(s.reason(), s.whyNotReady())
}

// restartedCondition keeps the latest failure of the server, because the application clears its message when it runs again.
const restartedCondition = "Restarted"

func (s *Seen) whyNotReady() string {
	if s.App.Status.ExecutionAttempts > 1 {
		if c := meta.FindStatusCondition(s.Connect.Status.Conditions, restartedCondition); c != nil {
			return "server is starting again. Its latest failure: " + c.Message
		}
		return "server is starting again after it ended; its events have the reason"
	}
	return "server isn't ready"
}

// reason returns the application's error message, with the field paths of a SparkConnect.
func (s *Seen) reason() string {
	return TranslateFields(s.App.Status.AppState.ErrorMessage)
}

// fields replaces the field paths of a SparkApplication with the equivalent paths of a SparkConnect, which has fewer
// fields. The first match applies.
var fields = strings.NewReplacer(
	"spec.driver.coreLimit", "limits.cpu in spec.server.template", "spec.executor.coreLimit", "limits.cpu in spec.executor.template",
	"spec.driver.serviceAccount", "spec.server.template.spec.serviceAccountName",
	"spec.executor.serviceAccount", "spec.executor.template.spec.serviceAccountName",
	"spec.driver.image", "the image in spec.server.template", "spec.executor.image", "the image in spec.executor.template",
	"spec.driver", "spec.server",
)

// TranslateFields replaces the SparkApplication field paths in text with the equivalent SparkConnect paths.
func TranslateFields(text string) string { return fields.Replace(text) }

func ready(pod *corev1.Pod) bool {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodReady {
			return condition.Status == corev1.ConditionTrue && pod.DeletionTimestamp == nil
		}
	}
	return false
}
