package auth

import (
	"bytes"
	_ "embed"
	"errors"
	"html/template"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humachi"

	"muster.sh/muster/notebooks-api/problem"
)

//go:embed signin.html
var signInText string

var signInPage = template.Must(template.New("sign in").Parse(signInText))

// formTimeout is how long a sign-in request with a body may take.
const formTimeout = 30 * time.Second

// view is the data of the sign-in page.
type view struct {
	Wrong, Name, Issuer, Next string
	// These fields are set when the CLI signs in.
	Port, Challenge, State string
	// Onward is the issuer URL at which the CLI's sign-in continues.
	Onward string
}

// Register adds the browser sign-in pages to api. They require no authentication, and are not part of the OpenAPI
// description.
func (s *Sessions) Register(api huma.API) {
	for path, handle := range map[string]func(http.ResponseWriter, *http.Request) error{
		"GET /login":           s.showLogin,
		"POST /login":          s.loginWithToken,
		"GET /login/issuer":    s.startLogin,
		"GET /login/callback":  s.handleCallback,
		"GET /login/command":   s.confirmCLILogin,
		"POST /login/command":  s.approveCLILogin,
		"POST /login/token":    s.exchangeCLICode,
		"POST /login/refresh":  s.refreshCLIToken,
		"GET /logout":          s.showLogin,
		"POST /logout":         s.signOut,
		"GET " + resourcesPath: s.describe,
	} {
		method, path, _ := strings.Cut(path, " ")
		api.Adapter().Handle(&huma.Operation{Method: method, Path: path}, func(c huma.Context) {
			r, w := humachi.Unwrap(c)
			// These requests need no token, and parsing a form would buffer up to 32 MiB.
			r.Body = http.MaxBytesReader(w, r.Body, maxCLIRequest)
			if r.ContentLength != 0 {
				_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(formTimeout)) // Only test recorders have no deadlines.
			}
			err := s.crossOrigin.Check(r)
			if err != nil {
				err = problem.New(http.StatusForbidden, "cross-origin requests are not allowed", "Sign in on this page.").Because(err)
			} else {
				err = handle(w, s.Renew(w, r))
			}
			if err != nil {
				s.show(w, r, err, view{})
			}
		})
	}
}

// show renders the sign-in page, with an error message if failure is not nil.
func (s *Sessions) show(w http.ResponseWriter, r *http.Request, failure error, v view) {
	status := http.StatusOK
	if failure != nil {
		var p *problem.Problem
		if !errors.As(failure, &p) {
			p = problem.New(http.StatusInternalServerError, "internal server error", "Try again.")
		}
		status, v.Wrong = p.Status, describeFailure(p)
	}
	if v.Next = localPath(r.FormValue("next")); s.issuer != nil {
		v.Issuer = s.issuer.IssuerURL
	}
	var page bytes.Buffer
	if err := signInPage.Execute(&page, v); err != nil {
		status = http.StatusInternalServerError
	}
	head := w.Header()
	head.Set("Content-Type", "text/html; charset=utf-8")
	head.Set("Content-Security-Policy",
		"default-src 'none'; style-src 'unsafe-inline'; form-action 'self' http://127.0.0.1:*; frame-ancestors 'none'; base-uri 'none'")
	head.Set("Referrer-Policy", "same-origin")
	w.WriteHeader(status)
	_, _ = w.Write(page.Bytes()) // The client may have disconnected.
}

// describeFailure returns the message for the sign-in page. It replaces the advice that is meant for API clients.
func describeFailure(p *problem.Problem) string {
	if p.Detail == problem.Unauthorized("").Detail {
		return p.Title + ". Sign in again with a current token. If you have none, ask an administrator."
	}
	return p.Title + ". " + p.Detail
}

// localPath returns next if it is a path on this server, and "/" otherwise.
func localPath(next string) string {
	at, err := url.Parse(next)
	if err != nil || at.Scheme != "" || at.Host != "" || !strings.HasPrefix(next, "/") || strings.HasPrefix(next, "//") ||
		strings.ContainsAny(next, "\\\r\n\t") {
		return "/"
	}
	return next
}

// signedIn returns the caller that the session cookie identifies, or nil.
func (s *Sessions) signedIn(r *http.Request) *Caller {
	token := s.cookieToken(r)
	if token == "" {
		return nil
	}
	caller, err := s.Of(r.Context(), token)
	if err != nil {
		return nil
	}
	return caller
}

func (s *Sessions) showLogin(w http.ResponseWriter, r *http.Request) error {
	v := view{}
	if caller := s.signedIn(r); caller != nil {
		v.Name = caller.Name
	}
	s.show(w, r, nil, v)
	return nil
}

// loginWithToken signs in with a token that the user has pasted.
func (s *Sessions) loginWithToken(w http.ResponseWriter, r *http.Request) error {
	r.Body = http.MaxBytesReader(w, r.Body, 2*maxToken)
	return s.startSession(w, r, grant{Token: strings.TrimSpace(r.PostFormValue("token"))}, r.PostFormValue("next"))
}

// startSession validates the token, stores it in the session cookie, and redirects to next.
func (s *Sessions) startSession(w http.ResponseWriter, r *http.Request, creds grant, next string) error {
	if creds.Token == "" {
		return problem.New(http.StatusBadRequest, "the token is empty", "Paste a token.")
	}
	if _, err := s.Of(r.Context(), creds.Token); err != nil {
		return err
	}
	if err := s.saveSession(w, r, creds); err != nil {
		return err
	}
	http.Redirect(w, r, localPath(next), http.StatusSeeOther)
	return nil
}

func (s *Sessions) signOut(w http.ResponseWriter, r *http.Request) error {
	if err := s.saveSession(w, r, grant{}); err != nil {
		return err
	}
	http.Redirect(w, r, "/login", http.StatusSeeOther)
	return nil
}
