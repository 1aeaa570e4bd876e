package kernels

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	agent "muster.sh/muster/agents/kernel"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/tunnel"
)

const (
	pathKernels = "/api/kernels"
	pathKernel  = pathKernels + "/{id}"
)

func (a *API) registerKernels(api huma.API) {
	create := operation("start-kernel", http.MethodPost, pathKernels, "Start a kernel")
	create.DefaultStatus = http.StatusCreated
	huma.Register(api, create, a.create)
	describeBody(api, pathKernels, Wanted{})
	huma.Register(api, operation("list-kernels", http.MethodGet, pathKernels, "List your kernels"), a.list)
	huma.Register(api, operation("get-kernel", http.MethodGet, pathKernel, "Get a kernel"), a.get)
	remove := operation("delete-kernel", http.MethodDelete, pathKernel, "Shut down a kernel")
	remove.DefaultStatus = http.StatusNoContent
	huma.Register(api, remove, a.delete)
	interrupt := operation("interrupt-kernel", http.MethodPost, pathKernel+"/interrupt", "Interrupt a kernel's running cell")
	interrupt.DefaultStatus = http.StatusNoContent
	huma.Register(api, interrupt, a.interrupt)
	huma.Register(api, operation("restart-kernel", http.MethodPost, pathKernel+"/restart", "Restart a kernel. Its variables are lost"),
		a.restart)
}

// describeBody adds the schema of a request body to the OpenAPI description. The handlers take raw bytes, because
// clients send arbitrary extra fields.
func describeBody(api huma.API, path string, body any) {
	schema := huma.SchemaFromType(api.OpenAPI().Components.Schemas, reflect.TypeOf(body))
	api.OpenAPI().Paths[prefix+path].Post.RequestBody.Content = map[string]*huma.MediaType{"application/json": {Schema: schema}}
}

// Wanted is the body of a request to start a kernel.
type Wanted struct {
	Name      string            `json:"name,omitempty" doc:"The name of the kernel spec."`
	Variables map[string]string `json:"env,omitempty" doc:"Environment variables of the kernel. KERNEL_NAMESPACE, KERNEL_QUEUE, KERNEL_IMAGE, KERNEL_CPUS, KERNEL_MEMORY, KERNEL_GPUS and KERNEL_MAX_WAIT also configure its job."`
}

// Model is Jupyter's representation of a kernel.
type Model struct {
	ID           string `json:"id"`
	Name         string `json:"name"`
	LastActivity string `json:"last_activity"`
	State        string `json:"execution_state" enum:"starting,idle,busy"`
	Connections  int    `json:"connections"`
}

// KernelResponse is a response that contains one kernel.
type KernelResponse struct {
	Location string `header:"Location"`
	Body     Model
}

// kernel is a user's kernel and its job.
type kernel struct {
	jobs.Job
	spec   string
	object *unstructured.Unstructured
}

// CreateRequest is a request to start a kernel.
type CreateRequest struct{ RawBody []byte }

func decodeBody(body []byte, into any) error {
	if len(bytes.TrimSpace(body)) == 0 {
		return nil
	}
	if err := json.Unmarshal(body, into); err != nil {
		return problem.New(http.StatusBadRequest, "invalid request body: "+lenient.Explain(err).Error(), "")
	}
	return nil
}

func (a *API) create(ctx context.Context, r *CreateRequest) (*KernelResponse, error) {
	wanted := &Wanted{}
	if err := decodeBody(r.RawBody, wanted); err != nil {
		return nil, err
	}
	k, err := a.startWanted(ctx, wanted, nil)
	if err != nil {
		return nil, err
	}
	return &KernelResponse{Location: prefix + pathKernels + "/" + k.ID, Body: starting(k)}, nil
}

// startWanted starts the requested kernel. nb is the kernel's notebook, or nil.
func (a *API) startWanted(ctx context.Context, wanted *Wanted, nb *notebook) (*kernel, error) {
	name, spec, err := a.spec(wanted.Name)
	if err != nil {
		return nil, err
	}
	return a.start(ctx, &kernelRequest{name: name, spec: spec, variables: wanted.Variables, notebook: nb})
}

func starting(k *kernel) Model {
	return Model{ID: k.ID, Name: k.spec, State: "starting", LastActivity: formatTime(k.Created)}
}

// find returns the caller's kernel with the given ID, unless it has ended.
func (a *API) find(ctx context.Context, id string) (*kernel, error) {
	job, o, err := a.jobs.Get(ctx, id)
	if err != nil && !isNotFound(err) {
		return nil, err
	}
	isOwn := err == nil && o.GetLabels()[v1alpha1.KernelLabel] != "" && job.User == auth.From(ctx).Name
	if isOwn && isTerminal(job.State) && job.State != jobs.Succeeded && job.Message != "" {
		return nil, problem.New(http.StatusNotFound, "the kernel has ended: "+job.Message, "Start another kernel.")
	}
	if !isOwn || isTerminal(job.State) {
		return nil, problem.New(http.StatusNotFound, fmt.Sprintf("you have no kernel with ID %.64s", id),
			"It may have been stopped because it was idle. Start another kernel.")
	}
	return &kernel{*job, o.GetLabels()[v1alpha1.KernelLabel], o}, nil
}

func isNotFound(err error) bool {
	var p *problem.Problem
	return errors.As(err, &p) && p.Status == http.StatusNotFound
}

