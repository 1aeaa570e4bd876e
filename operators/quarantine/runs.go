package quarantine

import (
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"

	"muster.sh/muster/operators/quarantine/plan"
)

// maxEndedRuns limits the ended runs of each namespace.
const maxEndedRuns = 2000

// runLog holds the runs of current and recently ended pods. Controllers often delete a failed pod before the next decision.
type runLog struct {
	mu   sync.Mutex
	runs map[types.UID]*plan.Run
}

func (l *runLog) handler() toolscache.ResourceEventHandler {
	return toolscache.ResourceEventHandlerFuncs{
		AddFunc:    func(object any) { l.observe(object, false, time.Now()) },
		UpdateFunc: func(_, object any) { l.observe(object, false, time.Now()) },
		DeleteFunc: func(object any) { l.observe(object, true, time.Now()) },
	}
}

// observe records the state of a pod. The first outcome with which a pod ends is final.
func (l *runLog) observe(object any, isGone bool, now time.Time) {
	if tombstone, ok := object.(toolscache.DeletedFinalStateUnknown); ok {
		object = tombstone.Obj
	}
	pod, ok := object.(*corev1.Pod)
	if !ok {
		return
	}
	run := plan.RunOf(pod, now)
	if isGone && run.End.IsZero() {
		run.Outcome, run.End = plan.Interrupted, now
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.runs[pod.UID]; old == nil && pod.DeletionTimestamp == nil || old != nil && old.End.IsZero() {
		l.runs[pod.UID] = &run
	}
}

// list returns the runs, and then forgets the old runs.
func (l *runLog) list(now time.Time) []*plan.Run {
	l.mu.Lock()
	defer l.mu.Unlock()
	runs, ended := make([]*plan.Run, 0, len(l.runs)), map[string][]types.UID{}
	for uid, r := range l.runs {
		switch runs = append(runs, r); {
		case r.End.IsZero():
		case now.Sub(r.End) > plan.Retention:
			delete(l.runs, uid)
		default:
			ended[r.Namespace] = append(ended[r.Namespace], uid)
		}
	}
	for _, uids := range ended {
		if len(uids) > maxEndedRuns {
			slices.SortFunc(uids, func(a, b types.UID) int { return l.runs[b].End.Compare(l.runs[a].End) })
			for _, uid := range uids[maxEndedRuns:] {
				delete(l.runs, uid)
			}
		}
	}
	return runs
}
