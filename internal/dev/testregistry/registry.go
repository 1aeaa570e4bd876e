// Package testregistry is an in-memory image registry for tests and benchmarks. It serves pulls with the token
// authentication of Docker's registries.
package testregistry

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// Public is the project that needs no credentials.
const Public = "public"

// Password is the password of every user.
const Password = "open-sesame"

// Registry is an http.Handler. The first part of a repository's name is its project, which only the user with the
// same name can pull. For example, the user ann can pull ann/app and public/app. The zero value is an empty registry.
type Registry struct {
	// BlobBytes counts the bytes of blobs that the registry has sent.
	BlobBytes atomic.Int64

	// contents maps the path of each manifest and blob to a content, and tokens maps each token to its user.
	contents, tokens sync.Map
}

type content struct {
	data              []byte
	digest, mediaType string
}

// Push stores an image under a repository and a tag.
func (r *Registry) Push(repository, tag string, image v1.Image) error {
	manifest, err := image.Manifest()
	if err != nil {
		return err
	}
	raw, rawErr := image.RawManifest()
	digest, digestErr := image.Digest()
	config, configErr := image.RawConfigFile()
	layers, layersErr := image.Layers()
	if err := errors.Join(rawErr, digestErr, configErr, layersErr); err != nil {
		return err
	}
	r.putBlob(repository, manifest.Config.Digest, config)
	for i, layer := range layers {
		compressed, err := layer.Compressed()
		if err != nil {
			return err
		}
		data, err := io.ReadAll(compressed)
		if err := errors.Join(err, compressed.Close()); err != nil {
			return err
		}
		r.putBlob(repository, manifest.Layers[i].Digest, data)
	}
	for _, reference := range []string{tag, digest.String()} {
		r.contents.Store("/v2/"+repository+"/manifests/"+reference, content{raw, digest.String(), string(manifest.MediaType)})
	}
	return nil
}

// PushBlob stores a blob in a repository, and returns its digest.
func (r *Registry) PushBlob(repository string, data []byte) string {
	digest, _, _ := v1.SHA256(bytes.NewReader(data)) // Reading from memory cannot fail.
	r.putBlob(repository, digest, data)
	return digest.String()
}

func (r *Registry) putBlob(repository string, digest v1.Hash, data []byte) {
	r.contents.Store("/v2/"+repository+"/blobs/"+digest.String(), content{data, digest.String(), "application/octet-stream"})
}

// Token returns a new bearer token of a user.
func (r *Registry) Token(user string) string {
	token := rand.Text()
	r.tokens.Store(token, user)
	return token
}

// ExpireTokens invalidates all tokens. Responses in progress continue.
func (r *Registry) ExpireTokens() { r.tokens.Clear() }

// DockerConfig returns the value of the key .dockerconfigjson of a pull Secret, for a registry's name in image references.
func DockerConfig(registry, user string) []byte {
	return fmt.Appendf(nil, `{"auths":{%q:{"username":%q,"password":%q}}}`, registry, user, Password)
}

var contentPath = regexp.MustCompile(`^/v2/(([^/]+)/.+)/(manifests|blobs)/[^/]+$`)

// ServeHTTP serves tokens, manifests and blobs.
func (r *Registry) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if req.URL.Path == "/token" {
		r.serveToken(w, req)
		return
	}
	match := contentPath.FindStringSubmatch(req.URL.Path)
	if match == nil {
		http.NotFound(w, req)
		return
	}
	repository, project, kind := match[1], match[2], match[3]
	user, known := r.tokens.Load(strings.TrimPrefix(req.Header.Get("Authorization"), "Bearer "))
	if !known || user != project && project != Public {
		scheme := map[bool]string{false: "http", true: "https"}[req.TLS != nil]
		challenge := fmt.Sprintf(`Bearer realm="%s://%s/token",service="test",scope="repository:%s:pull"`, scheme, req.Host, repository)
		if known {
			challenge += `,error="insufficient_scope"`
		}
		w.Header().Set("WWW-Authenticate", challenge)
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	stored, found := r.contents.Load(req.URL.Path)
	if !found {
		http.NotFound(w, req)
		return
	}
	c := stored.(content)
	w.Header().Set("Content-Type", c.mediaType)
	w.Header().Set("Docker-Content-Digest", c.digest)
	if kind == "blobs" {
		w = countingWriter{w, &r.BlobBytes}
	}
	http.ServeContent(w, req, "", time.Time{}, bytes.NewReader(c.data))
}

// serveToken issues a token for basic authentication, or an anonymous token. Clients fall back to GET after a 404.
func (r *Registry) serveToken(w http.ResponseWriter, req *http.Request) {
	switch user, password, given := req.BasicAuth(); {
	case req.Method != http.MethodGet:
		http.NotFound(w, req)
	case given && password != Password:
		w.WriteHeader(http.StatusUnauthorized)
	default:
		_ = json.NewEncoder(w).Encode(map[string]string{"token": r.Token(user)}) // The client may have disconnected.
	}
}

type countingWriter struct {
	http.ResponseWriter
	count *atomic.Int64
}

// Write counts the bytes before it sends them, so that a client never sees more bytes than the count.
func (w countingWriter) Write(data []byte) (int, error) {
	w.count.Add(int64(len(data)))
	return w.ResponseWriter.Write(data)
}
