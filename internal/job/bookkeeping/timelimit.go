package bookkeeping

import (
	"encoding/json"
	"strconv"

	"muster.sh/muster/api/v1alpha1"
)

// IsManagedDeadline reports whether Muster's operators set the given deadline to enforce muster.sh/time-limit. The
// operators may have set the deadline on this job, or on the job that this job was copied from.
func IsManagedDeadline(annotations map[string]string, deadline int64) bool {
	var state struct {
		Deadline int64 `json:"deadline"`
	}
	return json.Unmarshal([]byte(annotations[v1alpha1.TimeLimitStateAnnotation]), &state) == nil && state.Deadline == deadline
}

// TimeLimit returns the longest time for which a job can run, as a value of muster.sh/time-limit, or "". deadline is the job's
// activeDeadlineSeconds, which takes precedence if the user has set it.
func TimeLimit(annotations map[string]string, deadline *int64) string {
	if deadline != nil && !IsManagedDeadline(annotations, *deadline) {
		return strconv.FormatInt(*deadline, 10)
	}
	return annotations[v1alpha1.TimeLimitAnnotation]
}
