package images

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// maxBatchBytes is large enough for 500 events whose fields have their maximum lengths.
const maxBatchBytes = 2 << 20

type recordRequest struct{ Body registryapi.ImageAuditLog }

type eventsRequest struct {
	Namespace string    `query:"namespace" maxLength:"253" doc:"A namespace, or a pull-through cache such as docker.io. Defaults to your default namespace."`
	User      string    `query:"user" maxLength:"1024" doc:"List only the events of this user."`
	Image     string    `query:"image" maxLength:"512" doc:"List only the events whose image contains this text."`
	Before    time.Time `query:"before" doc:"List only the events before this time. For the next page, use the time of the last event."`
	BeforeID  string    `query:"beforeId" format:"uuid" doc:"For the next page, the ID of the last event. The page then includes the remaining events that have the time in before."`
	Limit     int       `query:"limit" default:"100" minimum:"1" maximum:"500" doc:"The maximum number of events."`
}

func (a *API) recordEvents(ctx context.Context, r *recordRequest) (*struct{}, error) {
	if err := a.authorize(ctx, "create", ""); err != nil {
		return nil, err
	}
	if a.store == nil {
		return nil, noDatabase(http.StatusServiceUnavailable)
	}
	if err := a.store.WriteImageEvents(ctx, r.Body.Items); err != nil {
		return nil, problem.Broken("cannot store the audit events", err)
	}
	server.SkipAudit(ctx)
	return nil, nil
}

func (a *API) listEvents(ctx context.Context, r *eventsRequest) (*response[registryapi.ImageAuditLog], error) {
	project := cmp.Or(r.Namespace, auth.From(ctx).Home())
	namespace := project
	if len(validation.IsDNS1123Label(project)) > 0 { // A cache belongs to no namespace, and all tenants pull through it.
		namespace = ""
	}
	if err := a.authorize(ctx, "list", namespace); err != nil {
		return nil, err
	}
	if a.store == nil {
		return nil, noDatabase(http.StatusBadRequest)
	}
	events, err := a.store.ImageEvents(ctx, history.ImageEventFilter{
		Project: project, User: r.User, Image: r.Image, Before: r.Before, BeforeID: r.BeforeID, Limit: r.Limit,
	})
	truncated := false
	if err == nil {
		truncated, err = a.store.IsAtAuditLimit(ctx, project)
	}
	if err != nil {
		return nil, problem.Broken("cannot read the audit log", err)
	}
	return respond(&registryapi.ImageAuditLog{Items: append([]registryapi.ImageAuditEvent{}, events...), Truncated: truncated}, nil)
}

// authorize returns a problem unless the caller may perform verb on the audit events of a namespace, or of all
// namespaces if namespace is empty.
func (a *API) authorize(ctx context.Context, verb, namespace string) error {
	if allowed, err := a.access.May(ctx, verb, registryapi.AuditEvents, namespace); allowed || err != nil {
		return err
	}
	scope := "all namespaces"
	if namespace != "" {
		scope = "namespace " + namespace
	}
	return problem.New(http.StatusForbidden, fmt.Sprintf("you do not have permission to %s %s in %s", verb, registryapi.AuditEvents, scope),
		"Ask an administrator for this permission.")
}

func noDatabase(status int) error {
	return problem.New(status, "the audit log of images is unavailable because this server has no database",
		"Ask an administrator to set --database for muster-api.").WithCode(CodeNoDatabase)
}
