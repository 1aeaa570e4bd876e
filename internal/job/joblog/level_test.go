package joblog

import (
	"regexp"
	"strings"
	"testing"
)

func TestLevelsOfCommonFormats(t *testing.T) {
	hint := regexp.MustCompile(LevelHint)
	for want, lines := range map[Level][]string{
		Error: {
			"\x1b[1;31mERROR\x1b[0m disk", "25/01/31 14:00:00 ERROR Executor: lost", "E0131 14:00:00.000000 1 a.go:1] x", "panic: nil map",
			`{"msg":"no error","level":"fatal"}`, "2030/01/31 [error] 7#7: open()", "ValueError: x", "java.io.IOException: closed",
			"Traceback (most recent call last):", "ERROR:root:x",
		},
		Warning: {"W0131 14:00:00.000000 1 a.go:1] x", `level=warn msg="ERROR"`, "a.py:1: UserWarning: x", "[WARNING] error: x"},
		"":      {"", "\x1b", "no error found", "errors=0", "INFO retrying after ERROR", `{"error":null}`, "TERROR", "I0131 14:00:00 x"},
	} {
		for _, line := range lines {
			if got := levelOf(line); got != want {
				t.Errorf("%q has the level %q, want %q", line, got, want)
			}
			if want != "" && !hint.MatchString(strings.ToLower(line)) && !klogHeader.MatchString(line) {
				t.Errorf("the store would omit %q", line)
			}
		}
	}
}
