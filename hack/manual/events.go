package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster.sh/muster/scheduler/gang"
)

// sparkOperator is the package that defines the event reasons which Muster shares with Kubeflow's Spark operator.
const sparkOperator = "github.com/kubeflow/spark-operator/v2/pkg/common"

// writeEvents writes the table of event reasons.
func writeEvents(s *strings.Builder, root string) error {
	s.WriteString("\n## Events\n\nFor the causes and fixes, see [Events](events.md).\n\n")
	var rows [][]string
	for _, program := range []struct{ objects, dir string }{
		{"Gangs, queues and pods (by the scheduler)", "scheduler"},
		{"SparkApplications, ScheduledSparkApplications and SparkConnects", "operators/spark"},
		{"TFJobs", "operators/tensorflow"},
		{"Notebooks", "operators/notebook"},
		{"Microservices", "operators/microservice"},
		{"LightVMs", "operators/lightvm"},
		{"Jobs of any kind", "operators/lifecycle"},
		{"Workloads with a start timeout", "operators/starttimeout"},
		{"Workloads with idle GPUs", "operators/idlegpus"},
		{"Nodes on which jobs fail", "operators/quarantine"},
		{"Nodes and their pods (by muster-node)", "node"},
	} {
		found, err := events(root, program.dir)
		if err != nil {
			return err
		}
		for i, reason := range found {
			found[i] = code(reason)
		}
		rows = append(rows, []string{program.objects, strings.Join(found, ", ")})
	}
	table(s, []string{"Recorded on", "Event reasons"}, rows)
	return nil
}

// events returns the sorted reasons of all events that the code under dir records.
func events(root, dir string) ([]string, error) {
	var packages []string
	err := filepath.WalkDir(filepath.Join(root, dir), func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && d.Name() != "testdata" {
			packages = append(packages, path)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("look for events: %w", err)
	}
	f := finder{constants: map[string]string{}, found: map[string]bool{}, recorders: map[string]bool{}}
	upstream := exec.Command("go", "list", "-f", "{{.Dir}}", sparkOperator)
	upstream.Dir = root
	at, err := upstream.Output()
	if err != nil {
		return nil, fmt.Errorf("find %s: %w", sparkOperator, err)
	}
	for _, p := range append(packages, strings.TrimSpace(string(at))) {
		if s, err := parsePackage(p); err == nil { // some directories contain no Go files
			for _, c := range s.consts {
				f.constants[c.name] = c.value
			}
		}
	}
	for _, p := range packages {
		if err := f.search(p); err != nil {
			return nil, err
		}
	}
	if dir == "scheduler" {
		for _, c := range verdicts(root) {
			f.found["Gang"+c] = true
		}
	}
	var all []string
	for reason := range f.found {
		all = append(all, reason)
	}
	slices.Sort(all)
	return all, nil
}

// verdicts returns the codes of all gang verdicts.
func verdicts(root string) []string {
	s, err := parsePackage(filepath.Join(root, "scheduler/gang"))
	if err != nil {
		return nil
	}
	var all []string
	for _, c := range s.consts {
		if c.kind == fmt.Sprintf("%T", gang.Running)[len("gang."):] {
			all = append(all, c.value)
		}
	}
	return all
}

// finder finds event reasons in source code. A reason is either the expression after an event type, or a field named
// reason in the same literal.
type finder struct {
	constants map[string]string
	found     map[string]bool
	// recorders holds the names of functions that record an event and take its reason as their last parameter.
	recorders map[string]bool
}

func (f finder) search(dir string) error {
	files, err := filepath.Glob(filepath.Join(dir, "*.go"))
	if err != nil {
		return fmt.Errorf("look for events: %w", err)
	}
	var parsed []*ast.File
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			return fmt.Errorf("read the code: %w", err)
		}
		parsed = append(parsed, file)
		for _, d := range file.Decls {
			if fn, is := d.(*ast.FuncDecl); is && isRecorder(fn) {
				f.recorders[fn.Name.Name] = true
			}
		}
	}
	for _, file := range parsed {
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.CompositeLit:
				f.list(n.Elts)
			case *ast.KeyValueExpr:
				if key := fmt.Sprint(n.Key); key == "StoppedEvent" || key == "FailedEvent" { // the fields of life.Cycle
					f.add(n.Value)
				}
			case *ast.AssignStmt:
				f.list(n.Rhs)
			case *ast.CallExpr:
				f.list(n.Args)
				f.call(n)
			}
			return true
		})
	}
	return nil
}

