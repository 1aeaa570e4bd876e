package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/hack/ci/suites"
)

// TestMain lets the test binary act as the command, which also starts itself through "go test -exec".
func TestMain(m *testing.M) {
	if os.Getenv("ACT_AS_RUNNER") != "" {
		main()
		return
	}
	m.Run()
}

// checkout is a small module with its own cache of results.
type checkout struct {
	*testing.T
	dir, cache string
}

func newCheckout(t *testing.T, cache string, files map[string]string) checkout {
	c := checkout{t, t.TempDir(), cache}
	c.write("go.mod", "module example.com/m\n\ngo 1.26\n")
	c.write("test/suites.yaml", "")
	c.write("format", "#!/bin/sh\ncat")
	for name, content := range files {
		c.write(name, content)
	}
	return c
}

func (c checkout) must(err error) {
	c.Helper()
	if err != nil {
		c.Fatal(err)
	}
}

func (c checkout) write(name, content string) {
	file := filepath.Join(c.dir, name)
	c.must(os.MkdirAll(filepath.Dir(file), 0o755))
	c.must(os.WriteFile(file, []byte(content), 0o755))
}

func (c checkout) commit() {
	commit := exec.Command("sh", "-c", "git init -b main && git add . && git -c user.name=test -c user.email=test@example.com commit -m first")
	commit.Dir = c.dir
	c.must(commit.Run())
}

func (c checkout) command(args ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], append([]string{"--cache", c.cache, "--gotestsum=./format"}, args...)...)
	cmd.Dir = c.dir
	cmd.Env = append(cmd.Environ(), "ACT_AS_RUNNER=1", "CGO_ENABLED=0")
	return cmd
}

// expect runs the command, and checks its result and that its output contains a text.
func (c checkout) expect(succeeds bool, output string, args ...string) {
	c.Helper()
	if out, err := c.command(args...).CombinedOutput(); (err == nil) != succeeds || !strings.Contains(string(out), output) {
		c.Fatalf("%v: got the error %v, want success %t and %q in:\n%s", args, err, succeeds, output, out)
	}
}

const (
	ran    = "Packages: 1 run, 0 cached"
	cached = "Packages: 0 run, 1 cached"
)

// everyInput has a test that depends on each file in another way.
var everyInput = map[string]string{
	"a/a_test.go": `package a
import ("os"; "os/exec"; "testing"; "example.com/m/lib")
func TestInputs(t *testing.T) {
	info, missing := os.Stat("../docs/page.md")
	child := exec.Command("sh", "-ec", "if grep -r bad ../chart ../link; then exit 1; fi; $MUSTER_LOCAL; go list -f '{{.Name}}' ../listed | grep good")
	if missing != nil || info.Mode()&0o100 == 0 || child.Run() != nil || lib.Constant + lib.Embedded != "goodgood" || os.Getenv("BREAK") != "" { t.Fail() }
}`,
	"lib/lib.go":                 "package lib\nimport _ \"embed\"\n//go:embed dist/page.html\nvar Embedded string\nconst Constant = \"good\"",
	"lib/dist/page.html":         "good",
	"listed/listed.go":           "package good",
	"chart/templates/first.yaml": "good",
	"bin/muster-local":           "#!/bin/sh\ntest good = go''od",
	"docs/page.md":               "good",
	"targets/first":              "good",
	"targets/second":             "bad",
}

