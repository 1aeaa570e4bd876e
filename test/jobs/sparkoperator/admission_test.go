package sparkoperator

import (
	"context"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	admission "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	muster "muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

type (
	application = v1beta2.SparkApplication
	spec        = v1beta2.SparkApplicationSpec
)

// invalidSpecs are rejected both in an application and in a schedule's template.
var invalidSpecs = map[string]struct {
	change func(*spec)
	why    string
}{
	"client mode":             {func(s *spec) { s.Mode = v1beta2.DeployModeClient }, "mode: is not supported; use cluster"},
	"unsupported version":     {func(s *spec) { s.SparkVersion = "2.4.8" }, "sparkVersion: is not a supported Spark version; use one of 3.5, "},
	"no class":                {func(s *spec) { s.MainClass = nil }, "mainClass: is not set, and the operator cannot read the jar; name the class"},
	"main file on the client": {func(s *spec) { s.MainApplicationFile = new("/pi.jar") }, "mainApplicationFile: is not in the image; use local://"},
	"jar on the client":       {func(s *spec) { s.Deps.Jars = []string{"local:///a.jar", "file:/b.jar"} }, "deps.jars: has a file that is not in the image"},
	"fractional memory": {func(s *spec) { s.Driver.Memory = new("1.5g") },
		"driver.memory: is not a size that Spark accepts; use a whole number with one of the units k, m, g or t, such as 1536m"},
	"unknown unit":      {func(s *spec) { s.Executor.MemoryOverhead = new("1x") }, "executor.memoryOverhead: is not a size"},
	"non-numeric cores": {func(s *spec) { s.Executor.CoreRequest = new("half") }, "executor.coreRequest: is not a CPU quantity; use a value such as 500m or 2"},
	"invalid GPU name":  {func(s *spec) { s.Executor.GPU = &v1beta2.GPUSpec{Name: "gpu", Quantity: 1} }, "executor.gpu.name: is not the name of a resource"},
	"conflicting selectors": {func(s *spec) {
		s.NodeSelector, s.Driver.NodeSelector = map[string]string{"a": "b"}, map[string]string{"a": "b"}
	}, "nodeSelector: may not be set"},
	"master is set":       {func(s *spec) { s.SparkConf["spark.master"] = "local" }, "sparkConf[spark.master]: is reserved for the operator; remove it"},
	"different namespace": {func(s *spec) { s.SparkConf["spark.kubernetes.namespace"] = "other" }, "sparkConf[spark.kubernetes.namespace]: is not the application's"},
	"unknown scheduler":   {func(s *spec) { s.BatchScheduler = new("slurm") }, "batchScheduler: is not supported; use muster, or omit the field"},
	"OnDemand claim": {func(s *spec) {
		s.Volumes = []corev1.Volume{{Name: "a", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "OnDemand"}}}}
	}, "volumes: the claim name OnDemand is supported only through Spark properties"},
	"too many executors": {func(s *spec) { s.Executor.Instances = ptr.To[int32](1_000_000) }, "executor.instances: is more than the 100000"},
	"zero executors":     {func(s *spec) { s.Executor.Instances = ptr.To[int32](0) }, "executor.instances: Invalid value: 0"}, // The CRD rejects this value.
	"negative count":     {dynamic(v1beta2.DynamicAllocation{MinExecutors: ptr.To[int32](-1)}), "dynamicAllocation.minExecutors: must not be negative"},
	"min above max":      {dynamic(v1beta2.DynamicAllocation{MinExecutors: ptr.To[int32](5), MaxExecutors: ptr.To[int32](4)}), "dynamicAllocation.maxExecutors: is less than"},
	"initial above max":  {dynamic(v1beta2.DynamicAllocation{MaxExecutors: ptr.To[int32](1)}), "dynamicAllocation.maxExecutors: is less than the executors that the application starts with"},
}

func dynamic(allocation v1beta2.DynamicAllocation) func(*spec) {
	allocation.Enabled = true
	return func(s *spec) { s.DynamicAllocation = &allocation }
}

