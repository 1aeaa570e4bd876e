package api

import (
	"context"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/test/testcluster"
)

// jobHistory is a job with its recorded history.
type jobHistory struct {
	job
	Deleted time.Time
	History []struct {
		State string
		Since time.Time
	}
	Changes []struct{ User, Change string }
}

func (s *fixture) remembersRun(t *testing.T) {
	const app = `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: task}, spec: {type: Python, mode: cluster,
  sparkVersion: 4.0.4, image: "spark:4.0.4", mainApplicationFile: "local:///a.py", sparkConf: {spark.muster.simulated.duration: 1s},
  driver: {coreRequest: 100m}, executor: {instances: 1, coreRequest: 100m}}}`
	at := "/v1/jobs/" + s.send(request{by: "a", method: post, path: "/v1/jobs", body: app}).job(t, http.StatusCreated).ID
	// The operators of this cluster do not poll drivers, so the test stores the record of the run.
	apps := s.SparkClient(t)
	done := testcluster.AwaitSparkApplication(s.ctx, t, apps, client.ObjectKey{Namespace: "a", Name: "task"}, v1beta2.ApplicationStateCompleted)
	record, before := report.Read(done), client.MergeFrom(done.DeepCopy())
	record.Started = done.CreationTimestamp.Time
	metav1.SetMetaDataAnnotation(&done.ObjectMeta, bookkeeping.RunReport, record.Annotation())
	if err := apps.Patch(s.ctx, done, before); err != nil {
		t.Fatal(err)
	}
	s.send(request{by: "a", method: http.MethodDelete, path: at})
	if gone := s.send(request{by: "a", path: at + "?gone=true"}); !strings.Contains(gone.body, `"applicationId"`) {
		t.Errorf("the deleted job has no application ID: %s", gone.body)
	}
	var out strings.Builder
	run := func(command string) error {
		muster := cli.NewRoot("muster")
		muster.SetArgs([]string{"--server", s.replicas[0], "--token", s.tokens["a"], "-n", "a", command, "task"})
		muster.SetOut(&out)
		return muster.ExecuteContext(s.ctx)
	}
	if err := run("wait"); err != nil {
		t.Errorf("muster wait returned %v for a job that succeeded", err)
	}
	if err := run("status"); err == nil || !strings.Contains(err.Error(), "was deleted") || !strings.Contains(out.String(), " queued, ") {
		t.Errorf("muster status returned %v, and printed:\n%s", err, &out)
	}
	if ui := s.send(request{by: "a", path: at + "/ui/"}); !strings.Contains(ui.body, "set historyServer") { // This server has none.
		t.Errorf("the UI: got status %d: %s", ui.status, ui.body)
	}
	if ui := s.send(request{by: "b", path: at + "/ui/"}); ui.status != http.StatusNotFound {
		t.Errorf("the UI as another tenant: got status %d: %s", ui.status, ui.body)
	}
}

func (s *fixture) remembers(t *testing.T) {
	once := request{by: "a", method: post, path: "/v1/jobs", body: example(t, "past"), header: map[string]string{"Idempotency-Key": "past"}}
	made := s.send(once).job(t, http.StatusCreated)
	s.send(once).job(t, http.StatusCreated) // The repeated request is not recorded as a change.
	at := "/v1/jobs/" + made.ID
	s.follow(t, at+"/events", "").until("Running")
	s.send(request{by: "a", method: post, path: at + ":cancel", replica: 1}).job(t, http.StatusOK)
	if gone := s.send(request{by: "a", method: http.MethodDelete, path: at}); gone.status != http.StatusNoContent {
		t.Errorf("delete: got status %d: %s", gone.status, gone.body)
	}
	if none := s.send(request{by: "a", path: at}); none.status != http.StatusNotFound || !strings.Contains(none.body, "gone=true") {
		t.Errorf("get without gone=true: got status %d: %s", none.status, none.body)
	}
	for try, replica := range []int{0, 1, 0} { // Each replica stores its observations before it responds.
		record := read[jobHistory](t, s.send(request{by: "a", path: at + "?gone=true", replica: replica}), http.StatusOK)
		var states, changes []string
		for _, h := range record.History {
			states = append(states, h.State)
		}
		for _, c := range record.Changes {
			changes = append(changes, c.Change)
		}
		if record.Deleted.IsZero() || record.State != "Cancelled" || !slices.Contains(states, "Running") || states[0] != "Queued" || states[len(states)-1] != "Cancelled" {
			t.Errorf("replica %d reports %+v with the states %v", replica, record.job, states)
		}
		if try == 2 && !slices.Equal(changes, []string{"submit-job", "cancel-job", "delete-job"}) {
			t.Errorf("got changes %v, want submit, cancel and delete", record.Changes)
		}
	}
	if other := s.send(request{by: "b", path: at + "?gone=true"}); other.status != http.StatusNotFound {
		t.Errorf("get as another tenant: got status %d: %s", other.status, other.body)
	}
	s.listsGone(t, made.ID)
	s.sumsUsage(t)
	s.measures(t)
}

