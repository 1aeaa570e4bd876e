package owners

import (
	"os"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/pod/pullpod"
	"muster.sh/muster/test/testcluster"
)

// fakeDaemonSet has an API version that does not exist, so the garbage collector leaves its pods alone.
const fakeDaemonSet = "ownerReferences: [{apiVersion: apps/v9, kind: DaemonSet, name: agent, uid: fake, controller: true}]"

func daemonSet(name, podFields string) string {
	return `{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: ` + name + `},
  spec: {selector: {matchLabels: {app: ` + name + `}}, template: {metadata: {labels: {app: ` + name + `}}, spec: ` + podSpec(1, podFields) + `}}}`
}

// otherScheduler makes a manifest use the default scheduler.
func otherScheduler(manifest string) string {
	return strings.Replace(manifest, "schedulerName: muster, ", "", 1)
}

// bindNamespace makes the queue home the namespace's own queue.
func (f *fixture) bindNamespace() {
	f.Helper()
	f.apply(queue("home", "capability: {cpu: 6}"), queue("victim", ""), queue("second", ""))
	f.patch(queues, "second", `{"metadata":{"annotations":{"muster.sh/namespaces":"`+testcluster.Namespace+`"}}}`)
	f.patch(namespaces, testcluster.Namespace, `{"metadata":{"labels":{"muster.sh/queue":"home"}}}`)
	f.apply(pod("labeled", "labels: {muster.sh/queue: home}", ""))
	f.running("labeled", 1)
	f.allocated("home", "cpu", "1")
}

func bypasses(f *fixture) {
	f.bindNamespace()
	f.apply(daemonSet("agent", ""))
	f.running("agent-", 2)

	f.patch(pods, "labeled", `{"metadata":{"labels":{"muster.sh/queue":"victim"}}}`)
	f.event("labeled", "QuotaBypass", "stays charged")
	f.apply(pod("pinned", "labels: {muster.sh/queue: victim}", "nodeName: "+firstNode))
	f.event("pinned", "QuotaBypass", "spec.nodeName")
	f.apply(otherScheduler(pod("foreign", "", "nodeName: "+firstNode)))
	f.event("foreign", "QuotaBypass", "spec.nodeName")
	f.apply(pod("impostor", fakeDaemonSet+", labels: {app: agent}", ""))
	f.event("impostor", "QuotaBypass", `DaemonSet "agent"`)
	f.apply(pod("critical", "", "priorityClassName: system-cluster-critical"))
	f.event("critical", "QuotaBypass", "not charged to queue home")
	f.apply(pod("unlabeled", "labels: {muster.sh/queue: second}", ""))
	f.running("", 8)
	f.patch(pods, "unlabeled", `{"metadata":{"labels":null}}`)
	f.must(f.c.Await(f.ctx, pods, "unlabeled", "its queue is stored", testcluster.HasConditionMessage("second")))
	f.allocated("home", "cpu", "4")

	f.must(f.c.Outage(f.ctx, testcluster.MusterComponent))
	f.apply(pod("later", "", ""))
	f.apply(pod("later-second", "labels: {muster.sh/queue: second}", ""))
	f.allocated("home", "cpu", "5")
	f.allocated("second", "cpu", "2")
}

func (f *fixture) clientOf(user string, groups ...string) client.Client {
	f.Helper()
	config := f.c.RESTConfig()
	config.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: groups}
	c, err := client.New(config, client.Options{})
	f.must(err)
	return client.NewNamespacedClient(c, testcluster.Namespace)
}

func (f *fixture) object(manifest string) *unstructured.Unstructured {
	f.Helper()
	objects, err := testcluster.Objects("---\n" + manifest)
	f.must(err)
	return objects[0]
}

func (f *fixture) refused(err error, text string) {
	f.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		f.Errorf("the error is %v, want %q", err, text)
	}
}

func (f *fixture) onlyOperatorsCreateCheckPods(tenant client.Client) {
	planned := &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Image: "spark"}}}}
	planned.Namespace = f.object(pod("p", "", "")).GetNamespace()
	check, operators := pullpod.Check(planned, firstNode, nil), f.clientOf("operators", "system:masters")
	check.Name, check.OwnerReferences = "check", []metav1.OwnerReference{{APIVersion: "v1", Kind: "Pod", Name: "driver", UID: "1", Controller: new(true)}}
	f.must(operators.Create(f.ctx, check.DeepCopy(), client.DryRunAll))
	f.refused(tenant.Create(f.ctx, check.DeepCopy()), "muster-queues-pods")
	check.Spec.Containers[0].Resources = corev1.ResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1")}}
	f.refused(operators.Create(f.ctx, check), "muster-queues-pods")
}

