//go:build !demo

package main

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/client-go/tools/clientcmd"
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
		} else if _, missing := os.Stat(clientcmd.RecommendedHomeFile); missing != nil && !slices.ContainsFunc(os.Args, namesCluster) {
			fmt.Fprintf(os.Stderr, "warning: kubectl has no kubeconfig: %v\n", err)
		}
	}
	return kubectl.NewDefaultKubectlCommand()
}

func namesCluster(arg string) bool {
	return strings.HasPrefix(arg, "--kubeconfig") || strings.HasPrefix(arg, "--server") || strings.HasPrefix(arg, "--client")
}
