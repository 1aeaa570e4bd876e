package store

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"sync/atomic"
	"testing"
)

func TestACacheReportsTheErrorsOfItsUpstreamRegistry(t *testing.T) {
	var status atomic.Int32
	upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	defer upstream.Close()
	f := newFixture(t)
	address, _ := url.Parse(upstream.URL)
	cache, err := f.store.Cache(f.ctx, Upstream{Name: "cache.test", URL: address, Username: "user", Password: "wrong"})
	f.must(err)
	for _, code := range []int32{http.StatusServiceUnavailable, http.StatusUnauthorized, http.StatusNotFound} {
		status.Store(code)
		previous := cache.proxy
		repository, err := cache.Repository(f.ctx, "app")
		if f.must(err); cache.proxy == previous {
			t.Errorf("%d: the cache kept a client that may lack its credentials", code)
		}
		if err := cache.CheckTag(f.ctx, repository, "1"); (err == nil) != (code == http.StatusNotFound) {
			t.Errorf("%d: got %v", code, err)
		}
	}
}
