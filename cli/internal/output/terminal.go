package output

import (
	"io"
	"os"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/term"
)

// Terminal describes the destination of a command's output. The zero value represents a pipe or a file. Such output has
// no colors or line wrapping, so that scripts can parse it.
type Terminal struct {
	Width, Height int
	colored       bool
}

// TerminalOf returns the Terminal that out writes to, or the zero value if out is not a terminal.
func TerminalOf(out io.Writer) Terminal {
	file, ok := out.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return Terminal{}
	}
	width, height, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return Terminal{}
	}
	return Terminal{Width: width, Height: height, colored: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"}
}

// IsInteractive reports whether the output is a terminal.
func (t Terminal) IsInteractive() bool { return t.Height > 0 }

// Tone is the ANSI color of a text. It shows whether the user must act.
type Tone string

// These are the tones of status texts.
const (
	ToneNormal  Tone = ""
	ToneWaiting Tone = "\x1b[33m" // Yellow: the condition resolves by itself.
	ToneAction  Tone = "\x1b[31m" // Red: the user or an administrator must act.
	colorReset  Tone = "\x1b[0m"
)

func (t Terminal) paint(color Tone, text string) string {
	if !t.colored || color == ToneNormal || text == "" {
		return text
	}
	return string(color) + text + string(colorReset)
}

// colorStripper removes the colors from a line.
var colorStripper = strings.NewReplacer(string(ToneWaiting), "", string(ToneAction), "", string(colorReset), "")

// Sentence formats a text as a headline: capitalized, with a final period, wrapped and colored.
func (t Terminal) Sentence(color Tone, text string) []string {
	text = Sanitize(text)
	if first, size := utf8.DecodeRuneInString(text); !strings.HasPrefix(text, "spec.") { // Field names are case-sensitive.
		text = string(unicode.ToUpper(first)) + text[size:]
	}
	if !strings.HasSuffix(text, ".") {
		text += "."
	}
	lines := Wrap(text, t.Width)
	for i := range lines {
		lines[i] = t.paint(color, lines[i])
	}
	return lines
}
