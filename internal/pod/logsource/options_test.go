package logsource

import (
	"fmt"
	"strings"
	"testing"

	"muster.sh/muster/api/v1alpha1"
)

func TestApply(t *testing.T) {
	for changes, want := range map[string]string{
		"/var/log/My_App.log":   "[{old /a/old} {my-app /var/log/My_App.log}]",
		"old=/b/c new=/b/d":     "[{old /b/c} {new /b/d}]",
		"/a/_.log":              "[{old /a/old} {log /a/_.log}]",
		"old-":                  "[]",
		"app.log":               "absolute path",
		"a=b.log":               "absolute path",
		"/a/err.log /b/err.log": "the same name",

		"/a/1 /a/2 /a/3 /a/4 /a/5 /a/6 /a/7 /a/8": "at most 8",
	} {
		files, err := Apply([]v1alpha1.LogFile{{Name: "old", Path: "/a/old"}}, strings.Fields(changes))
		if got := fmt.Sprint(files, err); !strings.Contains(got, want) || (err == nil) != strings.HasPrefix(want, "[") {
			t.Errorf("%s: got %s, want %s", changes, got, want)
		}
	}
}
