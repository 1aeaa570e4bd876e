package explain

import (
	"testing"

	explainv1 "muster.sh/muster/api/explain/v1"
)

func TestPrePullText(t *testing.T) {
	got := prePullText(&explainv1.PrePull{Nodes: 8, Pulled: 5, Pulling: 2, Problem: "node a: not found"})
	if want := "pulled on 5 of 8 planned nodes, 2 pulls in progress; node a: not found"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
