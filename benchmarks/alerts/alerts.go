// Package alerts measures the delay of notifications, the cost of AlertRules and the response time of charts.
package alerts

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
)

// rulesPerNamespace is the default limit.
const rulesPerNamespace = 100

type options struct {
	rules, rounds int
	duration      time.Duration
}

// NewCommand returns the command that runs the benchmark.
func NewCommand() *cobra.Command {
	var o options
	c := &cobra.Command{
		Use:   "alerts",
		Short: "Measure the cost of AlertRules, the delay of notifications and the response time of charts",
		Long: `Start a local cluster with one real node, VictoriaMetrics, vmalert and Alertmanager, and run a job of two
pods in each of several namespaces. Compare the CPU use without and with the rules. While the rules exist,
raise the memory use of one job several times, and wait for the notification. Needs root.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.rules < 1 || o.rules > 4000 || o.rounds < 1 || o.duration <= 0 {
				return errors.New("--rules must be from 1 to 4000, and --rounds and --duration must be greater than 0")
			}
			return o.run(c.Context(), c.OutOrStdout(), c.ErrOrStderr())
		},
	}
	c.Flags().IntVar(&o.rules, "rules", 1000, "number of AlertRules")
	c.Flags().IntVar(&o.rounds, "rounds", 5, "number of notifications to time")
	c.Flags().DurationVar(&o.duration, "duration", time.Minute, "duration of each measurement of CPU use")
	return c
}

// bench is a running benchmark.
type bench struct {
	*localcluster.Cluster
	out, progress io.Writer
	// shared is a directory that the pods mount.
	shared string
	// notified receives the type of each notification.
	notified chan v1alpha1.AlertNotificationType
}

func (o *options) run(ctx context.Context, out, progress io.Writer) (err error) {
	b := &bench{out: out, progress: progress, notified: make(chan v1alpha1.AlertNotificationType, o.rules)}
	if b.shared, err = os.MkdirTemp("", "muster-bench-alerts"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(b.shared)) }()
	receiver := httptest.NewServer(b)
	defer receiver.Close()
	if err := b.start(ctx, receiver.URL); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	if err := b.startJobs(ctx, (o.rules+rulesPerNamespace-1)/rulesPerNamespace); err != nil {
		return err
	}
	if err := b.measureCost(ctx, o.rules, o.duration); err != nil {
		return err
	}
	if err := b.measureDelay(ctx, o.rounds); err != nil {
		return err
	}
	return b.measureCharts(ctx)
}

// ServeHTTP receives a notification.
func (b *bench) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var message struct {
		Type v1alpha1.AlertNotificationType
	}
	if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	b.notified <- message.Type
}

func (b *bench) start(ctx context.Context, receiverURL string) error {
	urlFile := filepath.Join(b.shared, "receiver")
	if err := os.WriteFile(urlFile, []byte(receiverURL), 0o600); err != nil {
		return err
	}
	channel := config.AlertChannel{Name: "bench", Default: true, Webhook: &config.AlertEndpoint{URLFile: urlFile}}
	var err error
	b.Cluster, err = localcluster.Up(ctx, localcluster.Spec{
		Nodes: 1, SharedFolders: []string{b.shared}, Progress: b.progress, API: &localcluster.APISpec{},
		Schedulers: []localcluster.SchedulerSpec{localcluster.DefaultScheduler(), localcluster.MusterScheduler()},
		Operators:  &localcluster.OperatorsSpec{},
		Metrics:    &localcluster.MetricsSpec{Alerts: config.Alerts{Channels: []config.AlertChannel{channel}}},
	})
	return err
}

// job is a Job with a namespace, a shell script and the shared directory as parameters.
const job = `{apiVersion: batch/v1, kind: Job, metadata: {namespace: %s, name: work}, spec: {parallelism: 2, template: {
  metadata: {annotations: {` + v1alpha1.GangMembersAnnotation + `: "2"}},
  spec: {schedulerName: muster, restartPolicy: Never, terminationGracePeriodSeconds: 0,
    containers: [{name: main, image: "` + localcluster.ShellImageName + `", command: [sh, -c, %q],
      resources: {requests: {cpu: 10m}, limits: {cpu: 500m, memory: 64Mi}}, volumeMounts: [{name: shared, mountPath: /shared}]}],
    volumes: [{name: shared, hostPath: {path: %q}}]}}}}`

// fillScript uses 70% of the memory limit while the file /shared/fill exists.
const fillScript = `while :; do
  until [ -e /shared/fill ]; do sleep 0.2; done; dd if=/dev/zero of=/dev/shm/fill bs=1M count=45
  while [ -e /shared/fill ]; do sleep 0.2; done; rm /dev/shm/fill
done`

// startJobs runs fillScript in the namespace default, and an idle job in each other namespace.
func (b *bench) startJobs(ctx context.Context, namespaces int) error {
	image, err := localcluster.ShellImage(ctx)
	if err != nil {
		return err
	}
	if err := b.LoadImage(ctx, image); err != nil {
		return err
	}
	manifests := []string{fmt.Sprintf(job, "default", fillScript, b.shared)}
	for i := range namespaces {
		manifests = append(manifests, fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s}}", namespace(i)),
			fmt.Sprintf(job, namespace(i), "sleep 86400", b.shared))
	}
	if err := b.apply(ctx, manifests...); err != nil {
		return err
	}
	return b.awaitMeasuredPods(ctx, 2*(namespaces+1))
}

func namespace(i int) string { return fmt.Sprint("team-", i) }

func (b *bench) apply(ctx context.Context, manifests ...string) error {
	objects := make([]*unstructured.Unstructured, len(manifests))
	for i, manifest := range manifests {
		if err := yaml.Unmarshal([]byte(manifest), &objects[i]); err != nil {
			return err
		}
	}
	return b.Apply(ctx, objects...)
}
