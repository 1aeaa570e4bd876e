package output

import (
	"bytes"
	"testing"
)

func TestScreenRedrawsOnlyOnATerminal(t *testing.T) {
	for name, tc := range map[string]struct {
		width, height int
		want          string
	}{
		"on a terminal":       {8, 9, "JOB\na waits\n\x1b[2A\x1b[JJOB\na runs …\nb waits\n\x1b[3A\x1b[JJOB\n"},
		"on a small terminal": {8, 3, "JOB\na waits\n\x1b[2A\x1b[JJOB\nb waits\n\x1b[2A\x1b[JJOB\n"},
		"elsewhere":           {0, 0, "JOB\na waits\na runs on\nb waits\n"},
	} {
		t.Run(name, func(t *testing.T) {
			var out bytes.Buffer
			s := NewScreen(&out)
			s.Terminal = Terminal{Width: tc.width, Height: tc.height}
			s.Show("JOB", "a waits")
			s.Show("JOB", "a waits")
			s.Show("JOB", "a runs on", "b waits")
			s.Show("JOB")
			if out.String() != tc.want {
				t.Errorf("got %q, want %q", out.String(), tc.want)
			}
		})
	}
}
