// Package alerts serves AlertRules under /v1/alerts. The operations are in the package alertspec, which the CLI also
// uses. Every request to the cluster has the caller's permissions.
package alerts

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/metrics/alertspec"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

const path = "/v1/alerts"

// API serves AlertRules.
type API struct{ rules alertspec.Client }

// New returns an API. The configuration and the HTTP client must act as the caller; see [auth.Client].
func New(config *rest.Config, asCaller *http.Client) (*API, error) {
	// The mapper replaces API discovery, because discovery requests carry no caller whose credentials could be used.
	scheme, mapper := runtime.NewScheme(), meta.NewDefaultRESTMapper(nil)
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		return nil, err
	}
	mapper.Add(v1alpha1.GroupVersion.WithKind("AlertRule"), meta.RESTScopeNamespace)
	for _, kind := range jobview.All {
		mapper.Add(kind.Version.WithKind(kind.API), meta.RESTScopeNamespace)
	}
	config = rest.CopyConfig(config)
	config.WarningHandler, config.ContentType = rest.NoWarnings{}, runtime.ContentTypeJSON
	objects, err := client.New(config, client.Options{HTTPClient: asCaller, Scheme: scheme, Mapper: mapper})
	if err != nil {
		return nil, err
	}
	return &API{alertspec.Client{Objects: lenient.Client{Client: client.WithFieldOwner(objects, "muster-api")}}}, nil
}

// Register adds the routes.
func (a *API) Register(api huma.API) {
	op, one := server.Tagged("alerts"), path+"/{id}"
	create := op("create-alert", http.MethodPost, path, "Create an alert rule", 403, 404, 409)
	create.DefaultStatus = http.StatusCreated
	huma.Register(api, create, a.create)
	huma.Register(api, op("list-alerts", http.MethodGet, path, "List alert rules", 403, 404), a.list)
	huma.Register(api, op("get-alert", http.MethodGet, one, "Get an alert rule with its notifications", 404), a.get)
	huma.Register(api, op("change-alert", http.MethodPatch, one, "Change an alert rule", 403, 404, 409), a.change)
	huma.Register(api, op("delete-alert", http.MethodDelete, one, "Delete an alert rule", 403, 404, 409), a.delete)
	huma.Register(api, op("silence-alert", http.MethodPost, one+":silence", "Silence an alert rule", 403, 404, 409), a.silence)
	huma.Register(api, op("unsilence-alert", http.MethodPost, one+":unsilence", "End a silence", 403, 404, 409), a.unsilence)
	test := op("test-alert", http.MethodPost, one+":test", "Send a test notification", 403, 404, 409)
	test.Description = "Waits for the first attempt at each delivery. The status is 200 even if a delivery fails, so check each result."
	huma.Register(api, test, a.test)
}

// RuleRequest selects one rule.
type RuleRequest struct {
	ID string `path:"id" maxLength:"127" doc:"The rule's ID, in the form NAMESPACE.NAME, such as team.shop-memory."`
}

// NewAlertRule is the body of a request that creates a rule.
type NewAlertRule struct {
	Namespace string `json:"namespace,omitempty" maxLength:"63" doc:"Defaults to your default namespace."`
	Name      string `json:"name" minLength:"1" maxLength:"63" doc:"The rule's name. Use lowercase letters, digits and dashes."`
	alertspec.Options
}

// AlertRuleChange is the body of a request that changes a rule. An omitted field keeps its value.
type AlertRuleChange alertspec.Options

// AlertSilence is the body of a request that silences a rule.
type AlertSilence struct {
	For string `json:"for" maxLength:"32" example:"2h" doc:"The duration of the silence, from now."`
}

type createRequest struct{ Body NewAlertRule }

type listRequest struct {
	Namespace string `query:"namespace" maxLength:"63" doc:"Defaults to your default namespace."`
	Workload  string `query:"workload" maxLength:"320" doc:"List only the rules that watch this workload, given as KIND/NAME, such as service/shop."`
}

type changeRequest struct {
	RuleRequest
	Body AlertRuleChange
}

type silenceRequest struct {
	RuleRequest
	Body AlertSilence
}

type response[T any] struct{ Body T }

type createdResponse struct {
	Location string `header:"Location" doc:"The path of the new rule."`
	Body     AlertRule
}

func (a *API) create(ctx context.Context, r *createRequest) (*createdResponse, error) {
	caller := auth.From(ctx)
	rule := &v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Namespace: cmp.Or(r.Body.Namespace, caller.Home()), Name: r.Body.Name}}
	id := rule.Namespace + "." + rule.Name
	server.Note(ctx, "alert", id)
	switch err := a.rules.Create(ctx, rule, &r.Body.Options); {
	case apierrors.IsNotFound(err):
		return nil, problem.New(http.StatusNotFound,
			fmt.Sprintf("namespace %s does not exist, or the CRD for AlertRules is not installed", rule.Namespace),
			"Use another namespace, or ask an administrator to upgrade Muster's chart and CRDs.")
	case apierrors.IsAlreadyExists(err):
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("alert rule %s already exists in namespace %s", rule.Name, rule.Namespace),
			"Choose another name, or change the existing rule.")
	case err != nil:
		return nil, problemOf(err, "body")
	}
	return &createdResponse{path + "/" + id, ruleOf(rule)}, nil
}

