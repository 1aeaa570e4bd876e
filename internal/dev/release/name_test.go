package release

import (
	"strings"
	"testing"

	"muster.sh/muster/internal/version"
)

func TestNamesOfImages(t *testing.T) {
	tests := []struct{ name, given, want, wantErr string }{
		{"an empty name selects a local image", "", "muster.local/muster:0.1.0", ""},
		{"the tag defaults to the version", "registry.example.com/muster", "registry.example.com/muster:0.1.0", ""},
		{"a tag is kept", "registry.example.com:5000/team/muster:test", "registry.example.com:5000/team/muster:test", ""},
		{"Docker's short names work", "me/muster", "docker.io/me/muster:0.1.0", ""},
		{"capital letters are refused", "registry.example.com/Muster", "", "lowercase"},
		{"a URL is refused", "https://registry.example.com/muster", "", "use a name such as registry.example.com/muster:0.1.0"},
		{"a digest is refused", "muster@sha256:" + strings.Repeat("a", 64), "", "leave it out"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, err := source.Name(test.given)
			if test.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), test.wantErr) {
					t.Errorf("the error is %v, want one with %q", err, test.wantErr)
				}
				return
			}
			if err != nil || got.String() != test.want {
				t.Errorf("got %v, %v, want %s", got, err, test.want)
			}
		})
	}
}

func TestVersionsOfCommits(t *testing.T) {
	const commit = "514ff6369e28aaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	tests := []struct {
		name, tags string
		changed    bool
		want       string
	}{
		{"a tag is a release", "v0.1.0", false, "0.1.0"},
		{"of two tags the newer one counts", "v0.2.0\nv0.2.0-rc.1", false, "0.2.0"},
		{"an untagged commit is a development version", "", false, version.Next + "-dev.g514ff6369e28"},
		{"a modified tree is not a release", "v0.1.0", true, version.Next + "-dev.g514ff6369e28.changed"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := versionOf(commit, test.tags, test.changed); got != test.want {
				t.Errorf("got %s, want %s", got, test.want)
			}
		})
	}
}
