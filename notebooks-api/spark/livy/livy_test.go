package livy

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// cluster is a fake cluster whose jobs advance each time they are read. Session drivers run the real program, with a
// fake Spark.
type cluster struct {
	// memory is the size of the memory pool of new servers.
	memory int64
	// log replaces the default log of all jobs.
	log  string
	t    *testing.T
	mu   sync.Mutex
	jobs []*submitted
}

type submitted struct {
	jobs.Job
	object  *unstructured.Unstructured
	looked  int
	address string
}

func (c *cluster) Submit(_ context.Context, manifest []byte, key string) (*jobs.Job, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	o := &unstructured.Unstructured{}
	if err := o.UnmarshalJSON(manifest); err != nil {
		return nil, err
	}
	job := &submitted{Job: jobs.Job{ID: "uid-" + key, Kind: o.GetKind(), User: "ann", Name: o.GetGenerateName() + key, State: jobs.Queued, Message: "waiting for capacity"}, object: o}
	if arguments, _, _ := unstructured.NestedStringSlice(o.Object, "spec", "arguments"); strings.HasPrefix(o.GetName(), "") && isSession(o) {
		job.address = c.drive(arguments[0])
	}
	c.jobs = append(c.jobs, job)
	return &job.Job, nil
}

func isSession(o *unstructured.Unstructured) bool {
	return o.GetLabels()["muster.sh/livy-session"] != ""
}

// drive runs a session's program as its driver would.
func (c *cluster) drive(settings string) string {
	dir := c.t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, programFile), []byte(program), 0o644); err != nil {
		c.t.Fatal(err)
	}
	stub, err := filepath.Abs(filepath.Join("testdata", "driver.py"))
	if err != nil {
		c.t.Fatal(err)
	}
	driver := exec.CommandContext(c.t.Context(), "python3", stub, settings)
	driver.Env = append(os.Environ(), "PYTHONPATH="+dir, "PYTHONDONTWRITEBYTECODE=1")
	driver.Stderr = c.t.Output()
	if _, err := driver.StdinPipe(); err != nil { // Spark also leaves stdin open.
		c.t.Fatal(err)
	}
	out, err := driver.StdoutPipe()
	if err == nil {
		err = driver.Start()
	}
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { _ = driver.Wait() }) // The test's context has ended it.
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		c.t.Fatal(err)
	}
	return "127.0.0.1:" + strings.TrimSpace(line)
}

func (c *cluster) Select(_ context.Context, f *jobs.Filter) ([]jobs.Labelled, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	key, value, one := strings.Cut(f.Labels, "=")
	var all []jobs.Labelled
	for _, job := range c.jobs {
		if label := job.object.GetLabels()[key]; label != "" && (!one || label == value) {
			all = append(all, jobs.Labelled{Job: job.Job, Labels: job.object.GetLabels()})
		}
	}
	return all, nil
}

func (c *cluster) find(id string) *submitted {
	if at := slices.IndexFunc(c.jobs, func(j *submitted) bool { return j.ID == id }); at >= 0 {
		return c.jobs[at]
	}
	return nil
}

func (c *cluster) Get(_ context.Context, id string) (*jobs.Job, *unstructured.Unstructured, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	job := c.find(id)
	if job == nil {
		return nil, nil, problem.New(http.StatusNotFound, "gone", "")
	}
	job.looked++
	file, _, _ := unstructured.NestedString(job.object.Object, "spec", "mainApplicationFile")
	switch {
	case job.looked < 2, job.State == jobs.Failed:
	case job.looked < 4 || isSession(job.object):
		job.State, job.Message = jobs.Running, ""
	case strings.Contains(file, "fail"):
		job.State, job.Message = jobs.Failed, "driver exited with code 1"
	default:
		job.State = jobs.Succeeded
	}
	now := job.Job
	return &now, job.object, nil
}

func (c *cluster) Log(context.Context, string, int64) (io.ReadCloser, error) {
	return io.NopCloser(strings.NewReader(cmp.Or(c.log, "line one\nline two\n"))), nil
}

func (*cluster) SparkDefaults(context.Context, string) defaults.Set { return nil }

func (c *cluster) Remove(_ context.Context, id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.jobs = slices.DeleteFunc(c.jobs, func(j *submitted) bool { return j.ID == id })
	return nil
}

