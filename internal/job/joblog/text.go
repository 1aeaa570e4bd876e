package joblog

import (
	"regexp"
	"strings"
)

// escapes matches ANSI control sequences, operating system commands such as hyperlinks, and character set selections.
var escapes = regexp.MustCompile(`\x1b(\[[0-?]*[ -/]*[@-~]?|\][^\a\x1b]*(\a|\x1b\\)|[ -/]+[0-~])`)

// Fold returns the form of a text in which a search compares it: in lowercase, and without ANSI escapes.
func Fold(text string) string {
	if strings.Contains(text, "\x1b") {
		text = escapes.ReplaceAllString(text, "")
	}
	return strings.ToLower(text)
}

// Matcher returns a function that reports whether a line contains text, ignoring case and ANSI escapes. An empty text
// matches every line.
func Matcher(text string) func(line string) bool {
	text = Fold(text)
	return func(line string) bool { return text == "" || strings.Contains(Fold(line), text) }
}

// matcher returns a function that reports whether a line has the text and the level of q.
func (q *Query) matcher() func(line string) bool {
	contains, level := Matcher(q.Text), q.Level
	if level == "" {
		return contains
	}
	return func(line string) bool { return contains(line) && level.includes(levelOf(line)) }
}

// AppendText appends lines in the plain text format. If q selects all pods, each line begins with its time and role.
func (q *Query) AppendText(to []byte, lines []Line) []byte {
	endsParts := q.All || q.Text != "" || q.Level != ""
	for i := range lines {
		l := &lines[i]
		if l.AfterPartial && !endsParts {
			to = append(to, '\n')
		}
		if q.All {
			to = append(append(append(l.Time.AppendFormat(to, "2006-01-02T15:04:05.000000000Z07:00"), ' '), l.Role...), ' ')
		}
		if l.Bytes != nil {
			to = append(to, l.Bytes...)
		} else {
			to = append(to, l.Text...)
		}
		if !l.Partial || endsParts {
			to = append(to, '\n')
		}
	}
	return to
}