var invalidSchedules = map[string]struct {
	change func(*scheduled)
	why    string
}{
	"invalid schedule": {func(s *scheduled) { s.Spec.Schedule = "sometimes" }, `spec.schedule: is not a schedule; use minute, hour, day, month and weekday`},
	"four fields":      {func(s *scheduled) { s.Spec.Schedule = "0 2 * *" }, "spec.schedule: is not a schedule"},
	"unknown policy":   {func(s *scheduled) { s.Spec.ConcurrencyPolicy = "Queue" }, "spec.concurrencyPolicy: is not supported; use Allow, Forbid or Replace"},
	"negative count":   {func(s *scheduled) { s.Spec.FailedRunHistoryLimit = ptr.To[int32](-1) }, "spec.failedRunHistoryLimit: must not be negative"},
	"name too long":    {func(s *scheduled) { s.Name = strings.Repeat("x", 64) }, "metadata.name: must be a valid Service name; use at most 63"},
}

var invalidConnects = map[string]struct {
	change func(*v1alpha1.SparkConnect)
	why    string
}{
	"fractional memory":        {func(c *v1alpha1.SparkConnect) { c.Spec.Server.Memory = new("1.5g") }, "spec.server.memory: is not a size"},
	"unsupported version":      {func(c *v1alpha1.SparkConnect) { c.Spec.SparkVersion = "4" }, "spec.sparkVersion: is not a supported Spark version"},
	"name starts with a digit": {func(c *v1alpha1.SparkConnect) { c.Name = "1st" }, "metadata.name: must be a valid Service name"},
	"master is set":            {func(c *v1alpha1.SparkConnect) { c.Spec.SparkConf = map[string]string{"spark.master": "local"} }, "spec.sparkConf[spark.master]: is reserved for the operator"},
}

// refusesAtOnce checks that the API server rejects invalid objects and accepts upstream's samples.
func (s *fixture) refusesAtOnce(ctx context.Context, t *testing.T) {
	for name, invalid := range invalidSpecs {
		app := pi("wrong-spec", nil)
		invalid.change(&app.Spec)
		s.requireRefused(ctx, t, name, app, "spec."+invalid.why)
		template := every("wrong-template", 1, nil)
		invalid.change(&template.Spec.Template)
		s.requireRefused(ctx, t, name, template, "spec.template."+invalid.why)
	}
	for name, invalid := range invalidSchedules {
		s.requireRefused(ctx, t, name, every("wrong-schedule", 1, invalid.change), invalid.why)
	}
	for name, invalid := range invalidConnects {
		conn := &v1alpha1.SparkConnect{
			ObjectMeta: metav1.ObjectMeta{Name: "wrong-connect", Namespace: testcluster.Namespace},
			Spec:       v1alpha1.SparkConnectSpec{SparkVersion: "4.3.0", Image: new("spark")},
		}
		invalid.change(conn)
		s.requireRefused(ctx, t, name, conn, invalid.why)
	}
	s.requireRefused(ctx, t, "name starts with a digit", pi("1st", nil), "metadata.name: must be a valid Service name")
	s.requireRefused(ctx, t, "non-numeric retries", pi("wrong-retries", func(app *application) {
		app.Annotations = map[string]string{muster.InfrastructureRetriesAnnotation: "many"}
	}), "metadata.annotations[muster.sh/infrastructure-retries]: is not a whole number from 0 to 1000")
	s.requireRefused(ctx, t, "invalid timeout", pi("wrong-timeout", func(app *application) {
		app.Annotations = map[string]string{muster.StartTimeoutAnnotation: "soon"}
	}), "metadata.annotations[muster.sh/start-timeout]: is not a duration")
	for _, timeout := range []string{"0", ".5h", "600", "1d", "1 Day 12 hours", "P1DT6H", "PT10M"} {
		app := pi("timeout", func(app *application) { app.Annotations = map[string]string{muster.StartTimeoutAnnotation: timeout} })
		if err := s.client.Create(ctx, app, client.DryRunAll); err != nil {
			t.Errorf("start timeout %q: %v", timeout, err)
		}
	}
	samples := testcluster.Samples(t, "github.com/kubeflow/spark-operator/v2", "examples", "SparkApplication", "ScheduledSparkApplication", "SparkConnect")
	if len(samples) < 14 {
		t.Errorf("found only %d samples", len(samples))
	}
	for _, sample := range samples {
		sample.SetNamespace(testcluster.Namespace)
		sample.SetName("sample-" + sample.GetName()) // The guide uses one of the same names.
		if err := s.client.Create(ctx, sample, client.DryRunAll); err != nil {
			t.Errorf("upstream sample %s: %v", sample.GetName(), err)
		}
	}
}

