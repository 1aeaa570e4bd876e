package server_test

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/notebooks-api/server"
)

// previewer has an operation that is a dry run, and an operation that is a change.
type previewer struct{}

func (previewer) Register(api huma.API) {
	for _, id := range []string{"preview", "cancel"} {
		operation := huma.Operation{OperationID: id, Method: http.MethodPost, Path: "/v1/" + id}
		huma.Register(api, operation, func(ctx context.Context, _ *struct{}) (*struct{}, error) {
			if id == "preview" {
				server.DryRun(ctx)
			}
			return nil, nil
		})
	}
}

func TestOnlyDryRunsAreMarkedInTheLogAndTheAuditTrail(t *testing.T) {
	for id, want := range map[string]string{"preview": "preview-dry-run", "cancel": "cancel"} {
		var log strings.Builder
		var audited string
		s := server.New(server.Options{
			Callers: tokenNames{}, Requests: 1, Burst: 1, Log: slog.New(slog.NewTextHandler(&log, nil)),
			Changed: func(c *server.Change) { audited = c.Operation },
		}, previewer{})
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/v1/"+id, nil)
		r.Header.Set("Authorization", "Bearer ann")
		s.Handler().ServeHTTP(httptest.NewRecorder(), r)
		if audited != want || strings.Contains(log.String(), "dryRun=true") != (id == "preview") {
			t.Errorf("%s was audited as %q and logged as %q", id, audited, log.String())
		}
	}
}
