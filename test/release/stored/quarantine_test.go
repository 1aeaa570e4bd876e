package stored

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/operators/quarantine/plan"
)

func TestQuarantineStateOpens(t *testing.T) {
	var node corev1.Node
	decodeFile(t, "testdata/4b7bad1f/quarantined-node.yaml", &node)
	state := nodequarantine.Read(&node)
	requireEveryField(t, state, state.Record)
	requireRoundTrip(t, "testdata/4b7bad1f/quarantine-failure.json", &plan.Failure{})
}
