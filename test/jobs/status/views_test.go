package status

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/jobview/jobviewtest"
	"muster.sh/muster/test/testcluster"
)

// view is the part of a status that the CLI and the HTTP API have in common.
type view struct {
	ID, Name, State, Reason, Cause, Message, Queue, EffectiveQueue string
	NeedsAction                                                    bool
}

func (v *view) shows(where string, kind *jobview.Kind, m *jobviewtest.Mishap) error {
	queue := m.QueueOr("home")
	if kind == jobview.Microservice { // Without queues.bindNamespaces, a service is charged only to a queue that it names.
		queue = m.QueueOr("")
	}
	if v.State != string(m.State) || v.Reason != string(m.Reason) || v.Cause != string(m.Cause) || v.NeedsAction != m.NeedsAction ||
		v.EffectiveQueue != queue || !strings.Contains(v.Message, m.MessagePart) {
		return fmt.Errorf("%s has %+v, want %s, %s, %s, needsAction %t, queue %q and %q",
			where, *v, m.State, m.Reason, m.Cause, m.NeedsAction, queue, m.MessagePart)
	}
	return nil
}

// checkStatus returns an error unless "muster status -o json" shows a mishap.
func (f *fixture) checkStatus(ctx context.Context, kind *jobview.Kind, name string, m *jobviewtest.Mishap) error {
	text, err := f.muster(ctx, "status", kind.Name+"/"+name, "-o", "json")
	if err != nil {
		return err
	}
	var v view
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		return err
	}
	v.EffectiveQueue = v.Queue
	return v.shows("muster status", kind, m)
}

// notebookStates maps the states of /v1/notebooks, which predate the shared status.
var notebookStates = map[string]string{"Waiting": "Queued", "Starting": "Queued", "Running": "Running", "Failed": "Failed"}

// checkAPI returns an error unless the list and the single response of the HTTP API show a mishap. The console shows
// these responses.
func (f *fixture) checkAPI(ctx context.Context, kind *jobview.Kind, name string, m *jobviewtest.Mishap) error {
	path, query := "/v1/"+kind.Name+"s", "?namespace="+testcluster.Namespace
	switch {
	case kind == jobview.SparkConnect:
		path, query = "/v1/jobs", "?kind="+jobview.Spark.API+"&name="+name
	case kind.Class != jobview.ServerClass:
		path, query = "/v1/jobs", "?kind="+kind.API+"&name="+name+"&queue="+m.QueueOr("home")
	}
	var list struct{ Items []view }
	if err := f.call(ctx, http.MethodGet, path+query, "", &list); err != nil {
		return err
	}
	for _, listed := range list.Items {
		if listed.Name != name {
			continue
		}
		var single view
		if err := f.call(ctx, http.MethodGet, path+"/"+listed.ID, "", &single); err != nil {
			return err
		}
		if kind == jobview.Notebook {
			listed.State, single.State = notebookStates[listed.State], notebookStates[single.State]
		}
		return errors.Join(listed.shows("the API's list", kind, m), single.shows("the API", kind, m))
	}
	return fmt.Errorf("%s%s does not list it", path, query)
}

// checkText returns an error unless the text of "muster status", "explain" and "jobs" shows a mishap.
func (f *fixture) checkText(ctx context.Context, kind *jobview.Kind, name string, m *jobviewtest.Mishap) error {
	for _, command := range []string{"status", "explain"} {
		text, err := f.muster(ctx, command, kind.Name+"/"+name)
		if err := checkSays(command, text, err, m); err != nil {
			return err
		}
	}
	if kind == jobview.SparkConnect {
		kind = jobview.Spark
	}
	text, err := f.muster(ctx, "jobs")
	_, row, listed := strings.Cut(text, "\n"+kind.Name+"/"+name+" ")
	row, _, _ = strings.Cut(row, "\n")
	switch isJob := kind.Class != jobview.ServerClass; {
	case err != nil, !isJob && !listed:
		return err
	case !isJob || !strings.Contains(" "+row, " "+string(m.State)+" "):
		return fmt.Errorf("muster jobs has the row %q", row)
	}
	return checkSays("jobs", row, nil, m)
}

// checkSays returns an error unless a command succeeded and its output names a mishap.
func checkSays(command, text string, err error, m *jobviewtest.Mishap) error {
	if err != nil || !strings.Contains(strings.ToLower(strings.Join(strings.Fields(text), " ")), strings.ToLower(m.MessagePart)) {
		return errors.Join(err, fmt.Errorf("muster %s does not contain %q:\n%s", command, m.MessagePart, text))
	}
	return nil
}

// muster runs a command with the kubeconfig.
func (f *fixture) muster(ctx context.Context, args ...string) (string, error) {
	return run(ctx, "", append([]string{"--kubeconfig", f.Kubeconfig()}, args...)...)
}

func run(ctx context.Context, in string, args ...string) (string, error) {
	var out bytes.Buffer
	root := cli.NewRoot("muster")
	root.SetArgs(args)
	root.SetIn(strings.NewReader(in))
	root.SetOut(&out)
	root.SetErr(io.Discard)
	err := root.ExecuteContext(ctx)
	return out.String(), err
}

// call sends a request to the HTTP API and decodes the response.
func (f *fixture) call(ctx context.Context, method, path, body string, into any) error {
	request, err := http.NewRequestWithContext(ctx, method, f.APIURL()+path, strings.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+f.token)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusBadRequest {
		return errors.Join(err, fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text))
	}
	return json.Unmarshal(text, into)
}
