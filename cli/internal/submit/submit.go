// Package submit implements the submit command, which creates workloads from manifests or from spark-submit flags.
package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/spark/defaults"
)

// NewCommand returns the command "muster submit".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	s := &submission{Caller: c}
	cmd := &cobra.Command{
		Use: "submit -f FILE", Short: "Submit jobs",
		Long: strings.Join(output.Wrap("Submit manifests of these kinds: "+jobview.Manifests(jobview.All, "and")+".", 100), "\n") + `
By default, all pods of a Job start together. To require fewer, set the annotation muster.sh/gang-members.`,
		Example: "  muster submit -f job.yaml --wait\n  muster submit spark --image spark:4.0.0 local:///opt/app/pi.py\n" +
			`  muster submit -f report.yaml --schedule "0 2 * * *" --after etl --replace`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				return nil
			}
			if similar := cmd.SuggestionsFor(args[0]); len(similar) > 0 {
				return fmt.Errorf("unknown command %q for \"muster submit\"; did you mean %q?", args[0], similar[0])
			}
			return fmt.Errorf("unexpected argument %q; to submit a file, run \"muster submit -f %s\"", args[0], args[0])
		},
		SuggestionsMinimumDistance: 2,
		RunE:                       func(cmd *cobra.Command, _ []string) error { return s.submitFiles(cmd) },
	}
	s.addFlags(cmd)
	cmd.AddCommand(newSparkCommand(c), newTFCommand(c), newScriptCommand(c))
	return cmd
}

func newTFCommand(c *apiclient.Caller) *cobra.Command {
	s := &submission{Caller: c, manifests: manifests{kind: jobview.TensorFlow}}
	cmd := &cobra.Command{
		Use: "tf -f FILE", Short: "Submit TFJobs", Args: cobra.NoArgs,
		Example: "  muster submit tf -f train.yaml --wait\n  muster submit tf -f nightly/ -f extra.json",
		RunE:    func(cmd *cobra.Command, _ []string) error { return s.submitFiles(cmd) },
	}
	s.addFlags(cmd)
	return cmd
}

// submission holds the flags and state that all submit commands share.
type submission struct {
	*apiclient.Caller
	manifests
	wait, dryRun bool
	warned       []string
	options      submitOptions
	// forecasts counts the what-if queries, and forecastTime is the time that they took.
	forecasts    int
	forecastTime time.Duration
	// defaults caches the Spark defaults of one namespace.
	defaults map[string]defaults.Set
}

func (s *submission) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVarP(&s.files, "filename", "f", nil, "file, directory or URL with manifests, or - for standard input (repeatable)")
	cmd.Flags().BoolVarP(&s.recursive, "recursive", "R", false, "read the directories in -f recursively")
	s.addJobFlags(cmd)
}

// addJobFlags adds the flags that do not concern files.
func (s *submission) addJobFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&s.wait, "wait", false, "wait until the job finishes, and fail if the job fails")
	cmd.Flags().BoolVar(&s.dryRun, "dry-run", false, "only print the manifests, without defaults such as the scheduler name")
	s.options.addFlags(cmd)
}

// submitFiles submits all manifests in the files, or none if any is invalid.
func (s *submission) submitFiles(cmd *cobra.Command) error {
	if len(s.files) == 0 {
		return errors.New("a file is required: use -f FILE, or -f - for standard input")
	}
	jobs, warnings, err := s.read(cmd.InOrStdin())
	if err != nil {
		return err
	}
	s.warn(cmd, warnings)
	if err := editSpark(jobs, func(app *sparkv1beta2.SparkApplication) error { return s.completeSpark(cmd, app, false) }); err != nil {
		return err
	}
	return s.submit(cmd, jobs)
}

// warn prints warnings as kubectl does. It skips duplicates, because Muster's server returns the same warnings as the
// local checks.
func (s *submission) warn(cmd *cobra.Command, warnings []string) {
	for _, warning := range warnings {
		if !slices.Contains(s.warned, warning) {
			s.warned = append(s.warned, warning)
			fmt.Fprintln(cmd.ErrOrStderr(), "Warning:", output.Sanitize(warning))
		}
	}
}

// submit creates the jobs and, with --wait, waits for them. If creating one job fails, it still creates the others.
func (s *submission) submit(cmd *cobra.Command, objects []*unstructured.Unstructured) error {
	out := cmd.OutOrStdout()
	if s.wait && s.options.schedule != "" {
		return errors.New(`--wait cannot be combined with --schedule, because a schedule never finishes: use "muster run --wait" afterwards`)
	}
	if err := s.applyFlags(cmd, objects); err != nil {
		return err
	}
	if s.dryRun {
		return printManifests(out, objects)
	}
	conn, err := s.Connect()
	if err != nil {
		return err
	}
	if err := s.createAll(cmd, conn, objects); err != nil || !s.wait {
		return err
	}
	return awaitAll(cmd.Context(), conn, out, objects)
}

