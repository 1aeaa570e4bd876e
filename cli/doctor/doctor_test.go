package doctor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	admission "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"
	apiversion "k8s.io/apimachinery/pkg/version"
	fakediscovery "k8s.io/client-go/discovery/fake"
	fakedynamic "k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"muster.sh/muster/api/v1alpha1"
	visibility "muster.sh/muster/api/visibility/v1alpha1"
)

// world is a fake cluster that a test case modifies before the checks run.
type world struct {
	minor      string
	kube       []runtime.Object
	objects    []runtime.Object
	gateways   []*unstructured.Unstructured
	denied     string   // a resource that Muster's components may not access
	hidden     string   // a resource that the caller may not list
	unbound    []string // users without any permission
	preflight  bool
	noGateways bool // The Gateway API is not installed.
	webhook    func(*corev1.Pod)
	pods       map[string]string // the loopback address of each POD:PORT
	schedulers *appsv1.Deployment
	operators  *appsv1.Deployment
}

const (
	schedulerSettings = "apiVersion: config.muster.sh/v1alpha1\nkind: SchedulerConfiguration\nleaderElection: {resourceNamespace: muster}\n"
	operatorsSettings = "apiVersion: config.muster.sh/v1alpha1\nkind: OperatorsConfiguration\nleaderElection: {resourceNamespace: muster}\n"
)

// healthy returns a cluster without findings.
func healthy() *world {
	w := &world{minor: "37"}
	w.schedulers = w.install("scheduler", schedulerSettings)
	w.operators = w.install("operators", operatorsSettings)
	w.kube = append(w.kube, lease("muster", "muster-scheduler", 0), lease("muster", "muster-operators", 0), namespace("muster", ""), node("n1"))
	for _, d := range slices.Concat(ownDefinitions(), jobDefinitions()) {
		w.objects = append(w.objects, object(d))
	}
	w.objects = append(w.objects, apiService("True"))
	return w
}

// install adds the objects that the chart creates for a component.
func (w *world) install(component, settings string) *appsv1.Deployment {
	labels := map[string]string{"app.kubernetes.io/name": "muster", "app.kubernetes.io/component": component, instanceLabel: "r"}
	meta := metav1.ObjectMeta{Namespace: "muster", Name: "r-" + component, Labels: labels}
	d := deployment("muster", "r-"+component, "registry.example.com/muster:1")
	d.ObjectMeta, d.Spec.Selector = meta, &metav1.LabelSelector{MatchLabels: labels}
	w.kube = append(w.kube, d, &corev1.ConfigMap{ObjectMeta: meta, Data: map[string]string{component + ".yaml": settings}})
	return d
}

func (w *world) configure(component, more string) {
	for _, o := range w.kube {
		if c, ok := o.(*corev1.ConfigMap); ok && c.Name == "r-"+component {
			c.Data[component+".yaml"] += more
		}
	}
}

func deployment(namespace, name, image string) *appsv1.Deployment {
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec: appsv1.DeploymentSpec{
			Replicas: new(int32(1)),
			Template: corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: []corev1.Container{{Image: image}}}},
		},
		Status: appsv1.DeploymentStatus{ReadyReplicas: 1},
	}
}

func lease(namespace, name string, age time.Duration) *coordinationv1.Lease {
	return &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}, Spec: coordinationv1.LeaseSpec{
		HolderIdentity: new("a"), LeaseDurationSeconds: new(int32(15)), RenewTime: &metav1.MicroTime{Time: time.Now().Add(-age)},
	}}
}

func namespace(name, queue string) *corev1.Namespace {
	n := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}
	if queue != "" {
		n.Labels = map[string]string{v1alpha1.QueueLabel: queue}
	}
	return n
}

func node(name string) *corev1.Node { return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}} }

func object(of any) *unstructured.Unstructured {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(of)
	if err != nil {
		panic(err)
	}
	return &unstructured.Unstructured{Object: fields}
}

