package worker

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func TestAScriptThatCannotStartNamesTheCause(t *testing.T) {
	for text, want := range map[string]string{"#!/bin/sh\r\ntrue\r\n": "Windows line endings", "#!/bin/missing\n": "interpreter of"} {
		path := filepath.Join(t.TempDir(), "run.sh")
		if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
		if got := whyNotStarted(path, exec.Command(path).Start()); !strings.Contains(got, want) {
			t.Errorf("%q: got %q", text, got)
		}
	}
}
