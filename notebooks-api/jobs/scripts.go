package jobs

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/script"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// ScriptRequest is a request to submit a script.
type ScriptRequest struct {
	SubmitParameters
	Body script.Script
}

// BuildRequest is a request for the manifest of a script.
type BuildRequest struct{ Body script.Script }

// BuildResponse holds the manifest of a script.
type BuildResponse struct{ Body *script.Built }

func (a *API) registerScripts(api huma.API) {
	submit := operation("submit-script", http.MethodPost, "/v1/scripts", "Submit a job that runs a command in an image", 403, 404, 409)
	submit.DefaultStatus = http.StatusCreated
	huma.Register(api, submit, a.submitScript)
	build := operation("build-script", http.MethodPost, "/v1/scripts:build", "Get the manifest of a script without submitting it", 409)
	huma.Register(api, build, func(ctx context.Context, r *BuildRequest) (*BuildResponse, error) {
		server.SkipAudit(ctx)
		built, err := a.buildScript(&r.Body)
		return &BuildResponse{built}, err
	})
}

func (a *API) submitScript(ctx context.Context, r *ScriptRequest) (*JobResponse, error) {
	built, err := a.buildScript(&r.Body)
	if err != nil {
		return nil, err
	}
	manifest, err := json.Marshal(built.Manifest)
	if err != nil {
		return nil, err
	}
	response, err := a.submitJob(ctx, &SubmitRequest{r.SubmitParameters, manifest})
	if err == nil {
		response.Body.Warnings = append(built.Warnings, response.Body.Warnings...)
	}
	return response, err
}

func (a *API) buildScript(s *script.Script) (*script.Built, error) {
	built, err := s.Build(a.musterImage)
	switch invalid := fault.Of(err); {
	case invalid == nil:
		return built, err
	case invalid.Code == cause.InvalidSetting:
		p := problem.New(http.StatusUnprocessableEntity, invalid.Error(), "")
		p.Wrong = []problem.FieldError{{Location: "body." + invalid.Field, Message: invalid.Problem}}
		return nil, p
	}
	return nil, problem.New(http.StatusConflict, err.Error(), "")
}
