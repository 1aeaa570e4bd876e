package main

import (
	"bufio"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// TestMain lets the test binary act as the command.
func TestMain(m *testing.M) {
	if value := os.Getenv("ACT_WITH_GRACE"); value != "" {
		grace, _ = time.ParseDuration(value)
		main()
	}
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// finish starts a command, calls a function when the command has printed "started", and returns the rest of the output. The
// output ends only when all descendants have exited, so a process that survives fails the test by its timeout.
func finish(t *testing.T, cmd *exec.Cmd, grace string, started func()) string {
	t.Helper()
	tmp := t.TempDir()
	cmd.Env = append(cmd.Environ(), "TMPDIR="+tmp, "ACT_WITH_GRACE="+grace, supervisedVariable+"=")
	pipe, err := cmd.StdoutPipe()
	must(t, errors.Join(err, cmd.Start()))
	ended := make(chan error)
	go func() { _, err := cmd.Process.Wait(); ended <- err }() // An owner has ended only when its parent has seen that.
	output := bufio.NewReader(pipe)
	for line := ""; line != "started\n"; {
		line, err = output.ReadString('\n')
		must(t, err)
	}
	started()
	rest, err := io.ReadAll(output)
	must(t, errors.Join(err, <-ended, pipe.Close()))
	if left, _ := os.ReadDir(tmp); len(left) > 0 {
		t.Errorf("these temporary files remain: %v", left)
	}
	return string(rest)
}

// endless is a shell command that does not forward SIGTERM to its child, and succeeds when that child ends.
const endless = `trap : TERM; mktemp -d; sh -c "echo started; exec tail -f /dev/null"; true`

// supervised returns a shell that owns a supervised script, and prints the supervisor's exit code. The script finds the
// supervisor's ID in PPID.
func supervised(script string) *exec.Cmd {
	return exec.Command("sh", "-c", `"$0" $$ sh -c "$1"; echo code $?`, os.Args[0], script)
}

func TestNothingOutlivesTheCommand(t *testing.T) {
	const stubborn = `mktemp -d; mkfifo $TMPDIR/up; setsid sh -c 'trap "" TERM; : > $TMPDIR/up; exec tail -f /dev/null' & cat $TMPDIR/up; `
	const janitor = `mkfifo $TMPDIR/alive; setsid sh -c 'cat $TMPDIR/alive; ls $TMPDIR' & exec 3> $TMPDIR/alive; `
	for name, c := range map[string]struct{ script, grace, want string }{
		"a failed command leaves a child":     {`tail -f /dev/null & mktemp; echo started; exit 3`, "1h", "code 3\n"},
		"the command is killed":               {`echo started; kill -KILL $$`, "1h", "code 137\n"},
		"a daemon ignores SIGTERM":            {stubborn + `echo started`, "10ms", "code 0\n"},
		"a daemon cleans up after the script": {janitor + `echo started`, "1h", "alive\ncode 0\n"},
		"the supervisor is terminated":        {`trap : TERM; mktemp; sh -c "echo started; kill $PPID; exec tail -f /dev/null"; true`, "1h", "code 130\n"},
	} {
		t.Run(name, func(t *testing.T) {
			if got := finish(t, supervised(c.script), c.grace, func() {}); got != c.want {
				t.Errorf("got the output %q, want %q", got, c.want)
			}
		})
	}
}

func TestNothingOutlivesTheOwner(t *testing.T) {
	owner := supervised(endless)
	finish(t, owner, "1h", func() { must(t, owner.Process.Kill()) })
}

func TestMountsAreFoundBelowADirectory(t *testing.T) {
	link := filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink("/dev", link)) // It contains the mount point /dev/pts.
	for dir, want := range map[string]bool{"/dev": true, link: true, filepath.Dir(link): false} {
		if got := hasMounts(dir); got != want {
			t.Errorf("%s: got %t, want %t", dir, got, want)
		}
	}
}

// script returns CI's script in a checkout whose histories never end.
func script(t *testing.T, uid int, build string) *exec.Cmd {
	source, err := os.ReadFile("../../.ci/run")
	must(t, err)
	dir := t.TempDir()
	for name, content := range map[string]string{
		".ci/run":     string(source),
		"bin/id":      "#!/bin/sh\necho " + strconv.Itoa(uid),
		"hack/go-run": "#!/bin/sh\nshift\nexec '" + os.Args[0] + `' "$@"`,
		"Makefile":    "lint-prose setup lint-console lint-python:\nhistories:\n\ttail -f /dev/null\nbuild:\n\t@" + build,
	} {
		file := filepath.Join(dir, name)
		must(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(content), 0o755)))
	}
	cmd := exec.Command(dir + "/.ci/run")
	cmd.Env = append(cmd.Environ(), "PATH="+dir+"/bin:"+os.Getenv("PATH"))
	return cmd
}

func TestTheScriptNeedsRoot(t *testing.T) {
	if out, err := script(t, 1000, "").CombinedOutput(); err == nil || !strings.Contains(string(out), "need root") {
		t.Errorf("got the error %v and:\n%s", err, out)
	}
}

func TestNothingOutlivesTheScript(t *testing.T) {
	for _, c := range []struct {
		build  string
		signal syscall.Signal
		want   string
	}{
		{endless, syscall.SIGTERM, "ci: interrupted in build\n"},
		{endless, syscall.SIGKILL, "ci: interrupted in build\n"},
		{"echo started; false", 0, "ci: FAILED in build\n"},
	} {
		cmd := script(t, 0, c.build)
		if got := finish(t, cmd, "1h", func() { _ = cmd.Process.Signal(c.signal) }); !strings.Contains(got, c.want) {
			t.Errorf("after the signal %d, the output lacks %q:\n%s", c.signal, c.want, got)
		}
	}
}
