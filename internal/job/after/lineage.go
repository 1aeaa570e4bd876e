package after

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/job/bookkeeping"
)

// lineage links a retry to the earlier attempts of the same work. It is stored in an annotation of the retry.
type lineage struct {
	// Earlier holds the names and IDs of the earlier attempts. A dependency on any of them also matches the retry.
	Earlier []string `json:"earlier"`
	// Time is the time of the first attempt. See TimeOf.
	Time time.Time `json:"time"`
	// Done lists the dependencies that had succeeded for an earlier attempt.
	Done []string `json:"done,omitempty"`
}

// maxEarlier limits lineage.Earlier. The name and the ID of the first attempt are always kept.
const maxEarlier = 40

func lineageOf(job metav1.Object) (l lineage) {
	if text := job.GetAnnotations()[bookkeeping.Lineage]; text == "" || json.Unmarshal([]byte(text), &l) != nil {
		return lineage{}
	}
	l.Earlier = l.Earlier[:min(len(l.Earlier), maxEarlier)]
	return l
}

// LineageOfRetry returns the value of the annotation bookkeeping.Lineage for a retry of a job.
func LineageOfRetry(job metav1.Object) string {
	l := lineageOf(job)
	if len(l.Earlier) == maxEarlier {
		l.Earlier = slices.Delete(l.Earlier, 2, 4)
	}
	l.Earlier, l.Time = append(l.Earlier, job.GetName(), string(job.GetUID())), TimeOf(job).UTC()
	l.Done = slices.Compact(slices.Sorted(slices.Values(append(l.Done, StateOf(job).Done...))))
	text, _ := json.Marshal(l) // The time was decoded from the same format, so it can be encoded.
	return string(text)
}

// EarlierAttempts returns the IDs of the earlier attempts of a retry, by name.
func EarlierAttempts(job metav1.Object) map[string]types.UID {
	attempts := map[string]types.UID{}
	for earlier := lineageOf(job).Earlier; len(earlier) >= 2; earlier = earlier[2:] {
		if len(validation.IsDNS1123Subdomain(earlier[0])) == 0 {
			attempts[earlier[0]] = types.UID(earlier[1])
		}
	}
	return attempts
}

// ScheduleOf returns the owner reference to the schedule that a job is a run of, or nil. Kubeflow's operator does not
// mark the schedule as the controller of its runs.
func ScheduleOf(job metav1.Object) *metav1.OwnerReference {
	for _, owner := range job.GetOwnerReferences() {
		if owner.Kind == "CronJob" || owner.Kind == "ScheduledSparkApplication" {
			return &owner
		}
	}
	return nil
}

// TimeOf returns the time that selects the upstream runs of a job: the scheduled time of a run, the time of the first
// attempt for a retry, and otherwise the creation time.
func TimeOf(job metav1.Object) time.Time {
	created := job.GetCreationTimestamp().Time
	if first := lineageOf(job).Time; !first.IsZero() {
		return first
	}
	if ScheduleOf(job) == nil {
		return created
	}
	if at, err := time.Parse(time.RFC3339, job.GetAnnotations()[batchv1.CronJobScheduledTimestampAnnotation]); err == nil {
		return at
	}
	return TimeInName(job.GetName(), created)
}

// TimeInName returns the scheduled time that ends the name of a run of a ScheduledSparkApplication. It returns fallback
// if the name has another form.
func TimeInName(name string, fallback time.Time) time.Time {
	const unixDigits = 10
	suffix := name[strings.LastIndexByte(name, '-')+1:]
	if seconds, err := strconv.ParseInt(suffix, 10, 64); err == nil && len(suffix) == unixDigits {
		return time.Unix(seconds, 0)
	}
	return fallback
}

// Names returns the names in a dependency that match a job: its name and ID, and the names and IDs of earlier attempts.
func Names(job metav1.Object) []string {
	return append(lineageOf(job).Earlier, job.GetName(), string(job.GetUID()))
}
