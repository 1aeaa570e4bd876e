package notebooks

import (
	"bytes"
	_ "embed"
	"errors"
	"html/template"
	"net/http"
	"net/url"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

//go:embed landing.html
var landingText string

var landingPage = template.Must(template.New("notebook").Parse(landingText))

// landing is the data of the landing page, which is shown instead of a Notebook that cannot be opened yet.
type landing struct {
	Name, Namespace, Phase, Message, Since string
	// Stopped shows a start button, and Soon makes the page reload itself.
	Stopped, Soon bool
	// Nowhere is true if no origin is available for the Notebook's UI.
	Nowhere bool
}

// serveLanding redirects a signed-in user to their Notebook. If it is not running, the page shows why, and can start
// it.
func (a *API) serveLanding(w http.ResponseWriter, r *http.Request, namespace, name string) error {
	caller, err := a.sessions.Caller(r)
	var p *problem.Problem
	if errors.As(err, &p) && p.Status == http.StatusUnauthorized && r.Method == http.MethodGet {
		http.Redirect(w, r, "/login?"+url.Values{"next": {r.URL.RequestURI()}}.Encode(), http.StatusFound)
		return nil
	}
	if err != nil {
		return err
	}
	ctx, err := server.Admit(auth.With(r.Context(), caller), caller.Quota())
	if err != nil {
		return err
	}
	nb, err := a.find(ctx, notebookID(namespace, name))
	if err != nil {
		return err
	}
	if r.Method == http.MethodPost { // Sessions accepts the cookie only for same-origin requests.
		server.Note(ctx, "notebook", notebookID(namespace, name))
		if _, err := a.setStopped(ctx, nb, false); err != nil {
			return err
		}
		http.Redirect(w, r, notebookpod.Path(namespace, name), http.StatusSeeOther)
		return nil
	}
	origin := a.origins.originFor(r, namespace, name)
	if checkRunning(nb) == nil && !nb.Spec.Stopped && origin != "" {
		pass, err := a.sessions.Pass(r, purpose(namespace, name))
		if err != nil {
			return err
		}
		query := r.URL.Query()
		query.Set(passParameter, pass)
		//nolint:gosec // The origin comes from the configuration.
		http.Redirect(w, r, origin+r.URL.EscapedPath()+"?"+query.Encode(), http.StatusFound)
		return nil
	}
	return renderLanding(w, newLanding(nb, origin == ""))
}

func newLanding(nb *v1alpha1.Notebook, nowhere bool) landing {
	s := &nb.Status
	data := landing{Name: nb.Name, Namespace: nb.Namespace, Phase: string(s.Phase), Message: s.Message, Stopped: nb.Spec.Stopped}
	data.Nowhere = nowhere && s.Phase == v1alpha1.NotebookRunning && !data.Stopped
	data.Soon = !data.Stopped && !data.Nowhere
	if s.EstimatedStart != nil {
		data.Since = "It will start by " + s.EstimatedStart.UTC().Format(time.RFC1123) + " at the latest."
	}
	return data
}

func renderLanding(w http.ResponseWriter, data landing) error {
	var page bytes.Buffer
	if err := landingPage.Execute(&page, data); err != nil {
		return err
	}
	head := w.Header()
	head.Set("Content-Type", "text/html; charset=utf-8")
	head.Set("Content-Security-Policy",
		"default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'; base-uri 'none'")
	_, _ = w.Write(page.Bytes()) // The client may have disconnected.
	return nil
}
