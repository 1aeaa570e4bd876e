package chart_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os/exec"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"

	admission "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	nodev1 "k8s.io/api/node/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	resourceapi "k8s.io/api/resource/v1"
	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/yaml"
	apiregistration "k8s.io/kube-aggregator/pkg/apis/apiregistration/v1"
	gatewayv1 "sigs.k8s.io/gateway-api/apis/v1"
	strict "sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/visibility/v1alpha1"
	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// helm renders the chart as release "r" in namespace "ns", with the given values. The CRDs take most of the time, so they
// are rendered only if a value mentions them.
func helm(t *testing.T, set ...string) ([]byte, error) {
	t.Helper()
	if !slices.ContainsFunc(set, func(s string) bool { return strings.HasPrefix(s, "crds") }) {
		set = append(slices.Clone(set), `crds.enabled=false`)
	}
	return helmAs(t, "r", "ns", set...)
}

func helmAs(t *testing.T, release, namespace string, set ...string) ([]byte, error) {
	t.Helper()
	args := []string{"template", release, ".", "--namespace", namespace, "--kube-version", "1.34.0"}
	for _, s := range set {
		if !strings.HasPrefix(s, "--") { // Flags are passed unchanged.
			args = append(args, "--set-json")
		}
		args = append(args, s)
	}
	return runHelm(t, args...)
}

var buildHelm = sync.OnceValues(func() (toolchain.Paths, error) { return toolchain.Build(context.Background(), nil, toolchain.Helm) })

// runHelm returns Helm's output. The error has Helm's message.
func runHelm(t *testing.T, args ...string) ([]byte, error) {
	t.Helper()
	if testing.Short() {
		t.Skip("builds Helm: not with -short")
	}
	paths, err := buildHelm()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), paths.Program(toolchain.Helm, "helm"), args...)
	var output bytes.Buffer
	cmd.Stderr = &output
	out, err := cmd.Output()
	if err != nil {
		err = errors.New(output.String())
	}
	return out, err
}

const image = `image.repository="registry.example.com/muster"`

// rendered holds the objects that the chart renders for one component.
type rendered struct {
	part        string
	deployment  appsv1.Deployment
	daemons     appsv1.DaemonSet
	settings    corev1.ConfigMap
	service     corev1.Service
	account     corev1.ServiceAccount
	secret      corev1.Secret
	clusterRole rbacv1.ClusterRole // the last one
	roles       []rbacv1.ClusterRole
	clusterwide rbacv1.ClusterRoleBinding
	role        rbacv1.Role
	bindings    []rbacv1.RoleBinding
	definitions []string
	kept        []string // the CRDs that are kept on uninstall
	admissions  []string
	api         apiregistration.APIService
	policy      networkingv1.NetworkPolicy
	claim       corev1.PersistentVolumeClaim
	classes     []resourceapi.DeviceClass
	ingress     networkingv1.Ingress
	route       gatewayv1.HTTPRoute
}

// render renders the scheduler's objects.
func render(t *testing.T, set ...string) *rendered {
	t.Helper()
	return renderPart(t, "scheduler", set...)
}

func renderPart(t *testing.T, part string, set ...string) *rendered {
	t.Helper()
	out, err := helm(t, append([]string{image}, set...)...)
	if err != nil {
		t.Fatal(err)
	}
	r := &rendered{part: part}
	documents := yaml.NewDocumentDecoder(io.NopCloser(bytes.NewReader(out)))
	defer documents.Close()
	for buffer := make([]byte, len(out)); ; {
		n, err := documents.Read(buffer)
		if errors.Is(err, io.EOF) {
			return r
		}
		if err != nil {
			t.Fatal(err)
		}
		r.add(t, buffer[:n])
	}
}

