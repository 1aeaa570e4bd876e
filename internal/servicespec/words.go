package servicespec

import (
	"strings"
	"unicode"
)

// splitWords splits a command line with the quoting rules of a POSIX shell, and expands nothing. isClosed is false if
// the text ends within quotes or after a backslash.
func splitWords(text string) (words []string, isClosed bool) {
	var word strings.Builder
	var quote rune
	var inWord, isEscaped bool
	for _, r := range text {
		switch {
		case isEscaped:
			if quote == '"' && !strings.ContainsRune("\"\\$`", r) {
				word.WriteByte('\\')
			}
			word.WriteRune(r)
			isEscaped = false
		case r == '\\' && quote != '\'':
			inWord, isEscaped = true, true
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			inWord, quote = true, r
		case quote != 0 || !unicode.IsSpace(r):
			word.WriteRune(r)
			inWord = true
		case inWord:
			words, inWord = append(words, word.String()), false
			word.Reset()
		}
	}
	if inWord {
		words = append(words, word.String())
	}
	return words, quote == 0 && !isEscaped
}
