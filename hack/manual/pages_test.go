package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const root = "../.."

// manualPage is a parsed Markdown page.
type manualPage struct {
	path     string // relative to the repository root
	headings []string
	anchors  map[string]bool
	text     string // without code blocks
	blocks   []block
}

// block is a code block and its language.
type block struct {
	language, code string
	line           int
}

// pages returns all pages of the manual, and the READMEs.
func pages(t *testing.T) []manualPage {
	t.Helper()
	var all []manualPage
	readmes, err := fs.Glob(os.DirFS(root), "*/README.md")
	if err != nil {
		t.Fatal(err)
	}
	readmes = slices.DeleteFunc(readmes, func(name string) bool { return name == "docs/README.md" })
	for _, in := range append([]string{"README.md", "CONTRIBUTING.md", "docs"}, readmes...) {
		err := filepath.WalkDir(filepath.Join(root, in), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || filepath.Ext(path) != ".md" {
				return err
			}
			text, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			name, err := filepath.Rel(root, path)
			all = append(all, read(name, string(text)))
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	if len(all) < 20 {
		t.Fatalf("only %d pages were found", len(all))
	}
	return all
}

var heading = regexp.MustCompile(`^#+ (.*)`)

func read(path, text string) manualPage {
	p := manualPage{path: path, anchors: map[string]bool{}}
	var rest strings.Builder
	var open *block
	indent := ""
	for i, line := range strings.Split(text, "\n") {
		trimmed := strings.TrimLeft(line, " ")
		switch fence, isFence := strings.CutPrefix(trimmed, "```"); {
		case isFence && open == nil:
			open, indent = &block{language: fence, line: i + 1}, line[:len(line)-len(trimmed)]
		case isFence:
			p.blocks = append(p.blocks, *open)
			open = nil
		case open != nil:
			open.code += strings.TrimPrefix(line, indent) + "\n"
		case strings.HasPrefix(line, "    ") && !regexp.MustCompile(`^ +[-*] `).MatchString(line):
			p.indented(i+1, line[4:])
		default:
			if h := heading.FindStringSubmatch(line); h != nil {
				p.head(h[1])
			}
			rest.WriteString(line + "\n")
		}
	}
	p.text = rest.String()
	return p
}

// indented adds a line of an indented code block.
func (p *manualPage) indented(line int, code string) {
	if n := len(p.blocks); n > 0 && p.blocks[n-1].language == "indented" && p.blocks[n-1].line+strings.Count(p.blocks[n-1].code, "\n") == line {
		p.blocks[n-1].code += code + "\n"
		return
	}
	p.blocks = append(p.blocks, block{language: "indented", code: code + "\n", line: line})
}

var (
	link     = regexp.MustCompile(`\[([^\]]*)\]\(([^)\s]+)\)`)
	unslug   = regexp.MustCompile(`[^\p{L}\p{N}_\- ]`)
	comments = regexp.MustCompile("(?s)<!--.*?-->|`[^`]*`")
)

// head adds a heading with the anchor that GitHub gives it.
func (p *manualPage) head(text string) {
	text = link.ReplaceAllString(text, "$1")
	p.headings = append(p.headings, text)
	anchor := strings.ReplaceAll(unslug.ReplaceAllString(strings.ToLower(text), ""), " ", "-")
	for n, first := 1, anchor; p.anchors[anchor]; n++ {
		anchor = first + "-" + strconv.Itoa(n)
	}
	p.anchors[anchor] = true
}

func TestLinksAreValid(t *testing.T) {
	all := pages(t)
	links := 0
	for _, p := range all {
		for _, l := range link.FindAllStringSubmatch(comments.ReplaceAllString(p.text, ""), -1) {
			target, anchor, _ := strings.Cut(l[2], "#")
			if strings.Contains(target, "://") {
				continue
			}
			links++
			to := p.path
			if target != "" {
				to = filepath.Join(filepath.Dir(p.path), target)
			}
			if _, err := os.Stat(filepath.Join(root, to)); err != nil {
				t.Errorf("%s links to %s, which doesn't exist", p.path, l[2])
				continue
			}
			i := slices.IndexFunc(all, func(o manualPage) bool { return o.path == to })
			if anchor != "" && (i < 0 || !all[i].anchors[anchor]) {
				t.Errorf("%s links to %s, which has no such heading", p.path, l[2])
			}
		}
	}
	if links < 100 {
		t.Errorf("only %d links were found", links)
	}
}

// Browsers hide text in angle brackets, because they parse it as an HTML tag.
func TestNoAngleBracketsOutsideCode(t *testing.T) {
	tag := regexp.MustCompile(`</?[a-zA-Z][^>]*>`)
	for _, p := range pages(t) {
		if found := tag.FindString(comments.ReplaceAllString(p.text, "")); found != "" {
			t.Errorf("%s has %s outside of code", p.path, found)
		}
	}
}

func TestTheIndexListsEveryPage(t *testing.T) {
	const index = "docs/README.md"
	text, err := os.ReadFile(filepath.Join(root, index))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range pages(t) {
		if name, ok := strings.CutPrefix(p.path, "docs/"); ok && p.path != index && !strings.Contains(string(text), "]("+name+")") {
			t.Errorf("%s does not link to %s", index, p.path)
		}
	}
}

func TestEveryTableColumnHasAHeading(t *testing.T) {
	header, empty := regexp.MustCompile(`(?m)^ *(\|.*)\n *\|[-:| ]+$`), regexp.MustCompile(`(^|[^\\])\| *\|`)
	for _, p := range pages(t) {
		for _, m := range header.FindAllStringSubmatch(p.text, -1) {
			if empty.MatchString(m[1]) {
				t.Errorf("%s has a table column without a heading: %s", p.path, m[1])
			}
		}
	}
}

// Helm does not find the release unless a command names its namespace.
func TestHelmCommandsNameTheNamespace(t *testing.T) {
	release := regexp.MustCompile(`^helm (install|upgrade|rollback|uninstall|history|status|get \w+)( --install)? muster\b`)
	for _, p := range pages(t) {
		for _, command := range p.commands() {
			if release.MatchString(command) && !strings.Contains(command, " --namespace ") && !strings.Contains(command, " -n ") {
				t.Errorf("%s: %s lacks --namespace", p.path, command)
			}
		}
	}
}

func TestPathsInTheManualExist(t *testing.T) {
	path := regexp.MustCompile("`((?:api|benchmarks|charts|cli|cmd|docs|gpu|hack|internal|netd|notebooks-api|operators|scheduler|test|tools)/[\\w./-]+)`")
	for _, p := range pages(t) {
		for _, m := range path.FindAllStringSubmatch(p.text, -1) {
			if _, err := os.Stat(filepath.Join(root, strings.TrimSuffix(m[1], "/..."))); err != nil {
				t.Errorf("%s mentions %s, which does not exist", p.path, m[1])
			}
		}
	}
}

func TestGeneratedReferenceIsCurrent(t *testing.T) {
	for _, g := range generators {
		t.Run(filepath.Base(g.path), func(t *testing.T) {
			if g.usesBinaries {
				requireBinaries(t)
			}
			want, err := g.text(root)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := os.ReadFile(filepath.Join(root, g.path)); err != nil {
				t.Errorf("%v: run make generate", err)
			} else if string(got) != want {
				t.Errorf("%s is out of date: run make generate", g.path)
			}
		})
	}
}

func TestEveryEventIsExplained(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "docs/reference/events.md"))
	if err != nil {
		t.Fatal(err)
	}
	p := read("docs/reference/events.md", string(text))
	_, harmless, _ := strings.Cut(p.text, "\n## Events that need no action\n")
	count := 0
	for _, program := range []string{"scheduler", "operators/spark", "operators/tensorflow", "operators/lifecycle", "operators/notebook", "operators/microservice", "operators/lightvm", "operators/alerts"} {
		found, err := events(root, program)
		if err != nil {
			t.Fatal(err)
		}
		for _, reason := range found {
			count++
			explained := slices.ContainsFunc(p.headings, func(h string) bool {
				return slices.Contains(strings.Split(h, ", "), reason)
			})
			if !explained && !strings.Contains(harmless, "`"+reason+"`") {
				t.Errorf("%s explains no event %s", p.path, reason)
			}
		}
	}
	if count < 50 {
		t.Errorf("only %d events were found in the code", count)
	}
}
