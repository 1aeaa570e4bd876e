package usage

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"

	"muster.sh/muster/internal/kube/gpuhours"
	"muster.sh/muster/notebooks-api/history"
)

// Budgets publishes the GPU hours of this month for the scheduler, while any queue has a budget.
type Budgets struct {
	Pods       *Pods
	Store      *history.Store
	Recorder   *history.Recorder
	ConfigMaps corev1client.ConfigMapInterface
	Log        *slog.Logger
}

// Run publishes the hours until ctx ends.
func (b *Budgets) Run(ctx context.Context) {
	const check, interval = 5 * time.Second, time.Minute
	var last time.Time
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		if time.Since(last) < interval || !b.Pods.Started() || !b.Pods.hasBudgets() {
			return
		}
		last = time.Now()
		if err := b.publish(ctx, last); err != nil && ctx.Err() == nil {
			b.Log.Warn("cannot publish the GPU hours, so the budgets of queues use earlier figures", "error", err)
		}
	}, check)
}

func (b *Budgets) publish(ctx context.Context, now time.Time) error {
	b.Recorder.Flush(ctx, time.Second)
	month := gpuhours.Month{Since: gpuhours.Start(now), ByQueue: map[string]float64{}}
	used, err := b.Store.Usage(ctx, &history.UsageQuery{By: history.ByQueue, Periods: []history.Period{{Since: month.Since, Until: now}}})
	if err != nil {
		return err
	}
	for _, u := range used {
		if u.Name != "" && u.GPU > 0 {
			month.ByQueue[u.Name] = rounded(u.GPU)
		}
	}
	text, err := json.Marshal(month)
	if err != nil {
		return err
	}
	patch, err := json.Marshal(map[string]any{"data": map[string]string{gpuhours.Key: string(text)}})
	if err == nil {
		_, err = b.ConfigMaps.Patch(ctx, gpuhours.ConfigMap, types.MergePatchType, patch, metav1.PatchOptions{})
	}
	return err
}

func (p *Pods) hasBudgets() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, q := range p.rules.queues {
		if q.hasBudget {
			return true
		}
	}
	return false
}
