package apiclient

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/kube/schedulerclient"
)

// schedulerVariable is the environment variable that sets the default of --scheduler.
const schedulerVariable = "MUSTER_SCHEDULER"

// Scheduler queries the scheduler with the user's credentials, either through the API server or directly at the
// URL in --scheduler.
type Scheduler struct {
	*Caller
	url      string
	insecure bool
}

// AddFlags adds --scheduler and --scheduler-insecure to a command.
func (a *Scheduler) AddFlags(cmd *cobra.Command) {
	cmd.Flags().StringVar(&a.url, "scheduler", os.Getenv(schedulerVariable),
		"query the scheduler at this URL instead of through the API server (default $"+schedulerVariable+")")
	cmd.Flags().BoolVar(&a.insecure, "scheduler-insecure", false, "with --scheduler, skip verification of the scheduler's certificate, "+
		"which is self-signed by default")
}

// gangNamed returns the gang with the given kind and name.
func (a *Scheduler) gangNamed(ctx context.Context, namespace string, n schedulerclient.Candidate) (*explainv1.Gang, error) {
	query := url.Values{}
	if n.Kind != "" {
		query.Set("kind", n.Kind)
	}
	if a.url != "" {
		g := &explainv1.Gang{}
		return g, a.getDirectly(ctx, "/v1/gangs/"+url.PathEscape(namespace)+"/"+url.PathEscape(n.Name), query, g)
	}
	client, err := a.Client()
	if err != nil {
		return nil, err
	}
	return client.Gang(ctx, namespace, n.Kind, n.Name)
}

// AddAlternatives adds forecasts of when a waiting gang would start in each flavor, or if the gang were modified. It
// ignores errors, because the forecasts are optional.
func (a *Scheduler) AddAlternatives(ctx context.Context, g *explainv1.Gang) {
	if a.url != "" {
		full := &explainv1.Gang{}
		query := url.Values{"kind": {g.Kind}, "alternatives": {"true"}}
		_ = a.getDirectly(ctx, "/v1/gangs/"+url.PathEscape(g.Namespace)+"/"+url.PathEscape(g.Name), query, full)
		g.Alternatives, g.Flavors = full.Alternatives, full.Flavors
	} else if client, err := a.Client(); err == nil {
		_ = client.AddAlternatives(ctx, g)
	}
}

// Client returns a client that reaches the scheduler through the API server.
func (a *Scheduler) Client() (*schedulerclient.Client, error) {
	_, config, err := a.RequireCluster()
	if err != nil {
		return nil, err
	}
	return schedulerclient.New(config)
}

// QueuePage returns one page of the list of queues.
func (a *Scheduler) QueuePage(ctx context.Context, query url.Values) (*explainv1.QueueList, error) {
	if a.url != "" {
		page := &explainv1.QueueList{}
		return page, a.getDirectly(ctx, "/v1/queues", query, page)
	}
	client, err := a.Client()
	if err != nil {
		return nil, err
	}
	return client.Queues(ctx, query)
}

// getDirectly sends a GET request to the URL in --scheduler, and decodes the JSON response.
func (a *Scheduler) getDirectly(ctx context.Context, path string, query url.Values, into any) error {
	_, config, err := a.RestConfig()
	if err != nil {
		return err
	}
	directConfig := rest.CopyConfig(config)
	directConfig.CAData, directConfig.CAFile, directConfig.ServerName = nil, "", ""
	directConfig.Insecure = a.insecure
	client, err := rest.HTTPClientFor(directConfig)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimRight(a.url, "/")+path+"?"+query.Encode(), nil)
	if err != nil {
		return err
	}
	resp, err := client.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponseBytes))
	switch {
	case err != nil:
		return err
	case resp.StatusCode == http.StatusOK:
		return json.Unmarshal(body, into)
	}
	var problem explainv1.Problem
	if json.Unmarshal(body, &problem) == nil && problem.Title != "" {
		return &problem
	}
	var status metav1.Status
	message := output.FirstLine(string(body))
	if json.Unmarshal(body, &status) == nil && status.Message != "" {
		message = status.Message
	}
	if directConfig.BearerToken == "" && directConfig.BearerTokenFile == "" {
		message += "; the scheduler requires a bearer token, and the kubeconfig has none: set --token, for example from \"kubectl create " +
			"token NAME\""
	}
	return fmt.Errorf("the scheduler returned %s: %s", resp.Status, message)
}

// FindGang returns the gang that a [KIND/]NAME argument selects.
func (a *Scheduler) FindGang(cmd *cobra.Command, text string) (*explainv1.Gang, error) {
	namespace, _, err := a.RestConfig()
	if err != nil {
		return nil, err
	}
	return a.GangOf(cmd.Context(), namespace, text)
}

// GangOf is like FindGang, for a given namespace.
func (a *Scheduler) GangOf(ctx context.Context, namespace, text string) (*explainv1.Gang, error) {
	for _, n := range schedulerclient.Candidates(text) {
		g, err := a.gangNamed(ctx, namespace, n)
		var problem *explainv1.Problem
		switch {
		case !errors.As(err, &problem):
			return g, err
		case len(problem.Choices) > 0:
			return nil, a.errSeveral(ctx, namespace, text, problem.Choices)
		case problem.Status != http.StatusNotFound:
			return nil, err
		}
	}
	return nil, NoGangError{fmt.Errorf("the scheduler has no gang %s in namespace %s; check the name with muster jobs -n %[2]s. "+
		"Only unfinished pods that Muster schedules form a gang; for other pods, use kubectl describe pod -n %[2]s", text, namespace)}
}

// NoGangError is returned if a name matches no gang, or several.
type NoGangError struct{ error }

// maxDescribedChoices limits how many gangs have their status fetched when a name matches several gangs.
const maxDescribedChoices = 5

// errSeveral returns the error for a name that matches several gangs. For each gang, the error shows the command that
// selects the gang, and the gang's status. The status helps the user to distinguish the old and new gangs of a rollout.
func (a *Scheduler) errSeveral(ctx context.Context, namespace, text string, choices []string) error {
	var list strings.Builder
	for i, choice := range choices {
		fmt.Fprintf(&list, "\n  muster explain %s -n %s", choice, namespace)
		if i >= maxDescribedChoices {
			continue
		}
		kind, name, _ := strings.Cut(choice, "/")
		if g, err := a.gangNamed(ctx, namespace, schedulerclient.Candidate{Kind: kind, Name: name}); err == nil {
			fmt.Fprintf(&list, "  # %s", cmp.Or(g.Verdict.Summary, g.Verdict.Message))
		}
	}
	return NoGangError{fmt.Errorf("%s matches several gangs; select one of them:%s", text, &list)}
}
