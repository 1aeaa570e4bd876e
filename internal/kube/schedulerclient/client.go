// Package schedulerclient queries Muster's scheduler through the Kubernetes API server, which authenticates the caller.
// It returns the state of gangs, queues and nodes, and what-if forecasts.
package schedulerclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"

	explainv1 "muster.sh/muster/api/explain/v1"
	musterv1alpha1 "muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/api/visibility/v1alpha1"
)

// Client queries the scheduler.
type Client struct {
	rest rest.Interface
	// Retries is how often a request is repeated, at intervals of one second, while the scheduler is busy or changes its leader.
	Retries int
}

// New returns a client that uses the credentials in config.
func New(config *rest.Config) (*Client, error) {
	client, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, err
	}
	return NewFor(config, client)
}

// NewFor is like New, but uses an existing HTTP client.
func NewFor(config *rest.Config, httpClient *http.Client) (*Client, error) {
	config = rest.CopyConfig(config)
	config.APIPath, config.GroupVersion = "/apis", &v1alpha1.GroupVersion
	config.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	config.AcceptContentTypes, config.ContentType = "application/json", "application/json"
	client, err := rest.RESTClientForConfigAndClient(config, httpClient)
	if err != nil {
		return nil, err
	}
	return &Client{rest: client, Retries: 3}, nil
}

// Gang returns the gang that the pods of an object belong to. An empty kind matches any kind.
func (c *Client) Gang(ctx context.Context, namespace, kind, name string) (*explainv1.Gang, error) {
	return c.gang(ctx, namespace, kind, name, false)
}

// AddAlternatives adds forecasts of when a waiting gang would start in each flavor, or if its request were changed.
func (c *Client) AddAlternatives(ctx context.Context, g *explainv1.Gang) error {
	full, err := c.gang(ctx, g.Namespace, g.Kind, g.Name, true)
	if err == nil {
		g.Alternatives, g.Flavors = full.Alternatives, full.Flavors
	}
	return err
}

func (c *Client) gang(ctx context.Context, namespace, kind, name string, alternatives bool) (*explainv1.Gang, error) {
	name = strings.ReplaceAll(name, "/", ".") // A name in a URL path cannot contain a slash.
	request := c.rest.Get().Namespace(namespace).Resource("gangs").Name(name)
	if kind != "" {
		request.Param("kind", kind)
	}
	if alternatives { // Older schedulers do not support the parameter.
		request.Param("alternatives", "true")
	}
	var g v1alpha1.Gang
	return &g.Status, c.send(ctx, request, &g)
}

// GPUsOf describes the GPUs of the gang that a pod belongs to. It returns nil if the pod belongs to no gang.
func (c *Client) GPUsOf(ctx context.Context, namespace, pod string, alsoIdle []string) (*explainv1.HeldGPUs, error) {
	var g v1alpha1.Gang
	err := c.send(ctx, c.rest.Get().Namespace(namespace).Resource("gangs").Name(pod).Param("kind", "pod").Param("gpus", "true").
		Param("alsoIdle", strings.Join(alsoIdle, ",")), &g)
	if problem, ok := errors.AsType[*explainv1.Problem](err); ok && problem.Status == http.StatusNotFound {
		return nil, nil
	}
	return g.Status.GPUs, err
}

// Queues returns one page of queues. The query can contain a continue token.
func (c *Client) Queues(ctx context.Context, query url.Values) (*explainv1.QueueList, error) {
	request := c.rest.Get().Resource("queues")
	for name, values := range query {
		request.Param(name, values[0])
	}
	var list v1alpha1.QueueList
	if err := c.send(ctx, request, &list); err != nil {
		return nil, err
	}
	page := &explainv1.QueueList{Continue: list.Continue, Total: list.Total, Unavailable: list.Unavailable}
	for i := range list.Items {
		page.Items = append(page.Items, list.Items[i].Status)
	}
	return page, nil
}

// Queue returns one queue.
func (c *Client) Queue(ctx context.Context, name string) (*explainv1.Queue, error) {
	var q v1alpha1.Queue
	return &q.Status, c.send(ctx, c.rest.Get().Resource("queues").Name(name), &q)
}

// AllQueues returns the queues of all pages.
func (c *Client) AllQueues(ctx context.Context) ([]explainv1.Queue, error) {
	return AllQueues(func(query url.Values) (*explainv1.QueueList, error) { return c.Queues(ctx, query) })
}

// AllQueues calls page for each page of queues, and concatenates the results.
func AllQueues(page func(url.Values) (*explainv1.QueueList, error)) ([]explainv1.Queue, error) {
	var all []explainv1.Queue
	for query := (url.Values{}); ; {
		next, err := page(query)
		if err != nil {
			return nil, err
		}
		if all = append(all, next.Items...); next.Continue == "" {
			return all, nil
		}
		query.Set("continue", next.Continue)
	}
}

