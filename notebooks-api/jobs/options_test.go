package jobs

import (
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/notebooks-api/auth"
)

// prepareWith returns the submission for a manifest and options.
func (a *API) prepareWith(t *testing.T, text string, w SubmitOptions) (*submission, error) {
	t.Helper()
	return a.prepare(auth.With(t.Context(), &auth.Caller{Name: "system:serviceaccount:team:airflow"}), &SubmitRequest{SubmitParameters{SubmitOptions: w}, []byte(text)})
}

func field(o *unstructured.Unstructured, path ...string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(o.Object, path...)
	return value
}

const never = `{apiVersion: batch/v1, kind: Job, spec: {backoffLimit: 2, template: {spec: {restartPolicy: Never, containers: [{name: main, image: x}]}}}}`

func TestOptionsModifyTheManifest(t *testing.T) {
	a := replica(t, cluster())
	s, err := a.prepareWith(t, never, SubmitOptions{After: "extract", TimeLimit: "2h", Array: 50})
	if err != nil {
		t.Fatal(err)
	}
	o := s.object
	for path, want := range map[string]any{
		"spec completions": int64(50), "spec parallelism": int64(50), "spec completionMode": "Indexed", "spec backoffLimitPerIndex": int64(2), "spec backoffLimit": nil, "spec suspend": true,
		"metadata annotations muster.sh/after": "extract", "metadata annotations muster.sh/time-limit": "2h", "spec template metadata annotations muster.sh/gang-members": "1",
	} {
		if got := field(o, strings.Fields(path)...); !reflect.DeepEqual(got, want) {
			t.Errorf("%s is %v, not %v", path, got, want)
		}
	}
	if field(o, "spec", "podFailurePolicy") == nil {
		t.Error("lost pods cost retries")
	}
	together, err := a.prepareWith(t, never, SubmitOptions{Array: 5, Together: true})
	if err != nil || field(together.object, "spec", "template", "metadata", "annotations", "muster.sh/gang-members") != "5" {
		t.Errorf("an array that starts together is %v, %v", together, err)
	}
	nightly := `{apiVersion: batch/v1, kind: CronJob, spec: {schedule: "@daily", jobTemplate: {spec: {template: {spec: {containers: [{name: main, image: x}]}}}}}}`
	each, err := a.prepareWith(t, nightly, SubmitOptions{TimeLimit: "2h", After: "extract"})
	if err != nil || field(each.object, "spec", "jobTemplate", "metadata", "annotations", "muster.sh/time-limit") != "2h" || field(each.object, "spec", "jobTemplate", "spec", "suspend") != true {
		t.Errorf("the jobs of a schedule are %v, %v", each, err)
	}
	for want, w := range map[string]SubmitOptions{
		"muster.sh/time-limit": {TimeLimit: "soon"}, "unknown job kind": {After: "pod/x"}, "invalid URL": {NotifyURL: "hooks"}, "there is no template": {Template: "x"},
	} {
		if _, err := a.prepareWith(t, never, w); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", w, err, want)
		}
	}
	if _, err := a.prepareWith(t, nightly, SubmitOptions{Array: 2}); err == nil || !strings.Contains(err.Error(), "a CronJob cannot be an array") {
		t.Errorf("an array of schedules: %v", err)
	}
}

func TestManifestsAreMergedWithATemplate(t *testing.T) {
	dir := t.TempDir()
	const template = `apiVersion: batch/v1
kind: Job
metadata: {name: x, annotations: {kubernetes.io/description: One node, muster.sh/locked: spec.template.spec.serviceAccountName}}
spec:
  template:
    spec:
      serviceAccountName: training
      restartPolicy: Never
      containers: [{name: main, image: "training:7", resources: {limits: {cpu: "8"}}}]
`
	inside := filepath.Join(dir, "templates")
	if err := os.Mkdir(inside, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, file := range []string{filepath.Join(inside, "training.yaml"), filepath.Join(dir, "secret.yaml")} {
		if err := os.WriteFile(file, []byte(template), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	a := replica(t, cluster())
	a.templates = Templates(inside)
	all, err := a.templates.list()
	if err != nil || len(all) != 1 || all[0].Description != "One node" || all[0].Kind != "Job" {
		t.Errorf("the templates are %+v, %v", all, err)
	}
	s, err := a.prepareWith(t, `{spec: {template: {spec: {containers: [{name: main, args: [--epochs=3]}]}}}}`, SubmitOptions{Template: "training"})
	if err != nil {
		t.Fatal(err)
	}
	container := field(s.object, "spec", "template", "spec", "containers").([]any)[0].(map[string]any)
	if container["image"] != "training:7" || container["args"] == nil || s.object.GetGenerateName() != "training-" {
		t.Errorf("it becomes %v", s.object)
	}
	if !slices.Contains(s.fromTemplate, "spec.template.spec.serviceAccountName") || slices.Contains(s.fromTemplate, "spec") {
		t.Errorf("the fields from the template are %v", s.fromTemplate)
	}
	if _, err := a.prepareWith(t, "", SubmitOptions{Template: "training"}); err != nil {
		t.Errorf("a template without a manifest: %v", err)
	}
	for text, want := range map[string]string{
		`{spec: {template: {spec: {serviceAccountName: admin}}}}`: "does not allow changing spec.template.spec.serviceAccountName",
		`{kind: TFJob}`:           "is for a Job",
		`{spec: {templates: {}}}`: "templates",
	} {
		if _, err := a.prepareWith(t, text, SubmitOptions{Template: "training"}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
	for _, name := range []string{"../secret", "..", "a/b", "training.yaml"} {
		if _, err := a.prepareWith(t, "", SubmitOptions{Template: name}); err == nil || !strings.Contains(err.Error(), "there is no template") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
