package effects

import (
	"context"
	"time"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/learned"
)

// A new leader keeps only the promises and backfills that were stored, so changes are written as soon as the load on etcd allows.
// If a gang ends after the last write, the next leader computes its run time from the pods that still exist.
const (
	minLearnedPause = time.Second
	maxLearnedPause = time.Minute
	// learnedPausePerByte limits the writes to 12.5 kB per second.
	learnedPausePerByte = 80 * time.Microsecond
)

// learnedWriter keeps the ConfigMap of learned run times up to date.
type learnedWriter struct {
	*Config
	// runs is the number of recorded gang runs at the last successful write. problem is the error of the last write, if
	// any.
	runs    uint64
	problem string
}

// run periodically writes the learned run times until ctx is canceled.
func (l *learnedWriter) run(ctx context.Context) {
	for pause := minLearnedPause; ; pause = l.round(ctx) {
		select {
		case <-l.Clock.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

// round writes the ConfigMap if its content has changed, and returns the pause before the next round. It logs a repeated error
// only once.
func (l *learnedWriter) round(ctx context.Context) time.Duration {
	e, runs, err := l.Learned(ctx, l.runs)
	if err != nil || runs == l.runs {
		return minLearnedPause
	}
	size, err := l.store(ctx, e)
	if err == nil {
		l.runs, l.problem = runs, ""
		return min(max(time.Duration(size)*learnedPausePerByte, minLearnedPause), maxLearnedPause)
	}
	pause := maxLearnedPause
	if l.problem == "" {
		pause = minLearnedPause
	}
	if err.Error() != l.problem {
		l.problem = err.Error()
		klog.FromContext(ctx).Info("Cannot store learned run times; they will be lost on restart", "configMap", l.LearnedIn, "err", err)
	}
	return pause
}

// store returns the size of the stored data.
func (l *learnedWriter) store(ctx context.Context, e core.RunsLearned) (int, error) {
	client := l.Client.CoreV1().ConfigMaps(l.LearnedIn.Namespace)
	stored, err := client.Get(ctx, l.LearnedIn.Name, metav1.GetOptions{})
	isNew := apierrors.IsNotFound(err)
	if isNew {
		stored = &v1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: l.LearnedIn.Namespace, Name: l.LearnedIn.Name}}
	} else if err != nil {
		return 0, err
	}
	if err := learned.Store(stored, e); err != nil {
		return 0, err
	}
	if isNew {
		_, err = client.Create(ctx, stored, metav1.CreateOptions{})
	} else {
		_, err = client.Update(ctx, stored, metav1.UpdateOptions{})
	}
	return len(stored.BinaryData[learned.Key]), err
}
