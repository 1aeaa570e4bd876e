package gang

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Words is a human-readable explanation: the problem, the evidence for it, and a suggested fix.
type Words struct {
	// Summary is one sentence without a final period. The sentence must not contain numbers that change while the
	// problem lasts, because it is stored in a status condition that is written only once.
	Summary string `json:"summary,omitempty"`
	// Evidence holds sentences about the current state.
	Evidence []string `json:"evidence,omitempty"`
	Fix      string   `json:"cure,omitempty"`
}

// IsZero reports whether w has no text.
func (w Words) IsZero() bool { return w.Summary == "" && len(w.Evidence) == 0 && w.Fix == "" }

// String joins the summary, the evidence and the fix.
func (w Words) String() string {
	var b strings.Builder
	b.WriteString(w.Summary)
	for _, more := range append(w.Evidence[:len(w.Evidence):len(w.Evidence)], w.Fix) {
		if more == "" {
			continue
		}
		if !strings.HasSuffix(b.String(), ".") && !strings.HasSuffix(b.String(), "…") {
			b.WriteByte('.')
		}
		b.WriteString(" " + more)
	}
	return b.String()
}

const (
	// maxSummaryLength is the maximum length of a summary, in characters, so that it fits in tables.
	maxSummaryLength = 120
	// minNameLength is the minimum length of a shortened name.
	minNameLength = 24
)

// fit shortens a summary that is too long, and adds the full text to the evidence.
func (w Words) fit() Words {
	if utf8.RuneCountInString(w.Summary) <= maxSummaryLength {
		return w
	}
	whole := w.Summary
	w.Evidence = append([]string{upper(whole) + "."}, w.Evidence...)
	for name := range strings.FieldsSeq(whole) {
		w.Summary = strings.Replace(w.Summary, name, shorten(name, utf8.RuneCountInString(w.Summary)-maxSummaryLength), 1)
	}
	if runes := []rune(w.Summary); len(runes) > maxSummaryLength {
		cut := string(runes[:maxSummaryLength])
		w.Summary = strings.TrimRight(cut[:max(strings.LastIndexByte(cut, ' '), 0)], ",;:") + "…"
	}
	return w
}

// shorten removes up to excess characters from the middle of a long name.
func shorten(name string, excess int) string {
	runes := []rune(name)
	keep := max(len(runes)-excess-1, minNameLength)
	if excess <= 0 || keep >= len(runes) {
		return name
	}
	return string(runes[:(keep+1)/2]) + "…" + string(runes[len(runes)-keep/2:])
}

// sentence formats an error message as a sentence.
func sentence(err string) string { return upper(strings.TrimSuffix(err, ".")) + "." }

func upper(s string) string {
	first, size := utf8.DecodeRuneInString(s)
	return strings.ToUpper(string(first)) + s[size:]
}

// Plural returns n followed by the singular or the plural phrase.
func Plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// Count formats a number of members, such as "1 worker" or "4 pods".
func Count(n int, role string) string { return fmt.Sprintf("%d %s", n, noun(role, n)) }

// titles maps well-known roles to the nouns for their members.
var titles = map[string]string{
	"": "pod", "default": "pod", "ps": "parameter server",
	"driver": "driver", "executor": "executor", "worker": "worker", "chief": "chief", "master": "master", "evaluator": "evaluator",
}

// noun returns the noun for n members of a role.
func noun(role string, n int) string {
	title, known := titles[role]
	plural := "s"
	if n == 1 {
		plural = ""
	}
	if !known {
		return "pod" + plural + " of role " + role
	}
	return title + plural
}
