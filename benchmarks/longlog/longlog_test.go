package longlog

import (
	"flag"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
)

var lines = flag.Int("lines", 20_000, "the number of lines in the log")

// The benchmark fails if a request returns the wrong number of lines.
func TestEveryRequestReturnsItsLines(t *testing.T) {
	slowtest.Skip(t) // The first run builds VictoriaLogs.
	if err := run(t.Context(), t.Output(), *lines); err != nil {
		t.Error(err)
	}
}