// add decodes one YAML document into r. Unknown fields fail the test.
func (r *rendered) add(t *testing.T, document []byte) {
	t.Helper()
	var of metav1.PartialObjectMetadata
	if err := strict.Unmarshal(document, &of); err != nil {
		t.Fatal(err)
	}
	if of.Kind == "" {
		return // The document has only a comment.
	}
	if part, known := of.Labels["app.kubernetes.io/component"]; known && part != r.part {
		return
	}
	into := map[string]any{
		"Deployment": &r.deployment, "DaemonSet": &r.daemons, "ConfigMap": &r.settings, "Service": &r.service, "ServiceAccount": &r.account,
		"APIService": &r.api, "PersistentVolumeClaim": &r.claim, "NetworkPolicy": &r.policy, "ClusterRole": &rbacv1.ClusterRole{}, "ClusterRoleBinding": &r.clusterwide, "Role": &r.role,
		"RoleBinding": &rbacv1.RoleBinding{}, "CustomResourceDefinition": &apiextensions.CustomResourceDefinition{},
		"PodDisruptionBudget": &policyv1.PodDisruptionBudget{}, "ResourceQuota": &corev1.ResourceQuota{}, "DeviceClass": &resourceapi.DeviceClass{}, "Secret": &r.secret,
		"RuntimeClass": &nodev1.RuntimeClass{}, "Ingress": &r.ingress, "HTTPRoute": &r.route,
		"ValidatingAdmissionPolicy": &admission.ValidatingAdmissionPolicy{}, "ValidatingAdmissionPolicyBinding": &admission.ValidatingAdmissionPolicyBinding{},
	}[of.Kind]
	if into == nil {
		t.Fatalf("the chart renders an unexpected %q:\n%s", of.Kind, document)
	}
	if err := strict.UnmarshalStrict(document, into); err != nil {
		t.Fatalf("%v:\n%s", err, document)
	}
	switch o := into.(type) {
	case *rbacv1.ClusterRole:
		r.clusterRole, r.roles = *o, append(r.roles, *o)
	case *resourceapi.DeviceClass:
		r.classes = append(r.classes, *o)
	case *rbacv1.RoleBinding:
		r.bindings = append(r.bindings, *o)
	case *apiextensions.CustomResourceDefinition:
		r.definitions = append(r.definitions, o.Name)
		if o.Annotations["helm.sh/resource-policy"] == "keep" {
			r.kept = append(r.kept, o.Name)
		}
	case *admission.ValidatingAdmissionPolicy:
		r.admissions = append(r.admissions, o.Name)
	case *admission.ValidatingAdmissionPolicyBinding:
		r.admissions = append(r.admissions, o.Spec.PolicyName)
	}
}

func TestSchedulerConfigurationAndPermissions(t *testing.T) {
	asking := chart.Rules("scheduler-cluster", "scheduler-autoscaling")
	for name, c := range map[string]struct {
		set   []string
		rules []rbacv1.PolicyRule
		want  func(*config.SchedulerConfiguration)
	}{
		"nothing is set": {nil, chart.Rules("scheduler-cluster"), func(*config.SchedulerConfiguration) {}},
		"autoscaling with requests": {
			[]string{`config.autoscaling={"request":"ProvisioningRequest","provisioningClassName":"check-capacity.autoscaling.x-k8s.io"}`}, asking,
			func(c *config.SchedulerConfiguration) {
				c.Autoscaling.Request, c.Autoscaling.ProvisioningClassName = config.RequestProvisioning, "check-capacity.autoscaling.x-k8s.io"
			}},
		"autoscaling with buffers and marks": {
			[]string{`config.autoscaling={"request":"CapacityBuffer","markPods":true}`}, asking,
			func(c *config.SchedulerConfiguration) {
				c.Autoscaling.Request, c.Autoscaling.MarkPods = config.RequestBuffers, true
			}},
		"autoscaling with marks only": {
			[]string{`config.autoscaling={"request":"None","markPods":true}`}, chart.Rules("scheduler-cluster"),
			func(c *config.SchedulerConfiguration) { c.Autoscaling.MarkPods = true }},
		"gangs below their minimum are evicted": {
			[]string{`config.gangs.belowMinimum.policy="Go"`}, chart.Rules("scheduler-cluster"),
			func(c *config.SchedulerConfiguration) { c.Gangs.BelowMinimum.Policy = config.GoBelowMinimum }},
		"consolidation and all other settings": {
			[]string{`config.consolidation={"enabled":true,"maxMoves":3}`, `config.placement.strategy="Fragmentation"`,
				`config.autoscaling.request="CapacityBuffer"`, `schedulerName="own"`}, asking,
			func(c *config.SchedulerConfiguration) {
				c.Consolidation.Enabled, c.Consolidation.MaxMoves = true, 3
				c.Placement.Strategy, c.Autoscaling.Request, c.SchedulerName = config.Fragmentation, config.RequestBuffers, "own"
			}},
	} {
		t.Run(name, func(t *testing.T) {
			r := render(t, c.set...)
			want := config.NewSchedulerConfiguration()
			want.LeaderElection.ResourceNamespace, want.Serving.BindAddress = "ns", "0.0.0.0"
			c.want(want)
			got, err := config.ParseScheduler([]byte(r.settings.Data["scheduler.yaml"]))
			if err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("the scheduler reads\n%+v, error %v, want\n%+v", got, err, want)
			}
			if !reflect.DeepEqual(r.clusterRole.Rules, c.rules) || !reflect.DeepEqual(chart.SchedulerRules(got), c.rules) {
				t.Errorf("got the cluster-wide rules %v with Helm, and %v without Helm", r.clusterRole.Rules, chart.SchedulerRules(got))
			}
			r.check(t)
		})
	}
}

