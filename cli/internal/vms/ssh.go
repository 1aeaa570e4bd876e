package vms

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilexec "k8s.io/client-go/util/exec"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/pod/podport"
	"muster.sh/muster/internal/vm/vmpod"
)

func newSSHCommand(c *apiclient.Caller) *cobra.Command {
	user, identity := "root", ""
	cmd := &cobra.Command{
		Use: "ssh NAME [COMMAND...]", Short: "Log in to a light VM with SSH, or run a command in it", Args: cobra.MinimumNArgs(1),
		Long: `Log in with the local ssh client. Like "kubectl port-forward", the connection goes through the API server,
so it needs no route to the cluster network. The exit code is the remote command's, or 255 if ssh fails.`,
		Example: "  muster vm ssh t1\n  muster vm ssh t1 -- tail -f /var/log/syslog",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := connectDirectly(cmd, c)
			if err != nil {
				return err
			}
			vm, err := getVM(cmd.Context(), conn, args[0])
			if err != nil {
				return err
			}
			if !isUp(vm, nil) {
				return fmt.Errorf("light VM %s is %s%s", vm.Name, strings.ToLower(string(vm.Status.Phase)), messageSuffix(vm))
			}
			return runSSH(cmd, vm, user, identity, args[1:])
		},
	}
	cmd.Flags().StringVarP(&user, "login", "l", user, "user to log in as")
	cmd.Flags().StringVarP(&identity, "identity", "i", "", "private key file (default: the keys that ssh uses by default)")
	return cmd
}

// runSSH runs ssh with this binary as its ProxyCommand.
func runSSH(cmd *cobra.Command, vm *v1alpha1.LightVM, user, identity string, command []string) error {
	binary, err := exec.LookPath("ssh")
	if err != nil {
		return fmt.Errorf("ssh is required: %w; alternatively, use: muster vm console %s -n %s", err, vm.Name, vm.Namespace)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	proxyCommand := []string{quote(self), "vm", "proxy", quote(vm.Name), quote("--namespace=" + vm.Namespace)}
	proxyCommand = append(proxyCommand, connectionFlags(cmd)...)
	args := []string{
		"-o", "ProxyCommand=" + strings.ReplaceAll(strings.Join(proxyCommand, " "), "%", "%%"),
		"-o", "StrictHostKeyChecking=accept-new",
	}
	args = append(args, hostKeyOptions(vm)...)
	if identity != "" {
		args = append(args, "-i", identity, "-o", "IdentitiesOnly=yes")
	}
	args = append(append(args, user+"@"+vm.Name), command...)
	run := exec.CommandContext(cmd.Context(), binary, args...)
	run.Stdin, run.Stdout, run.Stderr = os.Stdin, cmd.OutOrStdout(), cmd.ErrOrStderr()
	return withExitStatus(run.Run())
}

// connectionFlags returns the global flags that the user has set, such as --context, quoted for a shell. The ProxyCommand
// needs them to connect to the same cluster.
func connectionFlags(cmd *cobra.Command) (flags []string) {
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) { // Visit would find no flag, because another FlagSet has parsed them.
		if !f.Changed || f.Name == "namespace" {
			return
		}
		values := []string{f.Value.String()}
		if list, repeatable := f.Value.(pflag.SliceValue); repeatable {
			values = list.GetSlice()
		}
		for _, value := range values {
			flags = append(flags, quote("--"+f.Name+"="+value))
		}
	})
	return flags
}

// withExitStatus replaces the error for the exit code of a command in a VM, so that muster exits with the same code and
// prints nothing more.
func withExitStatus(err error) error {
	var local *exec.ExitError
	var remote utilexec.ExitError
	switch {
	case errors.As(err, &local) && local.ExitCode() > 0:
		return output.ExitStatus(local.ExitCode())
	case errors.As(err, &remote):
		return output.ExitStatus(remote.ExitStatus())
	}
	return err
}

// hostKeyOptions returns the ssh options that identify a VM's host key. The options identify the VM by its UID. The
// address and the name are unsuitable: a VM's address can change, and a later VM with the same name may have a
// different disk and thus different keys.
func hostKeyOptions(vm *v1alpha1.LightVM) []string {
	alias := "HostKeyAlias=" + vm.Name + "." + vm.Namespace + "." + string(vm.UID) + ".lightvm"
	if vm.Spec.Disk.Ephemeral { // The host keys change at each start. The API server guarantees the VM's identity.
		return []string{"-o", alias, "-o", "UserKnownHostsFile=/dev/null", "-o", "LogLevel=ERROR"}
	}
	return []string{"-o", alias}
}

// quote quotes a text for a POSIX shell.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

// newProxyCommand returns the command that ssh runs as its ProxyCommand. It connects standard input and output to the SSH
// port of a light VM.
func newProxyCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "proxy NAME", Short: "Connect ssh to a light VM, as its ProxyCommand", Args: cobra.ExactArgs(1), Hidden: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := connectDirectly(cmd, c)
			if err != nil {
				return err
			}
			return connectVM(cmd.Context(), c, conn, args[0], cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
}

func connectVM(ctx context.Context, c *apiclient.Caller, conn *apiclient.Cluster, name string, in io.Reader, out io.Writer) error {
	_, config, err := c.RestConfig()
	if err != nil {
		return err
	}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: conn.Namespace, Name: vmpod.Name(name)}}
	port, err := podport.Dial(ctx, config, podport.URL(conn.Kube.CoreV1().RESTClient(), pod), vmpod.SSHPort)
	if err != nil {
		return err
	}
	defer port.Close()
	ended := make(chan error, 2)
	go func() { _, err := io.Copy(port, in); ended <- err }()
	go func() { _, err := io.Copy(out, port); ended <- err }()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}
