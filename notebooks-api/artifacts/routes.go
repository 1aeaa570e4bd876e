package artifacts

import (
	"cmp"
	"context"
	"crypto/hmac"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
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
	fetchPath = "/artifacts" // Requires no authentication.
)

// API serves the artifact endpoints.
type API struct {
	store  *Store
	access *auth.Access
}

// New returns an API that serves the files in store.
func New(store *Store, access *auth.Access) *API { return &API{store, access} }

// Artifact is an uploaded file, as returned by the API.
type Artifact struct {
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	Size      int64     `json:"size" doc:"The size of the file in bytes."`
	SHA256    string    `json:"sha256"`
	Created   time.Time `json:"created" doc:"The time of the most recent upload."`
	Expires   time.Time `json:"expires" doc:"The time after which the file is deleted, unless it is uploaded again or is in use."`
	UsedBy    []string  `json:"usedBy,omitempty" doc:"Up to 20 of the schedules and unfinished jobs that refer to the file. Set only in lists."`
	URL       string    `json:"url" doc:"The URL from which jobs download the file. It requires no token, so anyone who knows the URL can read the file. The same file always has the same URL."`
}

var operation = server.Tagged("artifacts")

// Register adds the artifact routes to api.
func (a *API) Register(api huma.API) {
	upload := server.LongRunning(operation("upload-artifact", http.MethodPut, pathOne, "Upload a file for jobs", 400, 403, 413, 501, 507))
	upload.Description = "Send the raw file as the request body, for example with curl -T. Use the url from the response to refer to the " +
		"file in a job, for example as mainApplicationFile."
	upload.DefaultStatus = http.StatusCreated
	upload.RequestBody = &huma.RequestBody{Content: map[string]*huma.MediaType{contentType: {Schema: &huma.Schema{Type: huma.TypeString,
		Format: "binary"}}}}
	huma.Register(api, upload, a.upload)
	huma.Register(api, operation("list-artifacts", http.MethodGet, path, "List the files of a namespace, newest first", 403, 501), a.list)
	remove := operation("delete-artifact", http.MethodDelete, pathOne, "Delete a file that no schedule or unfinished job uses",
		403, 404, 409, 501)
	remove.DefaultStatus = http.StatusNoContent
	huma.Register(api, remove, a.remove)
	fetch := server.Stream(operation("fetch-artifact", http.MethodGet, fetchPath+"/{namespace}/{sha256}/{signature}/{encoded}/{name}",
		"Download a file from the URL that its upload returned", 404, 501), contentType)
	fetch.Security = []map[string][]string{}
	huma.Register(api, fetch, a.fetch)
}

// In holds the namespace parameter of a request.
type In struct {
	Namespace string `query:"namespace" maxLength:"63" pattern:"^[a-z0-9-]*$" doc:"The namespace. Defaults to your default namespace."`
}

// authorize returns the request's namespace if the caller may perform verb on ConfigMaps there. Files use the
// permissions of ConfigMaps because pods read both.
func (a *API) authorize(ctx context.Context, verb string, in In) (string, error) {
	if a.store.bucket == nil {
		return "", problem.New(http.StatusNotImplemented, "artifact storage is not configured on this server",
			"Ask an administrator to set api.artifacts.volume or api.artifacts.bucket in Muster's chart.")
	}
	caller := auth.From(ctx)
	namespace := cmp.Or(in.Namespace, caller.Home())
	allowed, err := a.access.May(ctx, verb, schema.GroupResource{Resource: "configmaps"}, namespace)
	if err == nil && !allowed {
		err = problem.New(http.StatusForbidden, fmt.Sprintf("%s may not %s files in namespace %s", caller.Name, verb, namespace),
			"Select another namespace, or ask an administrator of the namespace for permission to "+verb+
				" ConfigMaps, which also applies to files.")
	}
	return namespace, err
}

