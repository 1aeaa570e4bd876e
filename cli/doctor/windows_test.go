package doctor

import "testing"

func TestWindowsAndPolicies(t *testing.T) {
	w := healthy()
	w.objects = append(w.objects,
		parse(`{apiVersion: muster.sh/v1alpha1, kind: NodeWindow, metadata: {name: good}}`),
		parse(`{apiVersion: muster.sh/v1alpha1, kind: NodeWindow, metadata: {name: typo}, status: {conflicts: [node x does not exist, window b overlaps]}}`),
		parse(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: default},
			status: {conditions: [{type: Accepted, status: "True", message: a setting is ignored}]}}`))
	want := []string{"Warning Queues: In queue default, a setting is ignored.", "Warning Windows: Window typo has a conflict: node x does not",
		"Warning Windows: Window typo has a conflict: window b"}
	w.expect(t, want, "Queues", "Windows")
}
