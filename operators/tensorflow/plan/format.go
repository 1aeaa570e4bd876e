package plan

import (
	"fmt"
	"strings"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
)

// countOfKind formats a number of replicas, such as "2 parameter servers".
func countOfKind(n int, kind kubeflow.ReplicaType) string {
	name := lower(kind)
	if kind == kubeflow.TFJobReplicaTypePS {
		name = "parameter server"
	}
	if n != 1 {
		name += "s"
	}
	return fmt.Sprintf("%d %s", n, name)
}

// countOfKinds formats the numbers of pods by replica type, such as "1 chief, 2 workers".
func (p *planner) countOfKinds(pods []*corev1.Pod) string {
	var parts []string
	for _, r := range p.roles {
		n := 0
		for _, pod := range pods {
			if pod.Labels[kubeflow.ReplicaTypeLabel] == lower(r.kind) {
				n++
			}
		}
		if n > 0 {
			parts = append(parts, countOfKind(n, r.kind))
		}
	}
	return strings.Join(parts, ", ")
}

// usedUp returns the message for a job that has reached its backoff limit.
func usedUp(limit int32) string {
	switch limit {
	case 0:
		return "backoffLimit allows no restart"
	case 1:
		return "its only restart is used up"
	}
	return fmt.Sprintf("all %d restarts are used up", limit)
}
