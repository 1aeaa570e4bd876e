package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/cli/internal/clitest"
)

func TestFlagsMakeASparkApplication(t *testing.T) {
	settings := filepath.Join(t.TempDir(), "spark.properties")
	if err := os.WriteFile(settings, []byte("spark.executor.memory=3g\nspark.ui.port=1\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	out, err := run(t, "submit", "spark", "--dry-run", "--name", "pi", "--image", "spark:4.0.4", "--class", "a.B", "--queue", "research",
		"--properties-file", settings, "--conf", "spark.ui.port=2", "-c", "spark.a=b=c", "--jars", "local:///a.jar,local:///b.jar",
		"--driver-memory", "1g", "--executor-cores", "2", "--num-executors", "4", "--service-account", "runs",
		"local:///app.jar", "--conf", "is the application's", "1000")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out, "status") {
		t.Errorf("the manifest has a status: %s", out)
	}
	var app sparkv1beta2.SparkApplication
	if err := yaml.UnmarshalStrict([]byte(out), &app); err != nil {
		t.Fatal(err)
	}
	want := sparkv1beta2.SparkApplication{
		TypeMeta:   metav1.TypeMeta{APIVersion: "sparkoperator.k8s.io/v1beta2", Kind: "SparkApplication"},
		ObjectMeta: metav1.ObjectMeta{Name: "pi"},
		Spec: sparkv1beta2.SparkApplicationSpec{
			Type: "Java", Mode: "cluster", SparkVersion: "4.0.4", Image: new("spark:4.0.4"), MainClass: new("a.B"),
			MainApplicationFile: new("local:///app.jar"), Arguments: []string{"--conf", "is the application's", "1000"},
			SparkConf:             map[string]string{"spark.executor.memory": "3g", "spark.ui.port": "2", "spark.a": "b=c"},
			Deps:                  sparkv1beta2.Dependencies{Jars: []string{"local:///a.jar", "local:///b.jar"}},
			BatchSchedulerOptions: &sparkv1beta2.BatchSchedulerConfiguration{Queue: new("research")},
		},
	}
	want.Spec.Driver.Memory, want.Spec.Driver.ServiceAccount = new("1g"), new("runs")
	want.Spec.Executor.Cores, want.Spec.Executor.Instances = ptr.To[int32](2), ptr.To[int32](4)
	got, _ := yaml.Marshal(app)
	if wanted, _ := yaml.Marshal(want); !bytes.Equal(got, wanted) {
		t.Errorf("got\n%s\nwant\n%s", got, wanted)
	}
}

func TestExecutorCountMatchesSparkSubmit(t *testing.T) {
	for name, tc := range map[string]struct {
		flags []string
		want  *int32
	}{
		"default":            {nil, ptr.To[int32](2)},
		"the flag":           {[]string{"--num-executors", "5", "--conf", "spark.executor.instances=7"}, ptr.To[int32](5)},
		"a setting":          {[]string{"--conf", "spark.executor.instances=7"}, nil},
		"dynamic allocation": {[]string{"--conf", "spark.dynamicAllocation.enabled=true"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, append([]string{"submit", "spark", "--dry-run", "--image", "spark:4.0.4", "--class", "A"}, append(tc.flags, "local:///a.jar")...)...)
			if err != nil {
				t.Fatal(err)
			}
			var app sparkv1beta2.SparkApplication
			if err := yaml.UnmarshalStrict([]byte(out), &app); err != nil {
				t.Fatal(err)
			}
			if got := app.Spec.Executor.Instances; !ptr.Equal(got, tc.want) {
				t.Errorf("got %v executors, want %v", got, tc.want)
			}
		})
	}
}

func TestAllFilesAreRead(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"1.yaml": clitest.TFJobManifest, "2.json": clitest.ToJSON(t, strings.Replace(clitest.TFJobManifest, "name: a", "name: b", 1)), "README": "no manifest", "below/3.yml": strings.Replace(clitest.TFJobManifest, "name: a", "name: c", 1)} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for flags, want := range map[string]string{
		"-f 1.yaml -f 2.json":      "ab",
		"-f below/3.yml -f 1.yaml": "ca",
		"-f .":                     "ab",
		"-R -f .":                  "abc",
		"-f *.yaml":                "a",
	} {
		t.Run(flags, func(t *testing.T) {
			t.Chdir(dir)
			out, err := run(t, append([]string{"submit", "tf", "--dry-run"}, strings.Fields(flags)...)...)
			if err != nil {
				t.Fatal(err)
			}
			got := ""
			for document := range strings.SplitSeq(out, "---\n") {
				var job struct{ Metadata struct{ Name string } }
				if err := yaml.Unmarshal([]byte(document), &job); err != nil {
					t.Fatal(err)
				}
				got += job.Metadata.Name
			}
			if got != want {
				t.Errorf("submitted %s, want %s", got, want)
			}
		})
	}
}