func isTerminal(state jobs.State) bool {
	return slices.Contains([]jobs.State{jobs.Succeeded, jobs.Failed, jobs.Cancelled}, state)
}

// One holds the kernel or session ID of a request path.
type One struct {
	ID string `path:"id"`
}

func (a *API) get(ctx context.Context, r *One) (*KernelResponse, error) {
	k, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	return &KernelResponse{Body: a.view(ctx, k)}, nil
}

// activeKernels returns the caller's kernels that have not ended. more is appended to the label selector.
func (a *API) activeKernels(ctx context.Context, more string) ([]*kernel, error) {
	all, err := a.jobs.Select(ctx, &jobs.Filter{Labels: v1alpha1.KernelLabel + more, User: auth.From(ctx).Name})
	if err != nil {
		return nil, err
	}
	active := []*kernel{}
	for _, job := range all {
		if !isTerminal(job.State) {
			active = append(active, &kernel{Job: job.Job, spec: job.Labels[v1alpha1.KernelLabel]})
		}
	}
	return active, nil
}

func (a *API) list(ctx context.Context, _ *struct{}) (*struct{ Body []Model }, error) {
	all, err := a.activeKernels(ctx, "")
	if err != nil {
		return nil, err
	}
	models := make([]Model, len(all))
	var group errgroup.Group
	const maxConcurrent = 8
	group.SetLimit(maxConcurrent)
	for i, k := range all {
		group.Go(func() error {
			models[i] = a.view(ctx, k)
			return nil
		})
	}
	return &struct{ Body []Model }{models}, group.Wait()
}

// view returns a kernel's state, as reported by its agent. A kernel whose agent does not respond is shown as starting.
func (a *API) view(ctx context.Context, k *kernel) Model {
	const timeout = 2 * time.Second
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	model := starting(k)
	var state agent.State
	if err := a.call(ctx, k, http.MethodGet, "/", &state); err == nil {
		model.State, model.LastActivity, model.Connections = state.State, formatTime(state.Used), state.Connections
	}
	return model
}

func (a *API) delete(ctx context.Context, r *One) (*struct{}, error) {
	k, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	return nil, a.jobs.Remove(ctx, k.ID)
}

func (a *API) interrupt(ctx context.Context, r *One) (*struct{}, error) {
	k, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	err = a.call(ctx, k, http.MethodPost, "/interrupt", nil)
	if errors.Is(err, errAgentUnavailable) {
		return nil, nil // There is nothing to interrupt.
	}
	return nil, err
}

func (a *API) restart(ctx context.Context, r *One) (*KernelResponse, error) {
	k, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	// A starting kernel needs no restart.
	if err := a.call(ctx, k, http.MethodPost, "/restart", nil); err != nil && !errors.Is(err, errAgentUnavailable) {
		return nil, err
	}
	return &KernelResponse{Body: starting(k)}, nil
}

// errAgentUnavailable means that a kernel's agent is not running.
var errAgentUnavailable = problem.Later(http.StatusServiceUnavailable, time.Second, "the kernel is not running", "Try again in a moment.")

// runningPod returns the pod in which a kernel runs.
func (a *API) runningPod(ctx context.Context, k *kernel) (*corev1.Pod, error) {
	if known, found := a.podCache.Get(k.ID); found {
		return known.(*corev1.Pod), nil
	}
	pod, err := a.cluster.Running(ctx, k.Namespace, k.Name)
	switch {
	case err != nil:
		return nil, err
	case pod == nil:
		return nil, errAgentUnavailable
	}
	a.cachePod(k.ID, pod)
	return pod, nil
}

// cachePod caches the pod of a kernel.
func (a *API) cachePod(id string, pod *corev1.Pod) {
	const ttl = 10 * time.Minute
	ref := &corev1.Pod{}
	ref.Namespace, ref.Name, ref.UID = pod.Namespace, pod.Name, pod.UID
	a.podCache.Add(id, ref, ttl)
}

// agentURL returns the URL of a path on a kernel's agent.
func (a *API) agentURL(ctx context.Context, pod *corev1.Pod, path string) string {
	return "http://" + a.address(ctx, types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}, string(pod.UID), agent.Port) + path
}

// call sends a request to the agent of a kernel, and decodes the response.
func (a *API) call(ctx context.Context, k *kernel, method, path string, into any) error {
	pod, err := a.runningPod(ctx, k)
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, method, a.agentURL(ctx, pod, path), http.NoBody)
	if err != nil {
		return err
	}
	request.Host = "localhost"
	resp, err := a.agents.Do(request)
	if err != nil {
		a.podCache.Remove(k.ID) // The kernel may have a new pod.
		if errors.Is(err, tunnel.ErrRefused) {
			return errAgentUnavailable
		}
		return problem.Of(err)
	}
	defer func() { _ = resp.Body.Close() }() // It was only read.
	const maxResponse = 1 << 20
	text, err := io.ReadAll(budget.NewJSONReader(ctx, io.LimitReader(resp.Body, maxResponse)))
	switch {
	case budget.IsExceeded(err):
		return err
	case err != nil:
		return problem.Broken("the kernel is not responding", err)
	case resp.StatusCode >= http.StatusBadRequest:
		return problem.New(resp.StatusCode, strings.TrimSpace(string(text)), "")
	case into != nil:
		return json.Unmarshal(text, into)
	}
	return nil
}
