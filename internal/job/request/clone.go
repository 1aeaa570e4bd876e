package request

import (
	"strings"

	"github.com/kubeflow/spark-operator/v2/pkg/common"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// Clone returns the manifest of a new job that is configured like an existing job or schedule. Unlike a retry, the new
// job belongs to no schedule, and jobs that wait for the original do not wait for the clone.
func Clone(k *jobview.Kind, job *unstructured.Unstructured) *unstructured.Unstructured {
	clone := withoutAttempt(job)
	stem, _, _ := strings.Cut(job.GetName(), "-retry-")
	if owner := after.ScheduleOf(job); owner != nil {
		stem = owner.Name
	} else if job.GetGenerateName() != "" {
		stem, _, _ = strings.Cut(job.GetGenerateName(), "-retry-")
	}
	const maxStem = 39 // With a generated suffix, the name fits the 52 characters that a CronJob allows.
	clone.SetName("")
	clone.SetGenerateName(strings.TrimRight(stem[:min(maxStem, len(stem))], "-.") + "-")
	clone.SetDeletionTimestamp(nil)
	clone.SetDeletionGracePeriodSeconds(nil)
	for _, key := range []string{bookkeeping.RerunLabel, common.LabelScheduledSparkAppName} {
		unstructured.RemoveNestedField(clone.Object, "metadata", "labels", key)
	}
	k.Unsuspend(clone)
	k.RemoveDefaultGangSize(clone)
	k.LiftRunAnnotations(clone)
	gpuclaim.Revert(clone)
	return clone
}
