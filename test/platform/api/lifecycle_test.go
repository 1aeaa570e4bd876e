package api

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// webhookServer receives the notifications about finished jobs.
type webhookServer struct {
	*httptest.Server
	received chan notification
}

type notification struct{ Notification, ID, Kind, Namespace, Name, State, Reason string }

func newWebhookServer(t *testing.T) *webhookServer {
	b := &webhookServer{received: make(chan notification, 10)}
	b.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var n notification
		if err := json.NewDecoder(r.Body).Decode(&n); err != nil || r.Header.Get("Webhook-Id") != n.Notification {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		b.received <- n
	}))
	t.Cleanup(b.Close)
	return b
}

// config returns an operators configuration that allows notifications to the server and does not poll simulated pods.
func (b *webhookServer) config() string {
	return fmt.Sprintf(`apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
spark: {progress: {interval: 0s}}
notebooks: {activityInterval: 0s, profiles: %s}
notifications: {hosts: [%q], networks: [127.0.0.0/8]}
alerts: {channels: [{name: unset, default: true, webhook: {urlFile: /dev/null}}]}
`, profiles, strings.TrimPrefix(b.URL, "http://"))
}

// lasting returns the example manifest with containers that run for the given time.
func lasting(t *testing.T, name, time string) string {
	return strings.Replace(example(t, name), `"template": {`, fmt.Sprintf(`"template": {"metadata": {"annotations": {"muster.sh/simulated-duration": %q}}, `, time), 1)
}

func (s *fixture) follows(t *testing.T) {
	submit := func(query, body string) job {
		return s.send(request{by: "a", method: post, path: "/v1/jobs?" + query, body: body}).job(t, http.StatusCreated)
	}
	events := func(j job) *stream { return s.follow(t, "/v1/jobs/"+j.ID+"/events", "") }

	last := submit("after=extract,job/clean&notifyUrl="+s.bell.URL, lasting(t, "report", "1s"))
	waits := events(last)
	waits.untilThat("the job reports that its dependency does not exist yet", func(j job) bool {
		return j.State == "Queued" && j.Reason == "WaitingForOthers" && strings.Contains(j.Message, "extract, which doesn't exist")
	})
	spark := submit("after=extract", `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: load}, spec: {type: Scala, mode: cluster, sparkVersion: 4.0.4, image: "spark:4.0.4", mainClass: A, mainApplicationFile: "local:///a.jar", driver: {}, executor: {instances: 1}}}`)
	if spark.State != "Queued" || spark.Reason != "WaitingForOthers" {
		t.Errorf("got application %+v, want it to wait for its dependency", spark)
	}
	submit("", lasting(t, "extract", "1s"))
	events(spark).until("Running")
	if now := s.send(request{by: "a", path: "/v1/jobs/" + last.ID}).job(t, http.StatusOK); now.State != "Queued" || !strings.Contains(now.Message, "job/clean") {
		t.Errorf("got job %+v, want it to wait for job/clean", now)
	}
	submit("", lasting(t, "clean", "1s"))
	waits.until("Succeeded")
	if got := <-s.bell.received; got.ID != last.ID || got.State != "Succeeded" || got.Kind != "Job" || got.Namespace != "a" || got.Name != "report" {
		t.Errorf("unexpected notification %+v", got)
	}

	endless := submit("timeLimit=1s&notifyUrl="+s.bell.URL, example(t, "endless"))
	vain := submit("after=endless", example(t, "vain"))
	events(endless).untilThat("the job exceeds its time limit", func(j job) bool { return j.State == "Failed" && j.Reason == "DeadlineExceeded" })
	events(vain).untilThat("the job is cancelled because its dependency failed", func(j job) bool {
		return j.State == "Cancelled" && j.Reason == "DependencyFailed" && strings.Contains(j.Message, "job/endless has failed")
	})
	if got := <-s.bell.received; got.ID != endless.ID || got.State != "Failed" || got.Reason != "DeadlineExceeded" {
		t.Errorf("unexpected notification %+v", got)
	}

	many := submit("array=5", lasting(t, "many", "1s"))
	events(many).untilThat("all indexes of the array have succeeded", func(j job) bool {
		return j.State == "Succeeded" && j.Indexes != nil && j.Indexes.Succeeded == 5 && j.Indexes.SucceededIndexes == "0-4"
	})
}
