// Package cli implements the muster command, which manages jobs, notebooks, services and VMs. It connects to the
// Kubernetes API server or to Muster's server, and acts only with the user's permissions.
//
// This package assembles the root command. Each group of commands has its own package under internal.
package cli

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/cli-runtime/pkg/genericclioptions"

	"muster.sh/muster/cli/internal/alerts"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/auth"
	"muster.sh/muster/cli/internal/backup"
	"muster.sh/muster/cli/internal/cluster"
	"muster.sh/muster/cli/internal/diagnostics"
	"muster.sh/muster/cli/internal/explain"
	"muster.sh/muster/cli/internal/images"
	"muster.sh/muster/cli/internal/jobs"
	"muster.sh/muster/cli/internal/notebooks"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/services"
	"muster.sh/muster/cli/internal/session"
	"muster.sh/muster/cli/internal/submit"
	"muster.sh/muster/cli/internal/vms"
	"muster.sh/muster/cli/internal/windows"
	"muster.sh/muster/internal/input/subcommand"
	"muster.sh/muster/internal/version"
)

// ExitStatus is an error that sets the exit status. The command has already printed its output, so the caller must
// not print the error.
type ExitStatus = output.ExitStatus

// ErrUnknownResult indicates that a command has stopped waiting before it learned the result of a job.
var ErrUnknownResult = submit.ErrUnknownResult

// NewRoot returns the root command. The parameter called is the path of the binary. If the binary's name starts with
// "kubectl-", the help shows the command as a kubectl plugin.
func NewRoot(called string) *cobra.Command {
	flags := genericclioptions.NewConfigFlags(true)
	root := &cobra.Command{
		Use:   "muster",
		Short: "Run and inspect jobs, notebooks, services and VMs",
		Long: `muster submits and manages jobs, notebooks, services and VMs, and explains why they wait or fail.
It uses the same kubeconfig, context and namespace as kubectl, or the server of "muster login".

Name a workload as NAME, or as KIND/NAME if several kinds have that name, such as spark/pi or job/train.`,
		Example:      "  muster submit -f job.yaml\n  muster explain train",
		SilenceUsage: true, SilenceErrors: true,
	}
	if strings.HasPrefix(filepath.Base(called), "kubectl-") {
		root.Annotations = map[string]string{cobra.CommandDisplayNameAnnotation: "kubectl muster"}
	}
	flags.AddFlags(root.PersistentFlags())
	version.AddFlag(root)
	c := &apiclient.Caller{Flags: flags, Note: func(text string) { fmt.Fprintln(root.ErrOrStderr(), "Note:", output.Sanitize(text)) }}
	addGroup(root, "Run jobs",
		submit.NewCommand(c), submit.NewRunCommand(c), submit.NewRetryCommand(c), submit.NewWaitCommand(c),
		jobs.NewKillCommand(c), jobs.NewCancelCommand(c), jobs.NewSuspendCommand(c), jobs.NewResumeCommand(c))
	addGroup(root, "Inspect and access workloads",
		jobs.NewListCommand(c), jobs.NewLogsCommand(c), jobs.NewUICommand(c), explain.NewCommand(c), explain.NewStatusCommand(c),
		session.NewExecCommand(c), session.NewCopyCommand(c), session.NewForwardCommand(c))
	addGroup(root, "Manage servers, images and alerts",
		notebooks.NewCommand(c), services.NewCommand(c), vms.NewCommand(c),
		images.NewCommand(c), images.NewRegistryCommand(c), alerts.NewCommand(c))
	addGroup(root, "Inspect capacity",
		cluster.NewQueuesCommand(c), cluster.NewTopCommand(c), cluster.NewUsageCommand(c), cluster.NewNodesCommand(c),
		cluster.NewFlavorsCommand(c), explain.NewWhatIfCommand(c))
	addGroup(root, "Connect and troubleshoot",
		auth.NewLoginCommand(c), auth.NewLogoutCommand(),
		diagnostics.NewDoctorCommand(c), diagnostics.NewDemoCommand(c), diagnostics.NewVersionCommand(c))
	addGroup(root, "Administer the cluster",
		windows.NewDrainCommand(c), windows.NewCommand(c), backup.NewCommand(c), backup.NewRestoreCommand(c))
	inheritExamples(root)
	moveGlobalFlags(root)
	completer{c}.addCompletions(root)
	apiclient.UnwrapAuthErrors(root)
	explainArgumentErrors(root)
	acceptLinesInLists(root)
	subcommand.RejectUnknown(root)
	addBuiltInExamples(root)
	return root
}
