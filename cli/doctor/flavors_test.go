package doctor

import "testing"

func TestFlavors(t *testing.T) {
	scenarios{
		"an overlap and a misspelled name": {func(w *world) {
			w.objects = append(w.objects,
				parse(`{apiVersion: muster.sh/v1alpha1, kind: Flavor, metadata: {name: h100}}`),
				parse(`{apiVersion: muster.sh/v1alpha1, kind: Flavor, metadata: {name: spot}}`),
				parse(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: q}, spec: {deserved: {cpu@h100: 1, cpu@sopt: 1}}}`))
		}, []string{
			"Warning Flavors: Node n1 matches the flavors h100 and spot, and belongs only to h100.",
			"Warning Flavors: These flavors have no nodes: spot.", `Warning Flavors: The quota for "cpu@sopt" in queue q has no effect`,
		}},
	}.run(t)
}
