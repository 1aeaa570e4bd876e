package kernels

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/strategicpatch"

	"muster.sh/muster/agents/kernel/kerneltest"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/tunnel"
)

func TestMain(m *testing.M) { kerneltest.Main(m) }

// callers treats each token as the caller's name.
type callers struct{}

func (callers) Caller(r *http.Request) (*auth.Caller, error) {
	_, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	token = cmp.Or(token, r.URL.Query().Get("token")) // as browsers send it for WebSockets
	if token == "" {
		return nil, problem.Unauthorized("authentication is required")
	}
	return &auth.Caller{Name: token}, nil
}

// cluster is a fake cluster that runs kernels as local processes. A pod waits while the cluster is full.
type cluster struct {
	t testing.TB

	mu   sync.Mutex
	full string // the reason why pods wait
	// expired makes all tokens invalid.
	expired bool
	// command overrides the kernel of package kerneltest.
	command []string
	jobs    map[string]*submitted
	// memory is the size of the memory pool of new servers.
	memory int64
	// server is the most recently started server.
	server *httptest.Server
}

type submitted struct {
	jobs.Job
	object  *batchv1.Job
	agent   *kerneltest.Agent
	pod     *corev1.Pod
	follows []chan *corev1.Pod
}

// serve starts a server on a fake cluster, and returns the cluster and the server's URL.
func serve(t testing.TB, specs map[string]string) (*cluster, string) {
	t.Helper()
	c := &cluster{t: t, jobs: map[string]*submitted{}}
	return c, c.replica(specsOf(t, specs), "")
}

// replica starts another server, on the address at if it is not empty.
func (c *cluster) replica(specs Specs, at string) string {
	direct := &http.Transport{DialContext: func(ctx context.Context, network, to string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, to)
		if errors.Is(err, syscall.ECONNREFUSED) {
			err = tunnel.ErrRefused
		}
		return conn, err
	}}
	a := New(c, nil, direct, Options{Specs: specs, Image: "muster"})
	a.cluster, a.pingInterval = c, 100*time.Millisecond
	a.address = func(_ context.Context, pod types.NamespacedName, _ string, _ int) string {
		c.mu.Lock()
		defer c.mu.Unlock()
		for _, job := range c.jobs {
			if job.pod != nil && job.pod.Name == pod.Name {
				return job.agent.Address
			}
		}
		return "127.0.0.1:1"
	}
	c.server = httptest.NewUnstartedServer(server.New(server.Options{
		Callers: callers{}, Requests: 1e6, Burst: 1e6, Streams: 1e6, Memory: c.memory, Log: slog.New(slog.NewTextHandler(c.t.Output(), nil)),
	}, a).Handler())
	if at != "" {
		on, err := net.Listen("tcp", at)
		if err != nil {
			c.t.Fatal(err)
		}
		_ = c.server.Listener.Close() // It is replaced below.
		c.server.Listener = on
	}
	c.server.Start()
	s := c.server
	c.t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	return s.URL + "/gateway"
}

// Submit starts a kernel.
func (c *cluster) Submit(ctx context.Context, manifest []byte, _ string) (*jobs.Job, error) {
	o := &batchv1.Job{}
	if err := json.Unmarshal(manifest, o); err != nil {
		return nil, err
	}
	o.UID, o.Name = types.UID(uuid.NewString()), o.GenerateName+uuid.NewString()[:8]
	job := &submitted{object: o, Job: jobs.Job{ID: string(o.UID), Kind: "Job", Name: o.Name, Namespace: o.Namespace, User: auth.From(ctx).Name, State: jobs.Queued, Created: time.Now()}}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jobs[job.ID] = job
	if c.full == "" {
		c.run(job)
	} else {
		job.show(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: o.Name + "-0", UID: "0"}, Status: corev1.PodStatus{
			Phase: corev1.PodPending, Conditions: []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Message: c.full}},
		}})
	}
	return &job.Job, nil
}

// run starts a job's kernel.
func (c *cluster) run(job *submitted) {
	job.agent = kerneltest.Start(c.t, 0, c.command...)
	job.State = jobs.Running
	number := uuid.NewString()
	job.show(&corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: job.Name + "-" + number[:5], UID: types.UID(number)}, Spec: corev1.PodSpec{NodeName: "node"},
		Status: corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{{Name: container, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}},
	})
}

