package doctor

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
)

func TestColocation(t *testing.T) {
	reporting := func(pods string) func(*world) {
		return func(w *world) {
			w.kube = append(w.kube, &appsv1.DaemonSet{
				ObjectMeta: chartMeta("colocation"),
				Spec:       appsv1.DaemonSetSpec{Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{}}}}},
				Status:     appsv1.DaemonSetStatus{DesiredNumberScheduled: 1, NumberReady: 1, UpdatedNumberScheduled: 1},
			})
			w.objects = append(w.objects, parse(`{apiVersion: muster.sh/v1alpha1, kind: ColocationState, metadata: {name: n1}, pods: {`+pods+`}}`))
		}
	}
	scenarios{
		"a service": {reporting("latency-sensitive: 1"), nil},
		"lending without an agent": {func(w *world) {
			w.objects = append(w.objects, parse(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue,
				metadata: {name: default, annotations: {muster.sh/allow-lent-capacity: "true"}}}`))
		}, []string{"Warning Colocation: The colocation agent is not installed"}},
		"no service": {reporting("standard: 8"), []string{"Warning Colocation: No latency-sensitive pod runs"}},
		"a node without an agent": {func(w *world) { reporting("latency-sensitive: 1")(w); w.kube = append(w.kube, node("n9")) },
			[]string{"Warning Colocation: The colocation agent does not run on n9"}},
	}.run(t)
}
