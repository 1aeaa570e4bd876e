package windows

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/pause"
)

// creation holds the flags of the commands that create a window.
type creation struct {
	window          v1alpha1.NodeWindow
	selector, start string
	dryRun, wait    bool
	// mayFailJobs is false if the command refuses a window that would make jobs fail.
	mayFailJobs bool
}

// NewDrainCommand returns the command "muster drain".
func NewDrainCommand(c *apiclient.Caller) *cobra.Command {
	var r creation
	cmd := &cobra.Command{
		Use: "drain NODE...", Short: "Empty nodes for maintenance without breaking gangs",
		Long: `Create a maintenance window, and print when its nodes will be empty. Until then, they run jobs that end in time.

By default, the window begins once the jobs with a runtime or a time limit have ended, and at once if there are none. All
other jobs get their queue's notice, and are evicted as whole gangs. If one of them would not run again, you need --force.
Notebooks restart elsewhere, and their kernels lose their state.
Services, VMs and non-preemptible jobs stay. Run "kubectl drain" afterwards for those and for the pods outside queues.

The nodes stay empty until --duration has passed, or until you run "muster window delete".`,
		Example: "  muster drain node-1 node-2 --dry-run\n  muster drain node-1 --start 2h --wait\n" +
			`  muster drain -l rack=a --start "2030-01-31 08:00" --duration 4h`,
		RunE: func(cmd *cobra.Command, nodes []string) error {
			if r.window.Name == "" && len(nodes) == 1 {
				r.window.Name = "drain-" + nodeName(nodes[0])
			} else if r.window.Name == "" {
				r.window.GenerateName = "drain-"
			}
			return r.run(cmd, c, nodes)
		},
	}
	r.addFlags(cmd)
	cmd.Flags().StringVar(&r.window.Name, "name", "", "name of the window (default: drain-NODE, or a generated name)")
	return cmd
}

func newCreateCommand(c *apiclient.Caller) *cobra.Command {
	var r creation
	cmd := &cobra.Command{
		Use: "create NAME [NODE...]", Short: "Plan maintenance, or reserve nodes for queues", Args: cobra.MinimumNArgs(1),
		Long: `Create a window, and print its conflicts and the jobs that it will evict. Without --queue, it is for maintenance: see
"muster drain --help".`,
		Example: `  muster window create patching -l rack=a --schedule "0 6 * * SAT" --time-zone Europe/Paris --duration 2h` + "\n" +
			`  muster window create deadline node-1 node-2 --start "2030-01-31 08:00" --duration 2d --queue vision --dry-run`,
		RunE: func(cmd *cobra.Command, args []string) error {
			r.window.Name = args[0]
			return r.run(cmd, c, args[1:])
		},
	}
	r.addFlags(cmd)
	f, spec := cmd.Flags(), &r.window.Spec
	f.StringVar(&spec.Schedule, "schedule", "", "cron expression for the starts of a recurring window")
	f.StringSliceVar(&spec.Queues, "queue", nil, "queues that may use the nodes during the window, with their descendants")
	f.StringVar(&spec.LeadTime, "lead-time", "", "how long before the start the nodes stop taking jobs without a known runtime (default 24h)")
	cmd.MarkFlagsMutuallyExclusive("start", "schedule")
	return cmd
}

func (r *creation) addFlags(cmd *cobra.Command) {
	f, spec := cmd.Flags(), &r.window.Spec
	f.StringVarP(&r.selector, "selector", "l", "", `select the nodes by label instead of by name; "" selects all nodes`)
	f.StringVar(&r.start, "start", "", `now, a delay such as 2h, or a time such as "2030-01-31 08:00" (default: after the known runtimes)`)
	f.StringVar(&spec.TimeZone, "time-zone", "", "time zone of the start, such as Europe/Paris (default UTC)")
	f.StringVar(&spec.Duration, "duration", "", "length of the window, such as 4h (default: until it is deleted)")
	f.BoolVar(&r.dryRun, "dry-run", false, "only print the conflicts and the affected jobs")
	f.BoolVar(&r.mayFailJobs, "force", false, "also evict jobs that will fail as a result")
	f.BoolVar(&r.wait, "wait", false, "wait until the window has begun and the jobs of other queues have left")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "wait")
}