func TestInvalidFileIsRejectedBeforeSubmission(t *testing.T) {
	for name, tc := range map[string]struct{ text, want string }{
		"an unknown field":            {strings.Replace(clitest.TFJobManifest, "spec:", "spec:\n  workers: 2", 1), `TFJob a: unknown field "spec.workers"`},
		"the second of two":           {clitest.TFJobManifest + "---\n" + strings.Replace(clitest.TFJobManifest, "replicas: 2", "replicas: many", 1), "TFJob a: "},
		"a duplicate key":             {strings.Replace(clitest.TFJobManifest, "spec:", "spec: {}\nspec:", 1), `"spec" already set`},
		"a duplicate key in JSON":     {strings.Replace(clitest.ToJSON(t, clitest.TFJobManifest), "{", `{"kind": "TFJob", `, 1), `duplicate field "kind"`},
		"a Windows code page":         {strings.Replace(clitest.ToJSON(t, clitest.TFJobManifest), "train", "tr\xe4in", 1), "save the file as UTF-8"},
		"another kind":                {"apiVersion: batch/v1\nkind: Job\nmetadata: {name: a}\n", `the kind is Job, but "muster submit tf" submits TFJobs`},
		"another version":             {strings.Replace(clitest.TFJobManifest, "/v1", "/v2", 1), "use apiVersion: kubeflow.org/v1"},
		"not a manifest":              {"replicas: 2\n", "check that the file is a manifest"},
		"text":                        {"train this\n", "a manifest has apiVersion, kind and metadata"},
		"comments only":               {"# nothing\n", "no TFJob found in "},
		"invalid YAML, with its line": {clitest.TFJobManifest + "\t- a: b\n", "line "},
	} {
		t.Run(name, func(t *testing.T) {
			file := clitest.WriteFile(t, "job.yaml", tc.text)
			if out, err := run(t, "submit", "tf", "--dry-run", "-f", file); err == nil || !strings.Contains(err.Error(), tc.want) || !strings.Contains(err.Error(), file) {
				t.Errorf("got %v, want %q; output: %s", err, tc.want, out)
			}
		})
	}
}

