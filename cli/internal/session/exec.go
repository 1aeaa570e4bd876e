package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"
	"k8s.io/kubectl/pkg/util/term"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/podexec"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/internal/vm/vmpod"
)

// NewExecCommand returns the command "muster exec".
func NewExecCommand(c *apiclient.Caller) *cobra.Command {
	var s Selector
	var stdin, tty bool
	cmd := &cobra.Command{
		Use: "exec [KIND/]NAME [-- COMMAND...]", Short: "Run a command or a shell in a running workload", Args: cobra.MinimumNArgs(1),
		Long:    "Run a command in a pod of a workload, and exit with its code. Without a command, open a shell.",
		Example: "  muster exec train\n  muster exec train --role pod-1 -- nvidia-smi",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 && cmd.ArgsLenAtDash() != 1 {
				return fmt.Errorf("put -- before the command: muster exec %s -- %s", args[0], strings.Join(args[1:], " "))
			}
			t, err := s.Find(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			isShell := len(args) == 1
			return t.Attach(cmd, args[1:], stdin || isShell, tty || isShell)
		},
	}
	s.addFlags(cmd, true)
	cmd.Flags().BoolVarP(&stdin, "stdin", "i", false, "pass standard input to the command")
	cmd.Flags().BoolVarP(&tty, "tty", "t", false, "with --stdin, give the command a terminal")
	return cmd
}

// Attach runs a command, or else a shell, on the streams of cmd. The error for an exit code makes muster exit with that code.
func (t *Target) Attach(cmd *cobra.Command, command []string, stdin, wantsTTY bool) error {
	if len(command) == 0 {
		command = []string{"sh", "-c", "if command -v bash >/dev/null 2>&1; then exec bash; fi; exec sh"}
		if t.Kind == jobview.LightVM && t.Container == vmpod.Container {
			command = []string{vmpod.Inside + "/" + vmpod.Program, "console"}
		}
	}
	tty := term.TTY{In: cmd.InOrStdin(), Out: cmd.OutOrStdout()}
	tty.Raw = stdin && wantsTTY && tty.IsTerminalIn()
	streams := remotecommand.StreamOptions{Stdout: tty.Out, Tty: tty.Raw}
	if stdin {
		streams.Stdin = cmp.Or(t.Input, tty.In)
	}
	if !tty.Raw {
		streams.Stderr = cmd.ErrOrStderr()
	} else if sizes := tty.MonitorSize(tty.GetSize()); sizes != nil {
		streams.TerminalSizeQueue = sizeQueue{sizes}
	}
	run := func() error { return t.stream(cmd.Context(), command, streams) }
	var err error
	if tty.Raw {
		err = tty.Safe(run)
	} else {
		err = run()
	}
	if exit, ok := errors.AsType[exec.ExitError](err); ok {
		return output.ExitStatus(exit.ExitStatus())
	}
	if err == nil {
		return nil
	}
	if why := podexit.StartFailure(err.Error()); why != err.Error() {
		return fmt.Errorf("cannot start the command in pod %s: %s", t.Pod.Name, why)
	}
	if strings.Contains(err.Error(), "websocket: close") {
		return fmt.Errorf("lost the connection to pod %s, where the command may still run: %w", t.Pod.Name, err)
	}
	return err
}

// Run runs a command without a terminal. in can be nil. If the command fails, the error has its standard error.
func (t *Target) Run(ctx context.Context, in io.Reader, out io.Writer, command ...string) error {
	var complaint strings.Builder
	err := t.stream(ctx, command, remotecommand.StreamOptions{Stdin: in, Stdout: out, Stderr: limited{&complaint}})
	if err != nil && complaint.Len() > 0 {
		return fmt.Errorf("%s: %w", output.FirstLine(complaint.String()), err)
	}
	return err
}

// limited keeps the beginning of a text.
type limited struct{ *strings.Builder }

func (l limited) Write(part []byte) (int, error) {
	const limit = 1 << 10
	l.Builder.Write(part[:min(len(part), limit-l.Len())])
	return len(part), nil
}

func (t *Target) stream(ctx context.Context, command []string, streams remotecommand.StreamOptions) error {
	executor, err := podexec.New(t.Config, t.Pod.Namespace, t.Pod.Name, corev1.PodExecOptions{
		Container: t.Container, Command: command, Stdin: streams.Stdin != nil, Stdout: true, Stderr: streams.Stderr != nil, TTY: streams.Tty,
	})
	if err != nil {
		return err
	}
	return executor.StreamWithContext(ctx, streams)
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