// createAll creates the jobs, and prints their warnings.
func (s *submission) createAll(cmd *cobra.Command, conn *apiclient.Cluster, objects []*unstructured.Unstructured) error {
	dryRuns := make([]creation, len(objects))
	if len(objects) > 1 {
		var err error
		if dryRuns, err = s.validateAll(cmd.Context(), conn, objects); err != nil {
			return fmt.Errorf("nothing was submitted: %w", err)
		}
	}
	var errs []error
	checked, unchecked := 0, 0
	for i, o := range objects {
		needsForecast := startsNext(o)
		result, err := s.create(cmd.Context(), conn, o, false)
		if err != nil {
			errs = append(errs, err)
			continue
		}
		s.warn(cmd, result.Warnings)
		// Muster's server returns a forecast for each dry run, but only for a few submissions per second.
		switch expected := cmp.Or(result.expected, dryRuns[i].expected); {
		case !needsForecast:
		case expected == nil:
			unchecked++
		default:
			checked++
			s.warn(cmd, startWarnings(o, expected))
		}
		if result.Replaced != "" {
			s.warn(cmd, blockingRunWarnings(cmd.Context(), conn, o))
		}
		fmt.Fprintln(cmd.OutOrStdout(), describeSubmission(o, &result.Result, conn.Namespace))
	}
	s.warn(cmd, uncheckedWarnings(checked, unchecked))
	return errors.Join(errs...)
}

func printManifests(out io.Writer, objects []*unstructured.Unstructured) error {
	printed := make([]client.Object, len(objects))
	for i, o := range objects {
		printed[i] = o
	}
	return output.PrintAll(out, printed)
}

// applyFlags applies the flags to the jobs, and prints a warning for each value that it corrects.
func (s *submission) applyFlags(cmd *cobra.Command, objects []*unstructured.Unstructured) error {
	for _, o := range objects {
		notes, err := gpuclaim.Set(o, s.options.gpuMemory)
		if err != nil {
			return fmt.Errorf("--gpu-memory: %w", err)
		}
		s.warn(cmd, notes)
	}
	return s.options.apply(objects)
}

// blockingRunWarnings returns a warning if an updated schedule forbids concurrent runs and has an unfinished run.
func blockingRunWarnings(ctx context.Context, conn *apiclient.Cluster, o *unstructured.Unstructured) []string {
	if policy, _, _ := unstructured.NestedString(o.Object, "spec", "concurrencyPolicy"); policy != "Forbid" || !kindOf(o).IsSchedule() {
		return nil
	}
	run, _ := workload.LatestRun(ctx, conn, &workload.Job{Job: kindOf(o).Stored(o)}) // The update has succeeded anyway.
	if run == nil || run.IsFinished() {
		return nil
	}
	return []string{fmt.Sprintf(`the run %s is %s: it keeps the previous settings, and can block new runs until it ends; `+
		`to end it, run "muster cancel -n %s %[1]s"`, run.Name(), run.Phase(), o.GetNamespace())}
}

// validateAll submits all jobs as a dry run before any job is created. If only some jobs of a file were created, the
// user could not simply submit the file again.
func (s *submission) validateAll(ctx context.Context, conn *apiclient.Cluster, objects []*unstructured.Unstructured) ([]creation, error) {
	results := make([]creation, len(objects))
	var errs []error
	for i, o := range objects {
		result, err := s.create(ctx, conn, o.DeepCopy(), true)
		switch results[i] = result; {
		case errors.Is(err, workload.ErrNoKinds):
			return nil, err
		case apierrors.IsBadRequest(err) && strings.Contains(err.Error(), "dry run"): // A webhook does not support dry runs.
		case err != nil:
			errs = append(errs, err)
		}
	}
	return results, errors.Join(errs...)
}

// describeSubmission returns the line that confirms a submission.
func describeSubmission(o *unstructured.Unstructured, result *request.Result, namespace string) string {
	verb := " submitted"
	if result.Replaced != "" && result.Replaced == o.GetUID() {
		verb = " updated"
	}
	line := kindOf(o).Name + "/" + o.GetName() + verb
	if o.GetNamespace() != namespace {
		line += " in namespace " + o.GetNamespace()
	}
	return line
}
