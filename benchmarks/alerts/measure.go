package alerts

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/metrics/workloadmetrics"
)

// patience limits each wait.
const patience = 10 * time.Minute

func (b *bench) await(ctx context.Context, what string, holds wait.ConditionWithContextFunc) error {
	fmt.Fprintln(b.progress, "waiting for", what)
	if err := wait.PollUntilContextTimeout(ctx, 5*time.Second, patience, true, holds); err != nil {
		return fmt.Errorf("wait for %s: %w", what, err)
	}
	return nil
}

func (b *bench) awaitMeasuredPods(ctx context.Context, pods int) error {
	store, err := workloadmetrics.NewStore(b.Metrics().Store)
	if err != nil {
		return err
	}
	return b.await(ctx, "the metrics of all pods", func(ctx context.Context) (bool, error) {
		found, err := store.Instant(ctx, workloadmetrics.CPU.Query(&workloadmetrics.Scope{}, 0), time.Now())
		return len(found) == pods, err
	})
}

const rule = `{apiVersion: muster.sh/v1alpha1, kind: AlertRule, metadata: {namespace: %s, name: rule-%d},
  spec: {target: {kind: job, name: work}, metric: %s, aggregation: %s, threshold: "%d%s", for: %s}}`

// createRules creates rules that do not fire, with 48 combinations of a metric, an aggregation and a duration. Each namespace
// uses half of the combinations, to stay within its limit.
func (b *bench) createRules(ctx context.Context, count int) error {
	metrics := [][2]string{{"cpu", "%"}, {"cpu", ""}, {"memory", "%"}, {"memory", "Gi"}, {"networkReceive", "Mi"}, {"restarts", ""}}
	aggregations, durations := []string{"avg", "max"}, []string{"1m", "5m", "15m", "1h"}
	manifests := make([]string, count)
	for i := range manifests {
		m, team := metrics[i%6], i/rulesPerNamespace
		manifests[i] = fmt.Sprintf(rule, namespace(team), i, m[0], aggregations[i/6%2], 50+i%50, m[1], durations[team%2*2+i/12%2])
	}
	if err := b.apply(ctx, manifests...); err != nil {
		return err
	}
	return b.awaitRules(ctx)
}

func (b *bench) awaitRules(ctx context.Context) error {
	objects, err := dynamic.NewForConfig(b.RESTConfig())
	if err != nil {
		return err
	}
	return b.await(ctx, "all rules to have the state OK", func(ctx context.Context) (bool, error) {
		list, err := objects.Resource(v1alpha1.GroupVersion.WithResource("alertrules")).List(ctx, metav1.ListOptions{})
		return err == nil && !slices.ContainsFunc(list.Items, func(r unstructured.Unstructured) bool {
			state, _, _ := unstructured.NestedString(r.Object, "status", "state")
			return state != string(v1alpha1.AlertOK)
		}), err
	})
}

// components are the processes whose work depends on the rules.
var components = []string{
	localcluster.OperatorsComponent, localcluster.MetricsStoreComponent, localcluster.VMAlertComponent, localcluster.AlertmanagerComponent,
	"control-plane",
}

// cpuUse returns the use of each component and then their sum, in percent of a core.
func (b *bench) cpuUse(ctx context.Context, duration time.Duration) ([]float64, error) {
	fmt.Fprintln(b.progress, "measuring the CPU use for", duration)
	use := make([]float64, len(components)+1)
	add := func(sign float64) error {
		for i, name := range components {
			pid, err := b.PID(name)
			if err != nil {
				return err
			}
			cost, err := meter.Process(pid)
			if err != nil {
				return err
			}
			percent := sign * 100 * cost.CPU.Seconds() / duration.Seconds()
			use[i], use[len(components)] = use[i]+percent, use[len(components)]+percent
		}
		return nil
	}
	if err := add(-1); err != nil {
		return nil, err
	}
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(duration):
		return use, add(1)
	}
}

func (b *bench) measureCost(ctx context.Context, rules int, duration time.Duration) error {
	before, err := b.cpuUse(ctx, duration)
	if err != nil {
		return err
	}
	if err := b.createRules(ctx, rules); err != nil {
		return err
	}
	after, err := b.cpuUse(ctx, duration)
	if err != nil {
		return err
	}
	table := tabwriter.NewWriter(b.out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "PERCENT OF A CORE\tNO RULES\t%d RULES\tDIFFERENCE\n", rules)
	for i, name := range append(slices.Clone(components), "total") {
		fmt.Fprintf(table, "%s\t%.1f\t%.1f\t%.1f\n", name, before[i], after[i], after[i]-before[i])
	}
	return table.Flush()
}

// measureDelay measures the time from the moment at which the memory use has been high for the rule's duration.
func (b *bench) measureDelay(ctx context.Context, rounds int) error {
	const duration = 30 * time.Second
	if err := b.apply(ctx, fmt.Sprintf(rule, "default", 0, "memory", "avg", 50, "%", duration)); err != nil {
		return err
	}
	if err := b.awaitRules(ctx); err != nil {
		return err
	}
	fill := filepath.Join(b.shared, "fill")
	for round := range rounds {
		// The scrapes and evaluations have a period of 10 seconds, so each round starts at another point of that period.
		time.Sleep(time.Duration(round) * 10 * time.Second / time.Duration(rounds))
		firing, err := b.timeNotification(ctx, v1alpha1.NotificationFiring, func() error { return os.WriteFile(fill, nil, 0o600) })
		if err != nil {
			return err
		}
		resolved, err := b.timeNotification(ctx, v1alpha1.NotificationResolved, func() error { return os.Remove(fill) })
		if err != nil {
			return err
		}
		fmt.Fprintf(b.out, "notification %d: firing after %.1f s, resolved after %.1f s\n",
			round+1, (firing - duration).Seconds(), resolved.Seconds())
	}
	return nil
}

func (b *bench) timeNotification(ctx context.Context, want v1alpha1.AlertNotificationType, cause func() error) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	start := time.Now()
	if err := cause(); err != nil {
		return 0, err
	}
	select {
	case <-ctx.Done():
		return 0, fmt.Errorf("wait for a notification of the type %s: %w", want, ctx.Err())
	case got := <-b.notified:
		if got != want {
			return 0, fmt.Errorf("got a notification of the type %s, want %s", got, want)
		}
		return time.Since(start), nil
	}
}

func (b *bench) measureCharts(ctx context.Context) error {
	token, err := localcluster.APIToken(ctx, b.Client(), time.Hour)
	if err != nil {
		return err
	}
	work, err := b.Client().BatchV1().Jobs("default").Get(ctx, "work", metav1.GetOptions{})
	if err != nil {
		return err
	}
	for _, query := range []struct{ name, parameters string }{{"one chart", "?metric=memory"}, {"all charts", ""}} {
		times := make([]time.Duration, 20)
		for i := range times {
			time.Sleep(250 * time.Millisecond) // Stay below the server's rate limit.
			start := time.Now()
			if err := get(ctx, b.APIURL()+"/v1/jobs/"+string(work.UID)+"/metrics"+query.parameters, token); err != nil {
				return err
			}
			times[i] = time.Since(start)
		}
		slices.Sort(times)
		fmt.Fprintf(b.out, "%s: median %d ms, slowest %d ms\n", query.name, times[len(times)/2].Milliseconds(), slices.Max(times).Milliseconds())
	}
	return nil
}

func get(ctx context.Context, url, token string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		return fmt.Errorf("GET %s returned %s: %s", url, response.Status, body)
	}
	return err
}