// address is where the driver of a session is.
func (c *cluster) address(_ context.Context, _ types.NamespacedName, run string, _ int) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.find(run).address
}

type alwaysAnn struct{}

func (alwaysAnn) Caller(r *http.Request) (*auth.Caller, error) {
	if _, password, _ := r.BasicAuth(); password == "wrong" {
		return nil, problem.Unauthorized("the cluster rejected the token")
	}
	return &auth.Caller{Name: "ann"}, nil
}

// serve starts a Livy server on a new fake cluster.
func serve(t *testing.T) (*cluster, string) {
	t.Helper()
	c := &cluster{t: t}
	return c, c.serve(t)
}

// serve starts another server with empty caches.
func (c *cluster) serve(t *testing.T) string {
	t.Helper()
	api := New(c, http.DefaultTransport, map[string]string{"spark.kubernetes.container.image": "spark:4.0.4", "spark.x": "default"}, "")
	api.address = c.address
	s := httptest.NewServer(server.New(server.Options{Callers: alwaysAnn{}, Requests: 1e6, Burst: 1e6, Memory: c.memory, Log: slog.New(slog.NewTextHandler(t.Output(), nil))}, api).Handler())
	t.Cleanup(s.Close)
	return s.URL + "/livy"
}

// A session's state is in its driver, so a new server continues with the same variables.
func TestASessionOutlivesTheServer(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	c, url := serve(t)
	_, made := call(t, http.MethodPost, url+"/sessions", `{"kind": "pyspark"}`)
	at := fmt.Sprintf("/sessions/%.0f", made["id"])
	run := func(code string) string {
		t.Helper()
		for state := ""; state != "idle"; {
			_, now := call(t, http.MethodGet, url+at, "")
			state, _ = now["state"].(string)
		}
		_, ran := call(t, http.MethodPost, url+at+"/statements", fmt.Sprintf(`{"code": %q}`, code))
		for number := fmt.Sprintf("/statements/%.0f", ran["id"]); ; {
			if _, now := call(t, http.MethodGet, url+at+number, ""); now["state"] == "available" {
				return fmt.Sprint(now["output"])
			}
		}
	}
	run("x = 6")
	url = c.serve(t)
	if output := run("x * 7"); !strings.Contains(output, "42") {
		t.Errorf("after a restart, the output is %s", output)
	}
	if _, all := call(t, http.MethodGet, url+at+"/statements", ""); all["total_statements"] != 2.0 {
		t.Errorf("got the statements %v", all)
	}
}

// A response that shows a statement as finished also contains its output.
func TestStatementsEndWithTheirOutput(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	_, url := serve(t)
	_, made := call(t, http.MethodPost, url+"/sessions", `{"kind": "pyspark"}`)
	at := url + fmt.Sprintf("/sessions/%.0f/statements", made["id"])
	for status := 0; status != http.StatusOK; { // The session starts when it is read.
		status, _ = call(t, http.MethodGet, at, "")
	}
	for n := range 50 {
		_, statement := call(t, http.MethodPost, at, fmt.Sprintf(`{"code": "%d"}`, n))
		for id := statement["id"]; statement["state"] != "available"; {
			_, statement = call(t, http.MethodGet, fmt.Sprintf("%s/%.0f", at, id), "")
		}
		if output, _ := statement["output"].(map[string]any); output == nil || fmt.Sprint(output["data"]) != fmt.Sprintf("map[text/plain:%d]", n) {
			t.Fatalf("%d has ended with %v", n, statement["output"])
		}
	}
}

// The idle time begins when the work ends.
func TestBusySessionIsNotIdle(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, programFile), []byte(program), 0o644); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute) // A broken session might never end.
	defer cancel()
	look := exec.CommandContext(ctx, "python3", filepath.Join("testdata", "idle.py"))
	look.Env = append(os.Environ(), "PYTHONPATH="+dir, "PYTHONDONTWRITEBYTECODE=1")
	text, err := look.CombinedOutput()
	if want := "'' '' 'it was idle for 60 s'\n"; err != nil || string(text) != want {
		t.Errorf("got %s (%v), want %s", text, err, want)
	}
}

// exchange is a recorded request and response between a client and Livy.
type exchange struct {
	Client, Method, Path string
	Body                 json.RawMessage
	Status               int
	Answer               map[string]any
}

var numbered = regexp.MustCompile(`^/(sessions|batches)/[0-9]+`)

