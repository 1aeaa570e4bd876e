package workloadmetrics

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestOnlyTheStoreGetsTheCurrentCredentials(t *testing.T) {
	seen := make(chan string, 2)
	note := func(r *http.Request) { seen <- r.Header.Get("Authorization") + "|" + r.Header.Get(TenantHeader) }
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		note(r)
		_, _ = fmt.Fprint(w, `{"status":"success","data":{"resultType":"vector","result":[]}}`)
	}))
	defer other.Close()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		note(r)
		http.Redirect(w, r, other.URL, http.StatusTemporaryRedirect)
	}))
	defer server.Close()
	file := filepath.Join(t.TempDir(), "token")
	store, err := Access{URL: server.URL, TokenFile: file, Tenant: "site"}.Store()
	if err != nil {
		t.Fatal(err)
	}
	for content, token := range map[string]string{"first\n": "first", "\ufeffrotated\r\n": "rotated"} {
		if err := os.WriteFile(file, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := store.Instant(t.Context(), "up", time.Now()); err != nil {
			t.Fatal(err)
		}
		if own, redirected := <-seen, <-seen; own != "Bearer "+token+"|site" || redirected != "|" {
			t.Errorf("the store got %q, and the other server %q", own, redirected)
		}
	}
}
