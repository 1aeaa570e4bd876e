package cli

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/clitest"
	"muster.sh/muster/internal/version"
)

// runWithKubeconfig runs the command with a kubeconfig as its only configuration, and returns stdout and stderr.
func runWithKubeconfig(t *testing.T, kubeconfig string, args ...string) (stdout, stderr string, err error) {
	t.Helper()
	dir := t.TempDir()
	for _, name := range []string{apiclient.ServerVariable, apiclient.TokenVariable, "MUSTER_SCHEDULER", "KUBERNETES_SERVICE_HOST"} {
		t.Setenv(name, "")
	}
	t.Setenv("MUSTER_CONFIG", filepath.Join(dir, "login"))
	t.Setenv("KUBECONFIG", filepath.Join(dir, "kubeconfig"))
	if kubeconfig != "" {
		if err := os.WriteFile(filepath.Join(dir, "kubeconfig"), []byte(kubeconfig), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var out, errOut bytes.Buffer
	root := NewRoot("muster")
	root.SetArgs(args)
	root.SetOut(&out)
	root.SetErr(&errOut)
	err = root.ExecuteContext(t.Context())
	return out.String(), errOut.String(), err
}

func kubeconfigFor(url string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Config, current-context: c, clusters: [{name: c, cluster: {server: %q}}],
contexts: [{name: c, context: {cluster: c, namespace: team}}]}`, url)
}

func TestEveryMistypedSubcommandFailsWithASuggestion(t *testing.T) {
	var visit func(path []string, group *cobra.Command)
	visit = func(path []string, group *cobra.Command) {
		for _, cmd := range group.Commands() {
			if !cmd.IsAvailableCommand() {
				continue
			}
			for _, rest := range [][]string{nil, {"name"}, {"name", "-n", "team", "--wait", "--other"}} {
				args := append(append(path[:len(path):len(path)], cmd.Name()+"x"), rest...)
				if _, err := run(t, args...); err == nil || !strings.Contains(err.Error()+"\n", "\t"+cmd.Name()+"\n") {
					t.Errorf("%v: got %v, want the suggestion %s", args, err, cmd.Name())
				}
			}
			visit(append(path[:len(path):len(path)], cmd.Name()), cmd)
		}
	}
	visit(nil, NewRoot("muster"))
	for line, want := range map[string]string{
		"help foo": `unknown command "foo"`, "help vm stoop": "\tstop",
		"vm stol t1": "\tstop", "vm frobnicate": `see "muster vm --help"`, "vm stop t1 --other": "unknown flag: --other", "vm --other": "unknown flag: --other",
	} {
		if _, err := run(t, strings.Fields(line)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
	if out, err := run(t, "vm"); err != nil || !strings.Contains(out, "Available Commands") {
		t.Errorf("a group without a subcommand: got %q and %v, want its help", out, err)
	}
}

func TestWithoutAClusterTheErrorMentionsLogin(t *testing.T) {
	noContext := strings.Replace(kubeconfigFor("https://127.0.0.1:1"), "current-context: c,", "", 1)
	for kubeconfig, want := range map[string]string{"": "no kubeconfig", noContext: "no current context"} {
		for _, line := range []string{"jobs", "status pi", "explain pi", "queues", "nodes", "doctor", "vm list", "notebook open lab", "ui pi", "whatif 2 --cpus 1"} {
			_, _, err := runWithKubeconfig(t, kubeconfig, strings.Fields(line)...)
			if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "muster login") {
				t.Errorf("%s: got %v, want %q and a hint at muster login", line, err, want)
			}
		}
	}
}

func TestVersion(t *testing.T) {
	remote := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/openapi.json":
			_, _ = io.WriteString(w, `{"info": {"version": "1.2.3"}}`)
		case "/restricted/apis/apps/v1/deployments":
			w.WriteHeader(http.StatusForbidden)
		case "/apis/apps/v1/deployments":
			_, _ = io.WriteString(w, `{"items": [{"spec": {"template": {"spec": {"containers": [{"image": "muster:4.5.6"}]}}}}]}`)
		default:
			w.Header().Set("Content-Type", "application/problem+json")
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer remote.Close()
	for name, tc := range map[string]struct{ kubeconfig, flag, want, warning string }{
		"server":        {flag: "--server=" + remote.URL, want: "Server: 1.2.3\n"},
		"cluster":       {kubeconfig: kubeconfigFor(remote.URL), want: "Scheduler: muster:4.5.6\n"},
		"no permission": {kubeconfig: kubeconfigFor(remote.URL + "/restricted"), want: "Scheduler: unknown (visible only to cluster administrators)\n"},
		"client only":   {kubeconfig: kubeconfigFor(remote.URL), flag: "--client"},
		"no cluster":    {warning: "muster login"},
	} {
		out, warning, err := runWithKubeconfig(t, tc.kubeconfig, strings.Fields("version "+tc.flag)...)
		if err != nil || out != "Client: "+version.Get()+"\n"+tc.want || !strings.Contains(warning, tc.warning) || (warning == "") != (tc.warning == "") {
			t.Errorf("%s: got %q, warning %q, error %v", name, out, warning, err)
		}
	}
}

// run runs the command without a cluster.
func run(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	root := NewRoot("muster")
	root.SetArgs(append([]string{"--kubeconfig", filepath.Join(t.TempDir(), "none")}, args...))
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetIn(strings.NewReader(""))
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}

func TestErrorsSuggestAFix(t *testing.T) {
	file := func(text string) string { return clitest.WriteFile(t, "job.yaml", text) }
	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"no application":          {[]string{"submit", "spark"}, "an application is required"},
		"no image":                {[]string{"submit", "spark", "a.py"}, "an image is required: set --image"},
		"an image of any version": {[]string{"submit", "spark", "--image", "spark:latest", "a.py"}, "set --spark-version"},
		"a setting without value": {[]string{"submit", "spark", "--image", "spark:4.0.4", "--conf", "spark.a", "a.py"}, "use KEY=VALUE"},
		"missing properties file": {[]string{"submit", "spark", "--image", "spark:4.0.4", "--properties-file", "/none", "a.py"}, "/none"},
		"both file and flags":     {[]string{"submit", "spark", "-f", "-", "a.py"}, "not both"},
		"no file":                 {[]string{"submit", "tf"}, "a file is required"},
		"an empty file":           {[]string{"submit", "tf", "-f", "-"}, "no TFJob found in -"},
		"an unknown field": {[]string{"submit", "tf", "-f", file("apiVersion: kubeflow.org/v1\nkind: TFJob\nspec: {workers: 2}\n")},
			`unknown field "spec.workers"`},
		"another kind":            {[]string{"submit", "tf", "-f", file("apiVersion: batch/v1\nkind: Job\n")}, "the kind is Job, but \"muster submit tf\" submits TFJobs"},
		"a pod named in two ways": {[]string{"logs", "a", "--role", "driver", "--executor", "1"}, "role executor"},
		"an unknown kind":         {[]string{"submit", "tf", "-f", file("apiVersion: a/v1\nkind: B\n")}, "the kind is B, but \"muster submit tf\" submits TFJobs"},
		"no cluster": {[]string{"jobs", "--kubeconfig", os.DevNull, "--server", "http://127.0.0.1:1"}, "refused; check that the " +
			"cluster is running, or select another with --context or --kubeconfig"},
		"missing job name": {[]string{"status"}, "missing argument NAME"},
	} {
		t.Run(name, func(t *testing.T) {
			if out, err := run(t, c.args...); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v, want %q; output: %s", err, c.want, out)
			}
		})
	}
}

func TestCommandsContinueAfterAJobFails(t *testing.T) {
	remote := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		response, found := map[string]string{
			"/api":           `{"versions": ["v1"]}`,
			"/apis":          `{"groups": [{"name": "batch", "versions": [{"groupVersion": "batch/v1", "version": "v1"}]}]}`,
			"/apis/batch/v1": `{"groupVersion": "batch/v1", "resources": [{"name": "jobs", "kind": "Job", "namespaced": true}]}`,
			"/apis/batch/v1/namespaces/team/jobs/b": `{"apiVersion": "batch/v1", "kind": "Job", "metadata": {"namespace": "team", "name": "b"},
				"spec": {"template": {"metadata": {"annotations": {"muster.sh/gang-members": "1"}}}}}`,
		}[r.URL.Path]
		if !found {
			w.WriteHeader(http.StatusNotFound)
		}
		_, _ = io.WriteString(w, response)
	}))
	defer remote.Close()
	for command, done := range map[string]string{"resume": "resumed", "suspend": "suspended", "cancel": "cancelled", "kill": "killed"} {
		out, _, err := runWithKubeconfig(t, kubeconfigFor(remote.URL), command, "job/a", "job/b", "job/c")
		if out != "job/b "+done+"\n" || err == nil || !strings.Contains(err.Error(), "job/a: ") || !strings.Contains(err.Error(), "job/c: ") {
			t.Errorf("%s: got %q, error %v", command, out, err)
		}
	}
}

// runWithoutKubeconfig runs the command without a kubeconfig.
func runWithoutKubeconfig(t *testing.T, in string, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	root := NewRoot("muster")
	root.SetArgs(args)
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetIn(strings.NewReader(in))
	err := root.ExecuteContext(t.Context())
	return out.String(), err
}
