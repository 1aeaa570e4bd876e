package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// unchecked maps the commands that this test cannot check to the tests that run them.
var unchecked = map[string]string{
	"spark-submit": "test/jobs/spark",
	"curl":         "scheduler/run, without the program",
	"python3":      "test/jobs/spark, with Spark Connect's client",
	"systemd-run":  "no test: it needs systemd",
}

// checked lists the binaries whose subcommands and flags can be read from their help.
var checked = []string{"muster", "muster-local", "muster-scheduler", "muster-operators", "muster-node", "muster-bench", "kubectl", "helm", "make", "go"}

func requireBinaries(t *testing.T) {
	t.Helper()
	if os.Getenv("MUSTER_LOCAL") == "" || testing.Short() {
		t.Skip("needs the binaries of make build: run make test-packages")
	}
}

func TestCommandsOfTheDocsExist(t *testing.T) {
	requireBinaries(t)
	tools := &tools{t: t, bin: os.Getenv("MUSTER_LOCAL"), help: map[string]string{}}
	known, left := 0, map[string]int{}
	for _, p := range pages(t) {
		for _, line := range p.commands() {
			words := split(line)
			switch name := program(words); {
			case unchecked[name] != "":
				left[name]++
			case slices.Contains(checked, name):
				known++
				if err := tools.check(name, words[1:]); err != nil {
					t.Errorf("%s: %s: %v", p.path, line, err)
				}
			}
		}
	}
	t.Logf("%d commands are known; not checked are %v", known, left)
	if known < 100 {
		t.Errorf("only %d commands were found", known)
	}
}

var (
	inline     = regexp.MustCompile("`([^`\n]+)`")
	heredoc    = regexp.MustCompile(`(?s)<<-?\s*'?(\w+)'?(.*?)\n(.*?)\n\s*(?:END|EOF)\b`)
	inner      = regexp.MustCompile(`\$\(([^()]*)\)`)
	assignment = regexp.MustCompile(`^[A-Z_]+=\S*$`)
	separators = regexp.MustCompile(`\s(?:&&|\|\||\||;|&)(?:\s|$)|;\s`)
)

// commands returns the shell commands in a page's code blocks and inline code.
func (p manualPage) commands() []string {
	var lines []string
	for _, b := range p.blocks {
		if !slices.Contains([]string{"", "sh", "indented"}, b.language) {
			continue
		}
		text := strings.ReplaceAll(heredoc.ReplaceAllString(b.code, ""), "\\\n", " ")
		prompted := strings.Contains("\n"+text, "\n$ ")
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if command, is := strings.CutPrefix(line, "$ "); is || !prompted {
				lines = append(lines, command)
			}
		}
	}
	for _, m := range inline.FindAllStringSubmatch(strings.ReplaceAll(p.text, `\|`, "|"), -1) {
		if strings.Contains(m[1], " ") { // a single word is a name
			lines = append(lines, m[1])
		}
	}
	var commands []string
	for _, line := range lines {
		for _, m := range inner.FindAllStringSubmatch(line, -1) {
			commands = append(commands, separators.Split(m[1], -1)...)
		}
		line, _, _ = strings.Cut(inner.ReplaceAllString(line, "X"), " #")
		commands = append(commands, separators.Split(line, -1)...)
	}
	return commands
}

// split splits a command into words, and drops leading variable assignments.
func split(line string) []string {
	var words []string
	var word strings.Builder
	quote, inWord := rune(0), false
	for _, r := range line + " " {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote != 0:
			word.WriteRune(r)
		case r == '\'' || r == '"':
			quote, inWord = r, true
		case r == ' ':
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
		default:
			word.WriteRune(r)
			inWord = true
		}
	}
	for len(words) > 0 && (assignment.MatchString(words[0]) || words[0] == "env" || words[0] == "export") {
		words = words[1:]
		for len(words) > 1 && words[0] == "-u" {
			words = words[2:]
		}
	}
	return words
}

func program(words []string) string {
	if len(words) == 0 {
		return ""
	}
	return strings.TrimPrefix(words[0], "bin/")
}

// tools reads and caches the help texts of the binaries.
type tools struct {
	t    *testing.T
	bin  string // muster-local
	helm string
	help map[string]string
}

func (s *tools) check(name string, args []string) error {
	switch name {
	case "make":
		return checkMake(args)
	case "go":
		return checkGo(args)
	case "kubectl":
		if len(args) > 0 && args[0] == "muster" {
			return s.check("muster", args[1:])
		}
	}
	return s.checkFlags(name, args)
}

