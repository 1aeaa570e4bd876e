package output

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/mattn/go-runewidth"
)

// Count returns a number with a noun in the singular or plural, such as "2 pods".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// OrDash returns s, or "-" if s is empty.
func OrDash(s string) string {
	if s == "" {
		return "-"
	}
	return s
}

// WholeFirstLine returns the first line of an untrusted text, sanitized.
func WholeFirstLine(s string) string {
	s, _, _ = strings.Cut(strings.TrimSpace(s), "\n")
	return Sanitize(s)
}

// FirstLine is like WholeFirstLine, but truncates the line to 120 characters.
func FirstLine(s string) string {
	const maxLength = 120
	s = WholeFirstLine(s)
	if r := []rune(s); len(r) > maxLength {
		return string(r[:maxLength]) + "…"
	}
	return s
}

// CountWithVerb returns a phrase such as "1 job is" or "2 jobs are".
func CountWithVerb(n int, noun string) string {
	if n == 1 {
		return Count(n, noun) + " is"
	}
	return Count(n, noun) + " are"
}

// Wrap splits a text into lines of at most width columns. A width of zero or less means no limit. A word that is longer
// than width gets its own line.
func Wrap(text string, width int) []string {
	if width <= 0 || runewidth.StringWidth(text) <= width {
		return []string{text}
	}
	var lines []string
	line, used := "", 0
	for word := range strings.FieldsSeq(text) {
		size := runewidth.StringWidth(word)
		if used > 0 && used+1+size > width {
			lines, line, used = append(lines, line), "", 0
		}
		if used > 0 {
			line, used = line+" ", used+1
		}
		line, used = line+word, used+size
	}
	return append(lines, line)
}

// Sanitize returns an untrusted text as one line, with control characters and Unicode bidirectional controls escaped.
// It keeps leading spaces, because tables use indentation to show a hierarchy.
func Sanitize(text string) string {
	var out strings.Builder
	out.WriteString(text[:len(text)-len(strings.TrimLeft(text, " "))])
	for _, r := range strings.Join(strings.Fields(text), " ") {
		if unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) {
			quoted := strconv.QuoteRuneToASCII(r)
			out.WriteString(quoted[1 : len(quoted)-1])
			continue
		}
		out.WriteRune(r)
	}
	return out.String()
}
