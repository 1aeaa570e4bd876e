// Command ci runs tests and other checks, and skips those that have already passed on the same files. The Makefile calls
// it from the root of the checkout, under hack/supervise. See docs/dev/testing.md.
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
	root.AddCommand(testCommand(&o), runCommand(&o), suiteCommand(&o), changedCommand(), toolsCommand(), execCommand())
	if err := root.Execute(); err != nil {
		if !errors.Is(err, errReported) {
			fmt.Fprintln(os.Stderr, err)
		}
		os.Exit(1)
	}
}
