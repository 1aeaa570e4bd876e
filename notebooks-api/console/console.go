// Package console serves the web UI for jobs and queues. Its source is in the directory web. The UI calls only the
// public API, with the credentials of the signed-in user.
package console

import (
	"bytes"
	"compress/gzip"
	"embed"
	"io/fs"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"
)

// Path is the URL path of the web UI.
const Path = "/console/"

// built is the output of "make console". It is committed, so that building Muster does not require Node.js.
//
//go:embed dist
var built embed.FS

// policy is the Content-Security-Policy. It allows only resources from this server, and forbids framing.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; " +
	"form-action 'self'; frame-ancestors 'none'"

// file is a static file of the web UI.
type file struct {
	contentType string
	content     []byte
	// zip returns the gzip-compressed content. Compression is deferred to the first request, because it would double
	// the server's startup time.
	zip func() []byte
}

// Console serves the web UI.
type Console map[string]file

// New loads the embedded files.
func New() (Console, error) {
	files := Console{}
	root, err := fs.Sub(built, "dist")
	if err != nil {
		return nil, err
	}
	err = fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(root, name)
		if err != nil {
			return err
		}
		files[name] = file{mime.TypeByExtension(path.Ext(name)), content, sync.OnceValue(func() []byte { return compressed(content) })}
		return nil
	})
	return files, err
}

func compressed(content []byte) []byte {
	var zip bytes.Buffer
	to := gzip.NewWriter(&zip)
	_, _ = to.Write(content) // Writing to a buffer never fails.
	_ = to.Close()
	return zip.Bytes()
}

// Register adds the web UI to api. Its routes require no authentication, and are not part of the OpenAPI description.
func (c Console) Register(api huma.API) {
	for _, path := range []string{strings.TrimSuffix(Path, "/"), Path + "*"} {
		api.Adapter().Handle(&huma.Operation{Method: http.MethodGet, Path: path}, func(ctx huma.Context) {
			r, w := humachi.Unwrap(ctx)
			c.ServeHTTP(w, r)
		})
	}
}

const index = "index.html"

// ServeHTTP serves a static file, or index.html for a client-side route.
func (c Console) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, below := strings.CutPrefix(r.URL.Path, Path)
	if !below {
		http.Redirect(w, r, Path, http.StatusFound)
		return
	}
	asset, found := c[name]
	header := w.Header()
	switch {
	case found && strings.HasPrefix(name, "assets/"): // Asset names contain a hash of their content.
		header.Set("Cache-Control", "public, max-age=31536000, immutable")
	case !found && isFileName(name):
		http.NotFound(w, r)
		return
	case !found:
		asset = c[index]
	}
	header.Set("Content-Type", asset.contentType)
	header.Set("Content-Security-Policy", policy)
	header.Set("Referrer-Policy", "no-referrer")
	header.Set("Vary", "Accept-Encoding")
	content := asset.content
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") {
		header.Set("Content-Encoding", "gzip")
		content = asset.zip()
	}
	_, _ = w.Write(content) // The client may have disconnected.
}

// isFileName reports whether a path names a file instead of a page. The path of a page can also contain a dot, as in
// services/team.shop.
func isFileName(name string) bool {
	return strings.HasPrefix(name, "assets/") || path.Dir(name) == "." && path.Ext(name) != ""
}
