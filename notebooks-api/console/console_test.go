package console

import (
	"crypto/sha256"
	"encoding/hex"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestDistMatchesSources(t *testing.T) {
	var names []string
	for _, root := range []string{"src", "public", "index.html", "package-lock.json", "vite.config.ts"} {
		err := filepath.WalkDir(filepath.Join("web", root), func(name string, entry fs.DirEntry, err error) error {
			if err == nil && !entry.IsDir() {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	slices.Sort(names)
	sum := sha256.New()
	for _, name := range names {
		content, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		sum.Write(content)
	}
	stamp, err := built.ReadFile("dist/sources.txt")
	if err != nil {
		t.Fatal(err)
	}
	if got := hex.EncodeToString(sum.Sum(nil)); got != strings.TrimSpace(string(stamp)) {
		t.Errorf("the sources in web have changed since the console was built: run \"make console\"")
	}
}

func TestPages(t *testing.T) {
	c, err := New()
	if err != nil {
		t.Fatal(err)
	}
	get := func(path string) *http.Response {
		w := httptest.NewRecorder()
		c.ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, nil))
		return w.Result()
	}
	script := regexp.MustCompile(`src="([^"]+\.js)"`).FindSubmatch(c[index].content)
	if script == nil {
		t.Fatalf("the page has no script: %s", c[index].content)
	}
	for path, want := range map[string]struct {
		status int
		kind   string
	}{
		"/console":             {302, "text/html; charset=utf-8"},
		"/console/":            {200, "text/html; charset=utf-8"},
		"/console/jobs/123":    {200, "text/html; charset=utf-8"},
		"/console/vms/a.box":   {200, "text/html; charset=utf-8"},
		string(script[1]):      {200, "text/javascript; charset=utf-8"},
		"/console/assets/a.js": {404, "text/plain; charset=utf-8"},
	} {
		got := get(path) //nolint:bodyclose // A recorder's answer has nothing to close.
		if got.StatusCode != want.status || got.Header.Get("Content-Type") != want.kind {
			t.Errorf("%s: %d %s, want %v", path, got.StatusCode, got.Header.Get("Content-Type"), want)
		}
		if want.status == 200 && !strings.Contains(got.Header.Get("Content-Security-Policy"), "script-src 'self'") {
			t.Errorf("%s may run any script", path)
		}
	}
}

// TestTheFirstPageIsSmall bounds what a browser loads before it shows jobs.
func TestTheFirstPageIsSmall(t *testing.T) {
	c, err := New()
	if err != nil {
		t.Fatal(err)
	}
	size := 0
	for _, link := range regexp.MustCompile(`(?:src|href)="/console/([^"]+)"`).FindAllSubmatch(c[index].content, -1) {
		size += len(c[string(link[1])].zip())
	}
	t.Logf("%d bytes", size)
	if size == 0 || size > 400_000 {
		t.Error("the size is not between 1 and 400,000 bytes")
	}
}
