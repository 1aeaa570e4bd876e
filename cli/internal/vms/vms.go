// Package vms implements the vm command and its subcommands.
package vms

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/kube/volumeusers"
	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/internal/vm/vmspec"
)

// NewCommand returns the command "muster vm".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "vm", Aliases: []string{"vms"}, Short: "Manage light VMs", Args: cobra.NoArgs,
		Long: `A light VM is a pod that behaves like a virtual machine: it runs systemd, accepts SSH logins and has a
persistent disk. It waits in a queue like any other workload.`,
	}
	cmd.AddCommand(
		newCreateCommand(c), newListCommand(c), newSSHCommand(c), newConsoleCommand(c), newStartCommand(c), newStopCommand(c),
		newRebootCommand(c), newResizeCommand(c), newDeleteCommand(c), newSaveCommand(c), newProxyCommand(c),
	)
	return cmd
}

func newStartCommand(c *apiclient.Caller) *cobra.Command {
	return vmCommand(&cobra.Command{
		Use: "start NAME...", Short: "Start stopped light VMs",
		Example: "  muster vm start t1",
	}, c, vmVerb{
		done: "starting", until: isSetUp, reached: "is running",
		do: func(ctx context.Context, vms operations, vm *v1alpha1.LightVM) (string, error) {
			return "", vms.SetStopped(ctx, vm, false)
		},
	})
}

func newStopCommand(c *apiclient.Caller) *cobra.Command {
	return vmCommand(&cobra.Command{
		Use: "stop NAME...", Short: "Shut down light VMs and release their resources",
		Example: "  muster vm stop t1",
		Long:    "Shut down light VMs. Their disks are kept.",
	}, c, vmVerb{
		done: "stopping", until: isDown, reached: "is stopped",
		do: func(ctx context.Context, vms operations, vm *v1alpha1.LightVM) (string, error) {
			detail := ""
			if vm.Status.Phase == v1alpha1.LightVMFailed {
				detail = "It has failed and holds no resources. Its state stays Failed until you start it."
			}
			return detail, vms.SetStopped(ctx, vm, true)
		},
	})
}

func newRebootCommand(c *apiclient.Caller) *cobra.Command {
	return vmCommand(&cobra.Command{
		Use: "reboot NAME...", Short: "Reboot light VMs, keeping their addresses and disks",
		Example: "  muster vm reboot t1",
	}, c, vmVerb{
		done: "rebooting", until: hasRestarted, reached: "is running",
		do: func(ctx context.Context, vms operations, vm *v1alpha1.LightVM) (string, error) {
			return "", vms.Reboot(ctx, vm)
		},
	})
}

func newDeleteCommand(c *apiclient.Caller) *cobra.Command {
	disk := false
	cmd := &cobra.Command{
		Use: "delete NAME...", Short: "Delete light VMs and keep their disks",
		Example: "  muster vm delete t1",
		Long: `Delete light VMs. A disk is kept for the next VM of the same name, unless you set --disk.
With that flag, the command fails if another VM uses the disk.
The Secret NAME-ssh-keys that --ssh-key created is deleted, unless another VM, service or notebook uses it.`,
	}
	vmCommand(cmd, c, vmVerb{
		done: "deleted", reached: "is gone",
		do: func(ctx context.Context, vms operations, vm *v1alpha1.LightVM) (string, error) {
			result, err := vms.Delete(ctx, vm, disk)
			return strings.TrimSpace(describeKeys(result) + "\n" + describeDisk(vm.Namespace, result, disk)), err
		},
	})
	cmd.Flags().BoolVar(&disk, "disk", false, "also delete the disks that Muster created, with all files")
	return cmd
}

// describeDisk describes whether the disk of a deleted VM was deleted or kept. asked is the value of --disk.
func describeDisk(namespace string, result vmspec.Deletion, asked bool) string {
	switch {
	case result.Disk == volumeusers.Deleted:
		return fmt.Sprintf("its disk, PersistentVolumeClaim %s, was deleted", result.ClaimName)
	case result.Disk == volumeusers.Kept && asked:
		return workload.KeptVolume(namespace, result.ClaimName)
	case result.Disk == volumeusers.Kept:
		return fmt.Sprintf("its disk, PersistentVolumeClaim %s, was kept", result.ClaimName)
	case asked:
		return "it had no disk to delete"
	}
	return ""
}

