package chart_test

import (
	"reflect"
	"slices"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"

	chart "muster.sh/muster/charts/muster"
)

func TestTheServerMayImpersonateTheGroupsThatAreListedAndNoOthers(t *testing.T) {
	r := renderPart(t, "api", `api.enabled=true`, `api.corsOrigins=["https://console.example.com"]`,
		`api.oidc={"issuerURL":"https://login.example.com","clientID":"muster","groupsClaim":"groups","impersonateGroups":["oidc:nlp","CN=ml,OU=teams"]}`)
	groups := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"groups"}, ResourceNames: []string{"oidc:nlp", "CN=ml,OU=teams"}, Verbs: []string{"impersonate"}}
	if want := append(chart.Rules("api-cluster", "api-impersonation"), groups); !reflect.DeepEqual(r.clusterRole.Rules, want) {
		t.Errorf("got rules %v, want %v", r.clusterRole.Rules, want)
	}
	args := r.deployment.Spec.Template.Spec.Containers[0].Args
	for _, want := range []string{
		"--oidc-issuer-url=https://login.example.com", "--oidc-client-id=muster", "--oidc-groups-claim=groups", "--impersonate-groups=CN=ml,OU=teams",
		"--cors-origins=https://console.example.com", "--session-key-file=/etc/muster/session/key",
	} {
		if !slices.Contains(args, want) {
			t.Errorf("the arguments %v lack %s", args, want)
		}
	}
	if len(r.secret.Data["key"]) < 32 || volumeOf(&r.deployment.Spec.Template.Spec, "session").Secret.SecretName != r.secret.Name {
		t.Errorf("cookies are sealed with a key of %d bytes in %s", len(r.secret.Data["key"]), r.secret.Name)
	}
	if r := renderPart(t, "api", `api.enabled=true`, `api.sessionSecretName="own"`); r.secret.Name != "" || volumeOf(&r.deployment.Spec.Template.Spec, "session").Secret.SecretName != "own" {
		t.Errorf("the chart creates %s although a session Secret is set", r.secret.Name)
	}
}