func TestReplaceVolcano(t *testing.T) {
	for name, c := range map[string]struct {
		set   []string
		names []string
		empty config.EmptyPolicy
	}{
		"disabled":                {nil, []string{"muster"}, config.IgnoreEmpty},
		"enabled":                 {[]string{`replaceVolcano=true`}, []string{"muster", "volcano"}, config.EnqueueEmpty},
		"with additional names":   {[]string{`replaceVolcano=true`, `config.additionalSchedulerNames=["batch"]`}, []string{"muster", "batch", "volcano"}, config.EnqueueEmpty},
		"already named volcano":   {[]string{`replaceVolcano=true`, `schedulerName="volcano"`}, []string{"volcano"}, config.EnqueueEmpty},
		"only the scheduler name": {[]string{`schedulerName="volcano"`}, []string{"volcano"}, config.IgnoreEmpty},
		"the configured name":     {[]string{`config.schedulerName="volcano"`}, []string{"volcano"}, config.IgnoreEmpty},
		"by the configuration":    {[]string{`config.additionalSchedulerNames=["volcano"]`}, []string{"muster", "volcano"}, config.IgnoreEmpty},
	} {
		t.Run(name, func(t *testing.T) {
			r := render(t, c.set...)
			got, err := config.ParseScheduler([]byte(r.settings.Data["scheduler.yaml"]))
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Equal(got.GangSchedulerNames(), c.names) || got.PodGroups.Empty != c.empty {
				t.Errorf("it serves %v, and does %s with empty PodGroups", got.GangSchedulerNames(), got.PodGroups.Empty)
			}
			if !reflect.DeepEqual(chart.SchedulerRules(got), r.clusterRole.Rules) {
				t.Errorf("got the cluster-wide rules %v with Helm, and %v without Helm", r.clusterRole.Rules, chart.SchedulerRules(got))
			}
			if may := grants(r.clusterRole.Rules, "scheduling.volcano.sh", "queues", "create"); may != got.ReplacesVolcano() {
				t.Errorf("permission to create queues is %t", may)
			}
		})
	}
}

