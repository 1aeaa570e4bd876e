package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/job/script"
)

// scriptCommand holds the flags of "muster submit script".
type scriptCommand struct {
	submission
	script                    script.Script
	workdir, array, arrayFile string
	env, envFiles             []string
	follow                    bool
}

func newScriptCommand(c *apiclient.Caller) *cobra.Command {
	s := &scriptCommand{submission: submission{Caller: c}}
	cmd := &cobra.Command{
		Use: "script --image IMAGE [flags] -- COMMAND...", Short: "Run a command, with a local folder, on one or more nodes",
		Long: `Run a command in an image, without a manifest. The pods start together, and plain torchrun works on them.

--workdir uploads a folder, and needs "muster login". Everyone who can view the job can download that folder.
It omits .git, virtual environments, .env*, private keys, and the paths in .gitignore or .musterignore.`,
		Example: `  muster submit script --image pytorch/pytorch --nodes 2 --gpus 8 --workdir . --follow -- torchrun train.py
  muster submit script --image python:3.13 --workdir . --array 0-99%10 -- python sweep.py
  muster submit script --image pytorch/pytorch --gpus 1 --interactive`,
		RunE: s.run,
	}
	fs, o := cmd.Flags(), &s.script
	fs.SortFlags = false
	fs.SetInterspersed(false) // The flags after the program belong to it.
	fs.StringVar(&o.Image, "image", "", "container image")
	fs.StringVar(&o.Name, "name", "", "name of the job (default: generated)")
	fs.StringVar(&s.workdir, "workdir", "", "local folder to upload; the command starts in a copy of it")
	fs.BoolVar(&s.follow, "follow", false, "print the log, and exit with the job's result; Ctrl-C leaves the job running")
	fs.BoolVar(&o.Interactive, "interactive", false, "open a shell, or run the command on this terminal, and end the job on exit")
	fs.IntVar(&o.Nodes, "nodes", 1, "number of pods")
	fs.IntVar(&o.GPUs, "gpus", 0, "GPUs of each pod")
	fs.StringVar(&o.CPUs, "cpus", "", "CPUs of each pod (default 1)")
	fs.StringVar(&o.Memory, "memory", "", "memory of each pod, such as 16Gi (default: a request of 1Gi without a limit)")
	fs.StringVar(&o.Framework, "framework", "", "pytorch, or tensorflow for a TFJob with TF_CONFIG (default pytorch)")
	fs.StringVar(&o.Queue, "queue", "", "queue to charge (default: the namespace's queue)")
	fs.StringSliceVar(&o.Flavors, "flavors", nil, "accepted flavors in order of preference, such as h100,a100")
	fs.StringVar(&o.Topology, "topology", "", "node label that must have one value for all pods, such as topology.kubernetes.io/zone")
	fs.StringVar(&o.Runtime, "runtime", "", "longest expected runtime, such as 2h, which lets the job start earlier in a gap")
	fs.IntVar(&o.Retries, "retries", 0, "how often the command restarts after a failure, on all pods together")
	fs.BoolVar(&o.Checkpoints, "checkpoints", false, "the program ends a preemption notice early by creating /tmp/checkpointed")
	fs.StringArrayVar(&o.Volumes, "volume", nil, "volume as pvc/NAME:PATH, secret/NAME:PATH or configmap/NAME:PATH, with an optional :ro")
	fs.StringArrayVarP(&s.env, "env", "e", nil, "variable as NAME=VALUE")
	fs.StringArrayVar(&s.envFiles, "env-file", nil, "file with a NAME=VALUE on each line; the job's viewers can read the values")
	fs.StringArrayVar(&o.EnvFrom, "env-from", nil, "variables from secret/NAME or configmap/NAME")
	fs.StringVar(&s.array, "array", "", "run once for each index, such as 0-99, or 0-99%10 for at most 10 at once")
	fs.StringVar(&s.arrayFile, "array-file", "", "CSV file with a row of variables for each index, and their names in the first row")
	s.addJobFlags(cmd)
	for _, other := range []string{"follow", "wait", "schedule"} {
		cmd.MarkFlagsMutuallyExclusive("interactive", other)
	}
	cmd.MarkFlagsMutuallyExclusive("follow", "schedule")
	return cmd
}

