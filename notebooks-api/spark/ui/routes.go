// Package ui proxies the web UI of a Spark application: from its driver while it runs, and from the history server
// after it has ended.
//
// The pages and their scripts come from a tenant's program. To prevent them from acting as their viewer:
//
//   - They receive none of the caller's credentials, and cannot set cookies.
//   - The sandbox directive of a Content-Security-Policy gives them their own origin. Their scripts cannot
//     read this server's responses, and their requests carry no cookies.
//
// The resources that a page loads carry no cookies either. A signed-in browser is therefore redirected to a path that
// contains a pass for this one job's UI, and any origin may read the responses under that path.
package ui

import (
	"context"
	"net/http"
	"net/url"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/spark/drivers"
)

// API serves the Spark UI.
type API struct {
	drivers *drivers.Drivers
	history *history
	passes  Passes
}

// Passes issues and checks credentials in URLs. See auth.Sessions.
type Passes interface {
	Pass(r *http.Request, purpose string) (string, error)
	Holder(ctx context.Context, pass, purpose string) (*auth.Caller, error)
}

// New returns an API that proxies the UIs of drivers and, if historyServer is not empty, of the history server.
func New(d *drivers.Drivers, historyServer string, passes Passes) (*API, error) {
	history, err := newHistory(historyServer)
	return &API{d, history, passes}, err
}

const (
	path     = "/v1/jobs/{id}/ui"
	passPath = "/ui/{pass}/{id}" //nolint:gosec // It is a path.
)

// Register adds the Spark UI routes to api.
func (a *API) Register(api huma.API) {
	show := server.Stream(huma.Operation{
		OperationID: "show-ui", Method: http.MethodGet, Path: path, Tags: []string{"jobs"}, Summary: "Show the Spark UI of a job",
		Description: "The pages of the UI are below this path, such as /ui/jobs/. Spark's REST API is at /ui/api/v1/applications. They are " +
			"served by the driver while the job runs, and by the history server afterward.",
		Errors: problem.Statuses(403, 404, 409),
	}, "text/html")
	show.Responses["307"] = &huma.Response{Description: "The page is at another path"}
	show.SkipValidateParams = true // The query parameters belong to Spark.
	huma.Register(api, show, a.show)
	show.Path, show.OperationID, show.Hidden = path+"/*", "show-ui-page", true
	huma.Register(api, show, a.show)
	show.Path, show.OperationID = passPath+"/*", "show-ui-by-pass"
	huma.Register(api, show, a.showByPass)
	show.Method, show.OperationID = http.MethodOptions, "share-ui-by-pass"
	huma.Register(api, show, preflight)
}

// ShowRequest is a request for a page of a job's UI.
type ShowRequest struct {
	ID      string `path:"id" doc:"The ID of the job."`
	request *http.Request
}

// Resolve saves the HTTP request, whose path and query are forwarded.
func (r *ShowRequest) Resolve(c huma.Context) []error {
	_, r.request = server.WithIdleTimeouts(c)
	return nil
}

func (a *API) show(ctx context.Context, r *ShowRequest) (*huma.StreamResponse, error) {
	page, err := pagePath(r.request.URL, path)
	if err != nil {
		return nil, err
	}
	pass, err := a.passes.Pass(r.request, r.ID)
	switch {
	case err != nil:
		return nil, err
	case pass != "":
		target := "/ui/" + pass + "/" + url.PathEscape(r.ID) + page // Keeps the original escaping.
		if query := r.request.URL.RawQuery; query != "" {
			target += "?" + query
		}
		return redirect(target), nil
	}
	return a.serve(ctx, r, strings.Replace(path, "{id}", url.PathEscape(r.ID), 1), page)
}

// PassRequest is a ShowRequest that is authenticated by a pass.
type PassRequest struct {
	ShowRequest
	Pass string `path:"pass"`
}

func (a *API) showByPass(ctx context.Context, r *PassRequest) (*huma.StreamResponse, error) {
	page, err := pagePath(r.request.URL, passPath)
	if err != nil {
		return nil, err
	}
	caller, err := a.passes.Holder(ctx, r.Pass, r.ID)
	if err != nil {
		return nil, err
	}
	if ctx, err = server.Admit(ctx, caller.Quota()); err != nil {
		return nil, err
	}
	resp, err := a.serve(auth.With(ctx, caller), &r.ShowRequest, "/ui/"+r.Pass+"/"+url.PathEscape(r.ID), page)
	if err != nil {
		return nil, err
	}
	return &huma.StreamResponse{Body: func(c huma.Context) {
		c.SetHeader("Access-Control-Allow-Origin", "*") // The page's scripts have an opaque origin. The pass authorizes the request.
		c.SetHeader("Referrer-Policy", "no-referrer")
		resp.Body(c)
	}}, nil
}

// preflight handles the CORS preflight requests of a page's scripts.
func preflight(context.Context, *struct{}) (*huma.StreamResponse, error) {
	return &huma.StreamResponse{Body: func(c huma.Context) {
		c.SetHeader("Access-Control-Allow-Origin", "*")
		c.SetHeader("Access-Control-Allow-Headers", "*")
		c.SetStatus(http.StatusNoContent)
	}}, nil
}

// serve serves a page to the caller in ctx, with links below base.
func (a *API) serve(ctx context.Context, r *ShowRequest, base, page string) (*huma.StreamResponse, error) {
	job, err := a.drivers.OpenRun(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	if err := a.drivers.MaySee(ctx, job); err != nil {
		return nil, err
	}
	if job.Ended {
		return a.history.show(ctx, job, base, page, r.request)
	}
	host, err := a.drivers.Find(ctx, job)
	if err != nil {
		return nil, err
	}
	if page == "/" {
		return redirect(base + "/jobs/"), nil
	}
	return relay(ctx, a.drivers.Transport, &url.URL{Scheme: "http", Host: host}, base, page, r.request)
}

func redirect(to string) *huma.StreamResponse {
	return &huma.StreamResponse{Body: func(c huma.Context) {
		c.SetHeader("Location", to)
		c.SetStatus(http.StatusTemporaryRedirect)
	}}
}