// complete sets the nodes of the window from the arguments.
func (r *creation) complete(cmd *cobra.Command, nodes []string) (err error) {
	spec := &r.window.Spec
	switch hasSelector := cmd.Flags().Changed("selector"); {
	case hasSelector && len(nodes) > 0:
		return errors.New("name the nodes, or select them with --selector, but not both")
	case !hasSelector && len(nodes) == 0:
		return fmt.Errorf("no nodes are given: use \"%s\", or --selector", cmd.UseLine())
	case hasSelector:
		if spec.NodeSelector, err = metav1.ParseToLabelSelector(r.selector); err != nil {
			return fmt.Errorf("invalid --selector: use a value such as rack=a, or \"rack notin (a,b)\": %w", err)
		}
	}
	for _, node := range nodes {
		spec.Nodes = append(spec.Nodes, nodeName(node))
	}
	for flag, text := range map[string]string{"duration": spec.Duration, "lead-time": spec.LeadTime} {
		if _, invalid := timespan.Parse(text); invalid == nil {
			if err := cmp.Or(timespan.CheckUnit(text), timespan.CheckNew(text)); err != nil {
				return fmt.Errorf("invalid --%s: %w", flag, err)
			}
		}
	}
	return nil
}

// nodeName also accepts the output of "kubectl get nodes -o name".
func nodeName(argument string) string { return strings.TrimPrefix(argument, "node/") }

var startLayouts = []string{time.RFC3339, "2006-01-02T15:04Z07:00", time.DateTime, "2006-01-02 15:04", "2006-01-02T15:04", time.DateOnly}

// parseStart reads a time or a delay.
func parseStart(text, zone string, now time.Time) (time.Time, error) {
	location, err := time.LoadLocation(cmp.Or(zone, "UTC"))
	if err != nil {
		return now, fmt.Errorf("invalid --time-zone %.64q: use a name such as Europe/Paris", zone)
	}
	if text = strings.TrimSpace(text); text == "now" {
		return now, nil
	}
	for _, layout := range startLayouts {
		at, err := time.ParseInLocation(layout, text, location)
		if err == nil && at.Before(now.Add(-time.Minute)) {
			return at, fmt.Errorf("--start %s has passed; to evict the jobs at once, use --start now", formatTime(at))
		} else if err == nil {
			return at, nil
		}
	}
	delay, err := timespan.Parse(text)
	if err != nil || timespan.CheckNew(text) != nil || strings.Contains(text, ":") { // 08:00 can be a time of day.
		return now, fmt.Errorf(`invalid --start %.64q: use now, a delay such as 2h, or a time such as "2030-01-31 08:00"`, text)
	}
	return now.Add(delay), nil
}

func (r *creation) run(cmd *cobra.Command, c *apiclient.Caller, nodes []string) error {
	ctx := cmd.Context()
	if err := r.complete(cmd, nodes); err != nil {
		return err
	}
	conn, err := connectAsAdministrator(c)
	if err != nil {
		return err
	}
	scheduler, err := (&apiclient.Scheduler{Caller: c}).Client()
	if err != nil {
		return err
	}
	var start time.Time
	if old := r.findEarlier(ctx, conn); old != nil {
		r.window = *old
		if old.Spec.Start != nil {
			start = old.Spec.Start.Time
		}
		err = show(cmd, []string{"window/" + old.Name + " already exists"})
	} else {
		start, err = r.create(cmd, conn, scheduler.CheckWindow)
	}
	if err != nil || !r.wait {
		return err
	}
	w, err := awaitEmpty(ctx, cmd, r.window.Name, start.Truncate(time.Second), scheduler.Window)
	if err != nil {
		return err
	}
	outcomes, err := outcomesOf(ctx, conn, w)
	if err != nil {
		return err
	}
	return show(cmd, describeEmpty(output.TerminalOf(cmd.OutOrStdout()), outcomes))
}