var (
	listed  = regexp.MustCompile(`(?m)^  ([a-z][a-z-]*)(?:  +\S| [A-Z])`) // one space after the longest
	flagged = regexp.MustCompile(`^\[?-(-[a-z][a-z-]*|[A-Za-z])`)
)

// checkFlags finds the subcommand, and looks for each flag in its help.
func (s *tools) checkFlags(name string, args []string) error {
	path := []string{name}
	text, err := s.helpText(path)
	if err != nil {
		return err
	}
	var flags []string
	for _, arg := range args {
		if f := flagged.FindStringSubmatch(arg); f != nil {
			flags = append(flags, "-"+f[1])
			continue
		}
		if arg == "--" {
			break
		}
		if !slices.ContainsFunc(listed.FindAllStringSubmatch(text, -1), func(m []string) bool { return m[1] == arg }) {
			continue
		}
		path = append(path, arg)
		below, err := s.helpText(path)
		if err != nil {
			return err
		}
		text = below
	}
	runs := name != "kubectl" && strings.Contains(text, "\n  "+name+" [flags]\n") // without a command
	if len(path) == 1 && !runs && len(flags) < len(args) {
		return fmt.Errorf("%s has no such command", name)
	}
	general, err := s.helpText(path[:1])
	if err != nil {
		return err
	}
	if name == "kubectl" || name == "muster" {
		options, err := s.helpText([]string{name, "options"})
		if err != nil {
			return err
		}
		general += options
	}
	for _, flag := range flags {
		if !regexp.MustCompile(`(^|[\s,])` + flag + `\b`).MatchString(text + general) {
			return fmt.Errorf("%s has no flag %s", strings.Join(path, " "), flag)
		}
	}
	return nil
}

// helpText returns the help text of a command.
func (s *tools) helpText(path []string) (string, error) {
	key := strings.Join(path, " ")
	if text, known := s.help[key]; known {
		return text, nil
	}
	command := []string{filepath.Join(filepath.Dir(s.bin), path[0])}
	switch path[0] {
	case "kubectl":
		command = []string{s.bin, "kubectl"}
	case "helm":
		if s.helm == "" {
			paths, err := toolchain.Build(s.t.Context(), nil, toolchain.Helm)
			if err != nil {
				return "", err
			}
			s.helm = paths.Program(toolchain.Helm, "helm")
		}
		command = []string{s.helm}
	}
	if _, err := os.Stat(command[0]); err != nil { // makes go test's cache depend on the binary
		return "", fmt.Errorf("run make build: %w", err)
	}
	command = append(command, path[1:]...)
	if path[len(path)-1] != "options" {
		command = append(command, "--help")
	}
	out, err := exec.CommandContext(s.t.Context(), command[0], command[1:]...).CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("%s --help: %w: %s", key, err, out)
	}
	s.help[key] = string(out)
	return string(out), nil
}

// checkMake checks that the targets exist.
func checkMake(args []string) error {
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		return err
	}
	for _, target := range args {
		if strings.Contains(target, "=") {
			continue
		}
		if !regexp.MustCompile(`(?m)^([\w-]+ )*` + regexp.QuoteMeta(target) + `( [\w-]+)*:`).Match(makefile) {
			return fmt.Errorf("the Makefile has no target %s", target)
		}
	}
	return nil
}

var testNames = regexp.MustCompile(`(?m)^func ((?:Test|Benchmark)\w+)\(`)

// checkGo checks that the packages exist, and that -run and -bench match a test.
func checkGo(args []string) error {
	names, wanted := map[string]bool{}, []string{}
	for i, arg := range args {
		if strings.HasPrefix(arg, "./") {
			files, err := filepath.Glob(filepath.Join(root, arg, "*.go"))
			if err != nil || len(files) == 0 {
				return fmt.Errorf("there is no package %s", arg)
			}
			for _, file := range files {
				text, err := os.ReadFile(file)
				if err != nil {
					return err
				}
				for _, m := range testNames.FindAllStringSubmatch(string(text), -1) {
					names[m[1]] = true
				}
			}
		}
		if (arg == "-run" || arg == "-bench") && i+1 < len(args) && !slices.Contains([]string{"none", "^$", "."}, args[i+1]) {
			wanted = append(wanted, args[i+1])
		}
	}
	for _, pattern := range wanted {
		for one := range strings.SplitSeq(pattern, "|") {
			one, _, _ = strings.Cut(one, "/") // subtests have no function of their own
			if !slices.ContainsFunc(slices.Collect(maps.Keys(names)), regexp.MustCompile(one).MatchString) {
				return fmt.Errorf("no test there matches %s", one)
			}
		}
	}
	return nil
}
