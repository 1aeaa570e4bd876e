package vms

import (
	"fmt"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/vm/vmspec"
)

func newCreateCommand(c *apiclient.Caller) *cobra.Command {
	o, wait := &vmspec.Options{}, false
	var keyFiles []string
	var scriptFile string
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a light VM", Args: cobra.ExactArgs(1),
		Long: `Create a light VM, which starts as soon as there is capacity. If the disk of an earlier VM with the same
name exists, the new VM uses it.

The public keys in --ssh-key can log in as root. They are stored in the Secret NAME-ssh-keys, which you can
change while the VM is running.`,
		Example: "  muster vm create t1 --cpu 2 --memory 2Gi --ssh-key ~/.ssh/id_ed25519.pub --queue games --wait",
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := readVMFiles(o, keyFiles, scriptFile); err != nil {
				return err
			}
			conn, vms, err := connect(c)
			if err != nil {
				return err
			}
			output.PrintNotes(cmd, o.Warnings()...)
			ctx, out := cmd.Context(), cmd.OutOrStdout()
			vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: conn.Namespace, Name: args[0]}}
			if err := vms.Create(ctx, vm, o); meta.IsNoMatchError(err) {
				return errNoVMs
			} else if err != nil {
				return apiclient.NameTaken(err, "light VM", vm)
			}
			if fmt.Fprintf(out, "light VM %s created\n", vm.Name); !wait {
				return nil
			}
			if vm, err = getVM(ctx, conn, vm.Name); err != nil {
				return err
			}
			if err := awaitVM(ctx, conn, vm, isSetUp, func(why string) { fmt.Fprintln(out, why) }); err != nil {
				return err
			}
			_, err = fmt.Fprintf(out, "light VM %s is running; log in with: muster vm ssh %s -n %s\n", vm.Name, vm.Name, vm.Namespace)
			return err
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&o.Image, "image", "", "container image with systemd and sshd (default: set by the administrator)")
	fs.StringSliceVar(&o.ImagePullSecrets, "image-pull-secret", nil, "Secret with credentials for a private registry (repeatable)")
	fs.StringVar(&o.CPU, "cpu", vmspec.DefaultCPU, "number of CPUs, such as 2 or 500m")
	fs.StringVar(&o.Memory, "memory", vmspec.DefaultMemory, "amount of memory")
	fs.StringVar(&o.Disk, "disk", "", "size of the disk; a smaller kept disk is expanded (default 10Gi, or no limit with --ephemeral)")
	fs.StringVar(&o.StorageClass, "storage-class", "", "StorageClass of the disk, if a new one is created (default: the cluster's default)")
	fs.BoolVar(&o.Ephemeral, "ephemeral", false, "use no persistent disk; the VM loses its files when it stops, and --disk limits their size")
	fs.BoolVar(&o.DisruptionBudget, "disruption-budget", false, "make a node drain wait until you stop the VM")
	fs.StringSliceVar(&keyFiles, "ssh-key", nil, "file with SSH public keys for root (repeatable)")
	fs.StringVar(&o.SSHKeysSecret, "ssh-keys-secret", "", "existing Secret with SSH public keys for root")
	fs.StringVar(&o.Queue, "queue", "", "queue that the VM is charged to")
	fs.StringVar(&scriptFile, "first-start", "", "script that runs as root on the first start")
	fs.BoolVar(&o.LogJournal, "log-journal", false, "make the systemd journal available to muster logs --source journal")
	fs.StringArrayVar(&o.LogFiles, "log-file", nil, "file for muster logs --source NAME, as PATH or NAME=PATH (repeatable)")
	fs.Int32SliceVar(&o.Expose, "expose", nil, "ports to open on the cluster's nodes, such as 22,8080")
	fs.StringVar(&o.Pool, "pool", "", "IPPool from which the VM gets a fixed IP address")
	fs.StringVar(&o.Address, "address", "", "IP address from the pool (default: a free address)")
	fs.BoolVar(&wait, "wait", false, "wait until the VM accepts logins and its first-start script has ended")
	cmd.MarkFlagsMutuallyExclusive("ssh-key", "ssh-keys-secret")
	return cmd
}

// readVMFiles reads the SSH keys and the first-start script, if any, into the options.
func readVMFiles(o *vmspec.Options, keyFiles []string, scriptFile string) error {
	for _, file := range keyFiles {
		keys, err := userfile.ReadPublicKeys(file)
		if err != nil {
			return fmt.Errorf("--ssh-key: %w", err)
		}
		o.SSHKeys = append(o.SSHKeys, keys)
	}
	if scriptFile != "" {
		script, err := userfile.ReadText(scriptFile)
		if err != nil {
			return fmt.Errorf("--first-start: %w", err)
		}
		o.FirstStart = string(script)
	}
	return nil
}
