package export

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	recorders "k8s.io/client-go/tools/events"

	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// The store mounts this key of this ConfigMap as its relabeling rules.
const limitsConfigMap, limitsKey = "muster-operators-series", "limits.yaml"

const (
	// limitInterval is the time between two counts of the series.
	limitInterval = 30 * time.Second
	// mountDelay is the longest time that a kubelet takes to update a mounted ConfigMap.
	mountDelay = 3 * time.Minute
	// maxNameBytes keeps the names of the exempt pods within the size of a ConfigMap.
	maxNameBytes = 512 << 10
)

// LimitedStore is the part of the chart's metrics store that limits series.
type LimitedStore interface {
	SeriesToday(ctx context.Context) (map[string]int64, error)
	Reload(ctx context.Context) error
}

// Limit bounds the number of series that each namespace adds to the store in a day. Beyond the limit, the store drops the series
// of new pods, which are the source of unbounded growth.
type Limit struct {
	Daily int64
	// Namespace is the namespace of the store and the operators. It has no limit.
	Namespace string
	Store     LimitedStore
	Events    recorders.EventRecorder

	mu sync.Mutex
	// limited holds the namespaces whose series the store might drop.
	limited     map[string]period
	reloadUntil time.Time
}

// period holds the first and the last time at which a namespace was at the limit.
type period struct{ first, last time.Time }

// namespaces returns the namespaces whose series the store might drop. l can be nil.
func (l *Limit) namespaces() []string {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Sorted(maps.Keys(l.limited))
}

// enforce counts the series, and updates the store's rules. Calls must not overlap.
func (l *Limit) enforce(ctx context.Context, client kubernetes.Interface, pods []*pod, now time.Time) error {
	counts, err := l.Store.SeriesToday(ctx)
	if err != nil {
		return err
	}
	maps.DeleteFunc(counts, func(name string, count int64) bool { return count < l.Daily || name == l.Namespace })
	changed, err := storeRules(ctx, client, l.Namespace, dropRules(l.note(counts, now), pods, now))
	if err != nil {
		return fmt.Errorf("store the rules in ConfigMap %s: %w", limitsConfigMap, err)
	}
	if changed || l.reloadUntil.IsZero() {
		l.reloadUntil = now.Add(mountDelay)
	}
	if l.reloadUntil.After(now) {
		return l.Store.Reload(ctx)
	}
	return nil
}

// note records the namespaces that are at the limit now, and returns the time since which each of them has been.
func (l *Limit) note(counts map[string]int64, now time.Time) (since map[string]time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.limited == nil {
		l.limited = map[string]period{}
	}
	maps.DeleteFunc(l.limited, func(name string, p period) bool { return counts[name] == 0 && now.Sub(p.last) > mountDelay })
	since = map[string]time.Time{}
	for name := range counts {
		p, known := l.limited[name]
		if !known {
			about := &corev1.ObjectReference{APIVersion: "v1", Kind: "Namespace", Namespace: name, Name: name}
			l.Events.Eventf(about, nil, corev1.EventTypeWarning, "SeriesLimitReached", "Limit", "%s", workloadmetrics.SeriesLimitMessage)
			p.first = now
		}
		l.limited[name], since[name] = period{p.first, now}, p.first
	}
	return since
}

// dropRules returns the relabeling rules that drop the series of the young pods that have started since their namespace reached the
// limit. The rules must list the other pods, because the names of future pods are unknown.
func dropRules(since map[string]time.Time, pods []*pod, now time.Time) string {
	kept := slices.DeleteFunc(slices.Clone(pods), func(p *pod) bool {
		first, isLimited := since[p.Namespace]
		return !isLimited || p.started.IsZero() || p.started.After(first) && now.Sub(p.started) < workloadmetrics.ExemptAge
	})
	slices.SortFunc(kept, func(a, b *pod) int { return cmp.Or(a.started.Compare(b.started), strings.Compare(a.Name, b.Name)) })
	exempt := map[string]*strings.Builder{}
	for name := range since {
		exempt[name] = &strings.Builder{}
	}
	for _, p := range kept {
		if names := exempt[p.Namespace]; names.Len() < maxNameBytes/len(since) {
			names.WriteString("|" + regexp.QuoteMeta(p.Name))
		}
	}
	rules := []map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(since)) { // The empty alternative exempts the series without a pod.
		rules = append(rules, map[string]string{"action": "drop", "if": fmt.Sprintf("{namespace=%q,pod!~%q}", name, exempt[name])})
	}
	text, _ := json.Marshal(rules) // Maps of strings always marshal.
	return string(text)
}

func storeRules(ctx context.Context, client kubernetes.Interface, namespace, rules string) (changed bool, err error) {
	files, data := client.CoreV1().ConfigMaps(namespace), map[string]string{limitsKey: rules}
	stored, err := files.Get(ctx, limitsConfigMap, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		_, err = files.Create(ctx, &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Name: limitsConfigMap}, Data: data}, metav1.CreateOptions{})
	case err != nil || maps.Equal(stored.Data, data):
		return false, err
	default:
		stored.Data = data
		_, err = files.Update(ctx, stored, metav1.UpdateOptions{})
	}
	return true, err
}
