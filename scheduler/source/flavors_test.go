package source

import (
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestAFlavorChangesItsNodesInOneEvent(t *testing.T) {
	c := fourNodes(t)
	for name := range c.nodes {
		c.setNode(&v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"pool": "a"}}})
	}
	c.take()
	flavorAPI.set(c, &unstructured.Unstructured{Object: map[string]any{
		"metadata": map[string]any{"name": "a"}, "spec": map[string]any{"nodeLabels": map[string]any{"pool": "a"}},
	}})
	events, _ := c.take()
	if len(events) != 1 || len(nodesOf(events[0])) != len(c.nodes) || nodesOf(events[0])[0].Flavor != "a" {
		t.Errorf("got %+v", events)
	}
}
