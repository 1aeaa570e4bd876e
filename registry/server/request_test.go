package server

import (
	"net/http"
	"net/url"
	"path"
	"strings"
	"testing"
)

func FuzzARequestStaysInItsRepository(f *testing.F) {
	for _, seed := range []string{
		"a/b/manifests/1", "a/manifests/manifests/1", "a/../b/c/manifests/1", "a/b/manifests/..", "a/_layers/tags/list", "a/blobs/uploads/",
		"a/b/blobs/uploads/", "a/b/blobs/sha256:" + strings.Repeat("0", 64), "A/b/tags/list", "a:1/b/tags/list", "a//b/tags/list",
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		r, err := (&Server{}).parseRequest(&http.Request{Method: http.MethodGet, URL: &url.URL{Path: "/v2/" + text}})
		if err != nil {
			return
		}
		if r.name()+"/"+r.collection+"/"+r.Version != text || path.Clean(r.name()) != r.name() || strings.Contains(r.name(), "/_") ||
			strings.ContainsAny(r.project, ".:") || r.collection == manifests && strings.HasPrefix(r.Version, ".") {
			t.Errorf("%q is parsed as %+v", text, r)
		}
	})
}
