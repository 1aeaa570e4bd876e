package cli

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

func init() { cobra.AddTemplateFunc("flagUsages", flagUsages) }

// flagUsages lists flags without the suffix [=true|false] that pflag adds to each switch, which would widen every help page.
func flagUsages(flags *pflag.FlagSet) string {
	plain := pflag.NewFlagSet("", pflag.ContinueOnError)
	plain.SortFlags = false
	flags.VisitAll(func(original *pflag.Flag) {
		flag := *original
		if flag.Value.Type() == "bool" {
			flag.Value = struct{ pflag.Value }{flag.Value} // hides the method IsBoolFlag
		}
		plain.AddFlag(&flag)
	})
	const columns = 130
	return plain.FlagUsagesWrapped(columns)
}

// addGroup adds commands that the help lists under one title.
func addGroup(root *cobra.Command, title string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}

// inheritExamples gives each group of commands that has no example the first one-line example of its first subcommands.
func inheritExamples(root *cobra.Command) {
	const most = 3
	for _, group := range root.Commands() {
		var examples []string
		for _, cmd := range group.Commands() {
			first, _, _ := strings.Cut(cmd.Example, "\n")
			if strings.HasPrefix(first, "  muster "+group.Name()+" ") && !strings.HasSuffix(first, `\`) && len(examples) < most {
				examples = append(examples, first)
			}
		}
		group.Example = cmp.Or(group.Example, strings.Join(examples, "\n"))
	}
}

// addBuiltInExamples gives examples to the commands that cobra adds.
func addBuiltInExamples(root *cobra.Command) {
	for _, cmd := range root.Commands() {
		switch cmd.Name() {
		case "help":
			cmd.Example = "  muster help submit spark"
		case "completion":
			cmd.Example = "  muster completion bash"
			for _, shell := range cmd.Commands() {
				shell.Example = "  muster completion " + shell.Name()
			}
		}
	}
}

// moveGlobalFlags replaces the connection flags on every help page with a pointer to the command "options", as kubectl does.
func moveGlobalFlags(root *cobra.Command) {
	root.AddCommand(&cobra.Command{
		Use: "options", Short: "List the flags that every command accepts", Args: cobra.NoArgs,
		Example: "  muster options", ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, err := fmt.Fprint(cmd.OutOrStdout(), "Every command accepts these flags:\n\n", flagUsages(root.PersistentFlags()))
			return err
		},
	})
	commands, _, _ := strings.Cut(root.UsageTemplate(), "{{if .HasAvailableLocalFlags}}")
	root.SetUsageTemplate(commands + flagsTemplate)
}

const flagsTemplate = `

Flags:
{{flagUsages .LocalNonPersistentFlags}}
{{if .HasAvailableSubCommands}}Use "{{.CommandPath}} [command] --help" for more information about a command.
{{end}}Use "{{.Root.CommandPath}} options" for the flags of every command, such as --namespace and --context.
`