func TestOperatorsConfigurationAndPermissions(t *testing.T) {
	r := renderPart(t, "operators", `schedulerName="own"`, `operators.config={"spark":{"workers":3}}`, `operators.restrictSparkConf=true`)
	want := config.NewOperatorsConfiguration()
	want.Spark.RestrictSparkConf = true
	want.LeaderElection.ResourceNamespace, want.Serving.BindAddress = "ns", "0.0.0.0"
	want.Spark.SchedulerName, want.Spark.Workers, want.TensorFlow.SchedulerName = "own", 3, "own"
	want.Notebooks.SchedulerName, want.Notebooks.Image = "own", r.deployment.Spec.Template.Spec.Containers[0].Image
	want.Microservices.SchedulerName, want.Microservices.Image = "own", want.Notebooks.Image
	want.Microservices.Prometheus.OnMissingData = "Continue"
	want.Notebooks.Profiles = map[string]config.NotebookProfile{}
	want.LightVMs.SchedulerName, want.LightVMs.Image, want.LightVMs.RuntimeClassName = "own", want.Notebooks.Image, "r-lightvm"
	got, err := config.ParseOperators([]byte(r.settings.Data["operators.yaml"]))
	if err == nil && len(got.Microservices.Prometheus.Checks) > 0 { // The checks come from values.yaml.
		want.Microservices.Prometheus.Checks = got.Microservices.Prometheus.Checks
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the operators read\n%+v, error %v, want\n%+v", got, err, want)
	}
	if !reflect.DeepEqual(r.clusterRole.Rules, chart.Rules("operators-cluster", "operators-tensorflow", "operators-lifecycle", "operators-notebook", "operators-microservice", "operators-lightvm", "operators-alerts", "operators-global")) {
		t.Errorf("unexpected cluster-wide rules: %v", r.clusterRole.Rules)
	}
	if !reflect.DeepEqual(r.role.Rules, chart.Rules("operators-namespace")) || r.role.Namespace != "ns" {
		t.Errorf("in %s they may do %v", r.role.Namespace, r.role.Rules)
	}
	if r.deployment.Spec.Template.Spec.ServiceAccountName != r.account.Name || r.clusterwide.Subjects[0].Name != r.account.Name {
		t.Errorf("the role is bound to %v, but the pods run as %s", r.clusterwide.Subjects, r.deployment.Spec.Template.Spec.ServiceAccountName)
	}
}

func TestDisabledFeaturesGrantNoPermissions(t *testing.T) {
	base, tokens, tf, life, ingresses := chart.Rules("operators-cluster"), chart.Rules("operators-secret"), chart.Rules("operators-tensorflow"), chart.Rules("operators-lifecycle"), chart.Rules("operators-ingress")
	jobs := slices.Concat(tf, life, chart.Rules("operators-notebook"), chart.Rules("operators-microservice"), chart.Rules("operators-lightvm"), chart.Rules("operators-alerts"))
	for set, want := range map[string][]rbacv1.PolicyRule{
		`operators.config={}`: slices.Concat(base, tokens, jobs),
		`operators.config={"spark":{"restrictSparkConf":true}}`:                                   slices.Concat(base, jobs),
		`operators.config={"controllers":["spark"]}`:                                              slices.Concat(base, tokens),
		`operators.config={"controllers":["tensorflow"]}`:                                         slices.Concat(base, tokens, tf),
		`operators.config={"spark":{"ingress":{"className":"nginx"}}}`:                            slices.Concat(base, tokens, jobs),
		`operators.config={"spark":{"ingress":{"urlFormat":"{{$appName}}.a.b"}}}`:                 slices.Concat(base, tokens, jobs, ingresses),
		`operators.config={"spark":{"ingress":{"ofPorts":true}}}`:                                 slices.Concat(base, tokens, jobs, ingresses),
		`operators={"config":{"controllers":["spark"]},"extraArgs":["--controllers=tensorflow"]}`: slices.Concat(base, tokens, jobs),
	} {
		r, want := renderPart(t, "operators", set), slices.Concat(want, chart.Rules("operators-global"))
		if !reflect.DeepEqual(r.clusterRole.Rules, want) {
			t.Errorf("%s: they may do %v everywhere", set, r.clusterRole.Rules)
		}
		c, err := config.ParseOperators([]byte(r.settings.Data["operators.yaml"]))
		if err != nil || !strings.Contains(set, "extraArgs") && !reflect.DeepEqual(slices.Concat(chart.OperatorsRules(c)), want) {
			t.Errorf("%s: without Helm they may do %v everywhere, error %v", set, slices.Concat(chart.OperatorsRules(c)), err)
		}
	}
}

