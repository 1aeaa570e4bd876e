package artifacts

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/job/jobview"
)

// newCluster returns a cluster with the objects in manifests. The CRD of RayJobs is not installed.
func newCluster(t *testing.T, manifests ...string) *fake.FakeDynamicClient {
	t.Helper()
	lists := map[schema.GroupVersionResource]string{}
	for _, kind := range jobview.Jobs {
		lists[kind.Resource()] = kind.API + "List"
	}
	objects := make([]runtime.Object, len(manifests))
	for i, manifest := range manifests {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(manifest), o); err != nil {
			t.Fatal(err)
		}
		objects[i] = o
	}
	cluster := fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), lists, objects...)
	failList(cluster, "rayjobs", apierrors.NewNotFound(schema.GroupResource{}, ""))
	return cluster
}

func failList(cluster *fake.FakeDynamicClient, resource string, err error) {
	cluster.PrependReactor("list", resource, func(clienttesting.Action) (bool, runtime.Object, error) { return true, nil, err })
}

const (
	sparkSchedule = `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: ScheduledSparkApplication, metadata: {namespace: %s, name: nightly},
  spec: {suspend: true, template: {deps: {pyFiles: [%q]}}}}`
	sparkJob = `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {namespace: a, name: %s, annotations: {%s}},
  spec: {suspend: %t, mainApplicationFile: %q}, status: {applicationState: {state: %s}}}`
	cronJob = `{apiVersion: batch/v1, kind: CronJob, metadata: {namespace: a, name: secret-name},
  spec: {jobTemplate: {spec: {template: {spec: {containers: [{command: [sh, -c, "wget %s && ls"]}]}}}}}}`
)

func TestFilesInUseDoNotExpire(t *testing.T) { keepFilesInUse(t, t.TempDir()) }

func keepFilesInUse(t *testing.T, bucket string) {
	s, late := serve(t, bucket, time.Hour), serve(t, bucket, -time.Hour)
	urls := map[string]string{}
	for _, name := range []string{"cancelled", "cron", "failed", "foreign", "nächtlich.py", "suspended", "unused", "waiting"} {
		urls[name] = s.upload(name, "x").URL
	}
	objects := []string{
		fmt.Sprintf(sparkSchedule, "a", urls["nächtlich.py"]), fmt.Sprintf(sparkSchedule, "b", urls["foreign"]), fmt.Sprintf(cronJob, urls["cron"]),
		fmt.Sprintf(sparkJob, "waiting", "", false, urls["waiting"], "SUBMITTED"),
		fmt.Sprintf(sparkJob, "suspended", "", true, urls["suspended"], "SUSPENDED"),
		fmt.Sprintf(sparkJob, "cancelled", "muster.sh/cancelled-by: ann", true, urls["cancelled"], "SUSPENDED"),
		fmt.Sprintf(sparkJob, "failed", "", false, urls["failed"], "FAILED"),
	}
	names := func() (all []string) {
		for _, artifact := range late.list() {
			all = append(all, artifact.Name)
		}
		slices.Sort(all)
		return all
	}

	incomplete := newCluster(t, objects...)
	failList(incomplete, "cronjobs", apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no permission")))
	late.store.Cluster = incomplete
	if err := late.store.sweep(t.Context()); err == nil || len(names()) != len(urls) {
		t.Errorf("with an incomplete view of the cluster, got the files %q (%v)", names(), err)
	}

	late.store.Cluster = newCluster(t, objects...)
	if err := late.store.sweep(t.Context()); err != nil || fmt.Sprint(names()) != "[cron nächtlich.py suspended waiting]" {
		t.Errorf("got the files %q (%v)", names(), err)
	}
	if status, _ := late.fetch(strings.Replace(urls["cron"], s.url, late.url, 1)); status != http.StatusOK {
		t.Errorf("download of an old file that is in use: got %d", status)
	}

	late.store.Cluster = newCluster(t)
	if err := late.store.sweep(t.Context()); err != nil {
		t.Error(err)
	}
	s.requireEmpty()
}

func TestDeletingAFileInUseNamesItsUsers(t *testing.T) {
	s := serve(t, t.TempDir(), time.Hour)
	old, current := s.upload("etl.py", "old"), s.upload("etl.py", "new")
	cluster := newCluster(t, fmt.Sprintf(sparkSchedule, "a", current.URL), fmt.Sprintf(cronJob, current.URL))
	s.store.Cluster = cluster
	remove := func(query string, want, remaining int) string {
		t.Helper()
		status, body := s.send(http.MethodDelete, s.url+"/v1/artifacts/etl.py"+query, http.NoBody)
		if status != want || len(s.list()) != remaining {
			t.Fatalf("deletion with %q: got %d and the files %+v: %s", query, status, s.list(), body)
		}
		return body
	}
	// The caller may not list CronJobs.
	if body := remove("", http.StatusConflict, 2); !strings.Contains(body, "ScheduledSparkApplication nightly, a CronJob that you may not list") {
		t.Errorf("got %s", body)
	}
	remove("?sha256="+old.SHA256, http.StatusNoContent, 1)
	if users := s.list()[0].UsedBy; len(users) != 2 || users[0] != "ScheduledSparkApplication nightly" {
		t.Errorf("the list has the users %q", users)
	}
	cluster.ClearActions()
	if _, body := s.send(http.MethodGet, s.url+"/v1/artifacts?omitUses=true", http.NoBody); !strings.Contains(body, "sha256") || len(cluster.Actions()) > 0 {
		t.Errorf("got %s, after the requests %v", body, cluster.Actions())
	}
	failList(cluster, "jobs", errors.New("connection refused"))
	remove("", http.StatusServiceUnavailable, 1)
	remove("?force=true", http.StatusNoContent, 0)
}