func admissionPolicy(f *fixture) {
	f.bindNamespace()
	policy, err := os.ReadFile("../../../charts/muster/files/queue-policy.yaml")
	f.must(err)
	f.apply(`{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: tenant},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}, subjects: [{kind: User, name: tenant}]}`,
		strings.Replace(string(policy), "'false'", "'true'", 1)) // as with gangs.kueuePodGroups
	tenant := f.clientOf("tenant")
	testcluster.AwaitAdmission(f.ctx, f.T, tenant, f.object(pod("plain", "", "")), true)
	testcluster.AwaitAdmission(f.ctx, f.T, tenant, f.object(otherScheduler(pod("foreign", "", ""))), false)
	testcluster.AwaitAdmission(f.ctx, f.T, tenant, f.object(daemonSet("agent", "")), false) // The last policy of the file.

	for manifest, text := range map[string]string{
		otherScheduler(pod("p", "", "")):                        "spec.schedulerName must be muster",
		pod("p", "", "nodeName: "+firstNode):                    "spec.nodeName skips",
		pod("p", "", "priorityClassName: system-node-critical"): "must not be a system class",
		pod("p", fakeDaemonSet, ""):                             "only the DaemonSet controller",
		daemonSet("agent", ""):                                  "only users who may update Queues",

		pod("p", "annotations: {kubernetes.io/config.mirror: x}", "automountServiceAccountToken: false, nodeName: "+firstNode): "spec.nodeName skips",
	} {
		f.refused(tenant.Create(f.ctx, f.object(manifest)), text)
	}
	f.onlyOperatorsCreateCheckPods(tenant)
	change := func(name, patch string) error {
		return tenant.Patch(f.ctx, f.object(pod(name, "", "")), client.RawPatch(types.MergePatchType, []byte(patch)))
	}
	for patch, text := range map[string]string{
		`{"metadata":{"labels":{"muster.sh/queue":"victim"}}}`:                                                "muster.sh/queue cannot change",
		`{"metadata":{"labels":{"kueue.x-k8s.io/queue-name":"victim"}}}`:                                      "queue-name cannot change",
		`{"metadata":{"labels":null}}`:                                                                        "muster.sh/queue cannot change",
		`{"metadata":{"annotations":{"scheduling.k8s.io/group-name":"g"}}}`:                                   "group-name cannot change",
		`{"metadata":{"ownerReferences":[{"apiVersion":"apps/v1","kind":"DaemonSet","name":"a","uid":"1"}]}}`: "only the DaemonSet controller",
	} {
		f.refused(change("labeled", patch), text)
	}
	f.must(change("labeled", `{"metadata":{"labels":{"color":"red"}}}`))
	f.must(tenant.Create(f.ctx, f.object(pod("waiting", "labels: {muster.sh/queue: typo}", ""))))
	f.must(change("waiting", `{"metadata":{"labels":{"muster.sh/queue":"home"}}}`))
	f.running("waiting", 1)

	f.apply(`{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: groups},
  rules: [{apiGroups: [scheduling.volcano.sh], resources: [podgroups], verbs: ["*"]}]}`,
		`{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: groups},
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: groups}, subjects: [{kind: User, name: tenant}]}`)
	const group = `{apiVersion: scheduling.volcano.sh/v1beta1, kind: PodGroup, metadata: {name: g}, spec: {minMember: 1, queue: home}}`
	testcluster.AwaitAdmission(f.ctx, f.T, tenant, f.object(group), true)
	f.must(tenant.Create(f.ctx, f.object(group)))
	changeGroup := func(patch string) error {
		return tenant.Patch(f.ctx, f.object(group), client.RawPatch(types.MergePatchType, []byte(patch)))
	}
	f.must(changeGroup(`{"spec":{"queue":"second"}}`))
	f.apply(pod("member", "annotations: {scheduling.k8s.io/group-name: g}", ""))
	f.must(f.c.Await(f.ctx, testcluster.PodGroups, "g", "it runs", func(g *unstructured.Unstructured) bool {
		phase, _, _ := unstructured.NestedString(g.Object, "status", "phase")
		return phase == "Running"
	}))
	f.refused(changeGroup(`{"spec":{"queue":"home"}}`), "queue of a running PodGroup cannot change")
	f.refused(changeGroup(`{"metadata":{"labels":{"muster.sh/queue":"home"}}}`), "queue of a running PodGroup cannot change")
	f.must(changeGroup(`{"metadata":{"labels":{"color":"red"}}}`))

	// An administrator's DaemonSet runs, and so does a tenant's Job. A kubelet can create a mirror pod.
	f.apply(daemonSet("agent", "priorityClassName: system-node-critical"))
	agent := f.running("agent-", 2)[0]
	f.must(change(agent.Name, `{"metadata":{"labels":{"color":"red"}}}`))
	f.must(tenant.Create(f.ctx, f.object(job("batch", "parallelism: 2, completions: 2", gangOf(2, "home"), ""))))
	f.running("batch-", 2)
	node, err := f.c.Client().CoreV1().Nodes().Get(f.ctx, firstNode, metav1.GetOptions{})
	f.must(err)
	mirror := pod("static", "annotations: {"+corev1.MirrorPodAnnotationKey+": x}, "+
		"ownerReferences: [{apiVersion: v1, kind: Node, name: "+firstNode+", uid: "+string(node.UID)+", controller: true}]", "nodeName: "+firstNode)
	f.must(f.clientOf("system:node:"+firstNode, "system:nodes").Create(f.ctx, f.object(otherScheduler(mirror))))
}
