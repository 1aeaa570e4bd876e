package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
)

// addGroup adds commands that the help lists under one title.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}

// moveGlobalFlags replaces the connection flags on every help page with a pointer to the command "options", as kubectl does.
func moveGlobalFlags(root *cobra.Command) {
	root.AddCommand(&cobra.Command{
		Use: "options", Short: "List the flags that every command accepts", Args: cobra.NoArgs,
		Example: "  muster options", ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprint(cmd.OutOrStdout(), "Every command accepts these flags:\n\n", root.PersistentFlags().FlagUsages())
			return err
		},
	})
	commands, _, _ := strings.Cut(root.UsageTemplate(), "{{if .HasAvailableLocalFlags}}")
	root.SetUsageTemplate(commands + flagsTemplate)
}

const flagsTemplate = `

Flags:
{{.LocalNonPersistentFlags.FlagUsages}}
{{if .HasAvailableSubCommands}}Use "{{.CommandPath}} [command] --help" for more information about a command.
{{end}}Use "{{.Root.CommandPath}} options" for the flags of every command, such as --namespace and --context.
`
