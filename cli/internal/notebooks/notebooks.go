// Package notebooks implements the notebook command and its subcommands.
package notebooks

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/notebook/notebookspec"
	"muster.sh/muster/internal/pause"
)

// NewCommand returns the command "muster notebook".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	cmd := &cobra.Command{
		Use: "notebook", Aliases: []string{"notebooks"}, Short: "Manage JupyterLab, VS Code and RStudio notebooks", Args: cobra.NoArgs,
		Long: `A notebook is a development server that you use in your browser. It waits in a queue like any other
workload, and stops when it is idle. Its home directory is kept on a persistent volume.`,
	}
	cmd.AddCommand(newCreateCommand(c), newOpenCommand(c), newListCommand(c), newStartCommand(c), newStopCommand(c), newDeleteCommand(c))
	return cmd
}

func newCreateCommand(c *apiclient.Caller) *cobra.Command {
	w := &notebookspec.Options{}
	var volumes, envFrom []string
	cmd := &cobra.Command{
		Use: "create NAME", Short: "Create a notebook", Args: cobra.ExactArgs(1),
		Long: `Create a notebook, which starts as soon as there is capacity. --profile selects settings that an
administrator has defined, and other flags override them. If the home volume of an earlier notebook with
the same name exists, the new notebook uses it.`,
		Example: `  muster notebook create lab --profile small
  muster notebook create lab --image quay.io/jupyter/scipy-notebook:2026-12-01 --cpu 2 --memory 8Gi
  muster notebook create lab --profile small --volume pvc/team-data:/home/notebook/data:ro --env-from secret/bucket`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if w.Profile != "" && w.GPUs == 0 && cmd.Flags().Changed("gpus") {
				output.PrintNotes(cmd, "--gpus 0 does not remove the GPUs or the GPU share of a profile: use a profile without GPUs")
			}
			if err := parseSources(w, volumes, envFrom); err != nil {
				return err
			}
			notes, err := w.Normalize()
			if err != nil {
				return err
			}
			output.PrintNotes(cmd, notes...)
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			if err := operationsFor(conn).CreateNotebook(cmd.Context(), conn.Namespace, args[0], w); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "notebook %s created\n", args[0])
			if w.Profile != "" {
				warnIfInvalid(cmd, conn, args[0])
			}
			return nil
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&w.Profile, "profile", "", "name of a notebook profile that an administrator has defined")
	fs.StringVar(&w.Image, "image", "", "container image that includes the notebook server")
	fs.StringSliceVar(&w.ImagePullSecrets, "image-pull-secret", nil, "Secret with credentials for a private registry (repeatable)")
	fs.StringVar(&w.Server, "kind", "", "notebook server: jupyterlab, code-server or rstudio (default: from the profile, or jupyterlab)")
	fs.StringVar(&w.CPU, "cpu", "", "CPU request, such as 2 or 500m")
	fs.StringVar(&w.Memory, "memory", "", "memory request and limit, such as 8Gi")
	fs.Int64Var(&w.GPUs, "gpus", 0, "number of GPUs")
	fs.StringVar(&w.GPUMemory, "gpu-memory", "", "use only this much memory of each GPU, such as 10Gi (default: whole GPUs)")
	fs.StringVar(&w.Queue, "queue", "", "queue that the notebook is charged to")
	fs.StringVar(&w.HomeSize, "home-size", "", "size of the home volume, if a new one is created (default 10Gi)")
	fs.StringArrayVar(&volumes, "volume", nil, "volume to mount, as pvc/NAME:PATH, secret/NAME:PATH or configmap/NAME:PATH; "+
		"add :ro for read-only; only a PATH mounts an empty directory (repeatable)")
	fs.StringArrayVar(&envFrom, "env-from", nil, "secret/NAME or configmap/NAME whose keys become environment variables (repeatable)")
	fs.StringVar(&w.SharedMemorySize, "shared-memory-size", "", "size of /dev/shm, such as 2Gi; its files count against the memory limit")
	fs.StringVar(&w.IdleTimeout, "idle-timeout", "", "stop the notebook after this idle time, such as 2h or 1d; 0 means never")
	fs.BoolVar(&w.Spark, "spark", false, "let Spark sessions in the notebook start executors in the cluster")
	fs.Int32Var(&w.Executors, "executors", 0, "number of executors for each Spark session; they start together")
	return cmd
}

// parseSources adds the values of --volume and --env-from to the options.
func parseSources(w *notebookspec.Options, volumes, envFrom []string) error {
	for _, text := range volumes {
		volume, err := notebookspec.ParseVolume(text)
		if err != nil {
			return fmt.Errorf("--volume: %w", err)
		}
		w.Volumes = append(w.Volumes, volume)
	}
	for _, text := range envFrom {
		source, err := notebookspec.ParseEnvSource(text)
		if err != nil {
			return fmt.Errorf("--env-from: %w", err)
		}
		w.EnvFrom = append(w.EnvFrom, source)
	}
	return nil
}