func custom(apiVersion, kind, name string, fields map[string]any) *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: fields}
	if fields == nil {
		u.Object = map[string]any{}
	}
	u.SetAPIVersion(apiVersion)
	u.SetKind(kind)
	u.SetName(name)
	return u
}

func apiService(available string) *unstructured.Unstructured {
	return custom("apiregistration.k8s.io/v1", "APIService", visibility.APIService, map[string]any{
		"status": map[string]any{"conditions": []any{map[string]any{"type": "Available", "status": available, "message": "no endpoints"}}},
	})
}

func queue(name, parent, namespaces string) *unstructured.Unstructured {
	q := custom("scheduling.volcano.sh/v1beta1", "Queue", name, map[string]any{"spec": map[string]any{"parent": parent}})
	if namespaces != "" {
		q.SetAnnotations(map[string]string{v1alpha1.QueueNamespacesAnnotation: namespaces})
	}
	return q
}

// notebook returns a Notebook without a status.
func notebook(idleTimeout string, age time.Duration) *unstructured.Unstructured {
	nb := custom("muster.sh/v1alpha1", "Notebook", "lab", map[string]any{"spec": map[string]any{"idleTimeout": idleTimeout}})
	nb.SetNamespace("nlp")
	nb.SetCreationTimestamp(metav1.NewTime(time.Now().Add(-age)))
	return nb
}

func refused(name, message string) *unstructured.Unstructured {
	q := queue(name, "", "muster")
	q.Object["status"] = map[string]any{"conditions": []any{map[string]any{"type": "Accepted", "status": "False", "message": message}}}
	return q
}

func webhookFor(resource string, policy admission.FailurePolicyType) *admission.ValidatingWebhookConfiguration {
	return &admission.ValidatingWebhookConfiguration{ObjectMeta: metav1.ObjectMeta{Name: "left"}, Webhooks: []admission.ValidatingWebhook{{
		Name: "left.example.com", FailurePolicy: &policy,
		ClientConfig: admission.WebhookClientConfig{Service: &admission.ServiceReference{Namespace: "old", Name: "hook"}},
		Rules:        []admission.RuleWithOperations{{Rule: admission.Rule{APIGroups: []string{""}, Resources: []string{resource}}}},
	}}}
}

