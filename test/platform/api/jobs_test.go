package api

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/test/testcluster"
)

const post = http.MethodPost

func (s *fixture) submits(t *testing.T) {
	key := map[string]string{"Idempotency-Key": "k1"}
	first := s.send(request{by: "a", method: post, path: "/v1/jobs", body: example(t, "hello"), header: key}).job(t, http.StatusCreated)
	if first.ID == "" || first.Namespace != "a" || first.User != "system:serviceaccount:a:user" || first.Forecast == nil || !first.Forecast.Starts {
		t.Errorf("unexpected job %+v with forecast %+v", first, first.Forecast)
	}
	asYAML, err := yaml.JSONToYAML([]byte(example(t, "hello")))
	if err != nil {
		t.Fatal(err)
	}
	saved := "\ufeff" + strings.ReplaceAll(string(asYAML), "\n", "\r\n") // as Windows saves it
	same := s.send(request{by: "a", method: post, path: "/v1/jobs", body: saved, header: key, replica: 1}).job(t, http.StatusCreated)
	if same.ID != first.ID {
		t.Errorf("the same request creates job %s in addition to %s", same.ID, first.ID)
	}
	if other := s.send(request{by: "a", method: post, path: "/v1/jobs", body: example(t, "other"), header: key, replica: 1}); other.status != http.StatusConflict {
		t.Errorf("different request with the same key: got status %d: %s", other.status, other.body)
	}
	if taken := s.send(request{by: "a", method: post, path: "/v1/jobs", body: example(t, "hello")}); taken.status != http.StatusConflict || !strings.Contains(taken.body, "Choose another name") {
		t.Errorf("duplicate name: got status %d: %s", taken.status, taken.body)
	}

	nameless := strings.Replace(example(t, "x"), `"metadata": {"name": "x"},`, "", 1)
	ids := map[string]bool{}
	var mu sync.Mutex
	var sending sync.WaitGroup
	for i := range 10 {
		sending.Go(func() {
			a := s.send(request{by: "a", method: post, path: "/v1/jobs", body: nameless, header: map[string]string{"Idempotency-Key": "k2"}, replica: i % 2})
			mu.Lock()
			defer mu.Unlock()
			ids[a.job(t, http.StatusCreated).ID] = true
		})
	}
	sending.Wait()
	if len(ids) != 1 {
		t.Errorf("ten requests with the same key created %d jobs, want 1", len(ids))
	}
}

func (s *fixture) controlsLifecycle(t *testing.T) {
	made := s.send(request{by: "a", method: post, path: "/v1/jobs", body: example(t, "life")}).job(t, http.StatusCreated)
	at := "/v1/jobs/" + made.ID
	events := s.follow(t, at+"/events", "")
	events.until("Running")
	s.followOn(t, 1, at+"/events", "").until("Running") // Each replica has its own cache of pods.

	looked := s.send(request{by: "a", path: at, replica: 1})
	if now := looked.job(t, http.StatusOK); now.State != "Running" {
		t.Errorf("got job %+v, want Running", now)
	}
	stale := map[string]string{"If-Match": `"1"`}
	if refused := s.send(request{by: "a", method: post, path: at + ":suspend", header: stale}); refused.status != http.StatusPreconditionFailed {
		t.Errorf("stale If-Match: got status %d: %s", refused.status, refused.body)
	}
	s.send(request{by: "a", method: post, path: at + ":suspend"}).job(t, http.StatusOK)
	events.until("Suspended")
	if moved := s.send(request{by: "a", method: http.MethodPatch, path: at, body: `{"queue": "default"}`, header: map[string]string{"Content-Type": "application/json"}}).job(t, http.StatusOK); moved.Queue != "default" {
		t.Errorf("got queue %q, want default", moved.Queue)
	}
	s.send(request{by: "a", method: post, path: at + ":resume"}).job(t, http.StatusOK)
	events.until("Running")
	if late := s.send(request{by: "a", method: http.MethodPatch, path: at, body: `{"queue": "other"}`, header: map[string]string{"Content-Type": "application/json"}}); late.status != http.StatusConflict {
		t.Errorf("move a running job: got status %d, want 409: %s", late.status, late.body)
	}
	if early := s.send(request{by: "a", method: post, path: at + ":retry"}); early.status != http.StatusConflict {
		t.Errorf("retry a running job: got status %d, want 409: %s", early.status, early.body)
	}
	s.send(request{by: "a", method: post, path: at + ":cancel"}).job(t, http.StatusOK)
	last := events.until("Cancelled")
	if again := s.send(request{by: "a", path: at + "/events", header: map[string]string{"Last-Event-ID": last}, replica: 1}); again.status != http.StatusNoContent {
		t.Errorf("reconnect after the last event: got status %d: %s", again.status, again.body)
	}
	err := s.Pods.Await(s.ctx, "no pod of the cancelled job runs", func([]*podType) bool {
		return testcluster.Count(s.Pods.List(nil), func(p *podType) bool { return p.Labels["job-name"] == "life" && !testcluster.Ended(p) }) == 0
	})
	if err != nil {
		t.Error(err)
	}
	repeated := s.send(request{by: "a", method: post, path: at + ":retry"}).job(t, http.StatusCreated)
	if repeated.RetryOf != made.ID || !strings.HasPrefix(repeated.Name, "life-retry-") {
		t.Errorf("unexpected retry job %+v", repeated)
	}
	next := s.follow(t, "/v1/jobs/"+repeated.ID+"/events", "")
	next.until("Running")
	if gone := s.send(request{by: "a", method: http.MethodDelete, path: at}); gone.status != http.StatusNoContent {
		t.Errorf("delete: got status %d: %s", gone.status, gone.body)
	}
}