func (s *scriptCommand) run(cmd *cobra.Command, command []string) error {
	if err := s.complete(command); err != nil {
		return s.withFlagName(err)
	}
	conn, err := s.Connect()
	if err != nil {
		return err
	}
	if s.workdir != "" { // Mistakes must show before a long upload.
		s.script.Folder = "https://upload.invalid/workdir.tar.gz"
	}
	job, warnings, err := s.build(cmd.Context(), conn)
	if err != nil {
		return err
	}
	if s.workdir != "" {
		if job, err = s.withFolder(cmd, conn, job); err != nil {
			return err
		}
	}
	s.warn(cmd, warnings)
	jobs := []*unstructured.Unstructured{job}
	s.wait = s.wait && !s.follow
	switch err := s.submit(cmd, jobs); {
	case err != nil || s.dryRun:
		return err
	case s.script.Interactive:
		return interact(cmd, s.Caller, conn, jobs[0], command)
	case s.follow:
		return follow(cmd, s.Caller, conn, jobs[0])
	}
	return nil
}

// withFolder uploads the folder, and returns the job with its URL. A dry run only selects the files.
func (s *scriptCommand) withFolder(
	cmd *cobra.Command, conn *apiclient.Cluster, draft *unstructured.Unstructured,
) (job *unstructured.Unstructured, err error) {
	files, stored, err := readFolder(cmd.Context(), conn, s.workdir)
	if err != nil {
		return nil, fmt.Errorf("--workdir: %w", err)
	}
	if s.dryRun {
		return draft, nil
	}
	trial := []*unstructured.Unstructured{draft}
	if err := s.applyFlags(cmd, trial); err != nil {
		return nil, err
	}
	if _, err := s.validateAll(cmd.Context(), conn, trial); err != nil {
		return nil, err
	}
	if s.script.Folder, err = uploadFolder(cmd, conn, files, stored); err != nil {
		return nil, fmt.Errorf("--workdir: %w", err)
	}
	job, _, err = s.build(cmd.Context(), conn)
	return job, err
}

// complete sets the fields of the script that the flags do not set directly, and checks it.
func (s *scriptCommand) complete(command []string) (err error) {
	o := &s.script
	if len(command) == 0 && !o.Interactive {
		return fault.Invalid("command", script.CommandRequired)
	}
	if o.Nodes == 0 {
		return fault.Invalid("nodes", "use a number from 1 to 1024")
	}
	o.Command, o.Env = command, map[string]string{}
	variables, err := userfile.ReadEnv(s.envFiles...)
	if err != nil {
		return fmt.Errorf("--env-file: %w", err)
	}
	for _, variable := range append(variables, s.env...) {
		name, value, hasValue := strings.Cut(variable, "=")
		if o.Env[name] = value; !hasValue {
			return fault.Invalid("env", fmt.Sprintf("%.40q has no value: use NAME=VALUE", name))
		}
	}
	if s.arrayFile != "" {
		if o.Rows, err = readRows(s.arrayFile); err != nil {
			return fault.Invalid("rows", err.Error())
		}
	}
	if o.Array, o.Parallelism, err = parseArray(s.array); err != nil {
		return fault.Invalid("array", err.Error())
	}
	return o.Check()
}

// build returns the manifest from Muster's server or, with a kubeconfig, from the same code.
func (s *scriptCommand) build(ctx context.Context, conn *apiclient.Cluster) (*unstructured.Unstructured, []string, error) {
	var built *script.Built
	var err error
	if conn.Server != nil {
		built, err = conn.Server.BuildScript(ctx, &s.script)
	} else if settings, failure := conn.SchedulerSettings(ctx); failure != nil {
		err = failure
	} else {
		built, err = s.script.Build(settings.Image)
	}
	if err != nil {
		return nil, nil, s.withFlagName(err)
	}
	job := &unstructured.Unstructured{Object: built.Manifest}
	if kindOf(job) == nil {
		return nil, nil, errors.New("the server's response has no known kind of job")
	}
	return job, built.Warnings, nil
}

// withFlagName replaces the field in the error for an invalid setting with its flag.
func (s *scriptCommand) withFlagName(err error) error {
	invalid := fault.Of(err)
	switch {
	case invalid == nil || invalid.Field == "":
		return err
	case invalid.Field == "command":
		return errors.New("a command is required: add it after --, such as: -- python train.py")
	}
	flags := map[string]string{"rows": "array-file", "parallelism": "array", "volumes": "volume", "envFrom": "env-from"}
	return fmt.Errorf("--%s: %s", cmp.Or(flags[invalid.Field], invalid.Field), invalid.Problem)
}
