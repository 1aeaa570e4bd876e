package jobs

import (
	"context"
	"fmt"
	"io"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

const (
	// debounce is how long to wait for further changes after a change.
	debounce = 200 * time.Millisecond
	// resyncInterval is how often the displayed job ages are refreshed and the watches are restarted.
	resyncInterval = 10 * time.Second
)

// watchJobs prints the jobs and their changes until the context ends.
func watchJobs(ctx context.Context, c *apiclient.Cluster, out io.Writer, format string) error {
	if format != "" && format != wide {
		return fmt.Errorf("--watch cannot be combined with -o %s", format)
	}
	shown, changed := output.NewScreen(out), make(chan struct{}, 1)
	shown.Fixed = listHeaderLines
	for {
		following, cancel := context.WithCancel(ctx)
		err := follow(following, c, changed)
		if err == nil {
			err = showUntilResync(following, c, shown, changed)
		}
		cancel()
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return err
		}
	}
}

// showUntilResync prints the jobs after each change, until the next resync is due or the context ends.
func showUntilResync(ctx context.Context, c *apiclient.Cluster, shown *output.Screen, changed <-chan struct{}) error {
	for resync := time.After(resyncInterval); ; {
		l, err := jobTable(ctx, c, shown.IsInteractive()) // Otherwise each new estimate would repeat a row.
		if err != nil {
			return err
		}
		shown.Show(shown.LinesOf(l)...)
		select {
		case <-ctx.Done():
			return nil
		case <-resync:
			return nil
		case <-changed:
			time.Sleep(debounce)
		}
	}
}

// follow sends a signal on the channel changed whenever a job or pod changes, until the context ends.
func follow(ctx context.Context, c *apiclient.Cluster, changed chan<- struct{}) error {
	for _, k := range jobview.Jobs {
		if err := followList(ctx, c, changed, k.List(), client.MatchingLabelsSelector{Selector: k.Selector()}); err != nil &&
			!workload.IsOptional(k, err) {
			return err
		}
	}
	return followList(ctx, c, changed, &corev1.PodList{})
}

func followList(
	ctx context.Context, c *apiclient.Cluster, changed chan<- struct{}, list client.ObjectList, options ...client.ListOption,
) error {
	events, err := c.Watch(ctx, list, append(options, client.InNamespace(c.Namespace))...)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, events.Stop)
	go func() {
		for range events.ResultChan() {
			select {
			case changed <- struct{}{}:
			default: // A signal is already pending.
			}
		}
	}()
	return nil
}
