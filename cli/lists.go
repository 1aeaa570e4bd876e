package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// acceptLinesInLists makes line breaks separate the entries of every list flag below parent, as in --to "$(cat team.txt)".
// pflag reads a list as one CSV record, and silently drops all further lines.
func acceptLinesInLists(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		acceptLinesInLists(cmd)
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			if strings.HasSuffix(flag.Value.Type(), "Slice") {
				// The help hides the default "[]" only for pflag's own types.
				flag.Value, flag.DefValue = multilineList{flag.Value}, strings.Trim(flag.DefValue, "[]")
			}
		})
	}
}

type multilineList struct{ pflag.Value }

// Set adds the entries of all lines.
func (l multilineList) Set(text string) error {
	lines := strings.FieldsFunc(strings.TrimPrefix(text, "\uFEFF"), func(r rune) bool { return r == '\n' || r == '\r' })
	for i := range lines {
		lines[i] = strings.TrimSuffix(lines[i], ",")
	}
	return l.Value.Set(strings.Join(lines, ","))
}