func (s *fixture) forecasts(t *testing.T) {
	big := strings.Replace(example(t, "big"), `"100m"`, `"64"`, 1)
	dryRun := s.send(request{by: "a", method: post, path: "/v1/jobs?dryRun=All", body: big}).job(t, http.StatusOK)
	if dryRun.ID != "" || dryRun.Forecast == nil || dryRun.Forecast.Start != "never" || dryRun.Forecast.Verdict.Code != "TooBig" {
		t.Errorf("the forecast for an oversized job is %+v", dryRun.Forecast)
	}
	if _, err := s.Client().BatchV1().Jobs("a").Get(s.ctx, "big", metav1.GetOptions{}); err == nil {
		t.Error("the dry run created a job")
	}
	spark := `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, spec: {type: Scala, mode: cluster, sparkVersion: 4.0.4, image: "spark:4.0.4",
  mainClass: A, mainApplicationFile: "local:///a.jar", driver: {memory: "1 GiB"}, executor: {instances: 2, memory: 1g}}}`
	if dryRun := s.send(request{by: "a", method: post, path: "/v1/jobs?dryRun=All", body: spark}).job(t, http.StatusOK); dryRun.Forecast == nil || !dryRun.Forecast.Starts || len(dryRun.Warnings) != 1 {
		t.Errorf("the forecast for an application is %+v, with the warnings %q", dryRun.Forecast, dryRun.Warnings)
	}

	waits := s.send(request{by: "a", method: post, path: "/v1/jobs", body: big}).job(t, http.StatusCreated)
	at := "/v1/jobs/" + waits.ID
	s.follow(t, at+"/events", "").untilThat("the job reports CannotStart", func(j job) bool { return j.Reason == "CannotStart" })
	smaller := request{by: "a", method: post, path: "/v1/jobs?dryRun=All&inPlaceOf=" + waits.ID, body: example(t, "big")}
	if dryRun := s.send(smaller).job(t, http.StatusOK); dryRun.Forecast == nil || !dryRun.Forecast.Starts {
		t.Errorf("the forecast with smaller pods is %+v", dryRun.Forecast)
	}
	why := read[struct{ Verdict struct{ Code string } }](t, s.send(request{by: "a", path: at + "/explain"}), http.StatusOK)
	if why.Verdict.Code != "TooBig" {
		t.Errorf("got explanation %+v, want TooBig", why)
	}
	if log := s.send(request{by: "a", path: at + "/logs"}); log.status != http.StatusConflict || !strings.Contains(log.body, "is not running yet: can't start") {
		t.Errorf("log of a pending pod: got status %d: %s", log.status, log.body)
	}
	queues := read[struct{ Items []struct{ Name string } }](t, s.send(request{by: "b", path: "/v1/queues"}), http.StatusOK)
	if len(queues.Items) == 0 {
		t.Error("there are no queues")
	}
}

