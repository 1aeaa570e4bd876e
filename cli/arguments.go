package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// explainArgumentErrors replaces cobra's errors for a wrong number of arguments, such as "accepts 1 arg(s), received 0",
// in all commands below parent that require arguments. The new errors name the argument and show an example.
func explainArgumentErrors(parent *cobra.Command) {
	for _, cmd := range parent.Commands() {
		explainArgumentErrors(cmd)
		validate, required := cmd.Args, requiredArguments(cmd)
		if validate == nil || len(required) == 0 {
			continue
		}
		cmd.Args = func(cmd *cobra.Command, args []string) error {
			switch {
			case validate(cmd, args) == nil:
				return nil
			case len(args) < len(required):
				return argumentError(cmd, "missing argument "+required[len(args)])
			}
			return argumentError(cmd, fmt.Sprintf("unexpected argument %q", args[min(len(required), len(args)-1)]))
		}
	}
}

// requiredArguments returns the names of the required arguments in a command's usage line.
func requiredArguments(cmd *cobra.Command) []string {
	var names []string
	for _, word := range strings.Fields(cmd.Use)[1:] {
		word = strings.TrimPrefix(word, "[KIND/]")
		if strings.HasPrefix(word, "[") || strings.HasPrefix(word, "-") {
			break
		}
		names = append(names, strings.TrimSuffix(word, "..."))
	}
	return names
}

// argumentError returns an error with the problem, followed by the command's usage line and examples.
func argumentError(cmd *cobra.Command, problem string) error {
	text := "Usage:\n  " + cmd.UseLine()
	if cmd.HasExample() {
		text += "\n\nExamples:\n" + cmd.Example
	}
	return fmt.Errorf("%s\n\n%s", problem, text)
}
