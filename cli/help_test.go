package cli

import (
	"errors"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// documented returns the visible commands below parent.
func documented(parent *cobra.Command) (all []*cobra.Command) {
	for _, cmd := range parent.Commands() {
		if cmd.IsAvailableCommand() {
			all = append(append(all, cmd), documented(cmd)...)
		}
	}
	return all
}

func helpOf(t *testing.T, cmd *cobra.Command) string {
	t.Helper()
	text, _, err := runWithKubeconfig(t, "", append(strings.Fields(cmd.CommandPath())[1:], "--help")...)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// invocations runs an example in a shell without any binaries, and returns the arguments of each call of muster.
func invocations(t *testing.T, example string) (calls [][]string) {
	t.Helper()
	const stubs = `PATH=/none; exec 3>&1; kubectl() { :; }; muster() { printf '%s\t' "$@" >&3; echo >&3; }; `
	shell := exec.CommandContext(t.Context(), "sh", "-ec", stubs+example)
	shell.Dir = t.TempDir()
	out, err := shell.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", example, err, out)
	}
	for line := range strings.Lines(string(out)) {
		calls = append(calls, strings.Split(strings.TrimSuffix(line, "\t\n"), "\t"))
	}
	return calls
}

func TestEveryCommandHasAnExampleThatParses(t *testing.T) {
	for _, cmd := range append(documented(NewRoot("muster")), NewRoot("muster")) {
		shown := false
		for _, args := range invocations(t, cmd.Example) {
			called, rest, err := NewRoot("muster").Find(args)
			err = errors.Join(err, called.ParseFlags(rest), called.ValidateArgs(called.Flags().Args()),
				called.ValidateRequiredFlags(), called.ValidateFlagGroups())
			if err != nil {
				t.Errorf("muster %s: %v", strings.Join(args, " "), err)
			}
			shown = shown || called.CommandPath() == cmd.CommandPath() || cmd.HasSubCommands()
		}
		if !shown {
			t.Errorf("%s has no example", cmd.CommandPath())
		}
	}
}

func TestEveryFlagIsInTheHelpOrInTheOptions(t *testing.T) {
	options, err := run(t, "options")
	if err != nil {
		t.Fatal(err)
	}
	unwrap := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	root, options := NewRoot("muster"), unwrap(options)
	for _, cmd := range append(documented(root), root) {
		help := unwrap(helpOf(t, cmd))
		if !strings.Contains(help, `Use "muster options"`) {
			t.Errorf("the help of %s does not mention the options", cmd.CommandPath())
		}
		for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			flags.VisitAll(func(f *pflag.Flag) {
				_, usage := pflag.UnquoteUsage(f)
				usage = unwrap(usage)
				global := root.PersistentFlags().Lookup(f.Name) == f
				if !f.Hidden && (strings.Contains(help, usage) == global || global && !strings.Contains(options, usage)) {
					t.Errorf("%s: --%s is missing, or on the wrong page", cmd.CommandPath(), f.Name)
				}
			})
		}
	}
}