func TestOperatorsCanBeConfinedToNamespaces(t *testing.T) {
	for _, set := range []string{`operators.namespaces=["a","b"]`, `operators.config={"namespaces":["a","b"]}`} {
		r := renderPart(t, "operators", set)
		c, err := config.ParseOperators([]byte(r.settings.Data["operators.yaml"]))
		if err != nil || !slices.Equal(c.Namespaces, []string{"a", "b"}) {
			t.Errorf("%s: the operators watch %v (%v)", set, c, err)
		}
		namespaced, everywhere := r.roles[0], r.roles[1]
		if !reflect.DeepEqual(namespaced.Rules, chart.Rules("operators-cluster", "operators-secret", "operators-tensorflow", "operators-lifecycle", "operators-notebook", "operators-microservice", "operators-lightvm", "operators-alerts")) {
			t.Errorf("%s: they may do %v there", set, namespaced.Rules)
		}
		if !reflect.DeepEqual(everywhere.Rules, chart.Rules("operators-global")) || r.clusterwide.RoleRef.Name != everywhere.Name || r.clusterwide.Name == namespaced.Name {
			t.Errorf("%s: %+v gives them %v everywhere", set, r.clusterwide, everywhere.Rules)
		}
		var where []string
		for _, b := range r.bindings {
			if b.RoleRef.Kind == "ClusterRole" && b.RoleRef.Name == namespaced.Name && b.Subjects[0].Name == r.account.Name && b.Subjects[0].Namespace == "ns" {
				where = append(where, b.Namespace)
			}
		}
		if !slices.Equal(where, []string{"a", "b"}) {
			t.Errorf("%s: the operators have permissions in %v", set, where)
		}
		if !slices.Contains(r.admissions, "r-operators-elsewhere") {
			t.Errorf("%s: no policy warns in other namespaces: %v", set, r.admissions)
		}
	}
}

func TestTheChartAddsJobsToKubernetesRoles(t *testing.T) {
	for set, adds := range map[string]bool{`operators.aggregateRoles=true`: true, `operators.aggregateRoles=false`: false} {
		roles := renderPart(t, "jobs", set).roles
		for i, name := range []string{"edit", "view"} {
			labelled := roles[i].Labels["rbac.authorization.k8s.io/aggregate-to-"+name] == "true"
			if labelled != adds || !reflect.DeepEqual(roles[i].Rules, chart.Rules("jobs-"+name)) {
				t.Errorf("%s: there is %+v", set, roles[i])
			}
		}
	}
	if roles := renderPart(t, "jobs", `operators.enabled=false`).roles; len(roles) > 0 {
		t.Errorf("without operators there are %+v", roles)
	}
}

func TestAdmissionPoliciesAreOnByDefault(t *testing.T) {
	var all []string
	for _, policy := range jobPolicies(t) {
		all = append(all, policy.Name, policy.Name) // Each has a binding.
	}
	slices.Sort(all)
	const checks = "r.microservice-checks.muster.sh"
	for set, want := range map[string][]string{
		`operators.refuseAtAdmission=true`:                                                   slices.Concat([]string{checks, checks}, all),
		`microservices.prometheus.url="http://prometheus:9090"`:                              slices.Concat([]string{checks, checks}, all),
		`operators.config={"microservices":{"prometheus":{"url":"http://prometheus:9090"}}}`: slices.Concat([]string{checks, checks}, all),
		`operators.config={"controllers":["spark"]}`:                                         all,
		`operators.refuseAtAdmission=false`:                                                  nil,
		`operators.enabled=false`:                                                            nil,
	} {
		r := renderPart(t, "operators", set)
		if slices.Sort(r.admissions); !slices.Equal(r.admissions, want) {
			t.Errorf("%s: the chart has %v, want %v", set, r.admissions, want)
		}
	}
}

