package visibility

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	apidiscoveryv2 "k8s.io/api/apidiscovery/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
	"muster.sh/muster/scheduler/explain"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/gang/gangtest"
)

// direct is a Querier that calls a machine without a loop.
type direct struct{ machine *core.Machine }

func (d direct) Query(_ context.Context, f func(*core.Machine)) error {
	f(d.machine)
	return nil
}

// world returns an API with one running gang in blue and two waiting gangs, one of them in red. The caller may list
// pods in blue.
func world() *explain.API {
	w := coretest.Cluster(1, 2)
	for _, g := range []struct {
		kind, namespace, name string
		members               int
	}{{"podgroup", "blue", "first", 1}, {"podgroup", "blue", "second", 2}, {"lws", "red", "third/0", 2}} {
		d := gangtest.Group(g.name, g.members)
		d.ID, d.Owner.Namespace = gang.NewID(g.kind, g.namespace, g.name), g.namespace
		d.Owner.Name, _, _ = strings.Cut(g.name, "/")
		w.Now = w.Now.Add(time.Second)
		d.Created = w.Now
		w.Declare(d)
		for i := range g.members {
			w.Pod(d.ID, "", fmt.Sprint(g.namespace, "-", i, d.ID), gangtest.Shape(1, 1))
		}
	}
	return &explain.API{
		Settings: func(*explainv1.Members) (gang.Gang, error) { return gang.Gang{}, nil }, Priority: func(string) (int64, bool, bool) { return 0, false, true },
		Querier: direct{w.Machine}, Leads: func() (string, bool) { return "", true }, Now: func() time.Time { return w.Now },
		Admits:  func(*http.Request) bool { return true },
		MayList: func(_ *http.Request, namespace string) (bool, error) { return namespace == "blue", nil },
		Shape:   func(*explainv1.WhatIf, *explainv1.Members) gang.Shape { return gangtest.Shape(1, 1) },
	}
}

