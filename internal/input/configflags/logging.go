package configflags

import (
	"fmt"
	"log/slog"
	"os"

	"github.com/spf13/pflag"
)

// Logging holds the log format and level of a binary.
type Logging struct {
	Format string
	Level  slog.Level
}

// Add defines the logging flags, with the current field values as defaults. levels lists the values of --log-level.
func (l *Logging) Add(fs *pflag.FlagSet, levels string) {
	fs.StringVar(&l.Format, "logging-format", l.Format, "text or json")
	fs.TextVar(&l.Level, "log-level", l.Level, "the lowest `level` to log: "+levels)
}

// Handler returns a log handler that writes to standard error.
func (l *Logging) Handler() (slog.Handler, error) {
	options := &slog.HandlerOptions{Level: l.Level}
	switch l.Format {
	case "text":
		return slog.NewTextHandler(os.Stderr, options), nil
	case "json":
		return slog.NewJSONHandler(os.Stderr, options), nil
	default:
		return nil, fmt.Errorf("--logging-format %q: must be text or json", l.Format)
	}
}