// UploadRequest is a request to upload a file.
type UploadRequest struct {
	In
	Name    string `path:"name" doc:"The name of the file."`
	SHA256  string `query:"sha256" pattern:"^[0-9a-fA-F]{64}$" doc:"The expected SHA-256 digest of the file, in hexadecimal."`
	request *http.Request
}

// Resolve saves the HTTP request so that the handler can stream its body.
func (r *UploadRequest) Resolve(c huma.Context) []error {
	_, r.request = server.WithIdleTimeouts(c)
	return nil
}

// ArtifactResponse is a response that contains one artifact.
type ArtifactResponse struct{ Body Artifact }

func (a *API) upload(ctx context.Context, r *UploadRequest) (*ArtifactResponse, error) {
	namespace, err := a.authorize(ctx, "create", r.In)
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
	f, err := a.store.put(ctx, &upload{namespace, r.Name, r.SHA256, r.request.ContentLength, r.request.Body})
	if err != nil {
		return nil, err
	}
	return &ArtifactResponse{a.view(secret, f)}, nil
}

func (a *API) view(secret []byte, f *file) Artifact {
	return Artifact{
		Namespace: f.namespace, Name: f.name, Size: f.size, SHA256: f.sha256,
		Created: f.stored.UTC(), Expires: f.stored.Add(a.store.Life).UTC(), URL: a.store.downloadURL(secret, f),
	}
}

// List is a response that contains all files of a namespace.
type List struct {
	Body struct {
		Items   []Artifact `json:"items"`
		MaxSize int64      `json:"maxSize" doc:"The maximum size of an uploaded file in bytes."`
	} `nameHint:"ArtifactList"`
}

// ListRequest is a request for the files of a namespace.
type ListRequest struct {
	In
	OmitUses bool `query:"omitUses" doc:"Omit usedBy, for which the server reads every job of the namespace."`
}

func (a *API) list(ctx context.Context, r *ListRequest) (*List, error) {
	namespace, err := a.authorize(ctx, "list", r.In)
	if err != nil {
		return nil, err
	}
	stored, err := a.store.listNamespace(ctx, namespace, "")
	if err != nil {
		return nil, err
	}
	secret, err := a.store.secret(ctx)
	if err != nil {
		return nil, err
	}
	var uses map[string][]use
	if len(stored) > 0 && !r.OmitUses {
		uses, _ = a.store.findUses(ctx, namespace) // The list is also useful without the uses.
	}
	list := &List{}
	list.Body.Items, list.Body.MaxSize = make([]Artifact, len(stored)), a.store.MaxSize
	for i := range stored {
		list.Body.Items[i] = a.view(secret, &stored[i])
		list.Body.Items[i].UsedBy = a.describeUses(ctx, namespace, uses[stored[i].key()])
	}
	return list, nil
}

// describeUses returns the kinds and names of the first uses. It omits the names that the caller may not list.
func (a *API) describeUses(ctx context.Context, namespace string, uses []use) []string {
	const maxUses = 20
	var described []string
	for _, u := range uses[:min(len(uses), maxUses)] {
		text := "a " + u.kind.API + " that you may not list"
		if allowed, _ := a.access.May(ctx, "list", u.kind.Resource().GroupResource(), namespace); allowed {
			text = u.kind.API + " " + u.name
		}
		described = append(described, text)
	}
	return described
}

// RemoveRequest is a request to delete a file.
type RemoveRequest struct {
	In
	Name   string `path:"name" doc:"The name of the file."`
	SHA256 string `query:"sha256" pattern:"^[0-9a-fA-F]{64}$" doc:"If several files were uploaded under this name, delete only the file with this digest."`
	Force  bool   `query:"force" doc:"Delete the file even if it is in use. Jobs that have not downloaded the file yet will fail."`
}

