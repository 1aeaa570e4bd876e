package run

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	topology "github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/generated/clientset/versioned"
	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	config "k8s.io/kubelet/config/v1beta1"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/kubelet"
	"muster.sh/muster/netd/networks"
	"muster.sh/muster/node/zones"
)

// Run runs the node daemon until ctx is cancelled.
func Run(ctx context.Context, credentials *rest.Config, o Options) error {
	client, err := kubelet.New(o.Resources, net.JoinHostPort(o.Kubelet, strconv.Itoa(o.KubeletPort)), credentials)
	if err != nil {
		return err
	}
	defer client.Close()
	objects, err := topology.NewForConfig(credentials)
	if err != nil {
		return err
	}
	server, err := kubernetes.NewForConfig(credentials)
	if err != nil {
		return err
	}
	nodes := server.CoreV1().Nodes()
	node := &ownNode{nodes: nodes, name: o.Node}
	changed, gpus := make(chan struct{}, 1), &gpu.GPUs{Replicas: o.Replicas, MIG: o.MIG}
	offerOf := func(of deviceType) offer { return newOffer(o, client, server, node, changed, of) }
	hardware := &inventory{
		Options: o, changed: changed, gpus: gpus, functions: newFunctions(o, offerOf),
		offer: offerOf(deviceType{
			name: "GPUs", byName: "as " + gpu.Resource, claims: gpu.Driver, claimable: true, kind: gpus.Kind, isResource: gpu.IsResource,
			claimed: claimedGPUs, shares: gpu.ShareSpecs{Dir: o.CDI},
		}),
	}
	group, ctx := errgroup.WithContext(ctx)
	d := &daemon{
		Options: o, inventory: hardware, kubelet: client, node: node,
		health:    healthReporter{node: o.Node, server: server, known: map[string]gpuhealth.Health{}},
		publisher: zones.Publisher{Objects: objects.TopologyV1alpha2().NodeResourceTopologies(), Nodes: nodes},
	}
	d.shares.events = &d.health
	if o.MetricsPort > 0 {
		served, err := newMetrics(o, credentials, d.view)
		if err != nil {
			return err
		}
		group.Go(func() error { return served.Start(ctx) })
	}
	if o.Networks != "" {
		definitions, err := dynamic.NewForConfig(credentials)
		if err != nil {
			return err
		}
		group.Go(func() error {
			return networks.Serve(ctx, o.Networks, &clusterNetworks{server.CoreV1(), definitions, hardware.functions.known})
		})
	}
	group.Go(func() error { return hardware.run(ctx, group) })
	group.Go(func() error { return d.loop(ctx) })
	return group.Wait()
}

// daemon publishes the node's resources and their allocations to the cluster.
type daemon struct {
	Options
	inventory *inventory
	kubelet   *kubelet.Client
	publisher zones.Publisher
	node      *ownNode
	health    healthReporter
	shares    shareMonitor
	held      atomic.Pointer[kubelet.Holdings] // result of the last poll

	// policies is the kubelet's configuration. started is the modification time of the kubelet's socket, which changes
	// when the kubelet restarts.
	policies *config.KubeletConfiguration
	started  time.Time
	errorLog errorLogger
}

// allocationDelay is the time that the kubelet gets to process a change before it is polled again.
const allocationDelay = 100 * time.Millisecond

func (d *daemon) loop(ctx context.Context) error {
	for again := time.NewTimer(d.Interval); ; { // poll, because the kubelet sends no notifications
		select {
		case <-again.C:
			again.Reset(d.Interval)
		case <-d.inventory.changed:
			again.Reset(min(allocationDelay, d.Interval))
		case <-ctx.Done():
			return nil
		}
		now := d.inventory.now.Load()
		if now == nil {
			continue
		}
		if err := d.publish(ctx, now); ctx.Err() == nil {
			d.errorLog.observe(d.Log, err)
		}
	}
}

func (d *daemon) publish(ctx context.Context, now *state) error {
	var labelErr error
	if now.gpus != nil {
		labelErr = d.node.Label(ctx, d.inventory.gpus.Labels(now.gpus, now.machine))
	} else if d.DRAVFs {
		_, labelErr = d.node.Labels(ctx) // a label selects how virtual functions are advertised
	}
	if err := d.readPolicies(ctx); err != nil {
		return errors.Join(labelErr, err)
	}
	held, err := d.kubelet.Holdings(ctx)
	if err != nil {
		return errors.Join(labelErr, err)
	}
	d.held.Store(&held)
	eventErr := d.health.report(ctx, now.machine.GPUs, held)
	report := zones.Topology(d.Node, now.machine, d.policies, held)
	if d.GPUShares {
		eventErr = errors.Join(eventErr, d.shares.update(ctx, held, d.readUsage()))
		report.Attributes = append(report.Attributes, d.shares.attributes(now.machine.GPUs, held)...)
	}
	wrote, err := d.publisher.Publish(ctx, report)
	evictionErr := d.node.RequestEvictions(ctx, d.health.server.CoreV1(), podsToEvict(now.machine.GPUs, held), d.shares.exceeded)
	if wrote {
		d.Log.Debug("zones published", "pods", len(held.Pods))
	}
	return errors.Join(labelErr, eventErr, evictionErr, err)
}

// readPolicies rereads the kubelet's configuration if the kubelet has restarted. The configuration cannot change
// otherwise.
func (d *daemon) readPolicies(ctx context.Context) error {
	socket, err := os.Stat(d.Resources)
	if err != nil {
		return fmt.Errorf("cannot find the kubelet's socket: %w; check that node.kubeletDir is the kubelet's --root-dir", err)
	}
	if d.policies != nil && socket.ModTime().Equal(d.started) {
		return nil
	}
	policies, err := d.kubelet.Configuration(ctx)
	if err != nil {
		return err
	}
	d.policies, d.started = policies, socket.ModTime()
	return nil
}
