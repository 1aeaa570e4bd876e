// Package colocation tests workload classes and lent capacity, on a real node and on simulated nodes.
package colocation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/test/testcluster"
)

const (
	namespace = "default"
	lent      = `muster.sh/lent-capacity: "true", muster.sh/queue: jobs`
)

type fixture struct {
	*testcluster.Cluster
	*testing.T
	ctx context.Context
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) apply(format string, args ...any) {
	f.Helper()
	object := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal(fmt.Appendf(nil, format, args...), object))
	f.must(f.Apply(f.ctx, object))
}

func (f *fixture) queue(name, annotations string) {
	f.Helper()
	f.apply(`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: %s, annotations: {%s}}, spec: {}}`, name, annotations)
}

// prepare creates the queues web and jobs, and waits until the API server uses the admission policies.
func (f *fixture) prepare() {
	f.queue("web", "muster.sh/granted-class: latency-sensitive")
	f.queue("jobs", `muster.sh/granted-class: batch, muster.sh/allow-lent-capacity: "true"`)
	var last error
	err := wait.PollUntilContextCancel(f.ctx, pollInterval, true, func(context.Context) (bool, error) {
		var admitted *corev1.Pod
		admitted, last = f.admit(f.pod("probe", lent, "cpu: 1, memory: 1Gi"))
		_, refusal := f.admit(f.pod("probe", "muster.sh/class: gold", ""))
		return last == nil && podclass.IsLent(&admitted.Spec) && refusal != nil, nil
	})
	if err != nil {
		f.Fatal(err, last)
	}
}

func (f *fixture) pod(name, labels, requests string) *corev1.Pod {
	f.Helper()
	pod := &corev1.Pod{}
	f.must(yaml.Unmarshal(fmt.Appendf(nil, `{metadata: {namespace: %s, name: %s, labels: {%s}}, spec: {
      schedulerName: muster, restartPolicy: Never, terminationGracePeriodSeconds: 1,
      containers: [{name: main, image: %q, command: [sleep, infinity], resources: {requests: {%s}}}]}}`,
		namespace, name, labels, localcluster.ShellImageName, requests), pod))
	return pod
}

func (f *fixture) admit(pod *corev1.Pod) (*corev1.Pod, error) {
	return f.Client().CoreV1().Pods(pod.Namespace).Create(f.ctx, pod, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
}

// start creates a pod, and waits until it satisfies a condition.
func (f *fixture) start(pod *corev1.Pod, holds func(*corev1.Pod) bool) *corev1.Pod {
	f.Helper()
	f.must(f.CreatePod(f.ctx, pod))
	return f.await(pod.Name, holds)
}

func (f *fixture) await(name string, holds func(*corev1.Pod) bool) (found *corev1.Pod) {
	f.Helper()
	f.must(f.Pods.Await(f.ctx, "pod "+name+" has the expected state", func(pods []*corev1.Pod) bool {
		return slices.ContainsFunc(pods, func(p *corev1.Pod) bool { found = p; return p.Name == name && holds(p) })
	}))
	return found
}

func (f *fixture) awaitEvent(pod, reason, part string) {
	f.Helper()
	events, err := f.Client().CoreV1().Events(namespace).Watch(f.ctx, metav1.ListOptions{
		FieldSelector: "involvedObject.name=" + pod + ",reason=" + reason,
	})
	f.must(err)
	defer events.Stop()
	for change := range events.ResultChan() {
		if e, isEvent := change.Object.(*corev1.Event); isEvent && strings.Contains(e.Message, part) {
			return
		}
	}
	f.Fatalf("pod %s has no event %s with %q", pod, reason, part)
}

func (f *fixture) awaitState(what string, holds func(*v1alpha1.ColocationState) bool) {
	f.Helper()
	f.must(f.AwaitGlobal(f.ctx, v1alpha1.ColocationStateResource, f.RealNodes()[0], what, func(u *unstructured.Unstructured) bool {
		state := &v1alpha1.ColocationState{}
		f.must(runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, state))
		return holds(state)
	}))
}

func hasClass(class v1alpha1.WorkloadClass) func(*corev1.Pod) bool {
	return func(p *corev1.Pod) bool { return podclass.Condition(p) != nil && podclass.Of(p) == class }
}

func waitsFor(part string) func(*corev1.Pod) bool {
	return func(p *corev1.Pod) bool {
		return !testcluster.Bound(p) &&
			slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool { return strings.Contains(c.Message, part) })
	}
}