func TestACachedResultNeverHidesAFailure(t *testing.T) {
	cache := t.TempDir()
	clone := func(t *testing.T) checkout {
		c := newCheckout(t, cache, everyInput)
		c.must(os.Symlink("targets/first", c.dir+"/link"))
		return c
	}
	edit := func(name string) func(checkout) {
		return func(c checkout) { c.write(name, strings.ReplaceAll(everyInput[name], "good", "bad")) }
	}
	clone(t).expect(true, ran, "test", "./a")
	for name, change := range map[string]func(checkout){
		"a file that a child reads":           edit("chart/templates/first.yaml"),
		"a binary that a child runs":          edit("bin/muster-local"),
		"a package that a child lists":        edit("listed/listed.go"),
		"an imported package":                 edit("lib/lib.go"),
		"an embedded file":                    edit("lib/dist/page.html"),
		"the file behind a link":              edit("targets/first"),
		"a new file in a listed directory":    func(c checkout) { c.write("chart/templates/new/second.yaml", "bad") },
		"a file that only has to exist":       func(c checkout) { c.must(os.RemoveAll(c.dir + "/docs")) },
		"a file that has to be executable":    func(c checkout) { c.must(os.Chmod(c.dir+"/docs/page.md", 0o644)) },
		"a binary that is no longer runnable": func(c checkout) { c.must(os.Chmod(c.dir+"/bin/muster-local", 0o644)) },
		"the target of a link": func(c checkout) {
			c.must(os.Remove(c.dir + "/link"))
			c.must(os.Symlink("targets/second", c.dir+"/link"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := clone(t)
			c.write("docs/page.md", "no test reads this text")
			c.expect(true, cached, "test", "./a")
			change(c)
			c.expect(false, "--- FAIL: TestInputs", "test", "./a")
		})
	}
	c := clone(t)
	t.Setenv("BREAK", "1") // as if the test were flaky
	c.expect(false, ran, "--fresh", "test", "./a")
	c.expect(false, "these packages failed:\n  ./a TestInputs\n", "test", "./a")
}

func TestARepeatedErrorIsPrintedOnce(t *testing.T) {
	test := func(body string) string { return "package p\nimport (\"os\"; \"testing\")\nvar _ = os.Exit\n" + body }
	c := newCheckout(t, t.TempDir(), map[string]string{
		"format": "#!/bin/sh\ncat > /dev/null",
		"a/a_test.go": test(`func TestA(t *testing.T) { t.Fatal("one typo\nin", t.TempDir()) }
func TestB(t *testing.T) { t.Run("row", func(t *testing.T) { t.Fatal("one typo\nin", t.TempDir()) }) }
func TestPasses(t *testing.T) { t.Log("chatter") }`),
		"b/b_test.go": test(`func TestC(t *testing.T) { t.Fatal("got one typo\nin", t.TempDir()) }
func TestD(t *testing.T) { for i := range 9 { t.Run("", func(t *testing.T) { t.Error("wrong row", i) }) } }`),
		"crash/a_test.go": test(`func TestCrash(t *testing.T) { done := make(chan int); go panic("crashed"); <-done }`),
		"exit/a_test.go":  test(`func TestMain(*testing.M) { println("no cluster"); os.Exit(3) }`),
	})
	out, _ := c.command("test", "./...").Output()
	_, file, _ := strings.Cut(string(out), "not shown: 6. The complete output is in ")
	log, _ := os.ReadFile(strings.TrimSpace(file))
	for text, want := range map[string][2]int{
		"one typo": {1, 3}, "wrong row": {5, 9}, "panic: crashed": {1, 1}, "no cluster": {1, 1}, "chatter": {0, 0},
	} {
		if got := [2]int{strings.Count(string(out), text), strings.Count(string(log), text)}; got != want {
			t.Errorf("%q: got %v in the output and the log, want %v:\n%s", text, got, want, out)
		}
	}
}

func TestOnlyListedTestsMayBeSkipped(t *testing.T) {
	c := newCheckout(t, t.TempDir(), map[string]string{"a/a_test.go": `package a
import ("os"; "testing")
func TestSlow(t *testing.T) { if os.Getenv("MUSTER_TEST_ALL") == "" { t.Attr("slow", "true"); t.Skip() } }
func TestTool(t *testing.T) { t.Skip("cannot install the tool") }`})
	t.Setenv("MUSTER_TEST_ALL", "")
	c.expect(true, "warning:", "test", "./a")
	c.expect(false, "a TestSlow: it is slow, and no suite runs it", "--strict", "test", "./a")

	c.write("test/suites.yaml", "suites: [{name: one, tests: {a: [TestSlow, TestTool, TestRenamed]}}]")
	c.expect(false, "a TestTool: cannot install the tool", "--strict", "test", "./a")
	c.expect(false, "a TestRenamed: no test with this name ran", "--strict", "suite", "one")

	c.write("test/suites.yaml", "suites: [{name: one, tests: {a: [TestSlow]}}]\nskips: {a: [TestTool]}")
	c.expect(true, "All skips are expected", "--strict", "test", "./a")
	c.expect(true, "--- PASS: TestSlow", "--strict", "suite", "one")

	c.write("test/suites.yaml", "")
	c.expect(false, cached, "--strict", "test", "./a")
}

func TestAStaleGeneratedFileFailsTheCheck(t *testing.T) {
	c := newCheckout(t, t.TempDir(), map[string]string{"source": "1", "copy": "1"})
	check := strings.Fields("run generated --fix=update -- cp source copy")
	c.expect(true, "generated\n", check...)
	c.expect(true, "generated (cached)", check...)
	for _, name := range []string{"source", "copy"} {
		c.write(name, "2")
		for range 2 { // The first run must not repair the checkout or the snapshot.
			c.expect(false, "run \"update\":\n  copy", check...)
		}
		c.write(name, "1")
	}
}

func TestAChangeSelectsPackagesAndSuites(t *testing.T) {
	c := newCheckout(t, t.TempDir(), map[string]string{
		"a/a.go": "", "ab/ab.go": "", "b/b.go": "", "gone/gone.go": "",
		"test/suites.yaml": "suites: [{name: first, covers: [a]}, {name: second, covers: [b]}]",
	})
	c.commit()
	c.expect(true, "Nothing has changed", "changed", "--suites")
	c.write("ab/ab.go", "edited")
	c.write("b/testdata/program/main.go", "new")
	c.must(os.RemoveAll(c.dir + "/gone"))
	c.expect(true, "./ab ./b\n", "changed")
	c.expect(true, "change:\n  make suite NAME=second", "changed", "--suites")
	c.expect(false, "set BASE", "changed", "--base=missing")
	c.expect(true, "NAME=second", "suite", "--list", "all", "first")
	c.expect(false, "use second", "suite", "secnd")
}

func TestALibrarySelectsTheSuitesOfItsNearestImporters(t *testing.T) {
	imports := func(dir string) string { return `package p; import _ "example.com/m/` + dir + `"` }
	c := newCheckout(t, t.TempDir(), map[string]string{
		"low/a.go": "package p", "middle/a.go": imports("low"), "feature/a.go": imports("middle"), "program/a.go": imports("feature"),
		"e2e/a_test.go":    imports("low"),
		"test/suites.yaml": "suites: [{name: far, covers: [program]}, {name: near, covers: [feature]}, {name: e2e, tests: {e2e: [TestA]}}]",
	})
	c.commit()
	c.write("low/a.go", "package p // edited")
	c.expect(true, "change:\n"+describe([]suites.Suite{{Name: "near"}, {Name: "e2e"}}), "changed", "--suites")
}

func TestAChangedExampleSelectsTheTestsThatNameIt(t *testing.T) {
	c := newCheckout(t, t.TempDir(), map[string]string{
		"file/a_test.go": `func TestJob(t *testing.T) { read("../docs/samples/job.json") }`, "dir/a_test.go": `"../docs/samples/training"`,
		"comment/a_test.go": "// See docs/samples/job.json.",
		"test/suites.yaml":  "suites: [{name: other, tests: {file: [TestOther]}}, {name: job, tests: {file: [TestJob/a]}}, {name: training, tests: {dir: [TestSlow]}}]",
	})
	c.commit()
	c.write("docs/unused.txt", "")
	c.expect(true, "No suite covers", "changed", "--suites")
	c.write("docs/samples/job.json", "")
	c.write("docs/samples/training/main.py", "")
	c.expect(true, "./dir ./file\n", "changed")
	c.expect(true, "change:\n"+describe([]suites.Suite{{Name: "job"}, {Name: "training"}}), "changed", "--suites")
}