func send(h http.Handler, method, path, accept, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	r.Header.Set("Accept", accept)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

func read[T any](t *testing.T, w *httptest.ResponseRecorder, status int) (out T) {
	t.Helper()
	if err := json.Unmarshal(w.Body.Bytes(), &out); err != nil || w.Code != status {
		t.Fatalf("%d %s: %v", w.Code, w.Body, err)
	}
	return out
}

func TestResponsesAreKubernetesObjects(t *testing.T) {
	a := world()
	h := (&API{Explain: a}).Handler()
	list := read[v1alpha1.GangList](t, send(h, http.MethodGet, root+"/gangs?limit=1&resourceVersion=0", "", ""), http.StatusOK)
	if len(list.Items) != 1 || list.Items[0].Name != "first" || list.Items[0].Namespace != "blue" || list.Items[0].Kind != "Gang" || list.Others.Gangs != 1 {
		t.Errorf("the first page is %+v", list)
	}
	next := read[v1alpha1.GangList](t, send(h, http.MethodGet, root+"/gangs?limit=1&continue="+list.Continue, "", ""), http.StatusOK)
	if len(next.Items) != 1 || next.Items[0].Status.Name != "second" || next.Continue != "" {
		t.Errorf("the next page is %+v", next)
	}
	in := read[v1alpha1.GangList](t, send(h, http.MethodGet, root+"/namespaces/blue/gangs", "", ""), http.StatusOK)
	one := read[v1alpha1.Gang](t, send(h, http.MethodGet, root+"/namespaces/blue/gangs/second", "", ""), http.StatusOK)
	if len(in.Items) != 2 || one.Status.Verdict.Code != in.Items[1].Status.Verdict.Code || one.APIVersion != "visibility.muster.sh/v1alpha1" {
		t.Errorf("in the namespace are %+v, and one of them is %+v", in, one)
	}
	queues := read[v1alpha1.QueueList](t, send(h, http.MethodGet, root+"/queues", "", ""), http.StatusOK)
	queue := read[v1alpha1.Queue](t, send(h, http.MethodGet, root+"/queues/default", "", ""), http.StatusOK)
	if len(queues.Items) != 1 || queue.Name != "default" || queue.Status.Waiting != 2 {
		t.Errorf("queues are %+v, and one is %+v", queues, queue)
	}
	const question = `{"apiVersion":"visibility.muster.sh/v1alpha1","kind":"WhatIf","spec":{"members":[{"count":1,"template":{"spec":{"containers":[{"name":"c"}]}}}]}}`
	prediction := read[v1alpha1.WhatIf](t, send(h, http.MethodPost, root+"/namespaces/blue/whatifs", "", question), http.StatusCreated)
	if prediction.Status == nil || prediction.Spec.Namespace != "blue" || prediction.Status.Queue != "default" {
		t.Errorf("what-if returned %+v", prediction)
	}
}

func TestAGangThatNothingDeclaresHasANameAndAnAge(t *testing.T) {
	w := coretest.Cluster(1, 2)
	w.Pod(gang.NewID("podgroup", "blue", "late"), "", "first", gangtest.Shape(1, 1))
	a := world()
	a.Querier = direct{w.Machine}
	g := read[v1alpha1.Gang](t, send((&API{Explain: a}).Handler(), http.MethodGet, root+"/namespaces/blue/gangs/late", "", ""), http.StatusOK)
	if g.Name != "late" || g.CreationTimestamp.IsZero() {
		t.Errorf("%+v", g)
	}
}

func TestErrorsAreKubernetes(t *testing.T) {
	h := (&API{Explain: world()}).Handler()
	for _, c := range []struct {
		method, path, body string
		status             int
		reason             metav1.StatusReason
	}{
		{http.MethodGet, "/namespaces/red/gangs", "", http.StatusForbidden, metav1.StatusReasonForbidden},
		{http.MethodGet, "/namespaces/red/gangs/third.0", "", http.StatusForbidden, metav1.StatusReasonForbidden},
		{http.MethodGet, "/namespaces/blue/gangs/none", "", http.StatusNotFound, metav1.StatusReasonNotFound},
		{http.MethodGet, "/queues/none", "", http.StatusNotFound, metav1.StatusReasonNotFound},
		{http.MethodGet, "/gangs?labelSelector=a", "", http.StatusBadRequest, metav1.StatusReasonBadRequest},
		{http.MethodGet, "/gangs?watch=true", "", http.StatusBadRequest, metav1.StatusReasonBadRequest},
		{http.MethodGet, "/nothing", "", http.StatusNotFound, metav1.StatusReasonNotFound},
		{http.MethodDelete, "/namespaces/blue/gangs/first", "", http.StatusNotFound, metav1.StatusReasonNotFound},
		{http.MethodPost, "/namespaces/red/whatifs", "{}", http.StatusForbidden, metav1.StatusReasonForbidden},
		{http.MethodPost, "/namespaces/blue/whatifs", `{"speck":{}}`, http.StatusBadRequest, metav1.StatusReasonBadRequest},
		{http.MethodPost, "/namespaces/blue/whatifs", `{"kind":"` + strings.Repeat("x", explain.MaxQuestion) + `"}`, http.StatusBadRequest, metav1.StatusReasonBadRequest},
	} {
		status := read[metav1.Status](t, send(h, c.method, root+c.path, "", c.body), c.status)
		if status.Kind != "Status" || int(status.Code) != c.status || status.Reason != c.reason || status.Message == "" || status.Details.Causes[0].Type != v1alpha1.Cure {
			t.Errorf("%s %s: %+v", c.method, c.path, status)
		}
	}
}

func TestKubectlGetsTables(t *testing.T) {
	h := (&API{Explain: world()}).Handler()
	const kubectl = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json;as=Table;v=v1beta1;g=meta.k8s.io,application/json"
	for path, names := range map[string][]string{
		"/gangs": {"first", "second"}, "/namespaces/blue/gangs/first": {"first"}, "/queues": {"default"}, "/queues/default": {"default"},
	} {
		table := read[metav1.Table](t, send(h, http.MethodGet, root+path, kubectl, ""), http.StatusOK)
		var got []string
		for _, row := range table.Rows {
			var object metav1.PartialObjectMetadata
			if err := json.Unmarshal(row.Object.Raw, &object); err != nil || len(row.Cells) != len(table.ColumnDefinitions) || object.Name != row.Cells[0] {
				t.Errorf("%s: a row is %v of %s: %v", path, row.Cells, row.Object.Raw, err)
			}
			got = append(got, object.Name)
		}
		if !slices.Equal(got, names) {
			t.Errorf("%s has rows of %q", path, got)
		}
	}
	table := read[metav1.Table](t, send(h, http.MethodGet, root+"/gangs?includeObject=Object", kubectl, ""), http.StatusOK)
	if !strings.Contains(string(table.Rows[0].Object.Raw), `"verdict"`) {
		t.Errorf("the whole object is %s", table.Rows[0].Object.Raw)
	}
}

func TestTheAPIDescribesItself(t *testing.T) {
	// There is no leader, and the caller has no permissions.
	h := (&API{Explain: &explain.API{}}).Handler()
	all := read[apidiscoveryv2.APIGroupDiscoveryList](t, send(h, http.MethodGet, "/apis", "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList", ""), http.StatusOK)
	groups := read[metav1.APIGroupList](t, send(h, http.MethodGet, "/apis", "application/json", ""), http.StatusOK)
	group := read[metav1.APIGroup](t, send(h, http.MethodGet, "/apis/visibility.muster.sh", "application/json", ""), http.StatusOK)
	list := read[metav1.APIResourceList](t, send(h, http.MethodGet, root, "application/json", ""), http.StatusOK)
	if len(all.Items) != 1 || len(all.Items[0].Versions[0].Resources) != len(list.APIResources) || groups.Groups[0].Name != group.Name || group.PreferredVersion.GroupVersion != list.GroupVersion {
		t.Errorf("it is %+v, %+v, %+v and %+v", all, groups, group, list)
	}
	document := read[struct{ Paths, Definitions map[string]any }](t, send(h, http.MethodGet, "/openapi/v2", "application/json", ""), http.StatusOK)
	if len(document.Paths) != len(list.APIResources) || len(document.Definitions) != len(list.APIResources) {
		t.Errorf("OpenAPI has %+v", document)
	}
	for _, r := range list.APIResources {
		if slices.Contains(r.Verbs, "delete") || slices.Contains(r.Verbs, "watch") {
			t.Errorf("controllers would take care of %s, which has %v", r.Name, r.Verbs)
		}
	}
}
