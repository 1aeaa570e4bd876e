package passthrough

import (
	"testing"

	"k8s.io/client-go/rest"
)

func TestOnlyJobResourcesAreProxied(t *testing.T) {
	a, err := New(&rest.Config{Host: "https://cluster"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]bool{
		"/version": true, "/api": true, "/apis": true, "/api/v1": true, "/apis/batch/v1": true,
		"/api/v1/pods": true, "/api/v1/namespaces/a/pods": true, "/api/v1/namespaces/a/pods/p": true, "/api/v1/namespaces/a/pods/p/log": true,
		"/api/v1/namespaces/a/events": true, "/apis/batch/v1/namespaces/a/jobs/j": true, "/apis/sparkoperator.k8s.io/v1beta2/sparkapplications": true,
		"/apis/visibility.muster.sh/v1alpha1/queues": true, "/api/v1/namespaces": true, "/api/v1/namespaces/a": true, "/apis/ray.io/v1/rayjobs": true,
		"/apis/muster.sh/v1alpha1/namespaces/a/alertrules/r": true,

		"": false, "/": false, "/healthz": false, "/version/x": false, "/metrics": false,
		"/api/v1/namespaces/a/secrets": false, "/api/v1/secrets": false,
		"/api/v1/namespaces/a/pods/p/exec": false, "/api/v1/namespaces/a/pods/p/proxy/log": false, "/api/v1/namespaces/a/services/s/proxy": false,
		"/api/v1/namespaces/a/pods/../secrets": false, "/api/v1/namespaces/a//secrets": false, "/api/v1/watch/secrets": false, "/api/v1/proxy/pods": false,
		"/apis/apps/v1/pods": false, "/apis/rbac.authorization.k8s.io/v1/clusterroles": false,
	} {
		if got := a.isAllowed(path); got != want {
			t.Errorf("%s is proxied: %t", path, got)
		}
	}
}
