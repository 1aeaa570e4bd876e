package artifacts

import (
	"cmp"
	"context"
	"crypto/hmac"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"gocloud.dev/gcerrors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

const (
	path      = "/v1/artifacts"
	pathOne   = path + "/{name}"
	fetchPath = "/artifacts" // Nobody has to say there who he is.
)

// API serves files.
type API struct {
	store  *Store
	access *auth.Access
}

// New returns an API of the files in a store.
func New(store *Store, access *auth.Access) *API { return &API{store, access} }

// Artifact is a file that is kept, as the API tells of it.
type Artifact struct {
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	Size      int64     `json:"size" doc:"In bytes."`
	SHA256    string    `json:"sha256"`
	Created   time.Time `json:"created" doc:"When it was uploaded last."`
	Expires   time.Time `json:"expires" doc:"When it is deleted, unless it is uploaded again."`
	URL       string    `json:"url" doc:"Where jobs read it, without a token: whoever knows the URL can read the file. The same file has always the same."`
}

var operation = server.Tagged("artifacts")

// Register has the API serve files.
func (a *API) Register(api huma.API) {
	upload := server.Lasting(operation("upload-artifact", http.MethodPut, pathOne, "Upload a file for jobs", 400, 403, 413, 501, 507))
	upload.Description = "The body is the file as it is, such as curl -T sends it. A job names it by the url of the answer, for instance as mainApplicationFile."
	upload.DefaultStatus = http.StatusCreated
	upload.RequestBody = &huma.RequestBody{Content: map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}}
	huma.Register(api, upload, a.upload)
	huma.Register(api, operation("list-artifacts", http.MethodGet, path, "List the files of a namespace, the newest first", 403, 501), a.list)
	remove := operation("delete-artifact", http.MethodDelete, pathOne, "Delete a file. Jobs that have not read it yet will fail", 403, 404, 501)
	remove.DefaultStatus = http.StatusNoContent
	huma.Register(api, remove, a.remove)
	fetch := server.Stream(operation("fetch-artifact", http.MethodGet, fetchPath+"/{namespace}/{sha256}/{signature}/{encoded}/{name}", "Read a file at the URL that its upload was answered with", 404, 501), contentType)
	fetch.Security = []map[string][]string{}
	huma.Register(api, fetch, a.fetch)
}

// In names a namespace.
type In struct {
	Namespace string `query:"namespace" maxLength:"63" pattern:"^[a-z0-9-]*$" doc:"Without it, it is that of the service account who asks, or default."`
}

// may returns the namespace, if the caller may do there with ConfigMaps what he wants to do with files:
// both are what pods read.
func (a *API) may(ctx context.Context, verb string, in In) (string, error) {
	if a.store.bucket == nil {
		return "", problem.New(http.StatusNotImplemented, "this server keeps no files", "Have an administrator set api.artifacts.volume or api.artifacts.bucket of Muster's chart.")
	}
	caller := auth.From(ctx)
	namespace := cmp.Or(in.Namespace, caller.Home())
	allowed, err := a.access.May(ctx, verb, schema.GroupResource{Resource: "configmaps"}, namespace)
	if err == nil && !allowed {
		err = problem.New(http.StatusForbidden, fmt.Sprintf("%s may not %s files in namespace %s", caller.Name, verb, namespace),
			"Name another by ?namespace=, or ask an administrator of the namespace for the right to "+verb+" ConfigMaps, which counts for files, too.")
	}
	return namespace, err
}

// UploadRequest is a file with its name.
type UploadRequest struct {
	In
	Name   string `path:"name" doc:"The name of the file."`
	SHA256 string `query:"sha256" pattern:"^[0-9a-fA-F]{64}$" doc:"The digest that the file must have, in hexadecimal digits."`
	sent   *http.Request
}

// Resolve leaves the body to be read as it comes.
func (r *UploadRequest) Resolve(c huma.Context) []error {
	_, r.sent = server.Unhurried(c)
	return nil
}

// Told is a file as an answer.
type Told struct{ Body Artifact }

func (a *API) upload(ctx context.Context, r *UploadRequest) (*Told, error) {
	namespace, err := a.may(ctx, "create", r.In)
	if err != nil {
		return nil, err
	}
	if err := checkName(r.Name); err != nil {
		return nil, err
	}
	secret, err := a.store.secret(ctx)
	if err != nil {
		return nil, err
	}
	server.Note(ctx, "artifact", namespace+"/"+r.Name)
	f, err := a.store.put(ctx, &upload{namespace, r.Name, r.SHA256, r.sent.ContentLength, r.sent.Body})
	if err != nil {
		return nil, err
	}
	return &Told{a.view(secret, f)}, nil
}

