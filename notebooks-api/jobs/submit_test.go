package jobs

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"
	clienttesting "k8s.io/client-go/testing"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/manifest"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
)

// replica returns an API with an empty index, on a cluster that it shares with other replicas.
func replica(t *testing.T, objects *fake.FakeDynamicClient) *API {
	t.Helper()
	checker, err := manifest.NewChecker()
	if err != nil {
		t.Fatal(err)
	}
	return &API{index: NewIndex(), objects: objects, checker: checker, schedulerName: "muster"}
}

func cluster() *fake.FakeDynamicClient {
	lists := map[schema.GroupVersionResource]string{}
	for _, kind := range kinds {
		lists[kind.Resource()] = kind.API + "List"
	}
	return fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), lists)
}

const plain = `{apiVersion: batch/v1, kind: Job, spec: {parallelism: 3, template: {spec: {containers: [{name: main, image: x}]}}}}`

func (a *API) send(t *testing.T, text, key string) (*unstructured.Unstructured, error) {
	t.Helper()
	ctx := auth.With(t.Context(), &auth.Caller{Name: "system:serviceaccount:team:airflow"})
	s, err := a.prepare(ctx, &SubmitRequest{SubmitParameters{Key: key}, []byte(text)})
	if err != nil {
		return nil, err
	}
	user := auth.From(ctx).Name
	s.annotate(user)
	s.name(user)
	o, _, err := a.submit(ctx, s, user)
	return o, err
}

// A submission changes the cluster in exactly one step. A failure before that step leaves nothing. A failure after it
// leaves a job that the same key finds again.
func TestASubmissionThatIsCutOffMakesOneJobOrNone(t *testing.T) {
	for name, c := range map[string]struct {
		text    string
		created bool
	}{
		"before the job is created":           {plain, false},
		"before the response, without a name": {plain, true},
		"before the response, with a name":    {strings.Replace(plain, "kind: Job", "kind: Job, metadata: {name: etl}", 1), true},
	} {
		t.Run(name, func(t *testing.T) {
			objects := cluster()
			cut := errors.New("connection reset")
			objects.PrependReactor("create", "*", func(action clienttesting.Action) (bool, runtime.Object, error) {
				if cut == nil {
					return false, nil, nil
				}
				defer func() { cut = nil }()
				if c.created {
					create := action.(clienttesting.CreateAction)
					if err := objects.Tracker().Create(action.GetResource(), create.GetObject(), action.GetNamespace()); err != nil {
						t.Fatal(err)
					}
				}
				return true, nil, cut
			})
			if _, err := replica(t, objects).send(t, c.text, "k1"); err == nil {
				t.Fatal("the first request should fail")
			}
			made, err := replica(t, objects).send(t, c.text, "k1")
			if err != nil {
				t.Fatal(err)
			}
			again, err := replica(t, objects).send(t, c.text, "k1")
			if err != nil || again.GetName() != made.GetName() {
				t.Errorf("the third request returns %v, %v", again, err)
			}
			list, err := objects.Tracker().List(jobview.BatchJob.Resource(), jobview.BatchJob.Version.WithKind("Job"), "team")
			if err != nil || len(list.(*unstructured.UnstructuredList).Items) != 1 {
				t.Errorf("got the jobs %v, %v", list, err)
			}
		})
	}
}

func TestAKeyBelongsToOneRequest(t *testing.T) {
	a := replica(t, cluster())
	if _, err := a.send(t, plain, "k1"); err != nil {
		t.Fatal(err)
	}
	var refused *problem.Problem
	if _, err := a.send(t, strings.Replace(plain, "3", "4", 1), "k1"); !errors.As(err, &refused) || refused.Status != http.StatusConflict {
		t.Errorf("another request with the key: %v", err)
	}
	if _, err := a.send(t, plain, "k2"); err != nil {
		t.Errorf("the same request with another key: %v", err)
	}
}