func TestLocalFilesAreUploadedForSparkApplication(t *testing.T) {
	clitest.Isolate(t)
	dir := t.TempDir()
	for _, name := range []string{"my etl.py", "lib.zip", "codes.csv"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("content of "+name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	kept, submitted := map[string]string{}, ""
	keep := func(w http.ResponseWriter, r *http.Request) {
		content, _ := io.ReadAll(r.Body)
		name := strings.TrimPrefix(r.URL.EscapedPath(), "/v1/artifacts/")
		kept[name] = string(content)
		if r.Method != http.MethodPut || r.URL.Query().Get("namespace") != "team" || r.ContentLength != int64(len(content)) {
			t.Errorf("%s %s comes with %d bytes", r.Method, r.URL, r.ContentLength)
		}
		_ = json.NewEncoder(w).Encode(map[string]string{"url": "http://kept/" + name})
	}
	at := clitest.NewServer(t, map[string]http.HandlerFunc{
		"/v1/artifacts/my etl.py": keep, "/v1/artifacts/lib.zip": keep, "/v1/artifacts/codes": keep,
		"/v1/jobs": func(w http.ResponseWriter, r *http.Request) {
			manifest, _ := io.ReadAll(r.Body)
			submitted = string(manifest)
			_, _ = io.WriteString(w, `{"id": "1", "name": "etl"}`)
		},
	})
	submit := func(application string) (string, error) {
		return runWithoutKubeconfig(t, "", "--server", at, "--token", "of-ann", "--namespace", "team", "submit", "spark", "--image", "spark:4.0.4", "--py-files", filepath.Join(dir, "lib.zip")+",local:///opt/own.py",
			"--files", "file:"+filepath.Join(dir, "codes.csv")+"#codes", application)
	}
	out, err := submit(filepath.Join(dir, "my etl.py"))
	if err != nil || kept["my%20etl.py"] != "content of my etl.py" || len(kept) != 3 {
		t.Fatalf("got error %v, output %s, uploads %q", err, out, kept)
	}
	for _, want := range []string{`"mainApplicationFile":"http://kept/my%20etl.py"`, `"pyFiles":["http://kept/lib.zip","local:///opt/own.py"]`, `"files":["http://kept/codes"]`} {
		if !strings.Contains(submitted, want) {
			t.Errorf("submitted %s, which lacks %s", submitted, want)
		}
	}
	if out, err := submit("missing.py"); err == nil || !strings.Contains(err.Error(), "local://") {
		t.Errorf("missing file: got error %v, output %s", err, out)
	}
}

// applicationOf returns the application for a properties file and flags.
func applicationOf(t *testing.T, properties string, flags ...string) (app sparkv1beta2.SparkApplication, out string) {
	t.Helper()
	args := []string{"submit", "spark", "--dry-run", "--image", "spark:4.0.4", "--class", "A", "--properties-file", clitest.WriteFile(t, "spark-defaults.conf", properties)}
	out, err := run(t, append(append(args, flags...), "local:///etl.jar")...)
	if err != nil {
		t.Fatal(err)
	}
	_, manifest, _ := strings.Cut(out, "apiVersion:")
	if err := yaml.UnmarshalStrict([]byte("apiVersion:"+manifest), &app); err != nil {
		t.Fatal(err)
	}
	return app, out
}

func TestPropertiesFileMatchesSparkSubmit(t *testing.T) {
	for name, tc := range map[string]struct {
		properties string
		flags      []string
		want       map[string]string // the expected settings
		called     string            // the object's name, or its prefix
		warning    string
	}{
		"a byte-order mark":         {"\ufeffspark.executor.instances 20\n", nil, map[string]string{"spark.executor.instances": "20"}, "etl-", ""},
		"a display name":            {"spark.app.name Nightly Report\n", nil, map[string]string{"spark.app.name": "Nightly Report"}, "nightly-report-", ""},
		"a flag overrides the name": {"spark.app.name etl\n", []string{"--name", "Täglicher Bericht"}, map[string]string{"spark.app.name": "Täglicher Bericht"}, "taglicher-bericht-", ""},
		"a valid object name":       {"spark.app.name etl\n", nil, map[string]string{}, "etl", ""},
		"settings for another cluster": {"spark.master yarn\nspark.submit.deployMode client\nspark.ui.port 1\n", nil, map[string]string{"spark.ui.port": "1"}, "etl-",
			`Warning: spark.master="yarn" is ignored: `},
		"not a Spark setting": {"park.executor.cores 4\n", nil, map[string]string{}, "etl-", `Warning: "park.executor.cores" is ignored: `},
	} {
		t.Run(name, func(t *testing.T) {
			app, out := applicationOf(t, tc.properties, tc.flags...)
			if !maps.Equal(app.Spec.SparkConf, tc.want) {
				t.Errorf("got the settings %q, want %q", app.Spec.SparkConf, tc.want)
			}
			if app.Name != tc.called && (!strings.HasSuffix(tc.called, "-") || !strings.HasPrefix(app.Name, tc.called)) {
				t.Errorf("got the name %s, want %s", app.Name, tc.called)
			}
			if !strings.Contains(out, tc.warning) || tc.warning == "" && strings.Contains(out, "Warning") {
				t.Errorf("got the output %q, want %q", out, tc.warning)
			}
		})
	}
}

func TestNamespaceComesFromSparkSettings(t *testing.T) {
	const settings = "spark.kubernetes.namespace nightly\n"
	if app, _ := applicationOf(t, settings); app.Namespace != "nightly" || len(app.Spec.SparkConf) > 0 {
		t.Errorf("got namespace %q and the settings %v", app.Namespace, app.Spec.SparkConf)
	}
	if app, _ := applicationOf(t, settings, "--namespace", "mine"); app.Namespace != "" {
		t.Errorf("the flag does not override the setting %q", app.Namespace)
	}
}
