package core_test

import (
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
)

// One binary contains all seeded bugs, because compiling takes longer than catching a bug. An environment variable selects one.
func TestPropertiesCatchSeededBugs(t *testing.T) {
	if !*seededBugs {
		slowtest.SkipBecause(t, "runs a test for each seeded bug: make suite NAME=seeded-bugs")
	}
	binary := buildWithBugs(t, slices.Concat(slices.Collect(maps.Values(caughtBy()))...))
	for test, list := range caughtBy() {
		for _, m := range list {
			t.Run(m.bug, func(t *testing.T) {
				t.Parallel()
				m.mustBeCaughtBy(t, binary, test)
			})
		}
	}
}

// mustBeCaughtBy runs a test with the bug selected, and fails if that test passes.
func (m mutant) mustBeCaughtBy(t *testing.T, binary, test string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), binary, "-test.run", "^"+test+"$", "-test.timeout", "20m",
		"-rapid.checks", checks, "-rapid.seed", "1", "-rapid.nofailfile", "-rapid.shrinktime", "0s")
	cmd.Env = append(os.Environ(), "SEEDED_BUG="+fmt.Sprint(m))
	out, err := cmd.CombinedOutput()
	switch text := string(out); {
	case err == nil:
		t.Errorf("no property notices it in %s histories", checks)
	case strings.Contains(text, "panic: test timed out"):
		t.Errorf("no property notices it before the timeout")
	case !strings.Contains(text, "--- FAIL: "+test) && !strings.Contains(text, "panic: "):
		t.Fatalf("it can't be tested: %v\n%s", err, text)
	default:
		t.Log(firstLine(text, "[rapid] failed", "[rapid] panic", "panic: ", "_test.go:"))
	}
}

// buildWithBugs compiles the tests of this package with an overlay, and returns the path of the binary.
func buildWithBugs(t *testing.T, all []mutant) string {
	t.Helper()
	dir, byFile, replace := t.TempDir(), map[string][]mutant{}, map[string]string{}
	write := func(name, text string) string {
		path := filepath.Join(dir, strings.ReplaceAll(name, "/", "_"))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for _, m := range all {
		byFile[m.file] = append(byFile[m.file], m)
	}
	for file, list := range byFile {
		pkg, text := withBugs(t, file, list)
		selector := filepath.Join(filepath.Dir(file), "seededbug.go")
		replace[file] = write(file, text)
		replace[selector] = write(selector, "package "+pkg+`; import "os"; var seededBug = os.Getenv("SEEDED_BUG")`)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	binary := filepath.Join(dir, "core.test")
	build := exec.CommandContext(t.Context(), "go", "test", "-c", "-vet", "off", "-overlay", write("overlay", string(overlay)), "-o", binary)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return binary
}

// withBugs returns the package name and the source of a file in which each function begins with a conditional copy for each bug.
func withBugs(t *testing.T, path string, bugs []mutant) (pkg, text string) {
	t.Helper()
	source, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	file, err := parser.ParseFile(token.NewFileSet(), path, source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	text = string(source)
	textOf := func(n ast.Node) string { return string(source[n.Pos()-file.FileStart : n.End()-file.FileStart]) }
	for _, decl := range slices.Backward(file.Decls) {
		f, isFunction := decl.(*ast.FuncDecl)
		bugs = slices.DeleteFunc(bugs, func(m mutant) bool {
			if !isFunction || !strings.Contains(textOf(f.Body), m.old) {
				return false
			}
			body := strings.Replace(textOf(f.Body), m.old, m.new, 1)
			call := "func() " + body + "(); return"
			if f.Type.Results != nil {
				call = "return func() " + textOf(f.Type.Results) + " " + body + "()"
			}
			at := f.Body.Lbrace - file.FileStart + 1
			text = fmt.Sprintf("%s if seededBug == %q { %s }; %s", text[:at], fmt.Sprint(m), call, text[at:])
			return true
		})
	}
	for _, m := range bugs {
		t.Errorf("%s: no function body in %s contains %q", m.bug, path, m.old)
	}
	return file.Name.Name, text
}

func firstLine(text string, marks ...string) string {
	for line := range strings.Lines(text) {
		for _, mark := range marks {
			if strings.Contains(line, mark) {
				return strings.TrimSpace(line)
			}
		}
	}
	return text
}
