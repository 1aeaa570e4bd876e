// muster-notebook runs kernels, notebook servers and scripts inside pods. An init container copies it into the pod, so it works
// with any image.
package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"muster.sh/muster/internal/version"
)

func main() {
	root := &cobra.Command{
		Use:   "muster-notebook",
		Short: "Run kernels, notebook servers and scripts inside pods",
		Long: `muster-notebook runs inside the pods that muster-api creates, and manages the notebook's kernel.
An init container copies the binary from Muster's image into the notebook's container.`,
		SilenceUsage: true, SilenceErrors: true,
	}
	version.AddFlag(root)
	root.AddCommand(newInstall(), newKernel(), newServer(), newWorker(), newKeepAlive())
	if err := root.Execute(); err != nil {
		fmt.Fprintln(os.Stderr, "muster-notebook:", err)
		os.Exit(1)
	}
}