func (a *API) view(secret []byte, f *file) Artifact {
	return Artifact{
		Namespace: f.namespace, Name: f.name, Size: f.size, SHA256: f.sha256,
		Created: f.stored.UTC(), Expires: f.stored.Add(a.store.Life).UTC(), URL: a.store.addressOf(secret, f),
	}
}

// List is all files of a namespace.
type List struct {
	Body struct {
		Items []Artifact `json:"items"`
	} `nameHint:"ArtifactList"`
}

func (a *API) list(ctx context.Context, r *In) (*List, error) {
	namespace, err := a.may(ctx, "list", *r)
	if err != nil {
		return nil, err
	}
	kept, err := a.store.ofNamespace(ctx, namespace, "")
	if err != nil {
		return nil, err
	}
	secret, err := a.store.secret(ctx)
	list := &List{}
	list.Body.Items = make([]Artifact, len(kept))
	for i := range kept {
		list.Body.Items[i] = a.view(secret, &kept[i])
	}
	return list, err
}

// RemoveRequest names a file.
type RemoveRequest struct {
	In
	Name   string `path:"name" doc:"The name of the file."`
	SHA256 string `query:"sha256" pattern:"^[0-9a-fA-F]{64}$" doc:"Delete only the file with this digest, of several that were uploaded under the name."`
}

func (a *API) remove(ctx context.Context, r *RemoveRequest) (*struct{}, error) {
	namespace, err := a.may(ctx, "delete", r.In)
	if err != nil {
		return nil, err
	}
	server.Note(ctx, "artifact", namespace+"/"+r.Name)
	var kept []file
	if checkName(r.Name) == nil { // Other names could be paths.
		if kept, err = a.store.ofNamespace(ctx, namespace, r.Name); err != nil {
			return nil, err
		}
		defer a.store.removeIfEmpty(files + namespace + "/" + r.Name)
	}
	found := false
	for i := range kept {
		if f := &kept[i]; f.name == r.Name && (r.SHA256 == "" || strings.EqualFold(f.sha256, r.SHA256)) {
			found = true
			if err := a.store.remove(ctx, f.key()); err != nil {
				return nil, away(err)
			}
		}
	}
	if !found {
		return nil, problem.New(http.StatusNotFound, fmt.Sprintf("namespace %s has no such file", namespace), "GET "+path+" lists those that there are.")
	}
	return nil, nil
}

// FetchRequest is an address that a file has.
type FetchRequest struct {
	Namespace string `path:"namespace"`
	SHA256    string `path:"sha256"`
	Signature string `path:"signature"`
	Encoded   string `path:"encoded" doc:"The file's name, in base64url."`
	Name      string `path:"name" doc:"What the file is called where it is read."`
}

func (a *API) fetch(ctx context.Context, r *FetchRequest) (*huma.StreamResponse, error) {
	none := problem.New(http.StatusNotFound, "there is no such file, or no more", "Upload it again under the same name: it then has this URL again, and jobs that wait can read it.")
	name, err := base64.RawURLEncoding.DecodeString(r.Encoded)
	f := &file{namespace: r.Namespace, name: string(name), sha256: r.SHA256}
	if a.store.bucket == nil || err != nil || checkName(f.name) != nil {
		return nil, none
	}
	secret, err := a.store.secret(ctx)
	if err != nil {
		return nil, err
	}
	if !hmac.Equal([]byte(sign(secret, f)), []byte(r.Signature)) {
		return nil, none
	}
	// Downloads have their own limits, so that a leaked URL cannot block the namespace's other requests.
	if _, err := server.Admit(ctx, "system:downloads:"+f.namespace); err != nil {
		return nil, err
	}
	content, err := a.store.bucket.NewReader(ctx, f.key(), nil)
	switch {
	case gcerrors.Code(err) == gcerrors.NotFound:
		return nil, none
	case err != nil:
		return nil, away(err)
	case a.store.isOver(content.ModTime()):
		_ = content.Close() // Nothing was written.
		return nil, none
	}
	return &huma.StreamResponse{Body: func(c huma.Context) {
		defer func() { _ = content.Close() }()
		w, request := server.Unhurried(c)
		w.Header().Set("Content-Type", contentType)
		w.Header().Set("Content-Disposition", "attachment") // A page of somebody's would have this server's origin.
		http.ServeContent(w, request, "", content.ModTime(), content)
	}}, nil
}
