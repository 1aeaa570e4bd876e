package output

import (
	"fmt"
	"io"
	"strings"
)

// Progress returns a function that redraws a progress bar on a terminal, and does nothing on other outputs.
func Progress(out io.Writer, label string, total int64) func(done int64) {
	const width = 25
	screen := NewScreen(out)
	return func(done int64) {
		if screen.IsInteractive() {
			percent := int(100 * min(done, total) / max(total, 1))
			screen.Show(fmt.Sprintf("%s [%-*s] %d%%", label, width, strings.Repeat("=", percent*width/100), percent))
		}
	}
}
