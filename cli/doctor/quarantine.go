package doctor

import (
	"context"

	"muster.sh/muster/internal/kube/nodequarantine"
)

// quarantine reports each quarantined node with its evidence.
func (e *examination) quarantine(context.Context) ([]Finding, error) {
	nodes, _ := e.nodes() // Other checks report the error.
	var found []Finding
	for i := range nodes {
		if evidence := nodequarantine.Read(&nodes[i]).Describe(); evidence != "" {
			found = append(found, Finding{
				Level: Warning, Problem: "Node " + nodes[i].Name + " is quarantined. " + evidence,
				Fix: "Repair the node, and then run: muster nodes release " + nodes[i].Name,
			})
		}
	}
	return found, nil
}