func (a *API) remove(ctx context.Context, r *RemoveRequest) (*struct{}, error) {
	namespace, err := a.authorize(ctx, "delete", r.In)
	if err != nil {
		return nil, err
	}
	server.Note(ctx, "artifact", namespace+"/"+r.Name)
	var stored []file
	if checkName(r.Name) == nil { // Other names could be paths.
		if stored, err = a.store.listNamespace(ctx, namespace, r.Name); err != nil {
			return nil, err
		}
		defer a.store.removeIfEmpty(files + namespace + "/" + r.Name)
	}
	stored = slices.DeleteFunc(stored, func(f file) bool { return r.SHA256 != "" && !strings.EqualFold(f.sha256, r.SHA256) })
	if len(stored) == 0 {
		return nil, problem.New(http.StatusNotFound, fmt.Sprintf("file not found in namespace %s", namespace), "GET "+path+" lists the files.")
	}
	if !r.Force {
		if err := a.checkUnused(ctx, namespace, stored); err != nil {
			return nil, err
		}
	}
	for i := range stored {
		if err := a.store.remove(ctx, stored[i].key()); err != nil {
			return nil, storeError(err)
		}
	}
	return nil, nil
}

// checkUnused returns a problem that names the uses of a file's versions, if there are any.
func (a *API) checkUnused(ctx context.Context, namespace string, versions []file) error {
	all, err := a.store.findUses(ctx, namespace)
	if err != nil {
		return problem.Later(http.StatusServiceUnavailable, time.Second, "cannot determine whether the file is in use",
			"Try again, or add ?force=true to delete the file anyway.").Because(err)
	}
	var uses []use
	for i := range versions {
		uses = append(uses, all[versions[i].key()]...)
	}
	if len(uses) == 0 {
		return nil
	}
	return problem.New(http.StatusConflict,
		fmt.Sprintf("%s is used by %s", versions[0].name, strings.Join(a.describeUses(ctx, namespace, uses), ", ")),
		"Change or delete these workloads first, select an unused version with ?sha256=, or add ?force=true to delete the file anyway.")
}

// FetchRequest holds the parts of a download URL.
type FetchRequest struct {
	Namespace string `path:"namespace"`
	SHA256    string `path:"sha256"`
	Signature string `path:"signature"`
	Encoded   string `path:"encoded" doc:"The file's name, in base64url."`
	Name      string `path:"name" doc:"The name under which the client saves the file."`
}

func (a *API) fetch(ctx context.Context, r *FetchRequest) (*huma.StreamResponse, error) {
	notFound := problem.New(http.StatusNotFound, "the file does not exist or has expired",
		"Upload it again under the same name. It then has the same URL, and waiting jobs can download it.")
	name, err := base64.RawURLEncoding.DecodeString(r.Encoded)
	f := &file{namespace: r.Namespace, name: string(name), sha256: r.SHA256}
	if a.store.bucket == nil || err != nil || checkName(f.name) != nil {
		return nil, notFound
	}
	secret, err := a.store.secret(ctx)
	if err != nil {
		return nil, err
	}
	if !hmac.Equal([]byte(sign(secret, f)), []byte(r.Signature)) {
		return nil, notFound
	}
	// Downloads have their own limits, so that a leaked URL cannot block the namespace's other requests.
	if _, err := server.Admit(ctx, "system:downloads:"+f.namespace); err != nil {
		return nil, err
	}
	content, err := a.store.bucket.NewReader(ctx, f.key(), nil)
	switch {
	case gcerrors.Code(err) == gcerrors.NotFound:
		return nil, notFound
	case err != nil:
		return nil, storeError(err)
	}
	return &huma.StreamResponse{Body: func(c huma.Context) {
		defer func() { _ = content.Close() }()
		w, request := server.WithIdleTimeouts(c)
		w.Header().Set("Content-Type", contentType)
		w.Header().Set("Content-Disposition", "attachment") // An uploaded HTML page would otherwise run with this server's origin.
		http.ServeContent(w, request, "", content.ModTime(), content)
	}}, nil
}