func (s *fixture) listsGone(t *testing.T, id string) {
	seen := map[string]int{}
	for path := "/v1/jobs?gone=true&limit=3"; path != ""; {
		page := read[struct {
			Items []jobHistory
			Next  string
		}](t, s.send(request{by: "a", path: path}), http.StatusOK)
		for _, j := range page.Items {
			if seen[j.ID]++; seen[j.ID] > 1 || j.Namespace != "a" {
				t.Errorf("%s is listed twice or belongs to another tenant: %+v", j.Name, j)
			}
		}
		path = ""
		if page.Next != "" {
			path = "/v1/jobs?gone=true&limit=3&cursor=" + page.Next
		}
	}
	if seen[id] != 1 {
		t.Errorf("the deleted job is not among %v", seen)
	}
	for by, path := range map[string]string{"a": "/v1/jobs", "b": "/v1/jobs?gone=true"} {
		if list := s.send(request{by: by, path: path}); list.status != http.StatusOK || strings.Contains(list.body, id) {
			t.Errorf("%s as tenant %s: got status %d, want 200 without the deleted job: %s", path, by, list.status, list.body)
		}
	}
}

// sumsUsage checks the usage reports.
func (s *fixture) sumsUsage(t *testing.T) {
	type item struct {
		Name string
		Pods int
	}
	type report struct{ Items []item }
	for by, name := range map[string]string{"namespace": "a", "user": "system:serviceaccount:a:user", "queue": "default"} {
		usage := read[report](t, s.send(request{by: "a", path: "/v1/usage?per=month&by=" + by}), http.StatusOK)
		if !slices.ContainsFunc(usage.Items, func(i item) bool { return i.Name == name && i.Pods > 0 }) {
			t.Errorf("unexpected usage by %s: %+v", by, usage)
		}
	}
	if other := read[report](t, s.send(request{by: "b", path: "/v1/usage"}), http.StatusOK); slices.ContainsFunc(other.Items, func(i item) bool { return i.Name != "b" }) {
		t.Errorf("tenant b sees %+v", other)
	}
	if table := s.send(request{by: "a", path: "/v1/usage?format=csv", replica: 1}); table.status != http.StatusOK || !strings.HasPrefix(table.body, "namespace,since,until,pods,cpuHours,memoryGiBHours,gpuHours\na,") {
		t.Errorf("usage as CSV: got status %d: %s", table.status, table.body)
	}
}

// measures reads the metrics with the permissions that the Prometheus chart grants.
func (s *fixture) measures(t *testing.T) {
	if refused := s.send(request{by: "a", path: "/metrics"}); refused.status != http.StatusForbidden {
		t.Errorf("read metrics as a tenant: got status %d, want 403: %s", refused.status, refused.body)
	}
	s.tenant("prometheus", "view")
	_, err := s.Client().RbacV1().ClusterRoleBindings().Create(s.ctx, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "prometheus"}, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "system:monitoring"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: "prometheus", Name: "user"}},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
		User: "system:serviceaccount:prometheus:user", NonResourceAttributes: &authorizationv1.NonResourceAttributes{Path: "/metrics", Verb: "get"},
	}}
	if err := wait.PollUntilContextCancel(s.ctx, 50*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		result, err := s.Client().AuthorizationV1().SubjectAccessReviews().Create(ctx, review, metav1.CreateOptions{})
		return err == nil && result.Status.Allowed, err
	}); err != nil {
		t.Fatalf("the API server did not apply the binding: %v", err)
	}
	metrics := s.send(request{by: "prometheus", path: "/metrics"})
	for _, want := range []string{`muster_api_requests_total{code="201",method="POST",route="/v1/jobs"}`, "muster_api_database_up 1", "muster_api_history_dropped_total 0", "go_goroutines"} {
		if metrics.status != http.StatusOK || !strings.Contains(metrics.body, want) {
			t.Errorf("metrics: got status %d, want 200 with %s: %s", metrics.status, want, metrics.body)
		}
	}
}
