package api

import (
	"context"
	"crypto/rand"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/test/testcluster"
)

const (
	userA, userB = "system:serviceaccount:a:user", "system:serviceaccount:b:user"

	idlePodSpec = `{restartPolicy: Never, schedulerName: none, containers: [{name: tensorflow, image: i}]}`
	sparkSpec   = `{type: Python, mode: cluster, sparkVersion: 4.0.4, image: i, mainApplicationFile: "local:///a.py", suspend: true, driver: {}, executor: {}}`
)

// submittable has one manifest of each kind whose submitter is shown or billed.
var submittable = []string{
	`{apiVersion: batch/v1, kind: Job, spec: {suspend: true, template: {spec: ` + idlePodSpec + `}}}`,
	`{apiVersion: batch/v1, kind: CronJob, spec: {schedule: "@yearly", jobTemplate: {spec: {template: {spec: ` + idlePodSpec + `}}}}}`,
	`{apiVersion: v1, kind: Pod, metadata: {labels: {spark-role: driver}}, spec: ` + idlePodSpec + `}`,
	`{apiVersion: kubeflow.org/v1, kind: TFJob, spec: {tfReplicaSpecs: {Worker: {template: {spec: ` + idlePodSpec + `}}}}}`,
	`{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, spec: ` + sparkSpec + `}`,
	`{apiVersion: sparkoperator.k8s.io/v1beta2, kind: ScheduledSparkApplication, spec: {schedule: "@yearly", template: ` + sparkSpec + `}}`,
	`{apiVersion: sparkoperator.k8s.io/v1alpha1, kind: SparkConnect, spec: {sparkVersion: 4.0.4, image: i, server: {}, executor: {}}}`,
	`{apiVersion: muster.sh/v1alpha1, kind: Notebook, spec: {image: i}}`,
}

// submittedBy returns an object in namespace a that names a user as its submitter.
func submittedBy(t *testing.T, user, manifest string) *unstructured.Unstructured {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(manifest), &o.Object); err != nil {
		t.Fatal(err)
	}
	o.SetNamespace("a")
	o.SetName("billed")
	o.SetAnnotations(map[string]string{v1alpha1.SubmittedByAnnotation: user})
	return o
}

func (s *fixture) billsTheRightParty(t *testing.T) {
	config := rest.AnonymousClientConfig(s.RESTConfig())
	config.BearerToken, config.QPS = s.tokens["a"], -1
	tenant, err := client.New(config, client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	admin := s.SparkClient(t)
	allowed := func(what string, err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%s: %v", what, err)
		}
	}
	refused := func(what string, err error) {
		t.Helper()
		if !apierrors.IsForbidden(err) || !strings.Contains(err.Error(), "annotation muster.sh/submitted-by") {
			t.Errorf("%s: got %v, want a denial by the admission policy", what, err)
		}
	}
	patch := func(o *unstructured.Unstructured, metadata string) error {
		return tenant.Patch(s.ctx, o, client.RawPatch(client.Merge.Type(), []byte(`{"metadata":`+metadata+`}`)))
	}
	testcluster.AwaitAdmission(s.ctx, t, tenant, submittedBy(t, userB, submittable[0]), false)
	for _, manifest := range submittable {
		kind := submittedBy(t, "", manifest).GetKind()
		refused(kind+" for another user", tenant.Create(s.ctx, submittedBy(t, userB, manifest), client.DryRunAll))
		allowed(kind+" for the caller", tenant.Create(s.ctx, submittedBy(t, userA, manifest), client.DryRunAll))
		allowed(kind+" restored by an administrator", admin.Create(s.ctx, submittedBy(t, userB, manifest), client.DryRunAll))
	}

	job := submittedBy(t, "colleague", submittable[0])
	job.SetName("of-a-colleague")
	allowed("a colleague's job", admin.Create(s.ctx, job))
	allowed("labeling a colleague's job", patch(job, `{"labels":{"a":"b"}}`))
	refused("changing the submitter", patch(job, `{"annotations":{"muster.sh/submitted-by":"boss"}}`))
	pod := submittedBy(t, userB, `{apiVersion: v1, kind: Pod, spec: `+idlePodSpec+`}`)
	pod.SetName("no-driver")
	allowed("a pod that is not a driver", tenant.Create(s.ctx, pod))
	refused("turning that pod into a driver", patch(pod, `{"labels":{"spark-role":"driver"}}`))
	schedule := submittedBy(t, userA, strings.Replace(submittable[1], "jobTemplate: {", "jobTemplate: {metadata: {annotations: {muster.sh/submitted-by: boss}}, ", 1))
	refused("the template of a CronJob", tenant.Create(s.ctx, schedule, client.DryRunAll))
	s.recordsPeople(t, job)
	allowed("cleaning up", admin.Delete(s.ctx, pod))
	allowed("cleaning up", admin.Delete(s.ctx, job, client.PropagationPolicy(metav1.DeletePropagationBackground)))

	s.billsTheOwnQueue(t, admin)
}

