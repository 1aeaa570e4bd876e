package jobview

import (
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/podloss"
)

// WhyEvictionFails returns why a running job would fail if all its pods were evicted. It returns "" if the job would run again, or if
// that depends on another project's operator.
func (j *Job) WhyEvictionFails() string {
	allowed, isLimited, _ := podloss.Allowed(j.Object) // The status reports an invalid annotation.
	switch o := j.Object.(type) {
	case *sparkv1beta2.SparkApplication:
		return whyDriverLossFails(o)
	case *batchv1.Job:
		left := ptr.Deref(o.Spec.BackoffLimit, 0) - o.Status.Failed
		if podloss.CountsAsFailure(o) && (o.Status.Active > left || ptr.Deref(o.Spec.BackoffLimitPerIndex, 1) == 0) {
			return "its evicted pods would exceed its backoff limit, and no podFailurePolicy ignores them"
		}
	}
	switch {
	case j.Kind == Submitted:
		return "nothing restarts a driver from spark-submit"
	case isLimited && !j.Kind.External && len(podloss.LossesOf(j.Object).Times) >= allowed:
		return "it has used up its " + v1alpha1.InfrastructureRetriesAnnotation
	}
	return ""
}

func whyDriverLossFails(app *sparkv1beta2.SparkApplication) string {
	policy, lost := app.Spec.RestartPolicy, podloss.DriverLossesOf(app)
	allowed := podloss.AllowedDriverLosses(app)
	if _, isSet := app.Annotations[v1alpha1.InfrastructureRetriesAnnotation]; policy.Type == "" && !isSet {
		allowed = 0 // An eviction is not a loss by the node.
	}
	ownRuns := app.Status.ExecutionAttempts - min(lost.Count, allowed) - lost.Suspended
	hasRetries := policy.Type == sparkv1beta2.RestartPolicyOnFailure && ownRuns <= ptr.Deref(policy.OnFailureRetries, 0)
	switch {
	case lost.Count < allowed, hasRetries, policy.Type == sparkv1beta2.RestartPolicyAlways:
		return ""
	case allowed > 0 || policy.Type == sparkv1beta2.RestartPolicyOnFailure:
		return "it has used up its retries"
	}
	return "it has no restartPolicy that restarts it, and no " + v1alpha1.InfrastructureRetriesAnnotation
}

// EndsBy returns the time by which the deadline or the time limit of a job ends it, given one of its running pods. It returns the zero
// time if there is no limit, and for Spark, whose limit is in the driver's pod.
func (j *Job) EndsBy(pod *corev1.Pod) time.Time {
	if j.Kind.runsSpark {
		return time.Time{}
	}
	if run := j.Kind.RunOf(j.Object); run.Deadline != nil && !run.Since.IsZero() {
		return run.Since.Add(time.Duration(min(*run.Deadline, timespan.Seconds(timespan.Forever))) * time.Second)
	}
	limit, err := timespan.Parse(j.Object.GetAnnotations()[v1alpha1.TimeLimitAnnotation])
	if err != nil || pod.Status.StartTime == nil {
		return time.Time{}
	}
	return pod.Status.StartTime.Add(limit)
}
