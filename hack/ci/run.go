package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"muster.sh/muster/hack/ci/results"
	"muster.sh/muster/hack/ci/snapshot"
)

func runCommand(o *options) *cobra.Command {
	var fix string
	cmd := &cobra.Command{
		Use:   "run NAME -- COMMAND...",
		Short: "Run a check in a copy of the checkout. It fails if the command fails or changes a file",
		Args:  cobra.MinimumNArgs(2),
		RunE: func(_ *cobra.Command, args []string) error {
			if err := o.run(args[0], args[1:], cmp.Or(fix, strings.Join(args[1:], " "))); err != nil {
				return fmt.Errorf("%s: %w", args[0], err)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&fix, "fix", "", "the command that updates stale files; defaults to the check's command")
	return cmd
}

func (o *options) run(name string, command []string, fix string) error {
	// Each check has its own pool, so its path stays the same. The caches of tools such as golangci-lint depend on that.
	store, err := o.openStore(name, false)
	if err != nil {
		return err
	}
	defer store.Files.Close()
	key := resultKey(os.Environ(), command...)
	if _, found := store.Get(key); found && !o.fresh {
		fmt.Printf("✓  %s (cached)\n", name)
		return nil
	}
	workspace := filepath.Join(store.Files.Scratch, "muster")
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	inputs, err := snapshot.Observe(store.Files.Dir, workspace, cmd)
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.Exited() {
		err = errors.New("the check failed; see its output above")
	} else if err == nil {
		var stale []string
		if stale, err = store.Files.Differences(workspace); err == nil && len(stale) > 0 {
			err = fmt.Errorf("these files are out of date; run %q:\n  %s", fix, strings.Join(stale, "\n  "))
		}
	}
	if err != nil {
		return errors.Join(err, store.Forget(key))
	}
	fmt.Printf("✓  %s\n", name)
	return store.Put(key, results.Result{Inputs: inputs})
}