// billsTheOwnQueue binds a pod without the scheduler, with the label of a queue that its namespace may not use.
func (s *fixture) billsTheOwnQueue(t *testing.T, admin client.Client) {
	nodes, err := s.Client().CoreV1().Nodes().List(s.ctx, metav1.ListOptions{})
	if err != nil {
		t.Fatal(err)
	}
	s.tenant("cheater", "edit")
	for _, manifest := range []string{
		`{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: only-b, annotations: {muster.sh/namespaces: b}}}`,
		`{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: cheater, labels: {muster.sh/queue: only-b}},
		  spec: {nodeName: ` + nodes.Items[0].Name + `, serviceAccountName: user, containers: [{name: c, image: i}]}}`,
	} {
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(strings.ReplaceAll(manifest, "\t", " ")), &o.Object); err != nil {
			t.Fatal(err)
		}
		if err := admin.Create(s.ctx, o); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			if err := admin.Delete(s.ctx, o, client.GracePeriodSeconds(0)); err != nil {
				t.Error(err)
			}
		})
	}
	type report struct{ Items []struct{ Name string } }
	var used report
	err = wait.PollUntilContextCancel(s.ctx, 50*time.Millisecond, true, func(context.Context) (bool, error) {
		used = read[report](t, s.send(request{by: "cheater", path: "/v1/usage?by=queue&namespace=cheater"}), http.StatusOK)
		return len(used.Items) > 0, nil
	})
	if err != nil || len(used.Items) != 1 || used.Items[0].Name != "default" {
		t.Errorf("the pod is billed to %v, want the queue default: %v", used.Items, err)
	}
}

// auditsBeforeResponding reads the database directly, so it sees only rows that would survive the end of the server.
func (s *fixture) auditsBeforeResponding(t *testing.T) {
	store, err := history.Open(s.database)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	var id strings.Builder
	for id.Len() < 4000 {
		id.WriteString(rand.Text())
	}
	if refused := s.send(request{by: "a", method: http.MethodDelete, path: "/v1/jobs/" + id.String()}); refused.status != http.StatusUnprocessableEntity {
		t.Errorf("4,000-byte ID: got status %d, want 422", refused.status)
	}
	job := s.send(request{by: "b", method: post, path: "/v1/jobs", body: example(t, "audited")}).job(t, http.StatusCreated)
	for i, next := range []request{
		{by: "b", method: http.MethodDelete, path: "/v1/jobs/" + job.ID},
		{by: "b", path: "/v1/jobs/" + job.ID + "?gone=true"},
	} {
		changes, err := store.Changes(s.ctx, job.ID)
		if err != nil || len(changes) != i+1 || slices.ContainsFunc(changes, func(c history.Change) bool { return c.Caller != userB }) {
			t.Fatalf("after %d acknowledged changes the database has %+v: %v", i+1, changes, err)
		}
		if response := s.send(next); response.status >= http.StatusBadRequest {
			t.Errorf("%s: got status %d: %s", next.path, response.status, response.body)
		}
	}
}

// recordsPeople adds the mutating policy. existing is a job of another user.
func (s *fixture) recordsPeople(t *testing.T, existing *unstructured.Unstructured) {
	policies, err := chartrender.Objects("muster", "api: {enabled: true}", "record-submitter")
	if err == nil {
		err = s.Apply(s.ctx, policies...)
	}
	binding := &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "ann"}, RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "edit"},
		Subjects: []rbacv1.Subject{{Kind: rbacv1.UserKind, Name: "ann"}},
	}
	if err == nil {
		_, err = s.Client().RbacV1().RoleBindings("a").Create(s.ctx, binding, metav1.CreateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	as := func(user string) client.Client {
		config := rest.CopyConfig(s.RESTConfig())
		config.Impersonate.UserName, config.QPS = user, -1
		c, err := client.New(config, client.Options{})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	ann, account := as("ann"), as(userA)
	testcluster.AwaitAdmission(s.ctx, t, ann, submittedBy(t, userB, submittable[0]), true)
	for _, manifest := range submittable {
		for _, c := range []struct {
			by           client.Client
			named, wants string
		}{{ann, "-", "ann"}, {ann, "boss", "ann"}, {ann, "", ""}, {account, "-", ""}, {account, "boss", ""}, {account, userA, userA}} {
			o := submittedBy(t, c.named, manifest)
			if c.named == "-" {
				o.SetAnnotations(nil)
			}
			if err := c.by.Create(s.ctx, o, client.DryRunAll); err != nil || o.GetAnnotations()[v1alpha1.SubmittedByAnnotation] != c.wants {
				t.Errorf("%s that names %q: got %v and %v, want %q", o.GetKind(), c.named, err, o.GetAnnotations(), c.wants)
			}
		}
	}
	for _, value := range []string{`"boss"`, "null"} {
		patch := client.RawPatch(client.Merge.Type(), []byte(`{"metadata":{"annotations":{"muster.sh/submitted-by":`+value+`}}}`))
		if err := ann.Patch(s.ctx, existing, patch); err != nil || existing.GetAnnotations()[v1alpha1.SubmittedByAnnotation] != "colleague" {
			t.Errorf("changing the submitter to %s: got %v and %v", value, err, existing.GetAnnotations())
		}
	}
}
