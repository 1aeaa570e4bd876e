// Command ci runs tests and other checks, and skips those that have already passed on the same files. The Makefile calls
// it from the root of the checkout. See docs/dev/testing.md.
package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/spf13/cobra"
)

// options holds the flags that all commands share.
type options struct {
	cache     string
	gotestsum string
	fresh     bool
	strict    bool
	owner     int
}

// errReported is a failure whose cause a child process has already printed.
var errReported = errors.New("failed")

func main() {
	var o options
	root := &cobra.Command{Use: "ci", SilenceUsage: true, SilenceErrors: true}
	flags := root.PersistentFlags()
	flags.StringVar(&o.cache, "cache", "", "Muster's cache directory")
	flags.StringVar(&o.gotestsum, "gotestsum", "gotestsum", "the binary that formats the tests' output")
	flags.BoolVar(&o.fresh, "fresh", false, "ignore cached results")
	flags.BoolVar(&o.strict, "strict", false, "fail if a test is skipped unexpectedly")
	flags.IntVar(&o.owner, "owner", 0, "the ID of a process whose end stops the command")
	run, execute := runCommand(&o), execCommand()
	root.AddCommand(testCommand(&o), run, suiteCommand(&o), changedCommand(), toolsCommand(), execute)
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		if cmd != run && cmd != execute { // These commands forward signals to their one child, and wait for it.
			stopOnSignals()
		}
		if o.owner > 0 {
			go stopWithOwner(o.owner)
		}
	}
	if err := root.Execute(); err != nil {
		if !errors.Is(err, errReported) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}
