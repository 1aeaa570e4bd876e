package run

import (
	"bufio"
	"errors"

	"github.com/spf13/cobra"

	"muster.sh/muster/registry/store"
)

// addBackupCommands adds the commands that "muster backup" and "muster restore" run in the registry's pod.
func (f *flags) addBackupCommands(root *cobra.Command) {
	add := func(use, short, result string, run func(*cobra.Command, *store.Store) (int, error)) {
		root.AddCommand(&cobra.Command{Use: use, Short: short, Args: cobra.NoArgs, RunE: func(cmd *cobra.Command, _ []string) error {
			s, err := store.Open(f.storage)
			if err != nil {
				return err
			}
			count, err := run(cmd, s)
			if err == nil {
				cmd.PrintErrln(result, count)
			}
			return err
		}})
	}
	add("backup", "Write the images of all namespaces to standard output", "Saved the images: namespaces:",
		func(cmd *cobra.Command, s *store.Store) (int, error) {
			out := bufio.NewWriterSize(cmd.OutOrStdout(), 1<<20)
			count, err := s.Backup(cmd.Context(), out)
			return count, errors.Join(err, out.Flush())
		})
	add("restore", "Add the images from standard input; restart the registry afterward", "Restored the images: new files:",
		func(cmd *cobra.Command, s *store.Store) (int, error) {
			return s.Restore(cmd.Context(), cmd.InOrStdin())
		})
	root.CompletionOptions.DisableDefaultCmd = true
}