// describeEmpty reports that the workloads of the queues have left. Other pods do not fail the command, because nearly every node has
// some, and the next step of a maintenance, kubectl drain, evicts them.
func describeEmpty(terminal output.Terminal, all []outcome) []string {
	left := slices.DeleteFunc(all, func(o outcome) bool { return o.Fate != fateOutside })
	if len(left) == 0 {
		return []string{"The nodes are free."}
	}
	return append([]string{"The queues' workloads have left, but the nodes are not empty yet:"}, terminal.Lines(tableOfOutcomes(left))...)
}

// findEarlier returns the window that an earlier run of the same command has created, so that --wait can resume. It returns nil if
// there is no such window, or if it has ended.
func (r *creation) findEarlier(ctx context.Context, conn client.Reader) *v1alpha1.NodeWindow {
	var list v1alpha1.NodeWindowList
	if !r.wait || conn.List(ctx, &list) != nil { // Creating a window needs no permission to list them.
		return nil
	}
	for i := range list.Items {
		old := &list.Items[i]
		hasName := old.Name == r.window.Name || r.window.Name == "" && old.GenerateName == r.window.GenerateName
		if hasName && old.Status.State != "Ended" && r.hasSameSettings(old) {
			return old
		}
	}
	return nil
}

// hasSameSettings reports whether a window has the settings of the flags. A delay in --start counts from the window's creation.
func (r *creation) hasSameSettings(old *v1alpha1.NodeWindow) bool {
	want, got := r.window.Spec, old.Spec
	if r.start != "" {
		at, err := parseStart(r.start, want.TimeZone, old.CreationTimestamp.Time)
		if err != nil || got.Start == nil || got.Start.Sub(at).Abs() >= time.Minute {
			return false
		}
	}
	if want.Schedule == "" {
		want.Start, want.TimeZone = got.Start, got.TimeZone
	}
	want.Nodes, got.Nodes = sets.List(sets.New(want.Nodes...)), sets.List(sets.New(got.Nodes...))
	return equality.Semantic.DeepEqual(want, got)
}

// checker returns the effect of a window that does not exist.
type checker func(ctx context.Context, name string, spec *v1alpha1.NodeWindowSpec) (*explainv1.Window, error)

// create creates the window, prints its effect, and returns its start.
func (r *creation) create(cmd *cobra.Command, conn client.Client, check checker) (start time.Time, err error) {
	ctx, o := cmd.Context(), &r.window
	if r.start != "" {
		if start, err = parseStart(r.start, o.Spec.TimeZone, time.Now()); err != nil {
			return start, err
		}
		o.Spec.Start = &metav1.Time{Time: start}
	}
	w, outcomes, err := r.plan(ctx, conn, check)
	if err != nil {
		return start, err
	}
	terminal := output.TerminalOf(cmd.OutOrStdout())
	if len(outcomes) > 0 && outcomes[0].fails() && !r.mayFailJobs && !r.dryRun {
		return start, cmp.Or(show(cmd, terminal.Lines(tableOfOutcomes(outcomes))),
			errors.New("the window is not created, because jobs would fail. Wait until they have ended, or add --force"))
	}
	options, done := []client.CreateOption{client.DryRunAll}, "would be created"
	if !r.dryRun {
		options, done = nil, "created"
	}
	if err := createOrReplace(ctx, conn, o, options...); apierrors.IsAlreadyExists(err) {
		return start, fmt.Errorf(`window %s already exists. To wait for it, repeat its command with --wait. Otherwise choose another name, `+
			`or change it with "kubectl edit nodewindow %[1]s"`, o.Name)
	} else if err != nil {
		return start, withoutCRD(err)
	}
	w.Name = o.Name
	return w.Start, show(cmd, append([]string{"window/" + o.Name + " " + done}, describe(terminal, w, outcomes)...))
}

