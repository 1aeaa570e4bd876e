package vms

import (
	"context"
	"os"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/kubectl/pkg/util/term"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/pod/podexec"
	"muster.sh/muster/internal/vm/vmpod"
)

func newConsoleCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "console NAME", Short: "Open a shell in a light VM without using its network or sshd", Args: cobra.ExactArgs(1),
		Example: "  muster vm console t1",
		Long: `Open a root shell in a light VM, as "kubectl exec" does. The shell needs neither SSH keys nor the VM's
network. To see the boot messages, run: kubectl logs NAME-vm`,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := connectDirectly(cmd, c)
			if err != nil {
				return err
			}
			vm, err := getVM(cmd.Context(), conn, args[0])
			if err != nil {
				return err
			}
			return openConsole(cmd.Context(), c, vm)
		},
	}
}

// openConsole connects this terminal to a shell in the VM.
func openConsole(ctx context.Context, c *apiclient.Caller, vm *v1alpha1.LightVM) error {
	tty := term.TTY{In: os.Stdin, Out: os.Stdout}
	tty.Raw = tty.IsTerminalIn()
	run, err := vmExecutor(c, vm, corev1.PodExecOptions{
		Command: []string{vmpod.Inside + "/" + vmpod.Program, "console"}, Stdin: true, Stdout: true, Stderr: !tty.Raw, TTY: tty.Raw,
	})
	if err != nil {
		return err
	}
	streams := remotecommand.StreamOptions{Stdin: os.Stdin, Stdout: os.Stdout, Tty: tty.Raw}
	if tty.Raw {
		streams.TerminalSizeQueue = sizeQueue{tty.MonitorSize(tty.GetSize())}
	} else {
		streams.Stderr = os.Stderr
	}
	return withExitStatus(tty.Safe(func() error { return run.StreamWithContext(ctx, streams) }))
}

// sizeQueue adapts kubectl's terminal size queue to remotecommand.
type sizeQueue struct{ term.TerminalSizeQueue }

// Next waits for the next size.
func (s sizeQueue) Next() *remotecommand.TerminalSize {
	next := s.TerminalSizeQueue.Next()
	if next == nil {
		return nil
	}
	return &remotecommand.TerminalSize{Width: next.Width, Height: next.Height}
}

// vmExecutor returns an executor that runs a command in a VM.
func vmExecutor(c *apiclient.Caller, vm *v1alpha1.LightVM, options corev1.PodExecOptions) (remotecommand.Executor, error) {
	options.Container = vmpod.Container
	return podExecutor(c, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: vm.Namespace, Name: vmpod.Name(vm.Name)}}, options)
}

// podExecutor returns an executor that runs a command in a pod.
func podExecutor(c *apiclient.Caller, pod *corev1.Pod, options corev1.PodExecOptions) (remotecommand.Executor, error) {
	_, config, err := c.RestConfig()
	if err != nil {
		return nil, err
	}
	return podexec.New(config, pod.Namespace, pod.Name, options)
}