// For each recorded request, this API returns the same status and fields as Livy, and eventually the same state and
// output.
func TestResponsesMatchRecordedLivy(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	file, err := os.Open("testdata/recorded.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	c, url := serve(t)
	ids, client := map[string]string{}, ""
	for recorded := json.NewDecoder(file); recorded.More(); {
		var e exchange
		if err := recorded.Decode(&e); err != nil {
			t.Fatal(err)
		}
		if e.Client != client {
			client = e.Client
			clear(ids)
			c.jobs = nil
		}
		path := numbered.ReplaceAllStringFunc(e.Path, func(recorded string) string { return ids[recorded] })
		if path == "" || path[0] != '/' {
			t.Fatalf("%s %s refers to an object that was not created", e.Method, e.Path)
		}
		var status int
		var result map[string]any
		for {
			status, result = call(t, e.Method, url+path, string(e.Body))
			if e.Method != http.MethodGet || !awaits(e.Answer["state"], result["state"]) {
				break
			}
		}
		if status != e.Status {
			t.Fatalf("%s: %s %s: got %d: %v", client, e.Method, path, status, result)
		}
		requireLike(t, client+": "+e.Method+" "+e.Path, e.Answer, result)
		if id, made := result["id"].(float64); made && e.Method == http.MethodPost && strings.Count(e.Path, "/") == 1 {
			ids[fmt.Sprintf("%s/%.0f", e.Path, e.Answer["id"])] = fmt.Sprintf("%s/%.0f", e.Path, id)
		}
	}
}

// awaits reports whether a client would keep polling for a stable state.
func awaits(recorded, state any) bool {
	last := []any{"success", "dead", "idle", "available"}
	return slices.Contains(last, recorded) && recorded != state && !slices.Contains([]any{"success", "dead", "killed"}, state)
}

// requireLike requires that a response has all the fields of Livy's response.
func requireLike(t *testing.T, name string, want, ours map[string]any) {
	t.Helper()
	for field, value := range want {
		got, present := ours[field]
		inner, isObject := value.(map[string]any)
		switch {
		case field == "url" || field == "branch" || field == "revision" || field == "date" || field == "user": // build information
		case !present:
			t.Errorf("%s: the response has no %s: %v", name, field, ours)
		case isObject:
			nested, _ := got.(map[string]any)
			requireLike(t, name, inner, nested)
		case (field == "status" || field == "ename" || field == "evalue" || field == "text/plain" || field == "code" || field == "msg") && !strings.HasPrefix(fmt.Sprint(value), "<") && got != value:
			t.Errorf("%s: %s is %v, not %v", name, field, got, value)
		}
	}
}

func call(t *testing.T, method, url, body string) (int, map[string]any) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var result map[string]any
	if err := json.NewDecoder(response.Body).Decode(&result); err != nil || response.Header.Get("Content-Type") != "application/json; charset=utf-8" {
		t.Fatalf("%s %s: got the content type %s: %v", method, url, response.Header.Get("Content-Type"), err)
	}
	return response.StatusCode, result
}

func TestABatchIsASparkApplication(t *testing.T) {
	c, url := serve(t)
	status, result := call(t, http.MethodPost, url+"//batches/", `{
		"file": "s3a://b/etl.py", "name": "Täglich: ETL", "args": [1, "zwei", true], "pyFiles": ["local:///a.zip"], "jars": ["local:///a.jar"],
		"driverMemory": "1g", "driverCores": "2", "executorMemory": "2g", "executorCores": 3, "numExecutors": 4, "queue": "nlp", "proxyUser": null,
		"conf": {"spark.kubernetes.namespace": "team", "spark.ui.enabled": false, "spark.kubernetes.authenticate.driver.serviceAccountName": "spark"}}`)
	if status != http.StatusCreated || result["state"] != "starting" || result["name"] != "Täglich: ETL" {
		t.Fatalf("got %d: %v", status, result)
	}
	o := c.jobs[0].object
	for path, want := range map[string]string{
		"metadata.namespace": "team", "metadata.generateName": "t-glich-etl-", "spec.type": "Python", "spec.sparkVersion": "4.0.4", "spec.image": "spark:4.0.4",
		"spec.mainApplicationFile": "s3a://b/etl.py", "spec.arguments": "[1 zwei true]", "spec.deps.pyFiles": "[local:///a.zip]", "spec.deps.jars": "[local:///a.jar]",
		"spec.driver.memory": "1g", "spec.driver.cores": "2", "spec.driver.serviceAccount": "spark",
		"spec.executor.memory": "2g", "spec.executor.cores": "3", "spec.executor.instances": "4",
		"spec.sparkConf": "map[spark.app.name:Täglich: ETL spark.ui.enabled:false spark.x:default]",
	} {
		if got, _, _ := unstructured.NestedFieldNoCopy(o.Object, strings.Split(path, ".")...); fmt.Sprint(got) != want {
			t.Errorf("%s is %v, not %s", path, got, want)
		}
	}
	if labels := o.GetLabels(); labels["muster.sh/queue"] != "nlp" || labels["muster.sh/livy-batch"] != fmt.Sprintf("%.0f", result["id"]) {
		t.Errorf("the labels are %v, and the id is %v", labels, result["id"])
	}
}