// check verifies that the objects of a release are consistent with each other.
func (r *rendered) check(t *testing.T) {
	t.Helper()
	if !reflect.DeepEqual(r.role.Rules, chart.Rules("scheduler-namespace")) || r.role.Namespace != "ns" {
		t.Errorf("in %s it may do %v", r.role.Namespace, r.role.Rules)
	}
	pod := r.deployment.Spec.Template
	subjects := []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Name: pod.Spec.ServiceAccountName, Namespace: r.deployment.Namespace}}
	if r.account.Name != subjects[0].Name || r.account.Namespace != subjects[0].Namespace {
		t.Errorf("the account is %s/%s, but the pods run as %v", r.account.Namespace, r.account.Name, subjects)
	}
	roles := map[rbacv1.RoleRef]string{
		{APIGroup: rbacv1.GroupName, Kind: "Role", Name: r.role.Name}:                                 "ns",
		{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "extension-apiserver-authentication-reader"}: metav1.NamespaceSystem,
	}
	for _, b := range r.bindings {
		if roles[b.RoleRef] != b.Namespace || !reflect.DeepEqual(b.Subjects, subjects) {
			t.Errorf("in %s %v is for %v", b.Namespace, b.RoleRef, b.Subjects)
		}
		delete(roles, b.RoleRef)
	}
	everywhere := rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: r.clusterRole.Name}
	if len(roles) > 0 || r.clusterwide.RoleRef != everywhere || !reflect.DeepEqual(r.clusterwide.Subjects, subjects) {
		t.Errorf("%v is bound to %v, and %v are unbound", r.clusterwide.RoleRef, r.clusterwide.Subjects, roles)
	}
	container := pod.Spec.Containers[0]
	if got := container.Args[0]; got != "--config="+container.VolumeMounts[0].MountPath+"/scheduler.yaml" || pod.Spec.Volumes[0].ConfigMap.Name != r.settings.Name {
		t.Errorf("it reads %s of %v", got, pod.Spec.Volumes[0])
	}
	if !reflect.DeepEqual(r.deployment.Spec.Selector.MatchLabels, pod.Labels) {
		t.Errorf("the Deployment selects %v of %v", r.deployment.Spec.Selector, pod.Labels)
	}
}

func TestTheChartRegistersTheVisibilityAPI(t *testing.T) {
	scheduler := render(t)
	election := config.NewSchedulerConfiguration().LeaderElection
	for name, c := range map[string]struct {
		set      []string
		caBundle string
		whoMay   string
	}{
		"nothing is set": {nil, "", "system:authenticated"},
		"with an external certificate": {
			[]string{`visibility.certificate={"secretName":"tls","caBundle":"-----BEGIN"}`, `visibility.subjects=[{"kind":"Group","name":"staff","apiGroup":"rbac.authorization.k8s.io"}]`},
			"-----BEGIN", "staff",
		},
	} {
		r := renderPart(t, "visibility", c.set...)
		spec, leads := r.api.Spec, v1alpha1.GroupVersion
		if r.api.Name != v1alpha1.APIService || spec.Group != leads.Group || spec.Version != leads.Version || spec.InsecureSkipTLSVerify || string(spec.CABundle) != c.caBundle {
			t.Errorf("%s: unexpected APIService %+v", name, r.api)
		}
		if spec.Service.Name != election.ResourceName || spec.Service.Name != r.service.Name || spec.Service.Namespace != r.service.Namespace ||
			*spec.Service.Port != r.service.Spec.Ports[0].Port || !reflect.DeepEqual(r.service.Spec.Selector, scheduler.deployment.Spec.Template.Labels) {
			t.Errorf("%s: it asks %+v, which is %+v", name, spec.Service, r.service)
		}
		if !reflect.DeepEqual(r.clusterRole.Rules, chart.Rules("visibility")) || r.clusterwide.RoleRef.Name != r.clusterRole.Name || r.clusterwide.Subjects[0].Name != c.whoMay {
			t.Errorf("%s: %v may %v", name, r.clusterwide.Subjects, r.clusterRole.Rules)
		}
	}
	for _, without := range []string{`visibility.enabled=false`, `visibility=null`} {
		if r := renderPart(t, "visibility", without); r.api.Name != "" || r.service.Name != "" || r.clusterRole.Name != "" {
			t.Errorf("%s: there is %+v", without, r)
		}
	}
	pod := render(t, `visibility.certificate.secretName="tls"`)
	settings, err := config.ParseScheduler([]byte(pod.settings.Data["scheduler.yaml"]))
	if err != nil {
		t.Fatal(err)
	}
	mounts, volumes := pod.deployment.Spec.Template.Spec.Containers[0].VolumeMounts, pod.deployment.Spec.Template.Spec.Volumes
	if m, v := mounts[len(mounts)-1], volumes[len(volumes)-1]; settings.Serving.CertFile != m.MountPath+"/tls.crt" || settings.Serving.KeyFile != m.MountPath+"/tls.key" || m.Name != v.Name || v.Secret.SecretName != "tls" {
		t.Errorf("it reads %+v, and has %+v of %+v", settings.Serving, m, v)
	}
}

