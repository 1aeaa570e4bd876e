package spark

import (
	"fmt"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/test/testcluster"
)

// lender has a service that is busy while the test holds a named pipe open, and a LimitRange with defaults.
const lender = `
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: web, annotations: {muster.sh/granted-class: latency-sensitive}}
spec: {}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: default, annotations: {muster.sh/allow-lent-capacity: "true"}}
spec: {}
---
apiVersion: v1
kind: Pod
metadata: {namespace: %[1]s, name: shop, labels: {muster.sh/queue: web}}
spec:
  schedulerName: muster
  volumes: [{name: busy, hostPath: {path: %[2]q}}]
  containers:
  - name: main
    image: %[3]s
    command: [sh, -c, 'exec 3< /busy; for i in $(seq $((2 * $(nproc)))); do yes > /dev/null & done; cat <&3; killall yes; sleep infinity']
    resources: {requests: {cpu: %[4]dm, memory: 2Gi}}
    volumeMounts: [{name: busy, mountPath: /busy}]
---
apiVersion: v1
kind: LimitRange
metadata: {namespace: %[1]s, name: defaults}
spec: {limits: [{type: Container, default: {cpu: %[4]dm}}]}
`

func TestAnApplicationSurvivesTheLossOfLentCapacity(t *testing.T) {
	slowtest.Skip(t)
	newFixture(t, "--half-life=1s", "--evict-after=3s").play(t, func(s *scenario) {
		image, err := localcluster.ShellImage(s.ctx)
		s.must(err)
		s.must(s.LoadImage(s.ctx, image))
		shop := application{name: "shop", steps: []int{rest}}
		s.prepare(shop)
		manifest := fmt.Sprintf(lender, namespace, s.place(shop, 0, 0), localcluster.ShellImageName, 2*s.share.MilliValue())
		objects, err := testcluster.Objects(manifest, "Queue", "Pod", "LimitRange")
		s.must(err)
		s.must(s.Apply(s.ctx, objects...))
		await := func(what string, conditions ...func(*corev1.Pod) bool) (found *corev1.Pod) {
			s.must(s.Pods.Await(s.ctx, what, func(pods []*corev1.Pod) bool {
				return slices.ContainsFunc(pods, func(p *corev1.Pod) bool { found = p; return testcluster.And(conditions...)(p) })
			}))
			return found
		}

		a := application{name: "guest", executors: 1, steps: []int{1}, settings: []sparksubmit.Setting{
			{Key: "spark.kubernetes.executor.label." + v1alpha1.LentCapacityLabel, Value: "true"},
			{Key: "spark.kubernetes.driver.label." + v1alpha1.LentCapacityLabel, Value: "true"},
			{Key: "spark.task.maxFailures", Value: "1"}, // The eviction must not count as a failure of the task.
		}}
		s.submit(a)
		finishTask := s.meet(a, 0)
		first, driver := await("an executor runs", testcluster.IsExecutor), await("the driver runs", testcluster.IsDriver)
		if !podclass.IsLent(&first.Spec) || podclass.IsLent(&driver.Spec) {
			s.Fatalf("the executor has %v, and the driver has %v", first.Spec.Containers[0].Resources, driver.Spec.Containers[0].Resources)
		}

		calm := s.meet(shop, 0)
		await("the executor is evicted", testcluster.IsExecutor, podloss.Disrupted)
		calm()
		s.must(s.Pods.Await(s.ctx, "the executor is gone", func(pods []*corev1.Pod) bool {
			return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.UID == first.UID })
		}))
		finishTask()
		s.meet(a, 0)()
		await("the driver succeeds", testcluster.IsDriver, testcluster.Succeeded)
		s.requireResults(driver.Name, a)
	})
}
