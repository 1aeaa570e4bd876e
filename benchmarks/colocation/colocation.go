// Package colocation measures how much batch work delays a service on the same node, without and with workload classes.
package colocation

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/gobuild"
)

// bench is a running benchmark.
type bench struct {
	*localcluster.Cluster
	rounds, seconds int
	guaranteed      bool
	alternatives    bool
	agentArgs       []string
	out, progress   io.Writer
}

// NewCommand returns the command that runs the benchmark.
func NewCommand() *cobra.Command {
	var b bench
	c := &cobra.Command{
		Use:   "colocation",
		Short: "Measure the latency of a service beside batch work, without and with workload classes",
		Long: `Start a local cluster with one real node, a web service under a fixed request rate, and two batch pods that can
each use all CPUs. Alternate between the service alone, batch work without classes and batch work with classes,
and report the medians. Needs root, a checkout of Muster and an otherwise idle machine.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if b.rounds < 1 || b.seconds < 1 || b.seconds > 50 {
				return errors.New("--rounds must be at least 1, and --seconds from 1 to 50")
			}
			b.out, b.progress = c.OutOrStdout(), c.ErrOrStderr()
			return b.run(c.Context())
		},
	}
	c.Flags().IntVar(&b.rounds, "rounds", 5, "number of runs of each setup")
	c.Flags().IntVar(&b.seconds, "seconds", 6, "duration of each run")
	c.Flags().BoolVar(&b.guaranteed, "guaranteed", false, "give the service limits that equal its requests, and skip the load spikes")
	c.Flags().BoolVar(&b.alternatives, "alternatives", false, "also run the batch work with SCHED_IDLE, and without the first CPU")
	c.Flags().StringArrayVar(&b.agentArgs, "colocation-arg", nil, "flag for the agent, such as --pressure-percent=20 (repeatable)")
	return c
}

const (
	image     = "muster.local/colocation:local"
	queue     = `{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: default, annotations: {%s: %s}}, spec: {}}`
	container = `{name: %s, image: "` + image + `", args: [":%d"], resources: {%s: {cpu: %s, memory: 256Mi}}}`
	pod       = `{apiVersion: v1, kind: Pod, metadata: {namespace: default, name: %s, labels: {muster.sh/queue: default, %s: %s}},
      spec: {schedulerName: muster, terminationGracePeriodSeconds: 0, containers: [%s]}}`
)

// The programs, as POD:PORT. The load generator shares the service's pod, so that it has the same class.
const server, generator, batchA, batchB = "service:8080", "service:8081", "batch-a:8080", "batch-b:8080"

func (b *bench) run(ctx context.Context) (err error) {
	b.Cluster, err = localcluster.Up(ctx, localcluster.Spec{
		Nodes: 1, Colocation: true, ColocationArgs: b.agentArgs, Progress: b.progress,
		Schedulers: []localcluster.SchedulerSpec{localcluster.DefaultScheduler(), localcluster.MusterScheduler()},
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	program := filepath.Join(b.Dir(), "workload")
	build := gobuild.Build{
		Env: []string{"CGO_ENABLED=0", gobuild.Flags}, Args: []string{"-o", program},
		Packages: []string{"muster.sh/muster/benchmarks/colocation/workload"},
	}
	if err := build.Run(ctx); err != nil {
		return err
	}
	err = errors.Join(b.LoadProgram(ctx, image, program), b.apply(ctx, queue, v1alpha1.QueueClassAnnotation, v1alpha1.ClassLatencySensitive))
	if err == nil {
		err = b.measureLatency(ctx)
	}
	if err != nil || b.guaranteed {
		return err
	}
	return b.measureSpikes(ctx)
}

func (b *bench) apply(ctx context.Context, format string, args ...any) error {
	object := &unstructured.Unstructured{}
	if err := yaml.Unmarshal(fmt.Appendf(nil, format, args...), object); err != nil {
		return err
	}
	return b.Apply(ctx, object)
}

// arrange creates or relabels the pods, waits until the node has applied their classes, and starts or stops the batch work.
func (b *bench) arrange(ctx context.Context, s setup) error {
	service, batch, kind := v1alpha1.ClassStandard, v1alpha1.ClassStandard, "requests"
	var classified int32
	if s.classes {
		service, batch, classified = v1alpha1.ClassLatencySensitive, v1alpha1.ClassBatch, 3
	}
	if b.guaranteed {
		kind = "limits"
	}
	both := fmt.Sprintf(container+","+container, "server", 8080, kind, "600m", "generator", 8081, kind, "400m")
	work := fmt.Sprintf(container, "main", 8080, "requests", "400m")
	err := errors.Join(b.apply(ctx, pod, "service", v1alpha1.ClassLabel, service, both),
		b.apply(ctx, pod, "batch-a", v1alpha1.ClassLabel, batch, work), b.apply(ctx, pod, "batch-b", v1alpha1.ClassLabel, batch, work))
	if err != nil {
		return err
	}
	return b.await(ctx, time.Second, func(state *v1alpha1.ColocationState) bool {
		return state.Pods[v1alpha1.ClassLatencySensitive]+state.Pods[v1alpha1.ClassBatch] == classified && len(state.Throttled) == 0 &&
			errors.Join(b.call(ctx, server, "burn", 0), b.call(ctx, generator, "burn", 0),
				b.call(ctx, batchA, path.Join("burn", s.yield), s.threads), b.call(ctx, batchB, path.Join("burn", s.yield), s.threads)) == nil
	})
}

// await polls the node's ColocationState until it satisfies a condition.
func (b *bench) await(ctx context.Context, interval time.Duration, holds func(*v1alpha1.ColocationState) bool) error {
	state := &v1alpha1.ColocationState{}
	err := wait.PollUntilContextTimeout(ctx, interval, 2*time.Minute, false, func(ctx context.Context) (bool, error) {
		state = &v1alpha1.ColocationState{}
		content, err := b.Client().Discovery().RESTClient().Get().
			AbsPath("apis", v1alpha1.GroupVersion.String(), v1alpha1.ColocationStateResource.Resource, b.RealNodes()[0]).DoRaw(ctx)
		return err == nil && yaml.Unmarshal(content, state) == nil && holds(state), nil
	})
	if err != nil {
		return fmt.Errorf("wait for the node, which has the pods %v and throttles %v: %w", state.Pods, state.Throttled, err)
	}
	return nil
}

// call sends a request to a program through the API server, and reads the numbers in the response.
func (b *bench) call(ctx context.Context, program, route string, n int, results ...any) error {
	content, err := b.Client().CoreV1().RESTClient().Get().Namespace(metav1.NamespaceDefault).Resource("pods").Name(program).
		SubResource("proxy").Suffix(route).Param("n", fmt.Sprint(n)).DoRaw(ctx)
	if err == nil {
		_, err = fmt.Sscan(string(content), results...)
	}
	return err
}
