package podloss

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
)

// DriverLosses counts the runs of a SparkApplication that the cluster or a user interrupted since the spec was last edited.
type DriverLosses struct {
	// Count is the number of runs that the cluster ended: the driver was evicted, preempted, deleted, or lost with its
	// node.
	Count int32 `json:"count"`
	// Last is the ID of the most recent submission whose run the cluster ended.
	Last string `json:"last,omitempty"`
	// DroppedByNode reports whether the most recent run that the cluster ended was lost because the kubelet rejected
	// the driver or the node restarted.
	DroppedByNode bool `json:"droppedByNode,omitempty"`
	// Suspended is the number of runs that the user ended by suspending the application.
	Suspended int32 `json:"suspended,omitempty"`
	// LastSuspended is the ID of the most recently suspended submission.
	LastSuspended string `json:"lastSuspended,omitempty"`
}

// Annotation returns the losses as an annotation value.
func (l *DriverLosses) Annotation() string {
	text, err := json.Marshal(l)
	if err != nil {
		panic(fmt.Sprintf("cannot encode losses: %v", err)) // unreachable: the fields are plain values
	}
	return string(text)
}

// DriverLossesOf returns the counts of interrupted runs from an application's annotation, or the zero value if the annotation
// is missing or invalid.
func DriverLossesOf(app *v1beta2.SparkApplication) DriverLosses {
	var l DriverLosses
	if json.Unmarshal([]byte(app.Annotations[bookkeeping.Losses]), &l) != nil {
		return DriverLosses{}
	}
	return l
}

// AllowedDriverLosses returns how many times the cluster may end a run, for example by an eviction, without using one
// of the application's retries. With the restart policy Never, only an annotation can allow such reruns. Without a
// restart policy, the application runs again only if the kubelet rejected the driver or the node restarted.
func AllowedDriverLosses(app *v1beta2.SparkApplication) int32 {
	number, err := strconv.ParseInt(app.Annotations[v1alpha1.InfrastructureRetriesAnnotation], 10, 32)
	switch {
	case err == nil:
		return max(int32(number), 0)
	case app.Spec.RestartPolicy.Type == v1beta2.RestartPolicyOnFailure, app.Spec.RestartPolicy.Type == "" && DriverLossesOf(app).DroppedByNode:
		return DefaultAllowed
	}
	return 0
}