// warnIfInvalid waits briefly for the first status of a notebook, because only the operator knows the profiles.
func warnIfInvalid(cmd *cobra.Command, conn *apiclient.Cluster, name string) {
	_ = wait.PollUntilContextTimeout(cmd.Context(), 100*time.Millisecond, 2*time.Second, false, func(ctx context.Context) (bool, error) {
		nb, err := getNotebook(ctx, conn, name)
		if err != nil {
			return false, err
		}
		if jobview.Notebook.Of(nb).Cause == cause.InvalidSetting {
			output.PrintNotes(cmd, nb.Status.Message)
			return true, nil
		}
		return nb.Status.Phase != "" && nb.Status.Reason != string(jobview.Starting), nil
	})
}

func newStartCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "start NAME...", Short: "Start stopped notebooks", Args: cobra.MinimumNArgs(1),
		Example: "  muster notebook start lab",
		RunE: func(cmd *cobra.Command, args []string) error {
			return setStopped(cmd, c, args, false, "starting")
		},
	}
}

func newStopCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "stop NAME...", Short: "Stop notebooks and release their resources", Args: cobra.MinimumNArgs(1),
		Example: "  muster notebook stop lab",
		Long:    "Stop notebooks. Files in their home volumes are kept, but the state of their kernels is lost.",
		RunE: func(cmd *cobra.Command, args []string) error {
			return setStopped(cmd, c, args, true, "stopped")
		},
	}
}

func newDeleteCommand(c *apiclient.Caller) *cobra.Command {
	home := false
	cmd := &cobra.Command{
		Use: "delete NAME...", Short: "Delete notebooks and keep their home volumes", Args: cobra.MinimumNArgs(1),
		Example: "  muster notebook delete lab",
		Long:    "Delete notebooks. A home volume is kept for the next notebook of the same name, unless you set --home.",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := c.Connect()
			if err != nil {
				return err
			}
			for _, name := range args {
				nb, err := getNotebook(cmd.Context(), conn, name)
				if err != nil {
					return err
				}
				kept, err := operationsFor(conn).DeleteNotebook(cmd.Context(), nb, home)
				if err != nil {
					return err
				}
				fmt.Fprintf(cmd.OutOrStdout(), "notebook %s deleted; %s\n", name, volumeOutcome(nb.Namespace, nb.Status.ClaimName, home, kept))
			}
			return nil
		},
	}
	cmd.Flags().BoolVar(&home, "home", false, "also delete the home volumes that Muster created, with all files")
	return cmd
}

// setStopped stops or starts each named notebook and prints the result. It returns at the first error.
func setStopped(cmd *cobra.Command, c *apiclient.Caller, names []string, stopped bool, done string) error {
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	for _, name := range names {
		nb, err := getNotebook(cmd.Context(), conn, name)
		if err != nil {
			return err
		}
		if err := operationsFor(conn).StopNotebook(cmd.Context(), nb, stopped); err != nil {
			return err
		}
		fmt.Fprintf(cmd.OutOrStdout(), "notebook %s %s\n", name, done)
	}
	return nil
}

var errNoNotebooks = errors.New("the cluster has no CRD for notebooks; install Muster's chart, or apply charts/muster/crds")

// getNotebook returns the notebook with the given name.
func getNotebook(ctx context.Context, c *apiclient.Cluster, name string) (*v1alpha1.Notebook, error) {
	nb := &v1alpha1.Notebook{}
	err := c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, nb)
	switch {
	case meta.IsNoMatchError(err):
		return nil, errNoNotebooks
	case apierrors.IsNotFound(err):
		return nil, fmt.Errorf(`there is no notebook %s in namespace %s; "muster notebook list -A" lists all notebooks`, name, c.Namespace)
	}
	return nb, err
}

// awaitNotebook waits until a notebook is running, and passes each new status message to report. It returns an error if
// the notebook is stopped.
func awaitNotebook(ctx context.Context, c *apiclient.Cluster, name string, report func(string)) (*v1alpha1.Notebook, error) {
	const pollInterval = time.Second
	for lastMessage := ""; ; {
		nb, err := getNotebook(ctx, c, name)
		if err != nil {
			return nil, err
		}
		switch s := &nb.Status; {
		case nb.Spec.Stopped:
			return nil, fmt.Errorf("notebook %s is stopped%s; start it with: muster notebook start %s -n %s",
				name, messageSuffix(s), name, nb.Namespace)
		case s.Phase == v1alpha1.NotebookRunning:
			return nb, nil
		case s.Message != lastMessage:
			lastMessage = s.Message
			report(output.FirstLine(lastMessage))
		}
		if err := pause.For(ctx, pollInterval); err != nil {
			return nil, err
		}
	}
}

func messageSuffix(s *v1alpha1.NotebookStatus) string {
	if s.Message == "" {
		return ""
	}
	return ": " + output.FirstLine(s.Message)
}

// volumeOutcome describes the state of the volume of a deleted Notebook. requested reports whether the user
// asked to delete the volume, and kept reports whether it still exists.
func volumeOutcome(namespace, claim string, requested, kept bool) string {
	switch {
	case claim == "":
		return "no volume was deleted, because none was in use"
	case !requested:
		return fmt.Sprintf("PersistentVolumeClaim %s was kept", claim)
	case kept:
		return workload.KeptVolume(namespace, claim)
	}
	return fmt.Sprintf("PersistentVolumeClaim %s was deleted", claim)
}
