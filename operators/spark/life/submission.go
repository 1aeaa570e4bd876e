package life

import (
	"fmt"
	"strings"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/plan"
)

// Submitted returns the step after all objects of a submission have been created.
func Submitted(app *v1beta2.SparkApplication, p plan.Plan) Step {
	status := *app.Status.DeepCopy()
	status.AppState = v1beta2.ApplicationState{State: v1beta2.ApplicationStateSubmitted}
	status.ExecutionAttempts++
	status.SparkApplicationID = plan.NewSubmission(app).AppID
	setWebUI(&status.DriverInfo, p.WebUI)
	return Step{Status: status, Events: append([]Event{{
		corev1.EventTypeNormal, common.EventSparkApplicationSubmitted, fmt.Sprintf("SparkApplication %s was submitted successfully", app.Name),
	}}, ignored(p)...)}
}

// Exposed returns the step after the Services and Ingresses of a running driver have been updated.
func Exposed(app *v1beta2.SparkApplication, p plan.Plan) Step {
	status := *app.Status.DeepCopy()
	setWebUI(&status.DriverInfo, p.WebUI)
	return Step{Status: status, Events: ignored(p)}
}

// setWebUI stores the address of the driver's web UI in the status.
func setWebUI(driver *v1beta2.DriverInfo, webUI plan.Exposure) {
	service := webUI.Service
	driver.WebUIServiceName, driver.WebUIPort = service.Name, service.Spec.Ports[0].Port
	if address := service.Spec.ClusterIP; address != "" {
		driver.WebUIAddress = fmt.Sprintf("%s:%d", address, driver.WebUIPort)
	}
	if ingress := webUI.Ingress; ingress != nil {
		driver.WebUIIngressName, driver.WebUIIngressAddress = ingress.Name, webUI.URL
	}
}

// FieldIgnored is the reason of events about fields that have no effect.
const FieldIgnored = "SparkApplicationFieldIgnored"

// ignored returns the events for fields that have no effect, and for settings that other clusters reject.
func ignored(p plan.Plan) (all []Event) {
	if len(p.Notes) > 0 {
		all = append(all, Event{corev1.EventTypeWarning, FieldIgnored, p.Ignored()})
	}
	if len(p.Restricted) > 0 {
		all = append(all, Event{corev1.EventTypeWarning, "SparkApplicationSettingRestricted", plan.JoinNotes(p.Restricted)})
	}
	return all
}

// No watch event reports that quota has become free, so a submission that waits for quota is retried with a growing
// delay. These constants bound the delay.
const (
	shortestHold = 5 * time.Second
	longestHold  = 30 * time.Second
	// shortestAwaiting is the minimum retry delay while a submission waits for the deletion of an object, which usually
	// takes under a second.
	shortestAwaiting = time.Second
)

// retryDelay returns the delay before a waiting submission is retried. It grows with the time already waited.
func retryDelay(app *v1beta2.SparkApplication, shortest time.Duration, now time.Time) time.Duration {
	waited := now.Sub(app.Status.LastSubmissionAttemptTime.Time)
	return min(max(waited/4, shortest), longestHold)
}

// Awaiting returns the step for a submission that must wait until an old object is deleted. The same submission is
// retried soon.
func Awaiting(app *v1beta2.SparkApplication, reason error, now time.Time) Step {
	step := Step{Status: *app.Status.DeepCopy(), Cause: cause.Waiting, After: retryDelay(app, shortestAwaiting, now)}
	step.Status.AppState.ErrorMessage = "waiting: " + reason.Error()
	return step
}

// Blocked returns the step for a submission that waits until a user corrects another object.
func Blocked(app *v1beta2.SparkApplication, reason error, now time.Time) Step {
	step := Awaiting(app, reason, now)
	step.Cause, step.Status.AppState.ErrorMessage = cause.Blocked, "can't start: "+reason.Error()
	return step
}

// Held returns the step after a submission that exceeded the namespace's quota. The same submission is retried after a
// delay.
func Held(app *v1beta2.SparkApplication, why error, now time.Time) Step {
	step := Step{Status: *app.Status.DeepCopy(), Cause: cause.ResourceQuotaExceeded, After: retryDelay(app, shortestHold, now)}
	const waiting = "waiting for the namespace's ResourceQuota"
	if jobview.Spark.Of(app).Cause == step.Cause {
		return step // Keep the earlier message. A new message would differ each time, because it includes the quota's current usage.
	}
	evidence := why.Error()
	evidence = evidence[max(0, strings.Index(evidence, "exceeded quota")):]
	step.Status.AppState.ErrorMessage = fmt.Sprintf("%s: %s. Delete pods, or raise it", waiting, evidence)
	step.Events = []Event{{corev1.EventTypeWarning, "SparkApplicationWaitsForQuota", step.Status.AppState.ErrorMessage}}
	return step
}

// FailedForNow returns the step after a failed submission that may be retried.
func FailedForNow(app *v1beta2.SparkApplication, why error) Step {
	return failed(app, v1beta2.ApplicationStateFailedSubmission, cause.PodRefused, why)
}

// FailedForGood returns the step after a failed submission that no retry can fix.
func FailedForGood(app *v1beta2.SparkApplication, why error, now time.Time) Step {
	step := failed(app, v1beta2.ApplicationStateFailed, cause.InvalidSetting, why)
	step.Status.TerminationTime = metav1.NewTime(now)
	return step
}

func failed(app *v1beta2.SparkApplication, state v1beta2.ApplicationStateType, code cause.Code, why error) Step {
	status := *app.Status.DeepCopy()
	status.AppState = v1beta2.ApplicationState{State: state, ErrorMessage: why.Error()}
	return Step{Status: status, Cause: code, Events: []Event{{
		corev1.EventTypeWarning, common.EventSparkApplicationSubmissionFailed, "can't submit: " + why.Error(),
	}}}
}
