package auth

import (
	"io"
	"net/http"
	"strings"
	"testing"
)

func TestARefusalNamesTheIgnoredGroups(t *testing.T) {
	for body, want := range map[string]string{
		`{"kind": "Status", "apiVersion": "v1", "message": "no"}`: `"no; you are signed in as ann, and these groups are not in --impersonate-groups: nlp"`,
		"not a status": "not a status",
	} {
		response := &http.Response{Header: http.Header{}, Body: io.NopCloser(strings.NewReader(body))}
		(&Caller{Name: "ann", ignoredGroups: []string{"nlp"}}).explainRefusal(response)
		if got, err := io.ReadAll(response.Body); err != nil || !strings.Contains(string(got), want) {
			t.Errorf("got %s (%v)", got, err)
		}
	}
}
