package usage

import (
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
)

func (p *Pods) flavorMirrors() []*mirror {
	nodes := p.newMirror(corev1.SchemeGroupVersion.WithResource("nodes"), p.setNode,
		func(n types.NamespacedName) { delete(p.nodeLabels, n.Name) })
	nodes.labelsOnly = true
	return []*mirror{nodes, p.newMirror(v1alpha1.FlavorResource, p.setFlavor, func(n types.NamespacedName) { delete(p.flavors, n.Name) })}
}

func (p *Pods) setNode(node *unstructured.Unstructured) {
	name, labels := node.GetName(), node.GetLabels()
	if previous, known := p.nodeLabels[name]; known && maps.Equal(previous, labels) {
		return
	}
	p.nodeLabels[name] = labels
	if p.flavorOf(name) != "" {
		p.recordMissingFlavors(func(node string) bool { return node == name })
	}
}

func (p *Pods) setFlavor(flavor *unstructured.Unstructured) {
	p.flavors[flavor.GetName()], _, _ = unstructured.NestedStringMap(flavor.Object, "spec", "nodeLabels")
	p.recordMissingFlavors(func(string) bool { return true })
}

// recordMissingFlavors records the pods without a flavor again, because their nodes may have a flavor now.
func (p *Pods) recordMissingFlavors(isAffected func(node string) bool) {
	if !p.started {
		return
	}
	for _, h := range p.holding {
		if h.Flavor == "" && isAffected(h.node) {
			p.record(h, time.Now())
		}
	}
}

// flavorOf returns the flavor of a node, or "". An unknown node does not match even a flavor without labels.
func (p *Pods) flavorOf(node string) string {
	if labels, known := p.nodeLabels[node]; known {
		return p.flavors.Of(labels)
	}
	return ""
}
