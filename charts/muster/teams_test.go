package chart_test

import (
	"strings"
	"testing"
)

func TestTeamsCanSignInOnlyIfImpersonationIsEnabled(t *testing.T) {
	for groups, want := range map[string]int{`[]`: 0, `["admins"]`: 3, `["a"]`: 2} {
		out, err := helm(t, image, `api.enabled=true`, `api.oidc.impersonateGroups=`+groups, `teams=[{"name":"123","groups":["a"],"viewerGroups":["b"]}]`)
		if got := strings.Count(string(out), "--impersonate-groups"); err != nil || got != want {
			t.Errorf("with %s, %d groups can sign in (%v)", groups, got, err)
		}
	}
}

func TestMembersDefaultToTheTeamThatTheyMayEdit(t *testing.T) {
	out, err := helm(t, image, `api.enabled=true`, `teams=[{"name":"x","viewerGroups":["a"]},{"name":"y","groups":["a"]}]`)
	if edit := strings.Index(string(out), "--default-namespace=y=a"); err != nil || edit < 0 || edit > strings.Index(string(out), "--default-namespace=x=a") {
		t.Errorf("the namespace y is not the first default (%v)", err)
	}
}

func TestInvalidTeamsAreRefused(t *testing.T) {
	for teams, want := range map[string]string{
		`{"name":"a"},{"name":"a"}`: "occurs twice", `{"name":"kube-system"}`: "reserved", `{"name":"Team A"}`: "Team A",
		`{"name":"a","group":"b"}`: "'group'", `{"name":"a","queue":{"deserved":{"memory":"4GB"}}}`: "4GB",
	} {
		if _, err := helm(t, image, "teams=["+teams+"]"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", teams, err)
		}
	}
}
