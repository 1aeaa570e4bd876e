// muster-vm boots and manages the system inside a LightVM pod. An init container copies it into the pod, so it works
// with any image. It also prints the log files of LightVMs and Microservices.
package main

import (
	"fmt"
	"os"
	"runtime"

	"github.com/spf13/cobra"

	"muster.sh/muster/agents/vm"
	"muster.sh/muster/internal/pod/selfcopy"
	"muster.sh/muster/internal/version"
	"muster.sh/muster/internal/vm/vmpod"
)

// Privileges belong to a thread, so keep main on the main thread.
func init() { runtime.LockOSThread() }

func main() {
	root := &cobra.Command{
		Use:   vmpod.Program,
		Short: "Boot and manage the system inside a LightVM pod",
		Long: `muster-vm runs inside the pod of a LightVM. It mounts the VM's disk and boots the system.
An init container copies the binary from Muster's image into the pod.
It also prints the log files of LightVMs and Microservices.`,
		SilenceUsage: true, SilenceErrors: true,
	}
	version.AddFlag(root)
	root.AddCommand(
		&cobra.Command{
			Use: "install DIRECTORY", Short: "Copy this binary to a directory that is shared with another container", Args: cobra.ExactArgs(1),
			RunE: func(_ *cobra.Command, args []string) error { return selfcopy.To(args[0], vmpod.Program) },
		},
		start(),
		&cobra.Command{
			Use: "size", Short: "Keep updating the files from which free, top and uptime read the VM's statistics", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				go vm.KeepGroupOOMKillDisabled(cmd.Context())
				return vm.Reporter().Run(cmd.Context())
			},
		},
		&cobra.Command{
			Use: "limit-oom-kills", Short: "Make the kernel kill only one process when memory runs out, also after a resize", Args: cobra.NoArgs,
			Run: func(cmd *cobra.Command, _ []string) { vm.KeepGroupOOMKillDisabled(cmd.Context()) },
		},
		&cobra.Command{
			Use: "report-first-start", Short: "Write the result of the first-start script to the console", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error { return vm.ReportFirstStart(cmd.Context()) },
		},
		&cobra.Command{
			Use: "stop", Short: "Shut down the VM", Args: cobra.NoArgs,
			RunE: func(*cobra.Command, []string) error { return vm.Stop() },
		},
		&cobra.Command{
			Use: "reboot", Short: "Reboot the VM", Args: cobra.NoArgs,
			RunE: func(*cobra.Command, []string) error { return vm.Reboot() },
		},
		&cobra.Command{
			Use: "keys USER", Short: "Print a user's authorized public keys for sshd", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				return vm.WriteKeys(cmd.OutOrStdout(), vmpod.Keys, args[0])
			},
		},
		&cobra.Command{
			Use: "console", Short: "Start a shell in the VM", Args: cobra.NoArgs,
			RunE: func(*cobra.Command, []string) error { return vm.Console() },
		},
	)
	root.AddCommand(logCommands()...)
	if err := root.Execute(); err != nil {
		fmt.Fprintln(os.Stderr, "muster-vm:", err)
		os.Exit(1)
	}
}

func start() *cobra.Command {
	cmd := &cobra.Command{Use: "start", Short: "Mount the VM's disk and boot the system", Args: cobra.NoArgs}
	dataVolume := cmd.Flags().Bool(vmpod.DataVolume, false, "skip mounting, because the pod has no user namespace and the disk's "+
		"directories are already mounted")
	cmd.RunE = func(*cobra.Command, []string) error { return vm.Start(*dataVolume) }
	return cmd
}
