package quarantine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/operators/quarantine/plan"
)

var nodesByState = prometheus.NewGaugeVec(prometheus.GaugeOpts{
	Name: "muster_quarantine_nodes",
	Help: "Nodes by state: suspected, quarantined, or over_limit for bad nodes that quarantine.maxPercent keeps in use.",
}, []string{"state"})

// controller decides for all nodes at once, because they share a limit.
type controller struct {
	config *config.Quarantine
	cache  client.Reader
	client client.Client
	events events.EventRecorder
	runs   *runLog
	store  store
	prober prober
	// replaced holds the resource versions that the last decision overwrote, by node.
	replaced map[string]string
}

func (c *controller) sync(ctx context.Context, now time.Time) error {
	var list corev1.NodeList
	if err := errors.Join(c.store.load(ctx), c.cache.List(ctx, &list, client.UnsafeDisableDeepCopy)); err != nil {
		return err
	}
	c.store.failures = plan.UpdateEvidence(c.store.failures, c.runs.list(now), c.config.Window.Duration, now)
	nodes, objects, tainted := make([]plan.Node, len(list.Items)), map[string]*corev1.Node{}, map[corev1.TaintEffect]float64{}
	for i := range list.Items {
		n := &list.Items[i]
		if c.replaced[n.Name] == n.ResourceVersion {
			return nil // A decision with a stale cache could exceed the limit.
		}
		nodes[i], objects[n.Name] = *nodeOf(n), n
		tainted[nodes[i].Effect]++
	}
	c.store.failures = slices.DeleteFunc(c.store.failures, func(f plan.Failure) bool {
		return objects[f.Node] != nil && !nodeOf(objects[f.Node]).Counts(&f)
	})
	c.replaced = map[string]string{}
	errs := []error{c.store.save(ctx), c.prober.sync(ctx, nodes, objects, now)}
	p := plan.Decide(c.config, nodes, c.store.failures, now)
	for _, change := range p.Changes {
		errs = append(errs, c.write(ctx, objects[change.Name], change.State))
	}
	nodesByState.WithLabelValues("suspected").Set(tainted[nodequarantine.Suspected])
	nodesByState.WithLabelValues("quarantined").Set(tainted[nodequarantine.Quarantined])
	nodesByState.WithLabelValues("over_limit").Set(float64(p.OverLimit))
	return errors.Join(errs...)
}

func (c *controller) write(ctx context.Context, old *corev1.Node, state nodequarantine.State) error {
	n := old.DeepCopy()
	if err := state.Write(n); err != nil {
		return err
	}
	if err := c.client.Patch(ctx, n, client.MergeFromWithOptions(old, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("update node %s: %w", old.Name, err)
	}
	if n.ResourceVersion != old.ResourceVersion {
		c.replaced[n.Name] = old.ResourceVersion
	}
	c.recordChange(n, nodequarantine.Read(old), state)
	ctrl.LoggerFrom(ctx).Info("Updated the quarantine", "node", n.Name, "taint", state.Effect, "record", n.Annotations[nodequarantine.Key])
	return nil
}

func nodeOf(n *corev1.Node) *plan.Node {
	return &plan.Node{Name: n.Name, Created: n.CreationTimestamp.Time, State: nodequarantine.Read(n)}
}

// recordChange creates a Node event for a change of state.
func (c *controller) recordChange(n *corev1.Node, before, after nodequarantine.State) {
	record := func(kind, reason, note string) { c.events.Eventf(n, nil, kind, reason, "Quarantine", "%s", note) }
	switch {
	case after.IsOpen() && !before.IsOpen():
		record(corev1.EventTypeWarning, "NodeQuarantined", after.Describe())
	case before.IsOpen() && !after.IsOpen():
		record(corev1.EventTypeNormal, "NodeReleased", "The quarantine has ended.")
	case after.OverLimit && !before.OverLimit:
		record(corev1.EventTypeWarning, "QuarantineLimitReached", after.DescribeSuspicion())
	case after.Effect == nodequarantine.Suspected && before.Effect != after.Effect:
		record(corev1.EventTypeWarning, "NodeSuspected", after.DescribeSuspicion())
	}
}
