//go:build !demo

package main

import (
	"os"

	"github.com/spf13/cobra"
	kubectl "k8s.io/kubectl/pkg/cmd"

	"muster.sh/muster/internal/dev/localcluster/command"
)

func init() {
	programs["kubectl"] = func(args []string) int { return run(newKubectlCommand(), args) }
}

// newKubectlCommand returns kubectl, which uses the local cluster unless KUBECONFIG is set.
func newKubectlCommand() *cobra.Command {
	if os.Getenv("KUBECONFIG") == "" {
		if path, err := command.DefaultKubeconfig(); err == nil {
			_ = os.Setenv("KUBECONFIG", path) // fails only for invalid names
		}
	}
	return kubectl.NewDefaultKubectlCommand()
}
