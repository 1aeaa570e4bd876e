package logfollow

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestEachLineIsPrintedOnce(t *testing.T) {
	long := strings.Repeat("x", 3*chunkSize)
	// A step that starts with + appends to the log, and a step that starts with ^ appends to the rotated log.
	for name, c := range map[string]struct{ steps, want string }{
		"a file appears later":            {"poll +a\n poll +b\n", "a\nb\n"},
		"an incomplete line is held back": {"+a\nb poll crash poll +c\n", "a\nbc\n"},
		"an incomplete last line":         {"+a", "a\n"},
		"a long line":                     {"+" + long + " poll +\nb\n", long + "\nb\n"},
		"rename":                          {"+a\n poll rename poll + poll ^b\n +c\n poll +d\n", "a\nb\nc\nd\n"},
		"rename during a restart":         {"+a\n poll crash +b\n rename +c\n", "a\nb\nc\n"},
		"copytruncate":                    {"+a\n poll +b\n copy truncate poll +c\n", "a\nb\nc\n"},
		"copytruncate during a restart":   {"+a\n poll crash +b\n copy truncate +c\nd\ne\n", "a\nb\nc\nd\ne\n"},
		"a truncated file grows again":    {"+a\n poll truncate +b\nc\n", "a\nb\nc\n"},
		"a hole after a truncation":       {"+a\n poll truncate +\x00\x00b\n", "a\nb\n"},
		"a new file with the same line":   {"+a\n poll rename +a\n poll crash", "a\na\n"},
	} {
		t.Run(name, func(t *testing.T) {
			var out strings.Builder
			log, state := filepath.Join(t.TempDir(), "app.log"), filepath.Join(t.TempDir(), "state")
			follower := &File{Path: log, State: state, Out: &out, Errors: &out}
			for step := range strings.SplitSeq(c.steps, " ") {
				switch step {
				case "poll":
					must(t, follower.poll())
				case "crash":
					must(t, follower.file.Close())
					follower = &File{Path: log, State: state, Out: &out, Errors: &out}
				case "rename":
					must(t, os.Rename(log, log+".1"))
				case "copy":
					must(t, copyFile(log, log+".1", 0o600))
				case "truncate":
					must(t, os.Truncate(log, 0))
				default:
					file, err := os.OpenFile(map[byte]string{'+': log, '^': log + ".1"}[step[0]], os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
					must(t, err)
					_, err = file.WriteString(step[1:])
					must(t, errors.Join(err, file.Close()))
				}
			}
			follower.Run(stopped(t))
			if out.String() != c.want {
				t.Errorf("printed %.80q, want %.80q", out.String(), c.want)
			}
		})
	}
}

func stopped(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

func TestAPipeIsRelayedButNotFollowed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "logs", "pipe")
	pipe, err := OpenPipe(path)
	must(t, err)
	defer pipe.Close()
	_, err = pipe.WriteString("last\n")
	must(t, err)
	var out, problems strings.Builder
	(&File{Path: path, Out: &out, Errors: &problems}).Run(stopped(t))
	must(t, Relay(stopped(t), path, &out))
	if out.String() != "last\n" || !strings.Contains(problems.String(), "not a regular file") {
		t.Errorf("printed %q and reported %q", out.String(), problems.String())
	}
}

func TestJournalEntriesArePrintedAndTheCursorIsStored(t *testing.T) {
	var out strings.Builder
	j := &Journal{State: filepath.Join(t.TempDir(), "cursor"), Out: &out}
	j.print(strings.NewReader(`{"__CURSOR":"1","MESSAGE":"a","SYSLOG_IDENTIFIER":"sshd","_COMM":"x","_PID":"7"}
{"__CURSOR":"2","MESSAGE":[98,27],"_COMM":["sh","y"],"_PID":"8"}
{"__CURSOR":"3","MESS`))
	if cursor, _ := os.ReadFile(j.State); out.String() != "sshd[7]: a\nsh[8]: b\x1b\n" || string(cursor) != "2" {
		t.Errorf("printed %q up to cursor %q", out.String(), cursor)
	}
}

func TestALogDirectoryKeepsTheFilesOfTheImage(t *testing.T) {
	from, to := t.TempDir(), t.TempDir()
	must(t, errors.Join(os.Mkdir(from+"/sub", 0o755), os.WriteFile(from+"/sub/kept", []byte("kept"), 0o640),
		os.Symlink("sub/kept", from+"/link"), os.Symlink("/dev/stdout", from+"/access.log")))
	for range 2 {
		must(t, CopyDir(from, to, []string{from + "/access.log"}))
	}
	if text, err := os.ReadFile(to + "/link"); string(text) != "kept" {
		t.Errorf("read %q: %v", text, err)
	}
	if _, err := os.Lstat(to + "/access.log"); err == nil {
		t.Error("the log file is still a link")
	}
	must(t, CopyDir(from+"/missing", to, nil))
	must(t, os.Truncate(from+"/sub/kept", maxCopyBytes+1))
	if err := CopyDir(from, to, nil); err == nil {
		t.Error("a large directory was copied")
	}
}