// createOrReplace creates a window. It takes over the name of a window that has ended.
func createOrReplace(ctx context.Context, conn client.Client, o *v1alpha1.NodeWindow, options ...client.CreateOption) error {
	err := conn.Create(ctx, o, options...)
	var old v1alpha1.NodeWindow
	if !apierrors.IsAlreadyExists(err) || conn.Get(ctx, client.ObjectKeyFromObject(o), &old) != nil || old.Status.State != "Ended" {
		return err
	}
	if len(options) > 0 { // a dry run
		return nil
	}
	if err := conn.Delete(ctx, &old, client.Preconditions{ResourceVersion: &old.ResourceVersion}); err != nil {
		return err
	}
	return conn.Create(ctx, o)
}

// plan returns the effect of the window, and sets its start unless it has a schedule.
func (r *creation) plan(ctx context.Context, conn client.Reader, check checker) (*explainv1.Window, []outcome, error) {
	spec := &r.window.Spec
	w, err := check(ctx, r.window.Name, spec)
	if err != nil {
		return nil, nil, err
	}
	if w.Nodes == 0 || w.Nodes < sets.New(spec.Nodes...).Len() {
		return nil, nil, fmt.Errorf(`%s; see "muster nodes"`, cmp.Or(append(w.Conflicts, "the window has already ended")...))
	}
	outcomes, err := outcomesOf(ctx, conn, w)
	if err != nil || spec.Schedule != "" {
		return w, outcomes, err
	}
	isChosen := spec.Start != nil
	spec.Start, spec.TimeZone = &metav1.Time{Time: w.Start}, ""
	if delay := delayForLimits(outcomes); delay > 0 && !isChosen {
		spec.Start.Time = w.Start.Add(delay)
		return r.plan(ctx, conn, check)
	}
	return w, outcomes, nil
}

// awaitEmpty waits until a window is active and no workload of another queue is on its nodes.
func awaitEmpty(
	ctx context.Context, cmd *cobra.Command, name string, start time.Time, get func(context.Context, string) (*explainv1.Window, error),
) (*explainv1.Window, error) {
	const interval, patience = time.Second, time.Minute
	shown, answered := "", time.Now()
	for pause.For(ctx, interval) == nil {
		w, err := get(ctx, name)
		if problem := (&explainv1.Problem{}); shown != "" && errors.As(err, &problem) && problem.Status == http.StatusNotFound {
			return nil, fmt.Errorf("window %s was deleted, and its nodes did not become free", name)
		} else if err != nil && time.Since(answered) > patience { // The scheduler may restart, or not have the window yet.
			return nil, fmt.Errorf("stopped waiting: %w", err)
		} else if err != nil {
			continue
		}
		switch answered = time.Now(); {
		case w.State == "Active" && w.Occupied == 0:
			return w, nil
		case w.State == "Active" && w.Occupied == w.Staying:
			return nil, fmt.Errorf(`only workloads that you must stop or move are left; see "muster window show %s"`, name)
		case w.State == "Ended" && w.Start.Before(start): // The scheduler still has the window that this one replaces.
			continue
		case w.State != "Active" && w.State != "Upcoming":
			return nil, fmt.Errorf("window %s is %s, and its nodes did not become free", name, strings.ToLower(w.State))
		}
		if text := progressOf(w); text != shown {
			shown = text
			fmt.Fprintln(cmd.ErrOrStderr(), text)
		}
	}
	return nil, fmt.Errorf(`stopped waiting: to resume, repeat the command; to end the window, run "muster window delete %s"`, name)
}

func progressOf(w *explainv1.Window) string {
	leaving, start := w.Occupied-w.Staying, "Waiting for the start at "+formatTime(w.Start)
	switch {
	case w.State == "Active":
		return "Waiting for " + output.Count(leaving, "workload") + " to leave."
	case leaving > 0:
		return start + "; " + output.Count(leaving, "workload") + " will leave."
	}
	return start + "; until then, short jobs can still use the nodes."
}
