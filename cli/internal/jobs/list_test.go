package jobs

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
)

func TestJobsAreListed(t *testing.T) {
	made := func(name string, minute int) metav1.ObjectMeta {
		return metav1.ObjectMeta{Namespace: "a", Name: name, CreationTimestamp: metav1.NewTime(time.Date(2026, 1, 1, 0, minute, 0, 0, time.UTC))}
	}
	failed := &sparkv1beta2.SparkApplication{ObjectMeta: made("pi", 2)}
	failed.Status.AppState = sparkv1beta2.ApplicationState{
		State: sparkv1beta2.ApplicationStateFailed, ErrorMessage: strings.Repeat("long ", 40) + "\nsecond line",
	}
	known, err := jobview.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	objects := fake.NewClientBuilder().WithScheme(known).WithObjects(failed, &kubeflow.TFJob{ObjectMeta: made("train", 1)}).Build()
	c := &apiclient.Cluster{WithWatch: objects, Namespace: "a"}
	show := func(format string) string {
		t.Helper()
		var out bytes.Buffer
		if err := showJobs(t.Context(), c, &out, format); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	for _, format := range []string{"", "wide"} {
		table := show(format)
		if !strings.Contains(table, "long second line\n") || strings.Count(table, "\n") != 3 {
			t.Errorf("the reason is truncated or spans several lines:\n%s", table)
		}
		if strings.Index(table, "tf/train") > strings.Index(table, "spark/pi") {
			t.Errorf("the newest job is not last:\n%s", table)
		}
	}
	for format, read := range map[string]func([]byte, any) error{
		"json": json.Unmarshal, "yaml": func(text []byte, into any) error { return yaml.Unmarshal(text, into) },
	} {
		var list corev1.List
		if err := read([]byte(show(format)), &list); err != nil || list.Kind != "List" || len(list.Items) != 2 {
			t.Fatalf("%s: %v, %v", format, list, err)
		}
		var app sparkv1beta2.SparkApplication
		if err := json.Unmarshal(list.Items[1].Raw, &app); err != nil || app.Kind != "SparkApplication" || app.APIVersion != "sparkoperator.k8s.io/v1beta2" || app.Name != "pi" {
			t.Errorf("%s: second item: %+v, %v", format, app, err)
		}
	}
	if err := showJobs(t.Context(), c, &bytes.Buffer{}, "xml"); err == nil {
		t.Error("got no error for the format xml")
	}
}

// Progress that a driver reported for a finished run is not shown.
func TestProgressIsShownWhileAJobRuns(t *testing.T) {
	for state, want := range map[sparkv1beta2.ApplicationStateType]string{
		sparkv1beta2.ApplicationStateRunning: "jobs 1/2, stages 3/8, tasks 120/400", sparkv1beta2.ApplicationStatePendingRerun: "",
	} {
		app := &sparkv1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{
			Namespace: "a", Name: "pi", Annotations: map[string]string{"muster.sh/progress": "jobs 1/2, stages 3/8, tasks 120/400"},
		}}
		app.Status.AppState.State = state
		j := jobFrom(jobview.Spark, app)
		if j.Progress != want {
			t.Errorf("%s: the progress is %q", state, j.Progress)
		}
		s := j.Status(jobview.Observed{})
		if row := jobRow(&j, &s, schedulerclient.Estimate{}); row.Cells[5] != output.OrDash(want) {
			t.Errorf("%s: the row is %q", state, row)
		}
		if line := workload.StatusLine(&j, &s); !strings.HasSuffix(line, "pods running"+strings.TrimSuffix(", "+want, ", ")) {
			t.Errorf("%s: --wait prints %q", state, line)
		}
	}
}

// The CRD accepts any pod template, but the Go type does not.
func TestUndecodableJobDoesNotHideOthers(t *testing.T) {
	known := runtime.NewScheme()
	if err := corev1.AddToScheme(known); err != nil {
		t.Fatal(err)
	}
	var objects []client.Object
	for _, k := range []*jobview.Kind{jobview.Spark, jobview.TensorFlow} {
		known.AddKnownTypeWithName(k.Version.WithKind(k.API), &unstructured.Unstructured{})
		known.AddKnownTypeWithName(k.Version.WithKind(k.API+"List"), &unstructured.UnstructuredList{})
		for name, spec := range map[string]string{"fits": "{}", "wrong": "{driver: {template: {spec: 1}}, tfReplicaSpecs: 1}"} {
			o := k.Object()
			o.SetNamespace("a")
			o.SetName(name)
			if err := yaml.Unmarshal([]byte("spec: "+spec), &o.Object); err != nil {
				t.Fatal(err)
			}
			objects = append(objects, o)
		}
	}
	c := &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithScheme(known).WithObjects(objects...).Build(), Namespace: "a"}
	var out bytes.Buffer
	if err := showJobs(t.Context(), c, &out, "wide"); err != nil {
		t.Fatal(err)
	}
	table := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{"spark/fits default Queued 0/2 ", "spark/wrong default Queued 0/2 ", "spec.driver.template.spec: invalid value 1", "tf/fits default Queued ", "tf/wrong default Queued ", "spec.tfReplicaSpecs: invalid value 1"} {
		if !strings.Contains(table, want) {
			t.Errorf("%q is missing from:\n%s", want, &out)
		}
	}
	if j, err := workload.Find(t.Context(), c, "spark/wrong", jobview.All); err != nil || !strings.Contains(j.Message, "spec.driver.template.spec: ") {
		t.Errorf("find: got %+v, %v", j, err)
	}
}

// jobFrom returns the job for a typed object.
func jobFrom(k *jobview.Kind, o client.Object) workload.Job { return workload.Job{Job: k.Of(o)} }