// examine runs the checks and returns one line for each finding.
func (w *world) examine(t *testing.T, checks ...string) []string {
	t.Helper()
	kube := fake.NewClientset(w.kube...)
	kube.Discovery().(*fakediscovery.FakeDiscovery).FakedServerVersion = &apiversion.Info{Major: "1", Minor: w.minor}
	kube.PrependReactor("create", "subjectaccessreviews", func(a clienttesting.Action) (bool, runtime.Object, error) {
		review := a.(clienttesting.CreateAction).GetObject().(*authorizationv1.SubjectAccessReview)
		review.Status.Allowed = review.Spec.ResourceAttributes.Resource != w.denied && !slices.Contains(w.unbound, review.Spec.User)
		return true, review, nil
	})
	kube.PrependReactor("create", "pods", func(a clienttesting.Action) (bool, runtime.Object, error) {
		pod := a.(clienttesting.CreateAction).GetObject().(*corev1.Pod)
		if w.webhook != nil {
			w.webhook(pod)
		}
		return true, pod, nil
	})
	kinds := map[schema.GroupVersionResource]string{
		definitionResource: "CustomResourceDefinitionList", apiServices: "APIServiceList", topologyResources[0]: "NodeResourceTopologyList", topologyResources[1]: "NumatopologyList",
		{Group: "scheduling.volcano.sh", Version: "v1beta1", Resource: "queues"}: "QueueList",
		alertRules: "AlertRuleList", gatewayResource: "GatewayList", routeResource: "HTTPRouteList",
		addressPoolResource: "IPAddressPoolList", metalLBStateResource: "ConfigurationStateList", ipPoolResource: "IPPoolList",
		v1alpha1.ColocationStateResource: "ColocationStateList", v1alpha1.FlavorResource: "FlavorList",
		v1alpha1.NodeWindowResource: "NodeWindowList",
	}
	for _, kind := range workloads {
		kinds[kind.resource] = kind.resource.Resource + "List"
	}
	objects := fakedynamic.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), kinds, w.objects...)
	for _, g := range w.gateways { // The fake would guess the resource "gatewaies".
		if err := objects.Tracker().Create(gatewayResource, g, g.GetNamespace()); err != nil {
			t.Fatal(err)
		}
	}
	zones := slices.ContainsFunc(w.objects, func(o runtime.Object) bool {
		return o.GetObjectKind().GroupVersionKind().Kind == "NodeResourceTopology"
	})
	hide := func(a clienttesting.Action) (bool, runtime.Object, error) {
		gvr := a.GetResource()
		switch {
		case gvr.Resource == w.hidden && a.GetNamespace() != "nlp":
			return true, nil, apierrors.NewForbidden(gvr.GroupResource(), "", errors.New("you may not"))
		case gvr == topologyResources[0] && !zones, gvr == topologyResources[1], gvr.Group == gatewayResource.Group && w.noGateways:
			return true, nil, apierrors.NewNotFound(gvr.GroupResource(), "")
		}
		return false, nil, nil
	}
	objects.PrependReactor("*", "*", hide)
	kube.PrependReactor("list", "*", hide)
	ping := func(context.Context) error { return errors.New("no response") }
	var lines []string
	cluster := &Cluster{Kube: kube, Objects: objects, Namespace: "nlp", Answers: ping, Preflight: w.preflight, DialPod: w.dialPod}
	for _, f := range Examine(t.Context(), cluster, checks...).Findings {
		if f.Problem == "" || f.Fix == "" {
			t.Errorf("%+v has no text", f)
		}
		lines = append(lines, fmt.Sprintf("%s %s: %s Fix: %s", f.Level, f.Check, f.Problem, f.Fix))
	}
	return lines
}

