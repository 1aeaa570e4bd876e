package effects

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
)

const (
	windowSyncInterval = 2 * time.Second
	// windowRewrite is how often an unchanged status is written again, because its NodeWindow may have been replaced.
	windowRewrite = time.Minute
	maxConflicts  = 20
)

// windowStatuses keeps the status of NodeWindows up to date.
type windowStatuses struct {
	*Config
	// written holds the patch that was last sent for each window, and since is the time at which it was last emptied.
	written map[string]string
	since   time.Time
}

func (s *windowStatuses) run(ctx context.Context) {
	for {
		if records, err := s.Windows(ctx); err == nil {
			s.round(ctx, records)
		}
		select {
		case <-s.Clock.After(windowSyncInterval):
		case <-ctx.Done():
			return
		}
	}
}

// round writes the statuses that have changed. The next round repeats a failed write.
func (s *windowStatuses) round(ctx context.Context, records []core.WindowRecord) {
	before := s.written
	if s.written = map[string]string{}; s.Clock.Since(s.since) > windowRewrite {
		before, s.since = nil, s.Clock.Now()
	}
	for i := range records {
		name := records[i].Name
		patch, err := json.Marshal([]any{map[string]any{"op": "add", "path": "/status", "value": statusOfWindow(&records[i])}})
		if err == nil && string(patch) != before[name] {
			_, err = s.Dynamic.Resource(v1alpha1.NodeWindowResource).Patch(ctx, name, types.JSONPatchType, patch, metav1.PatchOptions{}, "status")
		}
		if err == nil {
			s.written[name] = string(patch)
		} else {
			klog.FromContext(ctx).V(1).Info("The status of a NodeWindow could not be written", "window", name, "err", err)
		}
	}
}

func statusOfWindow(r *core.WindowRecord) *v1alpha1.NodeWindowStatus {
	s := &v1alpha1.NodeWindowStatus{
		State: string(r.State), Nodes: int32(len(r.Selected)), Workloads: int32(len(r.Occupants)), Conflicts: r.Conflicts,
	}
	if !r.Start.IsZero() {
		s.Start = new(metav1.NewTime(r.Start))
	}
	if !r.End.IsZero() {
		s.End = new(metav1.NewTime(r.End))
	}
	for i := range r.Occupants {
		if conflict := r.Occupants[i].Conflict; conflict != "" {
			s.Conflicts = append(s.Conflicts, conflict)
		}
	}
	if more := len(s.Conflicts) - maxConflicts; more > 0 {
		s.Conflicts = append(s.Conflicts[:maxConflicts], fmt.Sprintf("and %d more: see muster window show %s", more, r.Name))
	}
	return s
}
