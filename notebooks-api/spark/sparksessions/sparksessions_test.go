package sparksessions

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
)

func ann(t *testing.T) context.Context {
	t.Helper()
	return auth.With(t.Context(), &auth.Caller{Name: "system:serviceaccount:team:ann"})
}

func serving(objects ...runtime.Object) *API {
	kinds := map[schema.GroupVersionResource]string{resource: "SparkConnectList"}
	return &API{
		objects:  fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), kinds, objects...),
		defaults: map[string]string{"spark.kubernetes.container.image": "spark:4.0.4", accountKey: "spark", "spark.x": "default"},
	}
}

func TestSessionIsASparkConnectOfTheCaller(t *testing.T) {
	old := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "sparkoperator.k8s.io/v1alpha1", "kind": "SparkConnect",
		"metadata": map[string]any{
			"namespace": "team", "name": "old", "labels": map[string]any{"muster.sh/spark-session": "true"},
			"annotations": map[string]any{"muster.sh/submitted-by": "system:serviceaccount:team:ann"},
		},
		"spec":   map[string]any{"sparkVersion": "4.0.4", "server": map[string]any{}, "executor": map[string]any{}},
		"status": map[string]any{"conditions": []any{map[string]any{"type": "Idle", "status": "True"}}},
	}}
	a := serving(old)
	r := &CreateRequest{Address: Address{host: "127.0.0.1:8080", token: "t0ken"}, Key: "k"}
	r.Body.Executors, r.Body.MaxExecutors, r.Body.Idle, r.Body.Queue = 2, 10, "30m", "nlp"
	r.Body.Conf = map[string]string{bindingKey: "0.0.0.0"}
	resp, err := a.create(ann(t), r)
	if err != nil {
		t.Fatal(err)
	}
	if want := "sc://localhost:8080/;muster-session=" + resp.Body.ID + ";token=t0ken"; resp.Body.URL != want || resp.Body.State != "Starting" {
		t.Errorf("the session is %+v, want the URL %s", resp.Body, want)
	}
	list, err := a.objects.Resource(resource).Namespace("team").List(t.Context(), metav1.ListOptions{})
	if err != nil || len(list.Items) != 1 {
		t.Fatalf("got %v (%v)", list, err)
	}
	for path, want := range map[string]string{
		"spec.sparkVersion": "4.0.4", "spec.image": "spark:4.0.4", "spec.server.template.spec.serviceAccountName": "spark",
		"spec.dynamicAllocation": "map[enabled:true initialExecutors:2 maxExecutors:10 minExecutors:2]",
		"spec.sparkConf":         "map[spark.connect.grpc.binding.address:127.0.0.1 spark.x:default]",
		"metadata.labels":        "map[muster.sh/queue:nlp muster.sh/spark-session:true]",
		"metadata.annotations":   "map[muster.sh/idle-timeout:30m0s muster.sh/submitted-by:system:serviceaccount:team:ann]",
	} {
		if got, _, _ := unstructured.NestedFieldNoCopy(list.Items[0].Object, strings.Split(path, ".")...); fmt.Sprint(got) != want {
			t.Errorf("%s is %v, not %s", path, got, want)
		}
	}
	if again, err := a.create(ann(t), r); err != nil || again.Body.ID != resp.Body.ID {
		t.Errorf("the same key gives %+v (%v)", again, err)
	}
	r.Body.Idle = "soon"
	if _, err := a.create(ann(t), r); err == nil || !strings.Contains(err.Error(), "30m") {
		t.Errorf("an invalid duration gives %v", err)
	}
}

// Spark clients send a token only to localhost or over TLS.
func TestClientsAcceptTheURL(t *testing.T) {
	for want, at := range map[string]Address{
		"sc://localhost:8080/;muster-session=a.b;token=t":                      {"127.0.0.1:8080", false, "t"},
		"sc://muster.example.com:443/;use_ssl=true;muster-session=a.b;token=t": {"muster.example.com", true, "t"},
		"sc://127.0.0.1:8443/;use_ssl=true;muster-session=a.b;token=t":         {"127.0.0.1:8443", true, "t"},
		"sc://10.1.2.3:80/;use_ssl=true;muster-session=a.b;token=t":            {"10.1.2.3", false, "t"},
	} {
		if got := at.url("a.b"); got != want {
			t.Errorf("%+v gives %s, not %s", at, got, want)
		}
	}
}

func TestProblemsBecomeGRPCErrors(t *testing.T) {
	a := &API{}
	for status, code := range map[int]string{401: "16", 403: "7", 404: "5", 410: "5", 429: "14", 503: "14", 500: "13"} {
		w := httptest.NewRecorder()
		a.Refuse(w, httptest.NewRequest(http.MethodPost, service+"ExecutePlan", http.NoBody), problem.New(status, "100 % wrong", "Fix it."))
		if h := w.Header(); w.Code != http.StatusOK || h.Get("Grpc-Status") != code || h.Get("Grpc-Message") != "100%20%25%20wrong:%20Fix%20it." || h.Get("Content-Type") != "application/grpc" {
			t.Errorf("%d is written as %d %v", status, w.Code, h)
		}
	}
}

func TestOnlyACallThatShowsTheReasonClosesTheClient(t *testing.T) {
	for method, want := range map[string]bool{"Config": false, "ExecutePlan": true} {
		w := httptest.NewRecorder()
		(&API{}).Refuse(w, httptest.NewRequest(http.MethodPost, service+method, http.NoBody), problem.New(http.StatusGone, "it failed", ""))
		details, err := base64.RawStdEncoding.DecodeString(w.Header().Get("Grpc-Status-Details-Bin"))
		if err != nil || strings.Contains(string(details), "SESSION_CHANGED") != want {
			t.Errorf("%s: got the details %q (%v)", method, details, err)
		}
	}
}
