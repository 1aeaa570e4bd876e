package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/clitest"
)

// fakeRegistry serves the registry's API at the Kubernetes paths and at /v1/images. The response to a deletion repeats
// the request as a remaining tag.
func fakeRegistry(t *testing.T, digest string) string {
	t.Helper()
	const group = "/apis/registry.muster.sh/v1alpha1"
	mux := http.NewServeMux()
	handle := func(body func(*http.Request) string, patterns ...string) {
		for _, pattern := range patterns {
			mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
				w.Header().Set("Content-Type", "application/json")
				fmt.Fprint(w, body(r))
			})
		}
	}
	handle(func(*http.Request) string { return `{"name": "ann", "namespace": "team"}` }, "GET /v1/me")
	handle(func(*http.Request) string {
		return `{"host": "r.test:5000", "user": "ann", "username": "u", "password": "s3cret", "expires": "2030-06-15T12:00:00Z"}`
	}, "POST /v1/images:login", "POST "+group+"/logins")
	handle(func(*http.Request) string {
		return `{"host": "r.test:5000", "namespace": "team", "quotaBytes": 9, "images": [{"repository": "a", "digest": "` + digest + `"}]}`
	}, "GET /v1/images", "GET "+group+"/namespaces/team/repositories")
	handle(func(r *http.Request) string {
		namespace, image := r.FormValue("namespace"), strings.Replace(r.FormValue("image"), "@", ":", 1)
		if image == "" {
			namespace, image = r.PathValue("namespace"), strings.ReplaceAll(r.PathValue("name"), "+", "/")+":"+r.FormValue("reference")
		}
		return fmt.Sprintf(`{"remainingTags": ["%s %s %s"]}`, namespace, image, r.FormValue("force"))
	}, "DELETE /v1/images", "DELETE "+group+"/namespaces/{namespace}/repositories/{name}")
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	return server.URL
}

func TestImageCommands(t *testing.T) {
	digest := "sha256:" + strings.Repeat("ab", 32)
	url := fakeRegistry(t, digest)
	t.Setenv("DOCKER_CONFIG", t.TempDir())
	t.Setenv("REGISTRY_AUTH_FILE", filepath.Join(t.TempDir(), "auth.json"))
	for variable, value := range map[string]string{
		"KUBECONFIG": clitest.WriteFile(t, "kubeconfig", kubeconfigFor(url)), apiclient.ServerVariable: url,
	} {
		clitest.Isolate(t)
		t.Setenv(variable, value)
		if variable == apiclient.ServerVariable {
			t.Setenv(apiclient.TokenVariable, "token")
		}
		for _, tc := range []struct{ line, out, err string }{
			{"registry login", "r.test:5000 as ann until 2030-06-1", ""},
			{"image list -n team a", "\na@" + digest + " ", ""},
			{"image list -n team r.test:5000/team/a", digest, ""},
			{"image list -n team a@" + digest, "\na@" + digest + " ", ""},
			{"image list -n team a:v1 -o json", `"images": []`, ""},
			{"image list -n team b -o json", `"images": []`, ""},
			{"image list -n team -o yaml", "quotaBytes: 9", ""},
			{"image delete -n team a@" + digest, "team a:" + digest + " false", ""},
			{"image delete -n team a tools/lint:v1 --force", "team tools/lint:v1 true", "no tag or digest"},
			{"image delete r.test:5000/other/a/b:v1@" + digest, "other a/b:" + digest, ""},
			{"image delete -n team other.test/team/a:v1", "team other.test/team/a:v1", ""},
			{"image delete other.test:5000/team/a:v1", "", "must start with r.test:5000/"},
			{"image delete -n team r.test:5000/other/a:v1", "", "--namespace is team"},
			{"image delete r.test:5000//a:v1", "", "incomplete name"},
			{"image delete r.test:5000/docker.io/a:v1", "", "pull-through cache"},
		} {
			out, err := runWithoutKubeconfig(t, "", strings.Fields(tc.line)...)
			if (err == nil) != (tc.err == "") || !strings.Contains(fmt.Sprint(err), tc.err) {
				t.Errorf("%s with %s: got error %v, want %q", tc.line, variable, err, tc.err)
			}
			if !strings.Contains(out, tc.out) || strings.Contains(out, "s3cret") {
				t.Errorf("%s with %s: got %q, want %q", tc.line, variable, out, tc.out)
			}
		}
	}
}