func TestInvalidRequestsAreRejectedWithTheReason(t *testing.T) {
	c, url := serve(t)
	for name, refused := range map[string]struct {
		path, body string
		status     int
		msg        string
	}{
		"another proxy user":          {"/batches", `{"file": "local:///a.py", "proxyUser": "bob"}`, 403, "you are ann"},
		"another proxy user, session": {"/sessions", `{"proxyUser": "bob"}`, 403, "you are ann"},
		"nothing to run":              {"/batches", `{"name": "x"}`, 400, "file is missing"},
		"no body":                     {"/batches", ``, 400, ""},
		"no JSON":                     {"/batches", `file=a.py`, 400, "cannot parse"},
		"a misspelt field":            {"/batches", `{"file": "local:///a.py", "driverMemmory": "1g"}`, 400, "Did you mean driverMemory?"},
		"a string for a list":         {"/batches", `{"file": "local:///a.py", "args": "1 2"}`, 400, "args"},
		"half a core":                 {"/batches", `{"file": "local:///a.py", "driverCores": 0.5}`, 400, "whole number"},
		"an image without version":    {"/batches", `{"file": "local:///a.py", "conf": {"spark.kubernetes.container.image": "spark"}}`, 400, "spark.version"},
		"a session in Scala":          {"/sessions", `{"kind": "spark"}`, 400, "pyspark"},
		"a session in R":              {"/sessions", `{"kind": "sparkr"}`, 400, "pyspark"},
		"an invalid duration":         {"/sessions", `{"idleTimeout": "soon"}`, 400, "30m"},
		"an unknown path":             {"/session", `{}`, 404, "path"},
		"an ID out of range":          {"/sessions/2147483648/statements", `{"code": "1"}`, 422, "path.id"},
	} {
		t.Run(name, func(t *testing.T) {
			status, result := call(t, http.MethodPost, url+refused.path, refused.body)
			if msg, _ := result["msg"].(string); status != refused.status || !strings.Contains(msg, refused.msg) || len(result) != 1 {
				t.Errorf("got %d: %v", status, result)
			}
		})
	}
	if len(c.jobs) > 0 {
		t.Errorf("there are %d jobs", len(c.jobs))
	}
}

func TestURLsWorkAsClientsWriteThem(t *testing.T) {
	a := &API{}
	for requested, want := range map[string]string{
		"/livy/batches": "/livy/batches", "/livy//batches": "/livy/batches", "/livy/batches/": "/livy/batches", "/livy//livy/batches/1/state": "/livy/batches/1/state",
		"/livy": "/livy", "/livyx/batches": "", "/v1/jobs": "", "/": "", "/livy/../v1/jobs": "", "/v1/../livy/batches": "/livy/batches",
	} {
		if got := a.Route(requested); got != want {
			t.Errorf("%s leads to %q, not %q", requested, got, want)
		}
	}
}

