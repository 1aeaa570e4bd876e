package run

import (
	v1 "k8s.io/api/core/v1"
	defaults "k8s.io/kubernetes/pkg/apis/core/v1"

	explain "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/source"
)

// shapeOf returns the requests and placement constraints of a pod in a what-if query. As in the API server, the request
// for a resource defaults to its limit.
func (e *engine) shapeOf(q *explain.WhatIf, m *explain.Members) gang.Shape {
	pod := &v1.Pod{ObjectMeta: m.Template.ObjectMeta, Spec: m.Template.Spec}
	pod.Namespace = q.Namespace
	defaults.SetObjectDefaults_Pod(pod)
	memory, _ := quantity.Parse(m.GPUMemory) // The API has validated it.
	return e.expectedShape(pod, q.Queue, memory)
}

func settingsOf(m *explain.Members) (gang.Gang, error) {
	return source.SettingsOf(&v1.Pod{ObjectMeta: m.Template.ObjectMeta, Spec: m.Template.Spec})
}
