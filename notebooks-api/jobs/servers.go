package jobs

import (
	"cmp"
	"context"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/manifest"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// ManifestRequest is the manifest of a workload that is not a job.
type ManifestRequest struct {
	Namespace string `query:"namespace" doc:"The namespace, if the manifest does not specify one. Defaults to your default namespace."`
	DryRun    string `query:"dryRun" enum:"All" doc:"Validate the manifest without creating anything."`
	RawBody   []byte
}

// SubmittedManifest identifies the object that a manifest has created.
type SubmittedManifest struct {
	Namespace string   `json:"namespace"`
	Name      string   `json:"name"`
	Warnings  []string `json:"warnings,omitempty" doc:"Values that were corrected, and fields that have no effect."`
}

type manifestResponse struct {
	Status int
	Body   SubmittedManifest
}

// registerServers adds a route that accepts a manifest for each workload kind that is not served under /v1/jobs.
func (a *API) registerServers(api huma.API) {
	for _, kind := range jobview.All {
		if kind.Class != jobview.ServerClass {
			continue
		}
		op := server.Tagged(kind.Name+"s")("submit-"+kind.Name, http.MethodPost, kind.SubmitPath(),
			"Create a "+kind.API+" from its manifest", 400, 403, 404, 409, 413)
		op.DefaultStatus, op.MaxBodyBytes, op.BodyReadTimeout = http.StatusCreated, maxManifest, server.BodyTimeout
		huma.Register(api, op, func(ctx context.Context, r *ManifestRequest) (*manifestResponse, error) {
			return a.submitServer(ctx, kind, r)
		})
		described := api.OpenAPI().Paths[op.Path].Post
		described.Responses["200"] = &huma.Response{Description: "The result of a dry run. Nothing was created.",
			Content: described.Responses["201"].Content}
		object := &huma.MediaType{Schema: &huma.Schema{Type: huma.TypeObject, AdditionalProperties: true,
			Required: []string{"apiVersion", "kind"},
			Properties: map[string]*huma.Schema{
				"apiVersion": {Type: huma.TypeString, Enum: []any{kind.Version.String()}}, "kind": {Type: huma.TypeString, Enum: []any{kind.API}},
			}}}
		described.RequestBody.Content = map[string]*huma.MediaType{"application/json": object, "application/yaml": object}
	}
}

func (a *API) submitServer(ctx context.Context, kind *jobview.Kind, r *ManifestRequest) (*manifestResponse, error) {
	if r.DryRun != "" {
		server.DryRun(ctx)
	}
	if err := a.screen(ctx, &SubmitRequest{RawBody: r.RawBody}); err != nil {
		return nil, err
	}
	o, err := parseManifest(r.RawBody)
	if err != nil {
		return nil, err
	}
	if o.GroupVersionKind() != kind.Version.WithKind(kind.API) {
		return nil, problem.New(http.StatusBadRequest,
			fmt.Sprintf("the manifest has kind %.64q and apiVersion %.64q", o.GetKind(), o.GetAPIVersion()),
			fmt.Sprintf("This route takes kind %s with apiVersion %s.", kind.API, kind.Version))
	}
	s, caller := &submission{kind: kind, object: manifest.StripServerFields(o), dryRun: r.DryRun != ""}, auth.From(ctx)
	if s.warnings, err = a.checker.Check(kind, o); err != nil {
		return nil, problem.New(http.StatusBadRequest, err.Error(), "Correct the manifest. A field may be misspelled or at the wrong level.")
	}
	if err := checkNamespace(o, r.Namespace); err != nil {
		return nil, err
	}
	o.SetNamespace(cmp.Or(o.GetNamespace(), r.Namespace, caller.Home()))
	s.annotate(caller.Name)
	s.name(caller.Name)
	server.Note(ctx, "submitted", logName(kind, o.GetNamespace(), o.GetName()))
	if _, _, err := a.submit(ctx, s, caller.Name); err != nil {
		return nil, err
	}
	response := &manifestResponse{http.StatusCreated, SubmittedManifest{o.GetNamespace(), o.GetName(), s.warnings}}
	if s.dryRun {
		response.Status = http.StatusOK
	}
	return response, nil
}