// describeKeys describes whether the Secret with the SSH keys of a deleted VM was deleted or kept.
func describeKeys(result vmspec.Deletion) string {
	if result.Keys == "" {
		return ""
	}
	text := fmt.Sprintf("its SSH keys, Secret %s, were %s", result.SecretName, strings.ToLower(string(result.Keys)))
	if result.KeysUsedBy != "" {
		text += ": " + result.KeysUsedBy + " also uses them"
	}
	return text
}

// vmVerb is the action that a command applies to each named light VM.
type vmVerb struct {
	// do performs the action. It may return an extra line, which is printed after the message in the field done.
	do func(ctx context.Context, vms operations, vm *v1alpha1.LightVM) (string, error)
	// done is the message printed when the action has started, and reached is the message printed when --wait ends. The
	// function until compares the current VM with the original VM and reports whether the wait is over. If that
	// function is nil, --wait waits for the VM's deletion.
	done, reached string
	until         func(current, original *v1alpha1.LightVM) bool
}

// vmCommand makes cmd apply an action to each named light VM in turn.
func vmCommand(cmd *cobra.Command, c *apiclient.Caller, verb vmVerb) *cobra.Command {
	wait := false
	cmd.Args = cobra.MinimumNArgs(1)
	cmd.RunE = func(cmd *cobra.Command, names []string) error {
		conn, vms, err := connect(c)
		if err != nil {
			return err
		}
		ctx, out := cmd.Context(), cmd.OutOrStdout()
		for _, name := range names {
			vm, err := getVM(ctx, conn, name)
			if err != nil {
				return err
			}
			detail, err := verb.do(ctx, vms, vm)
			if err != nil {
				return err
			}
			if fmt.Fprintf(out, "light VM %s %s\n", name, verb.done); detail != "" {
				fmt.Fprintln(out, detail)
			}
			if !wait {
				continue
			}
			if verb.until != nil { // Muster's server does not return the new generation.
				changed, err := getVM(ctx, conn, name)
				if err != nil {
					return err
				}
				vm.Generation = changed.Generation
			}
			if err := awaitVM(ctx, conn, vm, verb.until, func(why string) { fmt.Fprintln(out, why) }); err != nil {
				return err
			}
			fmt.Fprintf(out, "light VM %s %s\n", name, verb.reached)
		}
		return nil
	}
	cmd.Flags().BoolVar(&wait, "wait", false, "wait until the operation completes")
	return cmd
}

// connectDirectly connects to the Kubernetes API server, for a command that cannot work through Muster's server.
func connectDirectly(cmd *cobra.Command, c *apiclient.Caller) (*apiclient.Cluster, error) {
	if s, _ := c.Server(); s != nil { // connect reports the error.
		return nil, fmt.Errorf(`"muster vm %s" needs a kubeconfig and does not work through "muster login": add --kubeconfig or --context`,
			cmd.Name())
	}
	return c.Connect()
}

var errNoVMs = errors.New("the cluster has no CRD for light VMs; install Muster's chart, or apply charts/muster/crds")

// getVM returns the light VM with the given name.
func getVM(ctx context.Context, c *apiclient.Cluster, name string) (*v1alpha1.LightVM, error) {
	vm := &v1alpha1.LightVM{}
	err := c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, vm)
	switch {
	case meta.IsNoMatchError(err):
		return nil, errNoVMs
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf(`there is no light VM %s in namespace %s; "muster vm list -A" lists all light VMs`, name, c.Namespace)
	}
	return vm, err
}

func isUp(current, _ *v1alpha1.LightVM) bool {
	return current.Status.Phase == v1alpha1.LightVMRunning
}

// isSetUp reports whether a VM is running, and its first-start script is neither running nor failed.
func isSetUp(current, _ *v1alpha1.LightVM) bool {
	state := current.Status.FirstStart.State
	return isUp(current, nil) && state != v1alpha1.FirstStartRunning && state != v1alpha1.FirstStartFailed
}

