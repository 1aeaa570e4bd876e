// Package nodeeviction defines the Node annotation in which muster-node asks the scheduler to evict pods. The node daemon
// therefore needs no permission to delete pods.
package nodeeviction

import (
	"encoding/json"

	"k8s.io/apimachinery/pkg/types"
)

// Annotation holds a node's Requests as JSON.
const Annotation = "muster.sh/evictions"

// Reason is the code for why a pod must leave its node.
type Reason string

// GPULost means that a GPU of the pod has fallen off the bus.
const GPULost Reason = "GPULost"

var descriptions = map[Reason]string{GPULost: "a GPU of the pod has fallen off the bus"}

// Describe returns the text for a reason, or "" if the reason is unknown.
func (r Reason) Describe() string { return descriptions[r] }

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
