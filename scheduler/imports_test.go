// Package scheduler_test enforces the import rules between the scheduler's packages.
package scheduler_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "muster.sh/muster/"

// rule specifies the imports that a scheduler package may have.
type rule struct {
	// knows lists the scheduler packages and other packages of this module that it may import.
	knows string
	// pure packages may otherwise import only the standard library, without clock or I/O.
	pure bool
	// library is an additional side-effect-free library that a pure package may import.
	library string
	// objects allows importing Kubernetes API types. framework allows importing kube-scheduler's packages.
	objects, framework bool
}

// rules holds the rule for every package. A new package must be added here.
var rules = map[string]rule{
	"ordered":    {pure: true},
	"gang":       {pure: true, knows: "resource numa internal/job/cause internal/gpupacking"},
	"numa":       {pure: true, knows: "resource"},
	"cluster":    {pure: true, knows: "ordered resource numa gang internal/gpupacking", library: "github.com/k8stopologyawareschedwg/podfingerprint"},
	"ledger":     {pure: true, knows: "resource numa gang cluster ordered"},
	"planner":    {pure: true, knows: "resource numa gang cluster ordered internal/gpupacking", library: "github.com/google/btree"},
	"preemption": {pure: true, knows: "ordered resource gang cluster ledger planner queue internal/gpupacking"},
	"affinity":   {pure: true, knows: "gang cluster planner"},
	"booking":    {pure: true, knows: "resource gang cluster ledger planner"},
	"admission":  {pure: true, knows: "resource gang cluster ledger planner queue booking preemption"},
	"queue":      {pure: true, knows: "ordered resource gang cluster ledger planner"},
	"window":     {pure: true, knows: "gang cluster ledger planner booking internal/job/timetable"},
	"estimate":   {pure: true, knows: "ordered resource gang cluster ledger planner queue booking admission window"},
	"core":       {pure: true, knows: "estimate window ordered resource numa gang cluster ledger planner preemption booking admission affinity queue internal/gpupacking"},
	"journal":    {pure: true, knows: "resource core"},

	"learned": {knows: "core api/v1alpha1", objects: true},
	"explain": {knows: "estimate booking window ordered resource gang queue core api/explain/v1 api/v1alpha1 internal/kube/flavors internal/input/quantity internal/input/timespan"},
	"source":  {knows: "window internal/job/timetable ordered resource numa gang cluster queue core learned api/v1alpha1 internal/job/bookkeeping internal/spark/sparkconf internal/kube/deviceclaims internal/kube/flavors internal/kube/gpuhours internal/kube/nodeeviction internal/kube/nodequarantine internal/kube/lenient internal/input/quantity internal/input/timespan internal/pod/pullpod internal/pod/podcharge internal/pod/podclass", objects: true},
	"effects": {knows: "ordered resource gang core learned api/v1alpha1 internal/kube/eventnote internal/kube/nodeeviction internal/kube/lenient internal/pod/podcharge internal/pod/podclass", objects: true},
	// visibility is an aggregated API, so it uses the Kubernetes API machinery.
	"visibility": {knows: "explain api/explain/v1 api/visibility/v1alpha1", objects: true},
	"hold":       {knows: "gang core", objects: true, framework: true},
	"plugin":     {knows: "resource numa gang cluster core internal/kube/deviceclaims internal/pod/podcharge", objects: true, framework: true},
	"dryrun":     {knows: "gang preemption core", objects: true, framework: true},
	"run": {
		knows:   "ordered resource gang planner preemption queue estimate core journal source effects hold plugin dryrun explain visibility api/v1alpha1 api/explain/v1 api/config/v1alpha1 internal/input/configflags internal/input/quantity internal/kube/outsideuser internal/version",
		objects: true, framework: true,
	},

	// Test builders, next to the packages that they support.
	"gang/gangtest": {pure: true, knows: "resource gang"},
	"core/coretest": {pure: true, knows: "window ordered resource numa gang gang/gangtest cluster preemption queue core internal/gpupacking"},
}

// impure lists the standard packages that pure packages must not import. Pure packages only receive events and return
// decisions.
var impure = []string{"os", "net", "log", "io/ioutil", "math/rand", "syscall", "runtime", "testing", "database", "plugin", "unsafe"}