// Nodes returns one page of nodes. The query can contain a continue token.
func (c *Client) Nodes(ctx context.Context, query url.Values) (*explainv1.NodeList, error) {
	request := c.rest.Get().Resource("nodes")
	for name, values := range query {
		request.Param(name, values[0])
	}
	var list v1alpha1.NodeList
	if err := c.send(ctx, request, &list); err != nil {
		return nil, err
	}
	page := &explainv1.NodeList{Continue: list.Continue, Items: make([]explainv1.Node, len(list.Items))}
	for i := range list.Items {
		page.Items[i] = list.Items[i].Status
	}
	return page, nil
}

// Windows returns all windows, and the waiting gangs that have a start time.
func (c *Client) Windows(ctx context.Context) (*explainv1.WindowList, error) {
	var list v1alpha1.WindowList
	if err := c.send(ctx, c.rest.Get().Resource("windows"), &list); err != nil {
		return nil, err
	}
	all := &explainv1.WindowList{Items: make([]explainv1.Window, len(list.Items)), Booked: list.Booked}
	for i := range list.Items {
		all.Items[i] = list.Items[i].Status
	}
	return all, nil
}

// Window returns one window, with its nodes and the workloads that the caller may see.
func (c *Client) Window(ctx context.Context, name string) (*explainv1.Window, error) {
	var w v1alpha1.Window
	return &w.Status, c.send(ctx, c.rest.Get().Resource("windows").Name(name), &w)
}

// CheckWindow is like Window, for a window that does not exist.
func (c *Client) CheckWindow(ctx context.Context, name string, spec *musterv1alpha1.NodeWindowSpec) (*explainv1.Window, error) {
	w := v1alpha1.Window{Spec: spec}
	w.APIVersion, w.Kind, w.Name = v1alpha1.GroupVersion.String(), "Window", name
	body, err := json.Marshal(w)
	if err != nil {
		return nil, err
	}
	return &w.Status, c.send(ctx, c.rest.Post().Resource("windows").Body(body), &w)
}

// WhatIf returns a forecast of when a hypothetical gang would start if the gang were submitted now.
func (c *Client) WhatIf(ctx context.Context, namespace string, spec explainv1.WhatIf) (*explainv1.Prediction, error) {
	request := v1alpha1.WhatIf{Spec: spec}
	request.APIVersion, request.Kind = v1alpha1.GroupVersion.String(), "WhatIf"
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	var response v1alpha1.WhatIf
	if err := c.send(ctx, c.rest.Post().Namespace(namespace).Resource("whatifs").Body(body), &response); err != nil {
		return nil, err
	}
	if response.Status == nil {
		return nil, errors.New("the scheduler's response contains no forecast")
	}
	return response.Status, nil
}

func (c *Client) send(ctx context.Context, request *rest.Request, into any) error {
	response := request.MaxRetries(c.Retries).Do(ctx)
	if err := response.Error(); err != nil {
		return explainError(err)
	}
	body, err := response.Raw()
	if err != nil {
		return err
	}
	return json.Unmarshal(body, into)
}

// explainError distinguishes the scheduler's own errors from errors of the API server that proxies the request. It adds
// a suggested fix to the API server's errors.
func explainError(err error) error {
	var statusErr apierrors.APIStatus
	if !errors.As(err, &statusErr) {
		return err
	}
	status := statusErr.Status()
	if problem := problemOf(&status); problem != nil {
		return problem
	}
	switch status.Code {
	case http.StatusNotFound:
		return errNotInstalled
	case http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return unavailable("the API server can't reach Muster's scheduler; see why: kubectl describe apiservice %s")
	case http.StatusForbidden:
		return fmt.Errorf("permission to query Muster's scheduler was denied; ask an administrator to add you to visibility.subjects in "+
			"Muster's chart: %w", err)
	}
	return err
}

var errNotInstalled = unavailable("APIService %s, which serves queries to Muster's scheduler, does not exist; " +
	"install or upgrade Muster's chart with visibility.enabled")

// IsTemporary reports whether a query has failed because the scheduler's API is installed, but busy or unreachable.
func IsTemporary(err error) bool {
	if problem, ok := errors.AsType[*explainv1.Problem](err); ok && !errors.Is(err, errNotInstalled) {
		return problem.Status == http.StatusServiceUnavailable || problem.Status == http.StatusTooManyRequests
	}
	return errors.Is(err, context.DeadlineExceeded) || apierrors.IsTooManyRequests(err)
}

// unavailable returns a 503 Problem that explains why the scheduler is unreachable. Users of other APIs also see the
// message.
func unavailable(format string) error {
	return &explainv1.Problem{Title: fmt.Sprintf(format, v1alpha1.APIService), Status: http.StatusServiceUnavailable}
}

// problemOf returns the scheduler's Problem in an error status, or nil if the status did not come from the scheduler.
func problemOf(status *metav1.Status) *explainv1.Problem {
	if status.Details == nil {
		return nil
	}
	var problem *explainv1.Problem
	for _, cause := range status.Details.Causes {
		switch {
		case cause.Type == v1alpha1.Cure:
			problem = &explainv1.Problem{Title: status.Message, Status: int(status.Code)}
		case cause.Type == v1alpha1.Code && problem != nil:
			problem.Code = cause.Message
		case cause.Type == v1alpha1.Choice && problem != nil:
			problem.Choices = append(problem.Choices, cause.Message)
		}
	}
	return problem
}