func TestResultsCountAgainstTheCallersBudget(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	url := (&cluster{t: t, memory: 8 << 20}).serve(t)
	_, made := call(t, http.MethodPost, url+"/sessions", `{"kind": "pyspark"}`)
	at := url + fmt.Sprintf("/sessions/%.0f/statements", made["id"])
	for status := 0; status != http.StatusOK; { // The session starts when it is read.
		status, _ = call(t, http.MethodGet, at, "")
	}
	for range 3 {
		status, statement := call(t, http.MethodPost, at, `{"code": "print('x' * 500000)"}`)
		for id := statement["id"]; statement["state"] != "available"; {
			if status >= http.StatusBadRequest {
				t.Fatalf("one result gets %d: %v", status, statement)
			}
			status, statement = call(t, http.MethodGet, fmt.Sprintf("%s/%.0f", at, id), "")
		}
	}
	if status, result := call(t, http.MethodGet, at, ""); status != http.StatusRequestEntityTooLarge {
		t.Errorf("all results together get %d: %.200v", status, result["msg"])
	}
}

func TestLogSizesAreReadAsByLivy(t *testing.T) {
	_, url := serve(t)
	_, batch := call(t, http.MethodPost, url+"/batches", `{"file": "local:///pi.py"}`)
	at := fmt.Sprintf("%s/batches/%.0f", url, batch["id"])
	for state := any("starting"); state == "starting"; {
		_, batch = call(t, http.MethodGet, at, "")
		state = batch["state"]
	}
	for query, want := range map[string]string{
		"size=-1": "[line one line two]", "size=10000": "[line one line two]", "from=1&size=-1": "[line two]", "size=1": "[line two]",
	} {
		if status, log := call(t, http.MethodGet, at+"/log?"+query, ""); status != http.StatusOK || fmt.Sprint(log["log"]) != want {
			t.Errorf("%s: got %d, %v, want %s", query, status, log, want)
		}
	}
}

func TestSparkmagicGetsTheEndOfTheLog(t *testing.T) {
	c, url := serve(t)
	c.log = strings.Repeat("line\n", logLines-1) + "the error\n"
	_, batch := call(t, http.MethodPost, url+"/batches", `{"file": "local:///pi.py"}`)
	c.jobs[0].State, c.jobs[0].Message = jobs.Failed, ""
	for query, want := range map[string]int{"from=0": logLines + 1, "size=-1": logLines + 1, "": 100} {
		_, log := call(t, http.MethodGet, fmt.Sprintf("%s/batches/%.0f/log?%s", url, batch["id"], query), "")
		if lines, _ := log["log"].([]any); len(lines) != want || lines[want-1] != "the error" {
			t.Errorf("%q: got %d lines, want the last %d", query, len(lines), want)
		}
	}
}

func TestListsHaveNamesAndLinks(t *testing.T) {
	c, url := serve(t)
	call(t, http.MethodPost, url+"/batches", `{"file": "local:///pi.py", "name": "Täglich"}`)
	job := c.jobs[0]
	job.looked, job.object.Object["status"] = 1, map[string]any{"sparkApplicationId": "spark-1"}
	at := strings.TrimSuffix(url, prefix) + "/v1/jobs/" + job.ID
	_, list := call(t, http.MethodGet, url+"/batches?size=-1", "")
	for _, want := range []string{"name:Täglich", "appId:spark-1", "proxyUser:ann", "sparkUiUrl:" + at + "/ui", "driverLogUrl:" + at + "/logs"} {
		if !strings.Contains(fmt.Sprint(list), want) {
			t.Errorf("%v lacks %s", list, want)
		}
	}
}

func TestEndedSessionsAreListedLast(t *testing.T) {
	c, url := serve(t)
	for id, state := range []jobs.State{jobs.Failed, jobs.Running} {
		o := &unstructured.Unstructured{}
		o.SetLabels(map[string]string{"muster.sh/livy-session": fmt.Sprint(id)})
		c.jobs = append(c.jobs, &submitted{Job: jobs.Job{ID: string(state), State: state}, object: o}) // No driver responds.
	}
	status, list := call(t, http.MethodGet, url+"/sessions?size=1", "")
	if text := fmt.Sprint(list); status != http.StatusOK || !strings.Contains(text, "id:1") || !strings.Contains(text, "not responding") {
		t.Errorf("got %d: %v", status, list)
	}
}

func TestAWrongPasswordIsAskedForAgain(t *testing.T) {
	_, url := serve(t)
	response, err := http.Get(strings.Replace(url, "//", "//me:wrong@", 1) + "/sessions")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if offer := response.Header.Get("WWW-Authenticate"); !strings.HasPrefix(offer, "Basic realm=") || !strings.Contains(string(body), "password") {
		t.Errorf("got %d with the offer %q: %s (%v)", response.StatusCode, offer, body, err)
	}
}