// expect checks that each finding begins as wanted.
func (w *world) expect(t *testing.T, wanted []string, checks ...string) {
	t.Helper()
	got := w.examine(t, checks...)
	if len(got) != len(wanted) {
		t.Fatalf("found\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(wanted, "\n"))
	}
	for i, want := range wanted {
		if !strings.HasPrefix(got[i], want) {
			t.Errorf("found %q, want %q", got[i], want)
		}
	}
}

func TestEachFaultIsFoundAndNoOther(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*world)
		want   []string
	}{
		"a clean cluster":   {func(*world) {}, nil},
		"an old Kubernetes": {func(w *world) { w.minor = "33+" }, []string{"Fault Kubernetes: The cluster runs Kubernetes 1.33, but Muster needs 1.34"}},
		"a new Kubernetes":  {func(w *world) { w.minor = "38" }, []string{"Warning Kubernetes: The cluster runs Kubernetes 1.38"}},
		"a Spark account without its role": {func(w *world) {
			w.unbound = []string{"system:serviceaccount:nlp:default", "system:serviceaccount:nlp:spark"}
			w.kube = append(w.kube, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "nlp", Name: "spark"}}, &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "nlp", Name: "pi-driver", Labels: map[string]string{"spark-role": "driver"}},
			})
		}, []string{
			"Warning SparkDrivers: Spark drivers cannot run executors as service account nlp/default: it may not create configmaps, create pods, delete pods and 3 more. Affected pods: pi-driver.",
			"Warning SparkDrivers: Spark drivers cannot run executors as service account nlp/spark:",
		}},
		"a Spark account with its role": {func(w *world) {
			w.kube = append(w.kube, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: "nlp", Name: "spark"}})
		}, nil},
		"a CRD is missing": {func(w *world) { w.objects = w.objects[1:] },
			[]string{"Fault Definitions: CRD reservations.muster.sh is missing"}},
		"Volcano's CRD for queues": {func(w *world) {
			d := ownDefinitions()[1].DeepCopy()
			delete(d.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["status"].Properties, "conditions")
			w.objects[1] = object(d)
		}, []string{"Warning Definitions: CRD queues.scheduling.volcano.sh is outdated or comes from another project. The API server drops " +
			"these fields: status.conditions"}},
		"no pod of the scheduler runs": {func(w *world) {
			w.schedulers.Status.ReadyReplicas = 0
			w.kube = append(w.kube, &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "muster", Name: "p", Labels: w.schedulers.Labels},
				Status:     corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ImagePullBackOff"}}}}},
			})
		}, []string{"Fault Scheduler: 0 of 1 replicas of muster/r-scheduler are ready: ImagePullBackOff."}},
		"a stuck update": {func(w *world) { w.schedulers.Status.Replicas = 2 },
			[]string{"Warning Scheduler: The update of muster/r-scheduler has not finished"}},
		"a standby is missing": {func(w *world) { w.schedulers.Spec.Replicas = new(int32(2)) },
			[]string{"Warning Scheduler: 1 of 2 replicas"}},
		"the leader of the operators is not ready": {func(w *world) {
			w.operators.Spec.Replicas = new(int32(2))
			w.kube = append(w.kube, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "muster", Name: "a"}})
		}, []string{"Fault Operators: The leader of muster/r-operators, pod a, is not ready"}},
		"a notebook that cannot be decoded": {func(w *world) { w.objects = append(w.objects, notebook("1d", 0)) },
			[]string{"Warning Objects: Some notebooks.muster.sh cannot be decoded: nlp/lab. nlp/lab has spec.idleTimeout: invalid duration"}},
		"a notebook that its controller ignores": {func(w *world) { w.objects = append(w.objects, notebook("1h", 70*time.Second)) },
			[]string{"Fault Objects: The notebook controller has not processed these notebooks.muster.sh: nlp/lab"}},
		"a notebook outside the operators' namespaces": {func(w *world) {
			w.configure("operators", "namespaces: [cv]\n")
			w.objects = append(w.objects, notebook("1h", time.Hour))
		}, []string{"Warning Objects: The notebook controller is turned off for these notebooks.muster.sh: nlp/lab"}},
		"no leader": {func(w *world) { w.kube[4] = lease("muster", "muster-scheduler", time.Hour) },
			[]string{"Fault Scheduler: Deployment muster/r-scheduler has no leader: no replica holds the Lease muster/muster-scheduler"}},
		"a configuration that can't be read": {func(w *world) { w.configure("operators", "workers: 3\n") },
			[]string{`Fault Operators: The configuration of muster/r-operators is invalid: unknown field "workers"`}},
		"nothing is installed": {func(w *world) { w.kube, w.objects = nil, nil },
			[]string{"Fault Scheduler: Muster's scheduler is not installed", "Warning VMRuntime", "Warning Storage", "Warning Gateways",
				"Warning LoadBalancers", "Warning Ingress", "Warning Monitoring"}},
		"only an expired Lease is left": {func(w *world) {
			w.kube, w.objects = append(w.kube[:0], lease("muster", "muster-scheduler", 20*time.Second)), nil
		}, []string{"Fault Scheduler: Muster's scheduler is not installed", "Warning VMRuntime", "Warning Storage", "Warning Gateways",
			"Warning LoadBalancers", "Warning Ingress", "Warning Monitoring"}},
		"only the Lease of a deleted pod is left": {func(w *world) {
			left := lease("muster", "muster-scheduler", 0)
			left.Spec.HolderIdentity = new("r-scheduler-5d4f-x2b_1")
			w.kube, w.objects = append(w.kube[:0], left), nil
		}, []string{"Fault Scheduler: Muster's scheduler is not installed", "Warning VMRuntime", "Warning Storage", "Warning Gateways",
			"Warning LoadBalancers", "Warning Ingress", "Warning Monitoring"}},
		"no replica of the job API runs": {func(w *world) { w.install("api", "").Status.ReadyReplicas = 0 },
			[]string{"Fault JobAPI: 0 of 1 replicas of muster/r-api are ready"}},
		"the operators are off": {func(w *world) { w.operators.Spec.Replicas = new(int32(0)) },
			[]string{"Fault Operators: Deployment muster/r-operators is scaled to 0"}},
		"a permission for notebooks is missing": {func(w *world) { w.denied = "notebooks" }, []string{"Fault Rights: muster/r-operators lacks"}},
		"a permission is missing": {func(w *world) { w.denied = "tfjobs" },
			[]string{"Fault Rights: muster/r-scheduler lacks 1 of its", "Fault Rights: muster/r-operators lacks"}},
		"Volcano's scheduler serves other pods": {func(w *world) { w.kube = append(w.kube, lease("volcano-system", "volcano", 0)) }, nil},
		"Volcano's scheduler serves the same pods": {func(w *world) {
			w.configure("scheduler", "additionalSchedulerNames: [volcano]\n")
			w.kube = append(w.kube, lease("volcano-system", "volcano", 0))
		}, []string{"Fault OtherSchedulers: Volcano's scheduler is running (Lease volcano-system/volcano)"}},
		"Volcano's scheduler elects no leader": {func(w *world) {
			w.configure("scheduler", "additionalSchedulerNames: [volcano]\n")
			w.kube = append(w.kube, &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "volcano-system", Name: "v", Labels: map[string]string{"app": "volcano-scheduler"}},
				Status:     corev1.PodStatus{Phase: corev1.PodRunning},
			})
		}, []string{"Fault OtherSchedulers: Volcano's scheduler is running (pod volcano-system/v)"}},
		"kube-scheduler serves the same pods": {func(w *world) {
			w.configure("scheduler", "serveDefaultScheduler: true\n")
			w.kube = append(w.kube, lease("kube-system", "kube-scheduler", 0))
		}, []string{"Fault OtherSchedulers: kube-scheduler is running"}},
		"Volcano's scheduler was stopped": {func(w *world) {
			w.configure("scheduler", "additionalSchedulerNames: [volcano]\n")
			w.kube = append(w.kube, lease("volcano-system", "volcano", time.Hour))
		}, nil},
		"Kubeflow's operators": {func(w *world) {
			hook := deployment("spark", "webhook", "ghcr.io/kubeflow/spark-operator/controller:2.4.0")
			hook.Labels = map[string]string{"app.kubernetes.io/component": "webhook"}
			stopped := deployment("old", "spark-operator", "spark-operator:1")
			stopped.Spec.Replicas = new(int32(0))
			w.kube = append(w.kube, hook, stopped, deployment("spark", "controller", "registry.example.com:5000/spark-operator/controller@sha256:0"),
				deployment("kubeflow", "training-operator", "kubeflow/training-operator:v1"))
		}, []string{"Fault OtherOperators: Kubeflow's training operator (Deployment kubeflow/training-operator) runs each TFJob", "Fault OtherOperators: Kubeflow's spark-operator (Deployment spark/controller)"}},
		"Kubeflow's operator for a disabled controller": {func(w *world) {
			w.configure("operators", "controllers: [tensorflow]\n")
			w.kube = append(w.kube, deployment("spark", "controller", "spark-operator/controller"))
		}, nil},
		"queues with namespaces": {func(w *world) {
			w.kube = append(w.kube, namespace("nlp", "root.research.nlp"), namespace("adhoc", "default"))
			w.objects = append(w.objects, queue("research", "", ""), queue("nlp", "research", ""), queue("cv", "research", "adhoc, muster"))
		}, nil},
		"namespaces without their queue": {func(w *world) { w.kube = append(w.kube, namespace("a", "gone"), namespace("b", "gone")) },
			[]string{"Fault Queues: Queue gone does not exist. No gang can start in namespaces a and b, which use it by default"}},
		"queues without namespaces": {func(w *world) { w.objects = append(w.objects, queue("a", "", ""), queue("b", "a", "")) },
			[]string{"Warning Queues: Queue b has no namespaces"}},
		"a queue for a namespace that is gone": {func(w *world) { w.objects = append(w.objects, queue("a", "", "muster,gone")) },
			[]string{"Warning Queues: Queue a lists namespace gone, which does not exist"}},
		"a queue that is refused": {func(w *world) { w.objects = append(w.objects, refused("a", "invalid: parent b doesn't exist")) },
			[]string{"Fault Queues: Nothing can start in queue a, because it is invalid: parent b"}},
		"nodes without zones": {func(w *world) {
			w.kube = append(w.kube, node("n2"), node("n3"))
			w.objects = append(w.objects, custom("topology.node.k8s.io/v1alpha2", "NodeResourceTopology", "n2", nil))
		}, []string{"Warning NUMAZones: NUMA zones are not reported for n1 and n3"}},
		"a webhook without endpoints": {func(w *world) { w.kube = append(w.kube, webhookFor("pods", admission.Fail)) },
			[]string{"Fault Webhooks: Webhook left.example.com blocks requests for pods, because its Service old/hook has no ready endpoints"}},
		"a webhook for all subresources of pods": {func(w *world) { w.kube = append(w.kube, webhookFor("pods/*", admission.Fail)) }, []string{"Fault Webhooks: Webhook " +
			"left.example.com blocks requests for pods/binding, pods/eviction and pods/status"}},
		"a webhook that ignores failures":     {func(w *world) { w.kube = append(w.kube, webhookFor("pods", admission.Ignore)) }, nil},
		"a webhook for an unrelated resource": {func(w *world) { w.kube = append(w.kube, webhookFor("secrets", admission.Fail)) }, nil},
		"a webhook with endpoints": {func(w *world) {
			w.kube = append(w.kube, webhookFor("*", admission.Fail), &corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "old", Name: "hook"}},
				&discoveryv1.EndpointSlice{ObjectMeta: metav1.ObjectMeta{Namespace: "old", Name: "s", Labels: map[string]string{discoveryv1.LabelServiceName: "hook"}}, Endpoints: []discoveryv1.Endpoint{{Addresses: []string{"10.0.0.1"}}}})
		}, nil},
		"another scheduler's webhook": {func(w *world) { w.webhook = func(p *corev1.Pod) { p.Spec.SchedulerName = "yunikorn" } },
			[]string{"Fault Pods: A webhook changes the schedulerName of pods in namespace nlp from muster to yunikorn"}},
		"another queue's webhook": {func(w *world) {
			w.webhook = func(p *corev1.Pod) {
				p.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "kueue.x-k8s.io/admission"}}
			}
		}, []string{"Warning Pods: A webhook holds pods in namespace nlp"}},
		"the APIService is unavailable": {func(w *world) { w.objects[len(w.objects)-1] = apiService("False") },
			[]string{"Fault Visibility: The API server cannot reach Muster's scheduler"}},
		"the APIService is missing": {func(w *world) { w.objects = w.objects[:len(w.objects)-1] },
			[]string{"Warning Visibility: muster explain"}},
		"the caller may not list webhooks": {func(w *world) { w.hidden = "validatingwebhookconfigurations" },
			[]string{"NotChecked Webhooks: validatingwebhookconfigurations"}},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy()
			tc.change(w)
			w.expect(t, tc.want)
		})
	}
}

func TestSupportedVersionsMatchTheChart(t *testing.T) {
	text, err := os.ReadFile("../../charts/muster/Chart.yaml")
	if err != nil {
		t.Fatal(err)
	}
	want := fmt.Sprintf(">= %s.0-0 < 1.%d.0-0", oldest, version.MustParseMajorMinor(newest).Minor()+1)
	if !strings.Contains(string(text), want) {
		t.Errorf("the chart is not for %s:\n%s", want, text)
	}
}