func (a *API) list(ctx context.Context, r *listRequest) (*response[AlertRuleList], error) {
	namespace, list := cmp.Or(r.Namespace, auth.From(ctx).Home()), &v1alpha1.AlertRuleList{}
	if err := a.rules.Objects.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil, problem.Of(err)
	}
	var workload *jobview.Job
	if r.Workload != "" {
		var err error
		if workload, err = a.workload(ctx, namespace, r.Workload); err != nil {
			return nil, problemOf(err, "query")
		}
	}
	items := []AlertRule{}
	for i := range list.Items {
		if rule := &list.Items[i]; workload == nil || alertspec.AppliesTo(rule, workload) {
			items = append(items, ruleOf(rule))
		}
	}
	return &response[AlertRuleList]{AlertRuleList{items}}, nil
}

// workload reads a workload. A workload that does not exist has only its kind and name, which rules can still select.
func (a *API) workload(ctx context.Context, namespace, named string) (*jobview.Job, error) {
	prefix, name, _ := strings.Cut(named, "/")
	kind := jobview.Named(prefix)
	if kind == nil || name == "" {
		return nil, fault.Invalid("workload", "use KIND/NAME, with one of the kinds "+jobview.Names(jobview.All))
	}
	o := kind.Object()
	if err := a.rules.Objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, o); !apierrors.IsNotFound(err) {
		return new(kind.Stored(o)), err
	}
	o.SetNamespace(namespace)
	o.SetName(name)
	return &jobview.Job{Kind: kind, Object: o}, nil
}

// with reads a rule, runs an operation, and returns the rule. A rule that the caller may not see gets the same response
// as a missing rule.
func (a *API) with(ctx context.Context, id string, operation func(*v1alpha1.AlertRule) error) (*response[AlertRule], error) {
	missing := problem.New(http.StatusNotFound, fmt.Sprintf("alert rule %q does not exist, or you do not have permission to see it", id),
		"Use an id from GET "+path+".")
	namespace, name, isValid := server.SplitID(id)
	if !isValid {
		return nil, missing
	}
	rule := &v1alpha1.AlertRule{}
	err := a.rules.Objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, rule)
	if apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return nil, missing
	}
	if err == nil {
		server.Note(ctx, "alert", id)
		err = operation(rule)
	}
	return &response[AlertRule]{ruleOf(rule)}, problemOf(err, "body")
}

func (a *API) get(ctx context.Context, r *RuleRequest) (*response[AlertRule], error) {
	return a.with(ctx, r.ID, func(*v1alpha1.AlertRule) error { return nil })
}

func (a *API) change(ctx context.Context, r *changeRequest) (*response[AlertRule], error) {
	return a.with(ctx, r.ID, func(rule *v1alpha1.AlertRule) error { return a.rules.Change(ctx, rule, (*alertspec.Options)(&r.Body)) })
}

func (a *API) delete(ctx context.Context, r *RuleRequest) (*struct{}, error) {
	_, err := a.with(ctx, r.ID, func(rule *v1alpha1.AlertRule) error { return a.rules.Delete(ctx, rule) })
	return nil, err
}

func (a *API) silence(ctx context.Context, r *silenceRequest) (*response[AlertRule], error) {
	return a.with(ctx, r.ID, func(rule *v1alpha1.AlertRule) error {
		duration, err := timespan.Parse(r.Body.For)
		if err := cmp.Or(err, timespan.CheckNew(r.Body.For)); err != nil {
			return fault.Invalid("for", err.Error())
		}
		return a.rules.Silence(ctx, rule, duration)
	})
}

func (a *API) unsilence(ctx context.Context, r *RuleRequest) (*response[AlertRule], error) {
	return a.with(ctx, r.ID, func(rule *v1alpha1.AlertRule) error { return a.rules.Silence(ctx, rule, 0) })
}

func (a *API) test(ctx context.Context, r *RuleRequest) (*response[AlertNotification], error) {
	var sent *v1alpha1.AlertNotification
	if _, err := a.with(ctx, r.ID, func(rule *v1alpha1.AlertRule) (err error) {
		sent, err = a.rules.Test(ctx, rule)
		return err
	}); err != nil {
		return nil, err
	}
	return &response[AlertNotification]{notificationOf(sent)}, nil
}

// problemOf is like problem.Of, and locates an invalid field in a part of the request.
func problemOf(err error, part string) error {
	invalid := fault.Of(err)
	if invalid == nil {
		return problem.Of(err)
	}
	p := problem.New(http.StatusUnprocessableEntity, invalid.Error(), "")
	if invalid.Field != "" {
		p.Wrong = []problem.FieldError{{Location: part + "." + invalid.Field, Message: invalid.Problem}}
	}
	return p
}