func (s *fixture) lists(t *testing.T) {
	for _, manifest := range []string{
		`{apiVersion: kubeflow.org/v1, kind: TFJob, metadata: {name: train, labels: {team: nlp}}, spec: {tfReplicaSpecs: {Worker: {template: {spec: {containers: [{name: tensorflow, image: x}]}}}}}}`,
		`{apiVersion: batch/v1, kind: CronJob, metadata: {name: nightly}, spec: {schedule: "0 3 * * *", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: main, image: x}]}}}}}}`,
		`{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: pi}, spec: {type: Scala, mode: cluster, sparkVersion: 4.0.4, image: "spark:4.0.4", mainClass: A, mainApplicationFile: "local:///a.jar", driver: {}, executor: {instances: 1}}}`,
	} {
		s.send(request{by: "a", method: post, path: "/v1/jobs", body: manifest}).job(t, http.StatusCreated)
	}
	type page struct {
		Items []job
		Next  string
	}
	kinds, seen := map[string]bool{}, map[string]bool{}
	for path := "/v1/jobs?limit=2"; path != ""; {
		p := read[page](t, s.send(request{by: "a", path: path}), http.StatusOK)
		for _, j := range p.Items {
			if seen[j.ID] || j.Namespace != "a" {
				t.Errorf("%s is listed twice or belongs to another tenant: %+v", j.Name, j)
			}
			seen[j.ID], kinds[j.Kind] = true, true
		}
		path = ""
		if p.Next != "" {
			path = "/v1/jobs?limit=2&cursor=" + p.Next
		}
	}
	if len(kinds) != 4 {
		t.Errorf("got kinds %v, want 4 kinds", kinds)
	}
	for query, want := range map[string]string{"labels=team%3Dnlp": "train", "kind=CronJob": "nightly", "state=Scheduled": "nightly", "namespace=a&name=pi": "pi", "name=pi&since=2020-01-31": "pi", "name=pi&since=1h": "pi"} {
		if p := read[page](t, s.send(request{by: "a", path: "/v1/jobs?" + query}), http.StatusOK); len(p.Items) != 1 || p.Items[0].Name != want {
			t.Errorf("query %s: got %+v, want %s", query, p.Items, want)
		}
	}
}

// stream reads the server-sent events of one job.
type stream struct {
	t     *testing.T
	lines *bufio.Scanner
}

func (s *fixture) follow(t *testing.T, path, last string) *stream {
	t.Helper()
	return s.followOn(t, 0, path, last)
}

func (s *fixture) followOn(t *testing.T, replica int, path, last string) *stream {
	t.Helper()
	ctx, cancel := context.WithTimeout(s.ctx, 2*time.Minute)
	t.Cleanup(cancel)
	response := s.open(ctx, request{by: "a", path: path, replica: replica, header: map[string]string{"Last-Event-ID": last}})
	t.Cleanup(func() { _ = response.Body.Close() })
	if response.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s", path, response.Status)
	}
	return &stream{t, bufio.NewScanner(response.Body)}
}

// until reads events until the job is in a state, and returns the ID of the last event.
func (s *stream) until(state string) string {
	s.t.Helper()
	return s.untilThat(fmt.Sprintf("the job is %s", state), func(j job) bool { return j.State == state })
}

func (s *stream) untilThat(what string, holds func(job) bool) (id string) {
	s.t.Helper()
	var last string
	for s.lines.Scan() {
		name, value, _ := strings.Cut(s.lines.Text(), ": ")
		switch name {
		case "id":
			id = value
		case "data":
			last = value
		}
		var j job
		if name == "data" && json.Unmarshal([]byte(value), &j) == nil && holds(j) {
			return id
		}
	}
	s.t.Fatalf("the event stream ended before %s: %v\nlast event: %s", what, s.lines.Err(), last)
	return ""
}
