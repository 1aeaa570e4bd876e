package suites

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Suites run rarely, so a renamed test or directory must be noticed here.
func TestTheListNamesOnlyTestsAndFilesThatExist(t *testing.T) {
	t.Chdir("../../..")
	list, err := Read(File)
	if err != nil {
		t.Fatal(err)
	}
	for _, suite := range append(list.Suites, Suite{Name: "skips", Tests: list.Skips}) {
		for _, covered := range suite.Covers {
			if _, err := os.Stat(covered); err != nil {
				t.Errorf("%s: %v", suite.Name, err)
			}
		}
		for dir, names := range suite.Tests {
			files, _ := filepath.Glob(dir + "/*_test.go")
			for _, name := range names {
				test, _, _ := strings.Cut(name, "/")
				if !slices.ContainsFunc(files, func(file string) bool {
					source, _ := os.ReadFile(file)
					return strings.Contains(string(source), "\nfunc "+test+"(")
				}) {
					t.Errorf("%s: %s has no test %s", suite.Name, dir, test)
				}
			}
		}
	}
}

func TestASuiteCoversEachProgram(t *testing.T) {
	t.Chdir("../../..")
	list, err := Read(File)
	programs, _ := filepath.Glob("cmd/*/*.go")
	if err != nil || len(programs) == 0 {
		t.Fatalf("found %d programs: %v", len(programs), err)
	}
	for _, file := range programs {
		if dir := filepath.Dir(file); !slices.ContainsFunc(list.Suites, func(s Suite) bool { return s.CoversFile(dir) }) {
			t.Errorf("add %s to the covers of a suite in %s", dir, File)
		}
	}
}

func TestATestFileSelectsTheSuitesThatMayRunIt(t *testing.T) {
	for name, c := range map[string]struct {
		suite Suite
		want  bool
	}{
		"a suite with tests of its package": {Suite{Tests: Tests{"a/b": {"TestOne"}}}, true},
		"a suite with other tests":          {Suite{Covers: []string{"a"}, Tests: Tests{"c": {"TestOne"}}}, false},
		"a command that covers it":          {Suite{Covers: []string{"a"}, Command: "make a"}, true},
	} {
		if got := c.suite.CoversFile("a/b/one_test.go"); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestAToolSelectsTheSuitesThatUseIt(t *testing.T) {
	s := Suite{Tools: []string{"helm", "karpenter", "multus"}}
	for file, want := range map[string]bool{
		"tools/build/helm/go.mod": true, "tools/peers/karpenter/cmd/main.go": true, "tools/cluster/multus/go.sum": true,
		"tools/cluster/runc/go.mod": false, "docs/admin/helm/page.md": false,
	} {
		if got := s.CoversFile(file); got != want {
			t.Errorf("%s: got %t", file, got)
		}
	}
}

func TestANameSelectsATestOrSomeOfItsSubtests(t *testing.T) {
	tests := Tests{"a": {"TestAll", "TestSome/^one|^two"}}
	for test, want := range map[string]bool{
		"TestAll": true, "TestAll/any": true, "TestAllElse": false, "TestSome": false, "TestSome/two/nested": true, "TestSome/three": false,
	} {
		if got := tests.Has("a", test); got != want {
			t.Errorf("%s: got %t", test, got)
		}
	}
	if got, want := tests.Pattern(), "^TestAll$|^TestSome$/(^one|^two)"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