// isRecorder reports whether a function uses an event type and has a last parameter named reason.
func isRecorder(fn *ast.FuncDecl) bool {
	params := fn.Type.Params.List
	if len(params) == 0 || !slices.ContainsFunc(params[len(params)-1].Names, func(id *ast.Ident) bool { return id.Name == "reason" }) {
		return false
	}
	for n := range ast.Preorder(fn) {
		if s, is := n.(*ast.SelectorExpr); is && strings.HasPrefix(s.Sel.Name, "EventType") {
			return true
		}
	}
	return false
}

// list records the reason in a list of expressions if one of them is an event type.
func (f finder) list(all []ast.Expr) {
	for i, e := range all {
		if pair, is := e.(*ast.KeyValueExpr); is {
			e = pair.Value
		}
		if s, is := e.(*ast.SelectorExpr); !is || !strings.HasPrefix(s.Sel.Name, "EventType") {
			continue
		}
		named := slices.IndexFunc(all, func(e ast.Expr) bool {
			pair, is := e.(*ast.KeyValueExpr)
			return is && strings.EqualFold(fmt.Sprint(pair.Key), "reason")
		})
		switch {
		case named >= 0:
			f.add(all[named].(*ast.KeyValueExpr).Value)
		case i+1 < len(all):
			f.add(all[i+1])
		}
	}
}

// call handles helper functions that record events without an event type argument.
func (f finder) call(c *ast.CallExpr) {
	s, is := c.Fun.(*ast.SelectorExpr)
	if !is || len(c.Args) < 2 {
		return
	}
	switch {
	case f.recorders[s.Sel.Name]:
		if last, is := c.Args[len(c.Args)-1].(*ast.BasicLit); is {
			f.add(last)
		}
	case fmt.Sprint(s.X) == "life" && (s.Sel.Name == "Normal" || s.Sel.Name == "Warning"):
		f.add(c.Args[0])
	case s.Sel.Name == "finish": // a TFJob, as Succeeded or Failed
		if as, is := c.Args[0].(*ast.SelectorExpr); is && strings.HasPrefix(as.Sel.Name, "Job") {
			f.found["TFJob"+strings.TrimPrefix(as.Sel.Name, "Job")] = true
		}
	}
}

var isReason = regexp.MustCompile(`^[A-Z][A-Za-z]+$`)

func (f finder) add(e ast.Expr) {
	if text := f.text(e); isReason.MatchString(strings.TrimSuffix(text, "…")) {
		f.found[text] = true
	}
}

// text returns the string value of an expression, as far as it can be determined statically.
func (f finder) text(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BasicLit:
		return literal(e)
	case *ast.Ident:
		return f.constants[e.Name]
	case *ast.SelectorExpr:
		return f.constants[e.Sel.Name]
	case *ast.BinaryExpr: // "FailedCreate" + kind
		if before := f.text(e.X); before != "" {
			return before + cmp.Or(f.text(e.Y), "…")
		}
	case *ast.CallExpr:
		if name, is := e.Fun.(*ast.Ident); is && name.Name == "reason" && f.text(e.Args[0]) != "" {
			return "TFJob" + f.text(e.Args[0])
		}
	}
	return ""
}

// literal returns the value of a string literal, or an empty string for any other expression.
func literal(e ast.Expr) string {
	if l, is := e.(*ast.BasicLit); is && l.Kind == token.STRING {
		text, _ := strconv.Unquote(l.Value)
		return text
	}
	return ""
}
