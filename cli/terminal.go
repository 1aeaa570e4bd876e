package cli

import (
	"io"
	"os"
	"strings"

	"golang.org/x/term"
)

// terminal is where a command writes to. One that is none, such as a pipe, has no width, and is
// given neither colours nor lines that wrap: programs read it.
type terminal struct {
	width, height int
	coloured      bool
}

func terminalOf(out io.Writer) terminal {
	file, ok := out.(*os.File)
	if !ok || !term.IsTerminal(int(file.Fd())) {
		return terminal{}
	}
	width, height, err := term.GetSize(int(file.Fd()))
	if err != nil {
		return terminal{}
	}
	return terminal{width: width, height: height, coloured: os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"}
}

// isOne says whether somebody looks at it.
func (t terminal) isOne() bool { return t.height > 0 }

// tone says who has to act.
type tone string

const (
	calm  tone = ""
	waits tone = "\x1b[33m" // amber: time cures it
	acts  tone = "\x1b[31m" // red: somebody must change something
	ends  tone = "\x1b[0m"
)

func (t terminal) paint(as tone, text string) string {
	if !t.coloured || as == calm || text == "" {
		return text
	}
	return string(as) + text + string(ends)
}

// unpainted takes colours out of a line.
var unpainted = strings.NewReplacer(string(waits), "", string(acts), "", string(ends), "")