func (s *fixture) requireRefused(ctx context.Context, t *testing.T, name string, object client.Object, why string) {
	t.Helper()
	err := s.client.Create(ctx, object, client.DryRunAll)
	if !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), why) {
		t.Errorf("%s: %v; want %q", name, err, why)
	}
}

// toleratesStoredInvalidSpecs stores an invalid application while the policy is not enforced. Afterward, the
// application must get a status and accept labeling and deletion, but reject an edit to another invalid spec.
func (s *fixture) toleratesStoredInvalidSpecs(ctx context.Context, t *testing.T) {
	const policy = "spark.muster.sh"
	binding := &admission.ValidatingAdmissionPolicyBinding{ObjectMeta: metav1.ObjectMeta{Name: policy}}
	if err := s.client.Get(ctx, client.ObjectKeyFromObject(binding), binding); err != nil {
		t.Fatal(err)
	}
	if err := s.client.Delete(ctx, binding); err != nil {
		t.Fatal(err)
	}
	old := pi("old", func(app *application) { app.Spec.Driver.Memory = new("1.5g") })
	testcluster.AwaitAdmission(ctx, t, s.client, old, true)
	s.create(ctx, t, old)
	binding.ResourceVersion = ""
	if err := s.client.Create(ctx, binding); err != nil {
		t.Fatal(err)
	}
	testcluster.AwaitAdmission(ctx, t, s.client, pi("new", func(app *application) { app.Spec.Driver.Memory = new("1.5g") }), false)
	s.awaitState(ctx, t, "old", v1beta2.ApplicationStateFailed)
	s.edit(ctx, t, "old", func(app *application) {
		app.Labels, app.Finalizers = map[string]string{"a": "b"}, []string{"example.com/kept"}
	})
	app := s.awaitState(ctx, t, "old", v1beta2.ApplicationStateFailed)
	edited := app.DeepCopy()
	edited.Spec.Driver.Memory = new("2.5g")
	if err := s.client.Patch(ctx, edited, client.MergeFrom(app)); !apierrors.IsInvalid(err) {
		t.Errorf("an edit to another invalid spec: %v", err)
	}
	if err := s.client.Delete(ctx, app); err != nil {
		t.Fatal(err)
	}
	s.edit(ctx, t, "old", func(app *application) { app.Finalizers = nil })
	s.awaitGone(ctx, t, &v1beta2.SparkApplicationList{}, "old")
}

// failsAlone stores an application with an invalid pod template, which the CRD accepts. That application must report
// the error, and another application must still run.
func (s *fixture) failsAlone(ctx context.Context, t *testing.T) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(pi("unreadable", nil))
	if err != nil {
		t.Fatal(err)
	}
	unreadable := &unstructured.Unstructured{Object: fields}
	unreadable.SetGroupVersionKind(v1beta2.SchemeGroupVersion.WithKind("SparkApplication"))
	labels := map[string]any{"a": true}
	if err := unstructured.SetNestedMap(unreadable.Object, labels, "spec", "driver", "template", "metadata", "labels"); err != nil {
		t.Fatal(err)
	}
	if err := s.client.Create(ctx, unreadable); err != nil {
		t.Fatal(err)
	}
	applications := v1beta2.SchemeGroupVersion.WithResource("sparkapplications")
	err = s.Await(ctx, applications, "unreadable", "it reports the error", func(u *unstructured.Unstructured) bool {
		why, _, _ := unstructured.NestedString(u.Object, "status", "applicationState", "errorMessage")
		return strings.HasPrefix(why, "spec.driver.template.metadata.labels.a: invalid value true")
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Outage(ctx, localcluster.OperatorsComponent); err != nil { // The restarted operator lists all objects again.
		t.Fatal(err)
	}
	s.create(ctx, t, pi("beside", nil))
	s.awaitState(ctx, t, "beside", v1beta2.ApplicationStateCompleted)
	if err := s.client.Delete(ctx, unreadable); err != nil {
		t.Fatal(err)
	}
}