// isDown reports whether a VM is stopped or has failed to start, and will stay down until it is started again.
func isDown(current, _ *v1alpha1.LightVM) bool {
	return current.Spec.Stopped && (current.Status.Phase == v1alpha1.LightVMStopped || current.Status.Phase == v1alpha1.LightVMFailed)
}

// hasRestarted reports whether a VM is set up and has a new start time.
func hasRestarted(current, original *v1alpha1.LightVM) bool {
	return isSetUp(current, original) && !current.Status.StartedAt.Equal(original.Status.StartedAt)
}

// awaitVM waits for the function until to return true. If that function is nil, it waits for the VM's deletion. It
// passes each new status message to report, and returns an error if the VM cannot start.
func awaitVM(
	ctx context.Context, c *apiclient.Cluster, original *v1alpha1.LightVM,
	until func(current, original *v1alpha1.LightVM) bool, report func(string),
) error {
	const pollInterval = 300 * time.Millisecond
	for lastMessage := original.Status.FirstStart.Message; ; { // The result of an earlier boot is not progress.
		current := &v1alpha1.LightVM{}
		err := c.Get(ctx, client.ObjectKeyFromObject(original), current)
		gone := apierrors.IsNotFound(err) || err == nil && current.UID != original.UID
		switch s := &current.Status; {
		case gone && until == nil:
			return awaitNoPod(ctx, c, original)
		case gone:
			return fmt.Errorf("light VM %s was deleted", original.Name)
		case err != nil:
			return err
		case until == nil, s.ObservedGeneration < original.Generation: // The status is outdated.
		case until(current, original):
			if s.DataVolume != "" {
				report(s.DataVolume)
			}
			if isUp(current, nil) && s.FirstStart.Message != "" {
				report(s.FirstStart.Message)
			}
			return nil
		case s.Phase == v1alpha1.LightVMFailed:
			return fmt.Errorf("light VM %s cannot start%s; correct its spec, or fix the cause and run: muster vm start %s -n %s",
				original.Name, messageSuffix(current), original.Name, original.Namespace)
		case s.FirstStart.State == v1alpha1.FirstStartFailed && until(withoutFirstStart(current), original):
			return fmt.Errorf("light VM %s is running, but %s", original.Name, s.FirstStart.Message)
		case isUp(current, nil) && current.Spec.Disk.Size != "" && current.Spec.Disk.Size != s.DiskSize:
			return fmt.Errorf("light VM %s is running, but its disk was not resized%s", original.Name, messageSuffix(current))
		case s.Message != "" && s.Message != lastMessage:
			lastMessage = s.Message
			report(wholeFirstLine(lastMessage))
		}
		if err := pause.For(ctx, pollInterval); err != nil {
			return err
		}
	}
}

// withoutFirstStart returns a copy of a VM without the result of its first-start script.
func withoutFirstStart(vm *v1alpha1.LightVM) *v1alpha1.LightVM {
	vm = vm.DeepCopy()
	vm.Status.FirstStart = v1alpha1.LightVMFirstStart{}
	return vm
}

// messageSuffix returns the status message of a VM with a leading colon, or "" if it has none.
func messageSuffix(vm *v1alpha1.LightVM) string {
	if vm.Status.Message == "" {
		return ""
	}
	return ": " + wholeFirstLine(vm.Status.Message)
}

// wholeFirstLine does not truncate the line, because a status message ends with the fix.
func wholeFirstLine(message string) string {
	line, _, _ := strings.Cut(message, "\n")
	return output.Sanitize(line)
}

// awaitNoPod waits until the pod of a deleted light VM is gone.
func awaitNoPod(ctx context.Context, c *apiclient.Cluster, vm *v1alpha1.LightVM) error {
	const pollInterval = 300 * time.Millisecond
	for {
		_, err := c.Kube.CoreV1().Pods(vm.Namespace).Get(ctx, vmpod.Name(vm.Name), metav1.GetOptions{})
		if err != nil {
			return client.IgnoreNotFound(err)
		}
		if err := pause.For(ctx, pollInterval); err != nil {
			return err
		}
	}
}
