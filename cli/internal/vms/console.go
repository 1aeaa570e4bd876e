package vms

import (
	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/session"
)

func newConsoleCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "console NAME", Short: "Open a shell in a light VM without using its network or sshd", Args: cobra.ExactArgs(1),
		Example: "  muster vm console t1",
		Long: `Open a root shell in a light VM, as "kubectl exec" does. The shell needs neither SSH keys nor the VM's
network. To see the boot messages, run: kubectl logs NAME-vm`,
		RunE: func(cmd *cobra.Command, args []string) error {
			t, err := new(session.Selector).Find(cmd.Context(), c, "vm/"+args[0])
			if err != nil {
				return err
			}
			return t.Attach(cmd, nil, true, true)
		},
	}
}