// clock lists the functions of package time that pure packages must not call.
var clock = []string{"Now", "Since", "Until", "Sleep", "After", "AfterFunc", "Tick", "NewTicker", "NewTimer"}

// waits is the only file that may call them, because the loop waits for deadlines. The time that it stamps on events is
// still injected.
const waits = "core/loop.go"

func TestPackagesFollowImportRules(t *testing.T) {
	seen := map[string]bool{}
	for path, file := range productFiles(t) {
		name := filepath.ToSlash(filepath.Dir(path))
		r, declared := rules[name]
		if !declared {
			t.Errorf("%s: package %s has no rule: add its allowed imports to this test", path, name)
			continue
		}
		seen[name] = true
		for _, spec := range file.Imports {
			imported, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				t.Fatal(err)
			}
			if why := r.forbids(imported); why != "" {
				t.Errorf("%s imports %s: %s", path, imported, why)
			}
		}
	}
	for name := range rules {
		if !seen[name] {
			t.Errorf("the package %s does not exist", name)
		}
	}
}

func (r rule) forbids(imported string) string {
	own, ours := strings.CutPrefix(imported, module)
	own = strings.Replace(strings.TrimPrefix(own, "scheduler/"), "internal/resource", "resource", 1)
	switch {
	case ours && slices.Contains(strings.Fields(r.knows), own):
		return ""
	case ours:
		return "it may not import this package"
	case !strings.Contains(strings.Split(imported, "/")[0], "."):
		return r.forbidsStandard(imported)
	case r.pure && imported == r.library:
		return ""
	case r.pure:
		return "a pure package imports no other module"
	case under(imported, "k8s.io/kubernetes") && !r.framework:
		return "only hold, plugin, dryrun and run may import kube-scheduler"
	case (under(imported, "k8s.io") || under(imported, "sigs.k8s.io")) && !r.objects:
		return "it may not import Kubernetes packages"
	}
	return ""
}

func (r rule) forbidsStandard(imported string) string {
	if r.pure && slices.ContainsFunc(impure, func(w string) bool { return under(imported, w) }) {
		return "a pure package may not import packages with side effects"
	}
	return ""
}

func under(path, root string) bool { return path == root || strings.HasPrefix(path, root+"/") }

func TestPurePackagesReadNoClock(t *testing.T) {
	for path, file := range productFiles(t) {
		name := filepath.ToSlash(path)
		if !rules[filepath.ToSlash(filepath.Dir(path))].pure || name == waits {
			continue
		}
		ast.Inspect(file, func(n ast.Node) bool {
			if sel, ok := n.(*ast.SelectorExpr); ok {
				if pkg, ok := sel.X.(*ast.Ident); ok && pkg.Name == "time" && slices.Contains(clock, sel.Sel.Name) {
					t.Errorf("%s calls time.%s: use the time of the event instead", name, sel.Sel.Name)
				}
			}
			return true
		})
	}
}

func TestRuleDetectsForbiddenImports(t *testing.T) {
	for _, c := range []struct {
		importer, imported string
		forbidden          bool
	}{
		{"core", module + "scheduler/planner", false},
		{"planner", module + "scheduler/core", true},
		{"ledger", module + "scheduler/planner", true},
		{"core", module + "scheduler/core/coretest", true},
		{"core", "math/rand/v2", true},
		{"core", "log/slog", true},
		{"core", "slices", false},
		{"core", "k8s.io/api/core/v1", true},
		{"source", "k8s.io/api/core/v1", false},
		{"source", "k8s.io/kubernetes/pkg/scheduler", true},
		{"plugin", "k8s.io/kubernetes/pkg/scheduler", false},
		{"plugin", module + "scheduler/source", true},
		{"explain", "sigs.k8s.io/controller-runtime", true},
		{"run", module + "operators/spark", true},
	} {
		if got := rules[c.importer].forbids(c.imported) != ""; got != c.forbidden {
			t.Errorf("%s may not import %s: %t, want %t", c.importer, c.imported, got, c.forbidden)
		}
	}
}

// productFiles parses every non-test Go file of the scheduler.
func productFiles(t *testing.T) map[string]*ast.File {
	t.Helper()
	out := map[string]*ast.File{}
	err := filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		out[path] = file
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}
