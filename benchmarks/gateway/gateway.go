// Package gateway measures the throughput and latency of requests through the chart's gateway, and directly to a pod.
package gateway

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/echo"
	"muster.sh/muster/internal/dev/localcluster"
)

const (
	image        = "muster.local/echo:bench"
	host         = "echo.muster.localhost"
	startTimeout = 3 * time.Minute
)

// manifests run this binary as the server, behind a load balancer and the Gateway.
var manifests = []string{
	`{apiVersion: v1, kind: Pod, metadata: {name: echo, labels: {app: echo}},
	  spec: {containers: [{name: echo, image: "` + image + `", args: [gateway, --serve]}]}}`,
	`{apiVersion: v1, kind: Service, metadata: {name: echo},
	  spec: {type: LoadBalancer, selector: {app: echo}, ports: [{port: 80, targetPort: ` + echo.HTTPPort + `}]}}`,
	`{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: echo},
	  spec: {parentRefs: [{namespace: ` + localcluster.MusterNamespace + `, name: ` + localcluster.GatewayName + `}],
	  hostnames: [` + host + `], rules: [{backendRefs: [{name: echo, port: 80}]}]}}`,
}

type options struct {
	connections []int
	duration    time.Duration
	serve       bool
}

// NewCommand returns the command that runs the benchmark.
func NewCommand() *cobra.Command {
	var o options
	c := &cobra.Command{
		Use:   "gateway",
		Short: "Measure HTTP requests through the gateway, and directly to a pod",
		Long: `Start a local cluster with one real node, Traefik and MetalLB, and send small HTTP/1.1 requests to one pod
from a client on the node's network. Each connection sends its next request when it has the previous response.
The client, the gateway and the pod share this machine's CPUs. Needs root.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if o.serve {
				return echo.Serve(c.Context())
			}
			if o.duration <= 0 || len(o.connections) == 0 || slices.Min(o.connections) < 1 {
				return errors.New("--connections and --duration must be greater than 0")
			}
			return o.run(c.Context(), c.OutOrStdout(), c.ErrOrStderr())
		},
	}
	c.Flags().IntSliceVar(&o.connections, "connections", []int{1, 32}, "numbers of concurrent connections")
	c.Flags().DurationVar(&o.duration, "duration", 10*time.Second, "duration of each measurement")
	c.Flags().BoolVar(&o.serve, "serve", false, "run the server of the pod")
	_ = c.Flags().MarkHidden("serve") // The flag exists.
	return c
}

func (o *options) run(ctx context.Context, out, progress io.Writer) (err error) {
	cluster, err := localcluster.Up(ctx, localcluster.Spec{Nodes: 1, Gateway: true, Progress: progress})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	pod, service, err := deploy(ctx, cluster)
	if err != nil {
		return err
	}
	client, err := cluster.NewClient()
	if err != nil {
		return err
	}
	defer client.Close()
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PATH\tCONNECTIONS\tREQUESTS/S\tP50\tP99")
	for _, connections := range o.connections {
		for _, path := range []struct{ name, scheme, address string }{
			{"directly to the pod", "http", net.JoinHostPort(pod, echo.HTTPPort)},
			{"load balancer", "http", net.JoinHostPort(service, "80")},
			{"gateway, HTTP", "http", net.JoinHostPort(localcluster.GatewayAddress, "80")},
			{"gateway, HTTPS", "https", net.JoinHostPort(localcluster.GatewayAddress, "443")},
		} {
			r, err := measure(ctx, target{
				url:  path.scheme + "://" + host,
				dial: func(ctx context.Context, _, _ string) (net.Conn, error) { return client.Dial(ctx, "tcp", path.address) },
			}, connections, o.duration)
			if err != nil {
				return fmt.Errorf("%s: %w", path.name, err)
			}
			fmt.Fprintf(table, "%s\t%d\t%.0f\t%.2f ms\t%.2f ms\n", path.name, connections, r.perSecond, r.p50.Seconds()*1e3, r.p99.Seconds()*1e3)
		}
	}
	return table.Flush()
}

// deploy starts the server, and returns the addresses of its pod and its load balancer.
func deploy(ctx context.Context, cluster *localcluster.Cluster) (podIP, serviceIP string, err error) {
	self, err := os.Executable()
	if err != nil {
		return "", "", err
	}
	if err := cluster.LoadProgram(ctx, image, self); err != nil {
		return "", "", err
	}
	for _, manifest := range manifests {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(manifest), object); err != nil {
			return "", "", err
		}
		if err := cluster.Apply(ctx, object); err != nil {
			return "", "", err
		}
	}
	core := cluster.Client().CoreV1()
	err = wait.PollUntilContextTimeout(ctx, time.Second, startTimeout, true, func(ctx context.Context) (bool, error) {
		pod, podErr := core.Pods(metav1.NamespaceDefault).Get(ctx, "echo", metav1.GetOptions{})
		service, serviceErr := core.Services(metav1.NamespaceDefault).Get(ctx, "echo", metav1.GetOptions{})
		if err := errors.Join(podErr, serviceErr); err != nil || pod.Status.PodIP == "" || len(service.Status.LoadBalancer.Ingress) == 0 {
			return false, err
		}
		podIP, serviceIP = pod.Status.PodIP, service.Status.LoadBalancer.Ingress[0].IP
		return true, nil
	})
	if err != nil {
		return "", "", fmt.Errorf("wait for the addresses of the pod and its Service: %w", err)
	}
	return podIP, serviceIP, nil
}
