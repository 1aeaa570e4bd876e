package export

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/prometheus/common/model"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/metrics/workloadmetrics"
)

const (
	// checkpointStep is the time between the checkpoints from which a replay can start.
	checkpointStep = 30 * time.Second
	// replaySeconds is the duration of the watch that replays past changes.
	replaySeconds = 30
)

// Store is the part of a workloadmetrics.Store that holds the checkpoints.
type Store interface {
	Range(ctx context.Context, query string, start, end time.Time, step time.Duration) (model.Matrix, error)
}

// replay finds the jobs that failed and were deleted while no operator ran. It reads the resource versions that earlier
// operators have exported, and watches each kind from the oldest version that the API server still accepts.
func (w *watcher) replay(ctx context.Context, store Store) {
	var checkpoints model.Matrix
	if wait.PollUntilContextTimeout(ctx, checkpointStep, workloadmetrics.EventWindow, true, func(ctx context.Context) (bool, error) {
		var err error
		checkpoints, err = readCheckpoints(ctx, store)
		return err == nil, nil // The controller reports an unavailable store.
	}) != nil {
		return
	}
	for _, series := range checkpoints {
		var versions []string
		for _, sample := range series.Values {
			versions = append(versions, strconv.FormatFloat(float64(sample.Value), 'f', 0, 64))
		}
		versions = slices.Compact(versions)
		for _, s := range w.sources {
			if s.kind != nil && s.kind.Name == string(series.Metric["kind"]) {
				go s.replay(ctx, versions, w.deleted)
			}
		}
	}
}

// readCheckpoints returns the resource versions of each kind, oldest first.
func readCheckpoints(ctx context.Context, store Store) (model.Matrix, error) {
	// A plain selector would miss the checkpoints between the last step and the first failed scrape.
	query := fmt.Sprintf("min by (kind) (min_over_time(%s[%s]))", workloadmetrics.CheckpointSeries, model.Duration(checkpointStep))
	// VictoriaMetrics overwrites the newest point with the previous one, unless the range ends more than a step in the
	// future. It can also round the end down by a step.
	const ahead = 3 * checkpointStep
	now := time.Now()
	return store.Range(ctx, query, now.Add(-workloadmetrics.EventWindow), now.Add(ahead), checkpointStep)
}

// replay passes each past state of the source's workloads to note, starting at the first usable resource version.
func (s *source) replay(ctx context.Context, versions []string, note func(*workload)) {
	for _, version := range versions {
		if s.replayFrom(ctx, version, note) {
			return
		}
	}
}

// replayFrom reports whether the API server has accepted the resource version.
func (s *source) replayFrom(ctx context.Context, version string, note func(*workload)) bool {
	changes, err := s.watch(ctx, metav1.ListOptions{ResourceVersion: version, TimeoutSeconds: ptr.To[int64](replaySeconds)})
	if err != nil {
		return false
	}
	defer changes.Stop()
	for change := range changes.ResultChan() {
		if change.Type == watch.Error {
			return false
		}
		if stored, ok := change.Object.(*unstructured.Unstructured); ok {
			note(newWorkload(s.kind, stored))
		}
	}
	return true
}
