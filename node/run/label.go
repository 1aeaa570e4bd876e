package run

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	corev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/kube/nodeeviction"
)

// labelCacheTTL is the time for which the node's labels are cached.
const labelCacheTTL = 5 * time.Minute

// ownNode reads and writes the labels and eviction requests of the node that muster-node runs on.
type ownNode struct {
	nodes corev1.NodeInterface
	name  string
	known atomic.Pointer[reading]
}

type reading struct {
	labels    map[string]string
	evictions nodeeviction.Requests
	at        time.Time
}

func (n *ownNode) remember(node *metav1.ObjectMeta) {
	n.known.Store(&reading{node.Labels, nodeeviction.Read(node.Annotations), time.Now()})
}

// Known returns the cached labels, or nil if they were never read.
func (n *ownNode) Known() map[string]string {
	if last := n.known.Load(); last != nil {
		return last.labels
	}
	return nil
}

// Labels returns the node's labels, and rereads them if the cache has expired.
func (n *ownNode) Labels(ctx context.Context) (map[string]string, error) {
	if last := n.known.Load(); last != nil && time.Since(last.at) < labelCacheTTL {
		return last.labels, nil
	}
	node, err := n.nodes.Get(ctx, n.name, metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("read the node's labels: %w", err)
	}
	n.remember(&node.ObjectMeta)
	return node.Labels, nil
}

// Label updates the node's GPU labels to match want.
func (n *ownNode) Label(ctx context.Context, want map[string]string) error {
	current, err := n.Labels(ctx)
	if err != nil {
		return err
	}
	change := labelPatch(current, want)
	if len(change) == 0 {
		return nil
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"labels": change}})
	if err != nil {
		return err
	}
	node, err := n.nodes.Patch(ctx, n.name, types.MergePatchType, patch, metav1.PatchOptions{})
	if err != nil {
		return fmt.Errorf("label the node: %w", err)
	}
	n.remember(&node.ObjectMeta)
	return nil
}

// labelPatch returns the merge patch that turns the current GPU labels into want. A nil value removes a label. Other
// labels are not changed.
func labelPatch(current, want map[string]string) map[string]any {
	change := map[string]any{}
	for name, value := range want {
		if current[name] != value {
			change[name] = value
		}
	}
	for name := range current {
		if gpu.IsLabel(name) && want[name] == "" {
			change[name] = nil
		}
	}
	return change
}
