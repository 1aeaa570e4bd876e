package queues

import (
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	scheduling "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/test/testcluster"
)

// rollout is a gang whose Deployment creates one pod of the next version, and waits for it to run before creating
// another.
const rollout = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: rollout, namespace: default}
spec:
  replicas: 2
  selector: {matchLabels: {app: rollout}}
  template:
    metadata: {labels: {app: rollout}, annotations: {muster.sh/gang-members: "2"}}
    spec:
      schedulerName: muster
      containers: [{name: main, image: simulated, resources: {requests: {cpu: 1}}}]
`

// reasons makes pods wait for causes outside the pods, and checks that the events appear on the objects that users can
// fix.
func (s *fixture) reasons() {
	s.must(s.c.Clear(s.ctx))
	s.keptShare()
	s.must(s.c.Clear(s.ctx))

	objects, err := testcluster.Objects(rollout, "Deployment")
	s.must(err)
	s.must(s.c.Apply(s.ctx, objects...))
	s.run("rollout-", 2)
	next := []byte(`{"spec":{"template":{"metadata":{"labels":{"version":"2"}}}}}`)
	_, err = s.c.Client().AppsV1().Deployments(testcluster.Namespace).Patch(s.ctx, "rollout", types.MergePatchType, next, metav1.PatchOptions{})
	s.must(err)
	late := testcluster.PodGroup{Name: "late", Members: 1, CPUs: 1}
	s.must(s.c.CreateMembers(s.ctx, late))

	s.createQueue("small", "", "")
	s.patch(queues.Resource, "small", `{"spec":{"capability":{"cpu":"3"}}}`)
	s.create(testcluster.PodGroup{Name: "extra", Members: 5, CPUs: 1, Queue: "small", Ask: func(spec *scheduling.PodGroupSpec) { spec.MinMember = 2 }})
	s.run("extra-", 3)
	s.awaitEvent("extra-", "GangOverQuota", "waiting for quota: 1 CPU in queue small")

	s.awaitEvent("rollout", "GangCollecting", "maxSurge: 100%")
	s.awaitEvent("late-0", "GangCollecting", "PodGroup late in namespace default")
	late.Members = 3
	s.must(s.c.CreatePodGroup(s.ctx, late))
	s.awaitEvent("late", "GangCollecting", "3 start together")
}

// keptShare checks that a disruption budget protects borrowed capacity only until the configured timeout.
func (s *fixture) keptShare() {
	labels, least := map[string]string{"app": "lent"}, intstr.FromInt32(8)
	budgets := s.c.Client().PolicyV1().PodDisruptionBudgets(testcluster.Namespace)
	_, err := budgets.Create(s.ctx, &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Name: "lent"},
		Spec:       policyv1.PodDisruptionBudgetSpec{MinAvailable: &least, Selector: &metav1.LabelSelector{MatchLabels: labels}},
	}, metav1.CreateOptions{})
	s.must(err)
	s.create(testcluster.PodGroup{Name: "lent", Members: 8, CPUs: 1, Queue: "night", Change: func(p *corev1.Pod) { p.Labels = labels }})
	s.run("lent-", 8)
	s.create(testcluster.PodGroup{Name: "due", Members: 2, CPUs: 1, Queue: "day"})
	s.awaitEvent("due", "GangNoRoom", "which queue night is using")
	s.awaitEvent("due", "GangNoRoom", "Disruption budget lent allows evicting 0 pods now")
	s.run("due-", 2)
	s.awaitEvent("lent-", "Evicted", "disruption budgets can delay the eviction for at most 6s")
	s.must(budgets.Delete(s.ctx, "lent", metav1.DeleteOptions{}))
}

func (s *fixture) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}
