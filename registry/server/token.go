package server

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"k8s.io/apiserver/pkg/authentication/user"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/store"
)

// issueToken exchanges a password for a bearer token. Permissions are checked for each request and not here, so that a
// revocation takes effect quickly, and a denial can name the missing permission.
func (s *Server) issueToken(w http.ResponseWriter, r *http.Request) error {
	scopes := parseScopes(r.URL.Query()["scope"])
	username, password, _ := r.BasicAuth()
	caller, err := s.Access.Authenticate(r.Context(), username, password)
	if errors.Is(err, access.ErrUnauthenticated) || errors.Is(err, access.ErrExpired) {
		s.recordFailedLogin(scopes)
		return store.Refuse(http.StatusUnauthorized, "UNAUTHORIZED",
			"%v: run muster registry login, or use a new robot token for the audience %s; a pod needs the image pull secret %s",
			err, s.Host, registryapi.PullSecret)
	} else if err != nil {
		return err
	}
	caller.Scopes = scopes
	token, err := s.Access.Sign(caller, access.Bearer, s.TokenLifetime)
	if err == nil {
		w.Header().Set("Cache-Control", "no-store")
		writeJSON(w, http.StatusOK, map[string]any{"token": token, "access_token": token, "expires_in": int(s.TokenLifetime.Seconds())})
	}
	return err
}

// parseScopes converts scopes such as repository:team/app:pull,push to the form of access.Caller.
func parseScopes(requested []string) (scopes []string) {
	for scope := range strings.FieldsSeq(strings.Join(requested, " ")) {
		parts := strings.Split(scope, ":")
		if len(parts) != 3 || parts[0] != "repository" {
			continue
		}
		for _, action := range []string{registryapi.Delete, registryapi.Push, registryapi.Pull} {
			if parts[2] == "*" || slices.Contains(strings.Split(parts[2], ","), action) {
				scopes = append(scopes, parts[1]+":"+action)
			}
		}
	}
	return scopes
}

func (s *Server) recordFailedLogin(scopes []string) {
	if len(scopes) == 0 {
		return
	}
	name, action, _ := strings.Cut(scopes[0], ":")
	if project, repository, err := s.parseName(name); err == nil && s.failedLogins.Allow() {
		s.Audit.Record(registryapi.ImageAuditEvent{
			User: user.Anonymous, Action: action, Project: project, Image: repository, Status: http.StatusUnauthorized,
		})
	}
}

// authenticate returns the caller of a request, or a challenge. If name is not empty, the token must cover the action.
func (s *Server) authenticate(w http.ResponseWriter, r *http.Request, name, action string) (*access.Caller, error) {
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	caller, err := s.Access.Verify(token, access.Bearer)
	// Some clients request the scope push for a deletion.
	if err == nil && (name == "" || slices.Contains(caller.Scopes, name+":"+action) || isPushing(caller, name)) {
		return caller, nil
	}
	scheme := "https"
	if s.PlainHTTP {
		scheme = "http"
	}
	challenge := fmt.Sprintf("Bearer realm=%q,service=%q", scheme+"://"+r.Host+"/token", s.Host)
	if action == registryapi.Push {
		action = "pull,push"
	}
	if name != "" {
		challenge += fmt.Sprintf(",scope=%q", "repository:"+name+":"+action)
	}
	if err == nil {
		challenge += `,error="insufficient_scope"`
	} else if token != "" {
		challenge += `,error="invalid_token"`
	}
	w.Header().Set("WWW-Authenticate", challenge)
	return nil, store.Refuse(http.StatusUnauthorized, "UNAUTHORIZED", "authentication required")
}

// isPushing reports whether the caller has requested its token for a push to a repository.
func isPushing(caller *access.Caller, name string) bool {
	return slices.Contains(caller.Scopes, name+":"+registryapi.Push)
}
