package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestArgumentErrorsNameTheArgument(t *testing.T) {
	for line, want := range map[string]string{
		"status":     "missing argument NAME\n\nUsage:\n  muster status [KIND/]NAME [flags]\n\nExamples:\n  muster status pi\n",
		"status a b": `unexpected argument "b"`,
		"whatif":     "missing argument WORKERS\n",
		"vm stop":    "missing argument NAME\n",
		"vm save t1": "missing argument IMAGE\n",
	} {
		if _, err := run(t, strings.Fields(line)...); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", line, err, want)
		}
	}
}

func TestEveryMissingArgumentErrorShowsAnExample(t *testing.T) {
	var visit func(parent *cobra.Command)
	visit = func(parent *cobra.Command) {
		for _, cmd := range parent.Commands() {
			visit(cmd)
			if err := cmd.ValidateArgs(nil); err != nil && !cmd.Hidden {
				if _, examples, _ := strings.Cut(err.Error(), "Examples:"); !strings.Contains(examples, cmd.CommandPath()+" ") {
					t.Errorf("%s: the error has no example: %v", cmd.CommandPath(), err)
				}
			}
		}
	}
	visit(NewRoot("muster"))
}
