package api

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/operators/spark/schedule"
	"muster.sh/muster/test/testcluster"
)

// scheduled has the fields of a response that describe schedules and their runs.
type scheduled struct {
	job
	Replaced string
	Deleted  time.Time
	Schedule struct {
		Expression, TimeZone string
		NextRun              time.Time
	}
	RunOf struct {
		ID, Name  string
		Scheduled time.Time
	}
}

// A Job depends on the runs that the operator creates for a Spark schedule.
func (s *fixture) schedules(t *testing.T) {
	const app = `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: etl}, spec: {type: Scala, mode: cluster, sparkVersion: 4.0.4, image: "spark:4.0.4", mainClass: A, mainApplicationFile: "local:///a.jar", driver: {}, executor: {instances: 1}}}`
	submit := func(query string) apiResponse {
		return s.send(request{by: "a", method: post, path: "/v1/jobs?" + query, body: app})
	}
	const yearly = "schedule=0+2+1+1+*"
	for query, want := range map[string]string{"schedule=nightly": "is not a schedule", "timeZone=UTC": "requires a schedule", "schedule=0+0+30+2+*": "no date matches"} {
		if got := submit(query); got.status != http.StatusBadRequest || !strings.Contains(got.body, want) {
			t.Errorf("%s: got status %d: %s", query, got.status, got.body)
		}
	}
	etl := read[scheduled](t, submit(yearly+"&timeZone=Europe/Paris&after=gate"), http.StatusCreated)
	if etl.Kind != "ScheduledSparkApplication" || etl.Schedule.Expression != "0 2 1 1 *" || etl.Schedule.NextRun.Format("01-02 15:04") != "01-01 01:00" {
		t.Errorf("got schedule %+v", etl)
	}
	if taken := submit(yearly); taken.status != http.StatusConflict || !strings.Contains(taken.body, etl.ID) || !strings.Contains(taken.body, "replace=true") {
		t.Errorf("a taken name returns status %d: %s", taken.status, taken.body)
	}

	// The first scheduled run waits for the Job "gate", and blocks all later runs.
	report := s.submit(t, "after="+etl.ID, lasting(t, "after-etl", "1s"))
	if updated := read[scheduled](t, submit("replace=true&after=gate&schedule="+url.QueryEscape("@every 1s")), http.StatusOK); updated.Replaced != etl.ID {
		t.Errorf("got %+v, want the same schedule", updated)
	}
	runs := func() []scheduled {
		return read[struct{ Items []scheduled }](t, s.send(request{by: "a", path: "/v1/jobs?namespace=a&schedule=etl"}), http.StatusOK).Items
	}
	created, err := s.SparkClient(t).Watch(s.ctx, &v1beta2.SparkApplicationList{}, client.InNamespace("a"), client.HasLabels{schedule.Label})
	if err != nil {
		t.Fatal(err)
	}
	defer created.Stop()
	id := (<-created.ResultChan()).Object.(client.Object).GetUID()
	first := read[scheduled](t, s.send(request{by: "a", path: "/v1/jobs/" + string(id)}), http.StatusOK)
	read[scheduled](t, submit("replace=true&"+yearly), http.StatusOK)
	if first.User != etl.User || first.User == "" || first.RunOf.ID != etl.ID || first.RunOf.Scheduled.IsZero() {
		t.Errorf("got run %+v of schedule %+v", first, etl)
	}
	now := request{by: "a", method: post, path: "/v1/jobs/" + etl.ID + ":run", header: map[string]string{"Idempotency-Key": "now"}}
	if busy := s.send(now); busy.status != http.StatusConflict || !strings.Contains(busy.body, first.Name) {
		t.Errorf("a concurrent run returns status %d: %s", busy.status, busy.body)
	}
	s.send(request{by: "a", method: post, path: "/v1/jobs/" + first.ID + ":cancel"}).job(t, http.StatusOK)
	manual := s.send(now).job(t, http.StatusCreated)
	if same := s.send(now).job(t, http.StatusCreated); same.ID != manual.ID {
		t.Errorf("the same request creates %s in addition to %s", same.Name, manual.Name)
	}
	s.follow(t, "/v1/jobs/"+manual.ID+"/events", "").until("Running")
	if got := s.send(request{by: "a", path: "/v1/jobs/" + report.ID}).job(t, http.StatusOK); got.State != "Queued" {
		t.Errorf("got %+v before a run has succeeded", got)
	}
	for _, driver := range s.Pods.List(func(p *podType) bool { return p.Name == manual.Name+"-driver" }) {
		hasExecutor := func(all []*podType) bool {
			return slices.ContainsFunc(all, func(p *podType) bool { return metav1.IsControlledBy(p, driver) && testcluster.Running(p) })
		}
		if err := s.Pods.Await(s.ctx, "the executor runs", hasExecutor); err != nil {
			t.Fatal(err)
		}
		s.end(t, driver, corev1.PodSucceeded, 0)
	}
	s.follow(t, "/v1/jobs/"+report.ID+"/events", "").until("Succeeded")

	s.send(request{by: "a", method: http.MethodDelete, path: "/v1/jobs/" + first.ID})
	if gone := read[scheduled](t, s.send(request{by: "a", path: "/v1/jobs/" + first.ID + "?gone=true"}), http.StatusOK); gone.User != etl.User {
		t.Errorf("got deleted run %+v", gone)
	}
	if all := runs(); len(all) != 2 || all[0].Deleted.IsZero() == all[1].Deleted.IsZero() {
		t.Errorf("got runs %+v, want one existing and one deleted run", all)
	}
	s.send(request{by: "a", method: http.MethodDelete, path: "/v1/jobs/" + etl.ID})
}
