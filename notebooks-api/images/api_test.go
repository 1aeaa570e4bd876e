package images_test

import (
	"net/http"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/notebooks-api/images"
	"muster.sh/muster/notebooks-api/problem"
)

func TestRequestsReachTheRegistryAsTheCaller(t *testing.T) {
	digest := "sha256:" + strings.Repeat("a", 64)
	for request, want := range map[string]string{
		"GET /v1/images":                                       "GET /namespaces/default/repositories?",
		"GET /v1/images?namespace=team":                        "GET /namespaces/team/repositories?",
		"POST /v1/images:login":                                "POST /logins?",
		"DELETE /v1/images?namespace=team&image=tools/lint:v2": "DELETE /namespaces/team/repositories/tools+lint?force=false&reference=v2",
		"DELETE /v1/images?force=true&image=trainer@" + digest: "DELETE /namespaces/default/repositories/trainer?force=true&reference=sha256%3A" + digest[7:],
	} {
		f := newFixture(t, func(w http.ResponseWriter, r *http.Request) {
			if got := r.Method + " " + strings.TrimPrefix(r.URL.Path, apiPath) + "?" + r.URL.RawQuery; got != want || userOf(r) != ann {
				t.Errorf("%s: the registry got %s from %q, want %s", request, got, userOf(r), want)
			}
			writeJSON(w, http.StatusOK, map[string]string{"host": "from-registry", "digest": "from-registry"})
		}, nil)
		if body := f.send(ann, request, nil, http.StatusOK).Body.String(); !strings.Contains(body, "from-registry") {
			t.Errorf("%s: got %s", request, body)
		}
	}
}

func refuseWith(code int, message string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, code, metav1.Status{
			TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: metav1.StatusFailure, Code: int32(code), Message: message,
		})
	}
}

func TestRegistryErrorsKeepTheirStatusAndMessage(t *testing.T) {
	for _, status := range []int{http.StatusForbidden, http.StatusNotFound, http.StatusConflict} {
		const message = "the registry's reason"
		f := newFixture(t, refuseWith(status, message), nil)
		if p := decode[problem.Problem](t, f.send(ann, "DELETE /v1/images?image=trainer:v2", nil, status)); p.Title != message || p.Code != "" {
			t.Errorf("status %d: got %+v", status, p)
		}
	}
}

func TestMissingAndUnavailableRegistriesHaveCodes(t *testing.T) {
	for name, c := range map[string]struct {
		cluster http.HandlerFunc
		status  int
		code    string
	}{
		"not installed": {http.NotFound, http.StatusNotFound, images.CodeNotInstalled},
		"not installed, so no role grants the permission": {func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == apiPath {
				http.NotFound(w, r)
			} else {
				refuseWith(http.StatusForbidden, "forbidden")(w, r)
			}
		}, http.StatusNotFound, images.CodeNotInstalled},
		"unavailable": {func(w http.ResponseWriter, _ *http.Request) {
			http.Error(w, "service unavailable", http.StatusServiceUnavailable)
		}, http.StatusServiceUnavailable, images.CodeUnavailable},
	} {
		f := newFixture(t, c.cluster, nil)
		for _, request := range []string{"GET /v1/images", "DELETE /v1/images?image=trainer:v2", "POST /v1/images:login"} {
			if p := decode[problem.Problem](t, f.send(ann, request, nil, c.status)); p.Code != c.code {
				t.Errorf("%s: %s: got %+v, want the code %s", name, request, p, c.code)
			}
		}
	}
}

func TestInvalidNamesDoNotReachTheRegistry(t *testing.T) {
	f := newFixture(t, func(_ http.ResponseWriter, r *http.Request) { t.Errorf("the registry got %s", r.URL) }, nil)
	for _, query := range []string{"image=trainer", "image=Trainer:v2", "image=../trainer:v2", "image=trainer@sha256:1", "image=trainer:v2&namespace=a/b"} {
		f.send(ann, "DELETE /v1/images?"+query, nil, http.StatusBadRequest)
	}
	f.send(ann, "DELETE /v1/images", nil, http.StatusUnprocessableEntity)
}

func TestPasswordIsNotCachedOrLogged(t *testing.T) {
	const password = "correct-horse"
	f := newFixture(t, func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, http.StatusCreated, registryapi.RegistryLogin{Password: password})
	}, nil)
	w := f.send(ann, "POST /v1/images:login", nil, http.StatusOK)
	if decode[registryapi.RegistryLogin](t, w).Password != password || w.Header().Get("Cache-Control") != "no-store" {
		t.Errorf("got %s with the headers %v", w.Body, w.Header())
	}
	if len(f.changes) != 1 || f.changes[0].Name != "" || strings.Contains(f.log.String(), password) {
		t.Errorf("got the audit rows %+v and the log %s", f.changes, &f.log)
	}
}