// show notifies the job's followers of its pod.
func (s *submitted) show(pod *corev1.Pod) {
	s.pod = pod
	for _, follower := range s.follows {
		select {
		case <-follower:
		default:
		}
		follower <- pod
	}
}

// free starts all waiting jobs.
func (c *cluster) free() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.full = ""
	for _, job := range c.jobs {
		if job.agent == nil {
			c.run(job)
		}
	}
}

// expire makes all tokens expired, or valid again.
func (c *cluster) expire(over bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.expired = over
}

// lose removes a kernel's pod, temporarily or permanently.
func (c *cluster) lose(id, why string, permanently bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	job := c.jobs[id]
	gone := job.pod.DeepCopy()
	gone.Status = corev1.PodStatus{Phase: corev1.PodFailed, Conditions: []corev1.PodCondition{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue, Message: why}}}
	_ = job.agent.Process.Kill()
	job.show(gone)
	if permanently {
		job.State = jobs.Failed
	}
}

// replace gives a kernel another pod.
func (c *cluster) replace(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.run(c.jobs[id])
}

func (c *cluster) Select(_ context.Context, f *jobs.Filter) ([]jobs.Labelled, error) {
	chosen, err := labels.Parse(f.Labels)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	var all []jobs.Labelled
	for _, job := range c.jobs {
		if job.User == f.User && chosen.Matches(labels.Set(job.object.Labels)) {
			all = append(all, jobs.Labelled{Job: job.Job, Labels: job.object.Labels})
		}
	}
	slices.SortFunc(all, func(x, y jobs.Labelled) int { return x.Created.Compare(y.Created) })
	return all, nil
}

func (c *cluster) Get(_ context.Context, id string) (*jobs.Job, *unstructured.Unstructured, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	job := c.jobs[id]
	switch {
	case c.expired:
		return nil, nil, problem.Unauthorized("the token has expired")
	case job == nil:
		return nil, nil, problem.New(http.StatusNotFound, "gone", "")
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(job.object)
	now := job.Job
	return &now, &unstructured.Unstructured{Object: fields}, err
}

func (c *cluster) Log(context.Context, string, int64) (io.ReadCloser, error) { return http.NoBody, nil }

func (c *cluster) Remove(_ context.Context, id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	job := c.jobs[id]
	delete(c.jobs, id)
	if job != nil && job.agent != nil {
		_ = job.agent.Process.Signal(syscall.SIGTERM) // It may have ended.
		job.show(nil)
	}
	return nil
}

func (c *cluster) byName(name string) *submitted {
	for _, job := range c.jobs {
		if job.Name == name {
			return job
		}
	}
	return nil
}

func (c *cluster) Follow(ctx context.Context, _, name string) (<-chan *corev1.Pod, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	last := make(chan *corev1.Pod, 1)
	if job := c.byName(name); job != nil {
		job.follows = append(job.follows, last)
		if job.pod != nil {
			last <- job.pod
		}
	}
	return last, ctx.Err()
}

func (c *cluster) Running(_ context.Context, _, name string) (*corev1.Pod, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if job := c.byName(name); job != nil && job.pod != nil && isRunning(job.pod) {
		return job.pod, nil
	}
	return nil, nil
}

func (c *cluster) Patch(_ context.Context, _, name string, patch []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	job := c.byName(name)
	text, err := json.Marshal(job.object)
	if err != nil {
		return err
	}
	if text, err = strategicpatch.StrategicMergePatch(text, patch, batchv1.Job{}); err != nil {
		return err
	}
	job.object = &batchv1.Job{}
	return json.Unmarshal(text, job.object)
}

// annotation returns an annotation of a kernel's object.
func (c *cluster) annotation(id, key string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.jobs[id].object.Annotations[key]
}

// call sends a request as a user, and returns the status and the body.
func call(t testing.TB, user, method, url string, body any) (int, []byte) {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	request, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Authorization", "token "+user)
	request.Header.Set("Content-Type", "application/json")
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }() // It was only read.
	text, err = io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, text
}

// start starts a kernel as a user.
func start(t testing.TB, user, url string, variables map[string]string) string {
	t.Helper()
	status, text := call(t, user, http.MethodPost, url+"/api/kernels", Wanted{Name: "python3", Variables: variables})
	var model Model
	if err := json.Unmarshal(text, &model); err != nil || status != http.StatusCreated {
		t.Fatalf("start a kernel: got %d %s", status, text)
	}
	return model.ID
}