func TestTheChartAppliesDeploymentValues(t *testing.T) {
	r := render(t, `replicas=1`, `serviceAccount.name="who"`, `extraArgs=["--v=2"]`, `imagePullSecrets=[{"name":"pull"}]`,
		`podAnnotations={"a":"b"}`, `nodeSelector={"n":"s"}`, `tolerations=[{"operator":"Exists"}]`, `image.tag="1"`,
		`affinity={"nodeAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":1,"preference":{"matchExpressions":[{"key":"k","operator":"Exists"}]}}]}}`)
	r.check(t)
	pod := r.deployment.Spec.Template
	if *r.deployment.Spec.Replicas != 1 || r.account.Name != "who" || !slices.Contains(pod.Spec.Containers[0].Args, "--v=2") ||
		pod.Spec.ImagePullSecrets[0].Name != "pull" || pod.Annotations["a"] != "b" || pod.Spec.NodeSelector["n"] != "s" ||
		pod.Spec.Tolerations[0].Operator != corev1.TolerationOpExists || pod.Spec.Affinity.NodeAffinity == nil ||
		pod.Spec.Containers[0].Image != "registry.example.com/muster:1" {
		t.Errorf("unexpected Deployment %+v", r.deployment.Spec)
	}
}

// historyServer holds the minimum values that enable the history server.
var historyServer = []string{
	`historyServer.enabled=true`, `historyServer.image="spark:4.3.0"`, `historyServer.volume={"persistentVolumeClaim":{"claimName":"events"}}`,
}

func TestTheChartDeploysAHistoryServer(t *testing.T) {
	r := renderPart(t, "spark-history", append(historyServer, `historyServer.logDirectory="file:///events"`,
		`historyServer.sparkConf={"spark.history.fs.update.interval":"1s","spark.history.ui.port":"1"}`, `historyServer.env=[{"name":"A","value":"b"}]`,
		`historyServer.serviceAccountName="who"`)...)
	const settings = "spark.history.fs.logDirectory=file:///events\nspark.history.fs.update.interval=1s\nspark.history.ui.port=18080\n"
	if got := r.settings.Data["spark.properties"]; got != settings {
		t.Errorf("its settings are\n%s, want\n%s", got, settings)
	}
	pod := r.deployment.Spec.Template
	container := pod.Spec.Containers[0]
	mounts, volumes := map[string]string{}, map[string]corev1.VolumeSource{}
	for _, m := range container.VolumeMounts {
		mounts[m.Name] = m.MountPath
	}
	for _, v := range pod.Spec.Volumes {
		volumes[v.Name] = v.VolumeSource
	}
	for part, good := range map[string]bool{
		"events":    mounts["events"] == "/events" && volumes["events"].PersistentVolumeClaim.ClaimName == "events",
		"settings":  container.Args[1] == mounts["settings"]+"/spark.properties" && volumes["settings"].ConfigMap.Name == r.settings.Name,
		"scratch":   mounts["scratch"] == "/tmp" && volumes["scratch"].EmptyDir != nil,
		"image":     container.Image == "spark:4.3.0",
		"account":   pod.Spec.ServiceAccountName == "who" && !*pod.Spec.AutomountServiceAccountToken,
		"variables": container.Env[0].Value == "1g" && container.Env[1] == corev1.EnvVar{Name: "A", Value: "b"},
		"labels":    reflect.DeepEqual(r.deployment.Spec.Selector.MatchLabels, pod.Labels),
		"service": reflect.DeepEqual(r.service.Spec.Selector, pod.Labels) && r.service.Spec.Ports[0].TargetPort.StrVal == container.Ports[0].Name &&
			r.service.Spec.Ports[0].Port == container.Ports[0].ContainerPort,
	} {
		if !good {
			t.Errorf("its %s are not as asked for: %+v, %+v", part, r.deployment.Spec, r.service.Spec)
		}
	}
}

