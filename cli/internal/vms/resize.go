package vms

import (
	"context"

	"github.com/spf13/cobra"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/vm/vmspec"
)

func newResizeCommand(c *apiclient.Caller) *cobra.Command {
	var size vmspec.Size
	cmd := vmCommand(&cobra.Command{
		Use: "resize NAME...", Short: "Change the CPU, memory or disk size of light VMs",
		Long: "Resize light VMs without a reboot. An increase in CPU or memory waits until the queue has enough quota.\nA disk " +
			"can only grow.",
		Example: "  muster vm resize t1 --cpu 4 --memory 8Gi",
	}, c, vmVerb{
		done: "resizing", reached: "is resized",
		until: isResized,
		do: func(ctx context.Context, vms operations, vm *v1alpha1.LightVM) (string, error) {
			return "", vms.Resize(ctx, vm, size)
		},
	})
	cmd.PreRun = func(cmd *cobra.Command, _ []string) { output.PrintNotes(cmd, size.Warnings()...) }
	cmd.Flags().StringVar(&size.CPU, "cpu", "", "new number of CPUs, such as 2 or 500m")
	cmd.Flags().StringVar(&size.Memory, "memory", "", "new amount of memory, such as 4Gi")
	cmd.Flags().StringVar(&size.Disk, "disk", "", "new size of the disk, such as 20Gi")
	return cmd
}

// isResized reports whether a VM has its new size, or will have it at its next start.
func isResized(current, _ *v1alpha1.LightVM) bool {
	s := &current.Status
	return isDown(current, nil) || isUp(current, nil) && (s.Message == "" || s.Message == s.FirstStart.Message)
}
