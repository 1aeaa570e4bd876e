package server

import (
	"net/http"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apiserver/pkg/authentication/authenticator"
	"k8s.io/apiserver/pkg/authentication/user"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/store"
)

// callerHeader carries a signed caller from another replica.
const callerHeader = "Muster-Caller"

// discovery lets kubectl resolve the names of the resources. They have no verbs, so that Kubernetes' controllers and backup
// tools ignore them.
var discovery = metav1.APIResourceList{
	TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "APIResourceList"}, GroupVersion: registryapi.GroupVersion.String(),
	APIResources: []metav1.APIResource{
		{Name: registryapi.Repositories.Resource, SingularName: "repository", Kind: "Repository", Namespaced: true, Verbs: []string{}},
		{Name: registryapi.AuditEvents.Resource, SingularName: "auditevent", Kind: "AuditEvent", Namespaced: true, Verbs: []string{}},
		{Name: registryapi.Caches.Resource, SingularName: "cache", Kind: "Cache", Verbs: []string{}},
		{Name: registryapi.Logins.Resource, SingularName: "login", Kind: "Login", Verbs: []string{}},
	},
}

var reasons = map[int]metav1.StatusReason{
	http.StatusBadRequest: metav1.StatusReasonBadRequest, http.StatusUnauthorized: metav1.StatusReasonUnauthorized,
	http.StatusForbidden: metav1.StatusReasonForbidden, http.StatusNotFound: metav1.StatusReasonNotFound,
	http.StatusConflict: metav1.StatusReasonConflict, http.StatusServiceUnavailable: metav1.StatusReasonServiceUnavailable,
}

type operation func(*http.Request, *access.Caller) (any, error)

// APIHandler returns the handler for the Kubernetes API server and for other replicas.
func (s *Server) APIHandler(kubernetes authenticator.Request) http.Handler {
	mux, root := http.NewServeMux(), "/apis/"+registryapi.GroupVersion.String()
	mux.Handle("/v2/", s.Handler())
	mux.HandleFunc("GET "+root, func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, http.StatusOK, discovery) })
	repositories := root + "/namespaces/{namespace}/repositories"
	for pattern, op := range map[string]operation{
		"GET " + repositories: s.listImages, "DELETE " + repositories + "/{name}": s.deleteImage, "POST " + root + "/logins": s.login,
	} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if err := s.manage(w, r, kubernetes, op); err != nil {
				refusal := s.refusalOf(r, err)
				writeJSON(w, refusal.Status, metav1.Status{
					TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: metav1.StatusFailure,
					Code: int32(refusal.Status), Reason: reasons[refusal.Status], Message: refusal.Message,
				})
			}
		})
	}
	return mux
}

func (s *Server) manage(w http.ResponseWriter, r *http.Request, kubernetes authenticator.Request, op operation) error {
	caller, err := s.Access.Verify(r.Header.Get(callerHeader), access.Forwarded)
	if err != nil {
		found, ok, _ := kubernetes.AuthenticateRequest(r)
		if !ok || found.User.GetName() == user.Anonymous {
			return store.Refuse(http.StatusUnauthorized, "UNAUTHORIZED", "%v", access.ErrUnauthenticated)
		}
		u := found.User
		caller = &access.Caller{User: user.DefaultInfo{Name: u.GetName(), UID: u.GetUID(), Groups: u.GetGroups(), Extra: u.GetExtra()}}
	}
	signed, err := s.Access.Sign(caller, access.Forwarded, time.Minute)
	if err != nil {
		return err
	}
	r.Header.Set(callerHeader, signed)
	if forwarded, err := s.Forward(w, r); forwarded || err != nil {
		return err
	}
	body, err := op(r, caller)
	if err == nil {
		writeJSON(w, http.StatusOK, body)
	}
	return err
}

func (s *Server) login(r *http.Request, caller *access.Caller) (any, error) {
	if err := s.authorize(r.Context(), caller, access.Permission{Verb: "create", Resource: registryapi.Logins}); err != nil {
		return nil, err
	}
	password, err := s.Access.Sign(caller, access.Password, s.LoginLifetime)
	return registryapi.RegistryLogin{
		Host: s.Host, User: caller.Name(), Username: "muster", Password: password, Expires: time.Now().Add(s.LoginLifetime).UTC(),
	}, err
}

// openProject returns the project in a permission, if the caller has that permission.
func (s *Server) openProject(r *http.Request, caller *access.Caller, p access.Permission) (*store.Project, error) {
	if len(validation.IsDNS1123Label(p.Namespace)) > 0 {
		return nil, store.Refuse(http.StatusBadRequest, "NAME_INVALID", "invalid namespace %.70q", p.Namespace)
	}
	if err := s.authorize(r.Context(), caller, p); err != nil {
		return nil, err
	}
	return s.project(r.Context(), p.Namespace)
}

func (s *Server) listImages(r *http.Request, caller *access.Caller) (any, error) {
	namespace := r.PathValue("namespace")
	project, err := s.openProject(r, caller, access.Permission{Verb: "list", Resource: registryapi.Repositories, Namespace: namespace})
	if err != nil {
		return nil, err
	}
	policy, warning := s.Cluster.Policy(namespace)
	list, err := project.List(r.Context(), policy, s.Cluster.Uses(namespace))
	if list.Host = s.Host; warning != nil {
		list.Warning = warning.Error()
	}
	return list, err
}

func (s *Server) deleteImage(r *http.Request, caller *access.Caller) (any, error) {
	namespace, query := r.PathValue("namespace"), r.URL.Query()
	image := registryapi.Reference{Repository: strings.ReplaceAll(r.PathValue("name"), "+", "/"), Version: query.Get("reference")}
	if _, err := registryapi.ParseReference(image.String()); err != nil {
		return nil, store.Refuse(http.StatusBadRequest, "NAME_INVALID", "%v", err)
	}
	project, err := s.openProject(r, caller, permission(registryapi.Delete, namespace, image.Repository))
	if err != nil {
		return nil, err
	}
	deletion := store.Deletion{Image: image, Cascade: true}
	if query.Get("force") != "true" {
		deletion.Pods = s.Cluster.UsesByName(namespace)
	}
	policy, _ := s.Cluster.Policy(namespace) // The error concerns only pushes.
	result, err := project.Delete(r.Context(), policy, deletion)
	status := http.StatusOK
	if err != nil {
		refusal := s.refusalOf(r, err)
		status, err = refusal.Status, refusal
	}
	s.Audit.Record(registryapi.ImageAuditEvent{
		User: caller.Name(), Action: registryapi.Delete, Project: namespace, Image: withDigest(image, result.Digest), Status: status,
	})
	return result, err
}