func TestJobsAreGangsByDefault(t *testing.T) {
	for name, c := range map[string]struct{ spec, members, scheduler string }{
		"all that run at once":           {"parallelism: 3", "3", "muster"},
		"a single one":                   {"backoffLimit: 0", "1", "muster"},
		"one after the other":            {"parallelism: 3, completions: 500, completionMode: Indexed", "1", "muster"},
		"parallelism equals completions": {"parallelism: 3, completions: 3", "3", "muster"},
		"explicit values are kept":       {`parallelism: 3, template: {metadata: {annotations: {muster.sh/gang-members: "2"}}, spec: {schedulerName: mine, containers: [{name: main, image: x}]}}`, "2", "mine"},
	} {
		text := `{apiVersion: batch/v1, kind: Job, spec: {` + c.spec + `, template: {spec: {containers: [{name: main, image: x}]}}}}`
		if strings.Contains(c.spec, "template") {
			text = `{apiVersion: batch/v1, kind: Job, spec: {` + c.spec + `}}`
		}
		o, err := replica(t, cluster()).send(t, text, "")
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		members, _, _ := unstructured.NestedString(o.Object, "spec", "template", "metadata", "annotations", v1alpha1.GangMembersAnnotation)
		scheduler, _, _ := unstructured.NestedString(o.Object, "spec", "template", "spec", "schedulerName")
		if members != c.members || scheduler != c.scheduler || o.GetNamespace() != "team" {
			t.Errorf("%s: %s members by %s in %s", name, members, scheduler, o.GetNamespace())
		}
	}
}

func TestReservedAnnotationsCannotBeForged(t *testing.T) {
	forged := strings.Replace(plain, "kind: Job", `kind: Job, metadata: {name: x, uid: theirs, annotations: {muster.sh/submitted-by: boss, muster.sh/cancelled-by: boss, muster.sh/idempotency-key: theirs}}`, 1)
	o, err := replica(t, cluster()).send(t, forged, "")
	if err != nil {
		t.Fatal(err)
	}
	annotations := o.GetAnnotations()
	if o.GetUID() != "" || annotations[v1alpha1.SubmittedByAnnotation] != "system:serviceaccount:team:airflow" || annotations[v1alpha1.CancelledByAnnotation] != "" || annotations[v1alpha1.IdempotencyKeyAnnotation] != "" {
		t.Errorf("the object is %v with %v", o.GetUID(), annotations)
	}
}

func TestInvalidFieldsAreRejected(t *testing.T) {
	for text, want := range map[string]string{
		strings.Replace(plain, "parallelism", "paralellism", 1):                                           `unknown field "spec.paralellism"`,
		strings.Replace(plain, "image: x", "image: x, resources: {limits: {memory: 1024mm}}", 1):          `spec.template.spec.containers[0].resources.limits.memory: invalid size "1024mm": use a value such as 2Gi or 1024Mi`,
		strings.Replace(plain, "parallelism: 3", "parallelism: many", 1):                                  "parallelism",
		`{apiVersion: batch/v1, kind: Job}`:                                                               "has no spec",
		`{apiVersion: batch/v1, kind: Job, spec: 1}`:                                                      "spec",
		`{apiVersion: batch/v1, kind: Job, metadata: 1, spec: {}}`:                                        "metadata",
		`{apiVersion: batch/v1, kind: Job, spec: {template: {metadata: {annotations: 1}}}}`:               "annotations",
		`{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, spec: {driver: {memory: x}}}`: "spec.driver.memory",
	} {
		if _, err := replica(t, cluster()).send(t, text, ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func TestALivySessionIsFoundAgainAfterItsProgramChanged(t *testing.T) {
	session := func(program, argument string) string {
		return `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, spec: {type: Python, sparkVersion: 4.0.0, image: spark,
  mainApplicationFile: "local:///session.py", arguments: [` + argument + `], executor: {},
  driver: {template: {metadata: {annotations: {` + LivyProgramAnnotation + `: ` + program + `}}}}}}`
	}
	objects := cluster()
	first, err := replica(t, objects).send(t, session("old", "a"), "k")
	if err != nil {
		t.Fatal(err)
	}
	again, err := replica(t, objects).send(t, session("new", "a"), "k")
	if err != nil || again.GetName() != first.GetName() {
		t.Fatalf("another program: got %v, %v; want %s", again, err, first.GetName())
	}
	annotations, _, _ := unstructured.NestedStringMap(again.Object, "spec", "driver", "template", "metadata", "annotations")
	if got := annotations[LivyProgramAnnotation]; got != "old" {
		t.Errorf("the stored program is %q, want old", got)
	}
	var p *problem.Problem
	if _, err := replica(t, objects).send(t, session("old", "b"), "k"); !errors.As(err, &p) || p.Status != http.StatusConflict {
		t.Errorf("other arguments: got %v, want status 409", err)
	}
}
