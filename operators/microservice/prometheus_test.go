package microservice

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	config "muster.sh/muster/api/config/v1alpha1"
)

// An empty or failed Prometheus response is not a value: a service may get no requests at night.
func TestNoDataIsNoValue(t *testing.T) {
	const form = `{"status":"success","data":{"resultType":"%","result":`
	vector := func(samples string) string { return strings.Replace(form, "%", "vector", 1) + "[" + samples + "]}}" }
	for name, tc := range map[string]struct {
		status   int
		response string
		known    bool
		value    float64
		missing  string
	}{
		"one value":     {200, vector(`{"metric":{},"value":[1900000000,"0.5"]}`), true, 0.5, ""},
		"a scalar":      {200, strings.Replace(form, "%", "scalar", 1) + `[1900000000,"2"]}}`, true, 2, ""},
		"no requests":   {200, vector(""), false, 0, ""},
		"0/0":           {200, vector(`{"metric":{},"value":[1900000000,"NaN"]}`), false, 0, ""},
		"two values":    {200, vector(`{"metric":{"a":"1"},"value":[1,"1"]},{"metric":{"a":"2"},"value":[1,"1"]}`), false, 0, "instead of one"},
		"invalid query": {400, `{"status":"error","errorType":"bad_data","error":"parse error"}`, false, 0, "parse error"},
		"unavailable":   {503, "", false, 0, "no response"},
	} {
		t.Run(name, func(t *testing.T) {
			asked := ""
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				asked = r.FormValue("query")
				w.WriteHeader(tc.status)
				_, _ = io.WriteString(w, tc.response)
			}))
			defer server.Close()
			ask, err := newPrometheusQuerier(server.URL, config.Metrics{})
			if err != nil {
				t.Fatal(err)
			}
			got := ask(t.Context(), "up")
			if asked != "up" || got.Known != tc.known || got.Value != tc.value || !strings.Contains(got.Missing, tc.missing) || tc.missing == "" && got.Missing != "" {
				t.Errorf("query %q returned %+v", asked, got)
			}
		})
	}
}

func TestAnotherPrometheusDoesNotGetTheCredentialsOfTheStore(t *testing.T) {
	tenants := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { tenants <- r.Header.Get("X-Scope-OrgID") }))
	defer server.Close()
	for store, want := range map[string]string{server.URL + "/": "site", "http://store.invalid": ""} {
		ask, err := newPrometheusQuerier(server.URL, config.Metrics{URL: store, Tenant: "site"})
		if err != nil {
			t.Fatal(err)
		}
		ask(t.Context(), "up")
		if got := <-tenants; got != want {
			t.Errorf("with the store %s, got the tenant %q, want %q", store, got, want)
		}
	}
}