func TestAllowedFromRestrictsTheHistoryServer(t *testing.T) {
	if r := renderPart(t, "spark-history", historyServer...); r.policy.Name != "" {
		t.Errorf("unexpected NetworkPolicy by default: %+v", r.policy)
	}
	r := renderPart(t, "spark-history", append(historyServer, `historyServer.allowedFrom=[{"podSelector":{"matchLabels":{"app":"login"}}}]`)...)
	rule := r.policy.Spec.Ingress[0]
	if !reflect.DeepEqual(r.policy.Spec.PodSelector.MatchLabels, r.deployment.Spec.Template.Labels) || len(r.policy.Spec.Ingress) != 1 ||
		len(rule.From) != 1 || rule.From[0].PodSelector.MatchLabels["app"] != "login" || rule.Ports[0].Port.StrVal != r.deployment.Spec.Template.Spec.Containers[0].Ports[0].Name {
		t.Errorf("it is reached by %+v", r.policy.Spec)
	}
	r = renderPart(t, "spark-history", append(historyServer, `api.enabled=true`, `historyServer.allowedFrom=[{"podSelector":{"matchLabels":{"app":"login"}}}]`)...)
	if from := r.policy.Spec.Ingress[0].From; len(from) != 2 || from[1].PodSelector.MatchLabels["app.kubernetes.io/component"] != "api" {
		t.Errorf("with muster-api as a proxy, the allowed peers are %+v", from)
	}
}

func TestTheOperatorsLinkToTheHistoryServer(t *testing.T) {
	for name, c := range map[string]struct {
		set  []string
		want string
	}{
		"no history server":                     {nil, ""},
		"within the cluster":                    {historyServer, "http://r-spark-history.ns:18080"},
		"with an external URL":                  {append(historyServer, `historyServer.url="https://history.example.com"`), "https://history.example.com"},
		"the configuration overrides the chart": {append(historyServer, `operators.config={"spark":{"historyServer":"https://own.example.com"}}`), "https://own.example.com"},
		"a separately installed server":         {[]string{`operators.config={"spark":{"historyServer":"https://own.example.com"}}`}, "https://own.example.com"},
	} {
		t.Run(name, func(t *testing.T) {
			r := renderPart(t, "operators", c.set...)
			got, err := config.ParseOperators([]byte(r.settings.Data["operators.yaml"]))
			if err != nil || got.Spark.HistoryServer != c.want {
				t.Errorf("the operators use %q (%v)", got.Spark.HistoryServer, err)
			}
		})
	}
}

func TestTheChartRefusesAHistoryServerThatCanNotWork(t *testing.T) {
	for want, set := range map[string]string{
		"historyServer.image is required":  `historyServer.logDirectory="s3a://bucket/events"`,
		"historyServer.volume is required": `historyServer.image="spark:4.3.0"`,
	} {
		if _, err := helm(t, image, `historyServer.enabled=true`, set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %s", err, want)
		}
	}
}

func TestCRDsAreInstalledAndKeptByDefault(t *testing.T) {
	r := render(t, `crds={}`)
	var want []string
	for _, crd := range slices.Concat(chart.CustomResourceDefinitions(), chart.JobDefinitions(), chart.NodeDefinitions()) {
		want = append(want, crd.Name)
	}
	slices.Sort(want)
	slices.Sort(r.definitions)
	if !slices.Equal(r.definitions, want) {
		t.Errorf("definitions %v, want %v", r.definitions, want)
	}
	all := len(want)
	for set, want := range map[string][2]int{
		`crds={}`:            {all, all},
		`crds=null`:          {all, all},
		`crds.keep=false`:    {all, 0},
		`crds.enabled=false`: {0, 0},
	} {
		if r := render(t, set); len(r.definitions) != want[0] || len(r.kept) != want[1] {
			t.Errorf("%s: there are %v, and %v stay; want %v", set, r.definitions, r.kept, want)
		}
	}
}

func TestTheChartRequiresAnImage(t *testing.T) {
	_, err := helm(t)
	if err == nil || !strings.Contains(err.Error(), "image.repository is required") {
		t.Errorf("error %v", err)
	}
}
