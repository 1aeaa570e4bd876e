// Package nodeeviction defines the Node annotation in which muster-node asks the scheduler to evict pods. The node daemon
// therefore needs no permission to delete pods.
package nodeeviction

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Annotation holds a node's Requests as JSON.
const Annotation = "muster.sh/evictions"

// RestartsGangCondition marks the pod whose lost GPU makes its whole gang restart.
const RestartsGangCondition = "muster.sh/RestartsGang"

// Reason is the code for why a pod must leave its node. It can include numbers, but no free text.
type Reason string

// GPULost means that a GPU of the pod has fallen off the bus.
const GPULost Reason = "GPULost"

// shareExceededFormat contains a pod's usage and its share, in MiB.
const shareExceededFormat = "GPUShareExceeded:%d/%d"

// ShareExceeded returns the reason for a pod that uses more GPU memory than its share. Both sizes are in bytes.
func ShareExceeded(used, share uint64) Reason {
	const mebibyte = 1 << 20
	return Reason(fmt.Sprintf(shareExceededFormat, (used+mebibyte-1)/mebibyte, share/mebibyte))
}

// IsShareExceeded reports whether the reason was created by ShareExceeded.
func (r Reason) IsShareExceeded() bool { return r.describeShare() != "" }

func (r Reason) describeShare() string {
	var used, share uint64
	if _, err := fmt.Sscanf(string(r), shareExceededFormat, &used, &share); err != nil {
		return ""
	}
	return fmt.Sprintf("the pod used %d MiB of GPU memory, but its share is %d MiB. Request more GPU memory, or limit the program "+
		"to $MUSTER_GPU_MEMORY_MIB", used, share)
}

// ShareExceededCondition marks a pod that the scheduler evicts for exceeding its share. Such a pod does not get the
// condition DisruptionTarget, because the eviction is a failure of the workload and not of the cluster.
const ShareExceededCondition corev1.PodConditionType = "muster.sh/GPUShareExceeded"

// ExceededShare returns the ShareExceededCondition of a pod, or nil.
func ExceededShare(pod *corev1.Pod) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == ShareExceededCondition && c.Status == corev1.ConditionTrue {
			return c
		}
	}
	return nil
}

// Describe returns the text for a reason, or "" if the reason is unknown.
func (r Reason) Describe() string {
	if r == GPULost {
		return "a GPU of the pod has fallen off the bus"
	}
	return r.describeShare()
}

// Requests maps pods to reasons. It uses UIDs, so that a Node reveals no names of tenants.
type Requests map[types.UID]Reason

// Read returns the requests in a Node's annotations. An invalid annotation requests nothing.
func Read(annotations map[string]string) Requests {
	text, found := annotations[Annotation]
	if !found {
		return nil
	}
	var requests Requests
	if json.Unmarshal([]byte(text), &requests) != nil {
		return nil
	}
	return requests
}

// Patch returns the merge patch that stores the requests in a Node.
func (r Requests) Patch() ([]byte, error) {
	var value any // Nil removes the annotation.
	if len(r) > 0 {
		text, err := json.Marshal(r)
		if err != nil {
			return nil, err
		}
		value = string(text)
	}
	return json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{Annotation: value}}})
}
