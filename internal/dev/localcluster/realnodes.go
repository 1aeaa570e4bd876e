package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/pki"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// nodeReadyTimeout limits the time from starting a real node until it is Ready.
const nodeReadyTimeout = 3 * time.Minute

// MissingForNodes returns the requirements that the host does not meet for real nodes in the cluster directory dir.
func MissingForNodes(ctx context.Context, dir string) node.Requirements {
	return node.Missing(ctx, dir)
}

func nodeName(i int) string { return fmt.Sprintf("node-%d", i+1) }

// nodeDir returns the directory with a real node's images, containers and logs.
func (l layout) nodeDir(name string) string { return filepath.Join(l.nodes(), name) }

// buildNetwork builds the binaries for real nodes, and creates the network that the nodes share with the control plane.
func (c *Cluster) buildNetwork(ctx context.Context) (addresses, error) {
	if missing := node.Missing(ctx, c.paths.dir); len(missing) > 0 {
		return addresses{}, fmt.Errorf("this machine cannot run real nodes: %s", missing)
	}
	capabilities, err := node.FindCapabilities(ctx)
	if err != nil {
		return addresses{}, err
	}
	for _, requirement := range capabilities.Lacking {
		c.state.Notes = append(c.state.Notes, requirement.String())
	}
	if c.spec.NodeBinaries != "" {
		if c.prebuilt, err = node.FindPrebuilt(ctx, c.spec.NodeBinaries); err != nil {
			return addresses{}, err
		}
	}
	tools := toolchain.All()
	if c.spec.Logs {
		tools = append(tools, toolchain.VictoriaLogs)
	}
	if c.spec.Platform != nil {
		tools = append(tools, toolchain.Helm, toolchain.VictoriaLogs, toolchain.VictoriaMetrics, toolchain.Alertmanager)
	}
	for _, server := range c.spec.monitoringServers() {
		tools = append(tools, server.tool)
	}
	if err := c.buildTools(ctx, "binaries for real nodes", tools...); err != nil {
		return addresses{}, err
	}
	if c.hub, err = network.NewHub(ctx); err != nil {
		return addresses{}, err
	}
	if err := c.claims.reserve(c.state.Ports, portAPIServer); err != nil {
		return addresses{}, err
	}
	// Use the same port number on the host and in the control plane's network namespace (the hub).
	port := strconv.Itoa(c.state.Ports[portAPIServer])
	inside := c.hub.IP().String()
	outside, err := c.hub.Forward(ctx, net.JoinHostPort(loopback, port), net.JoinHostPort(inside, port))
	if err != nil {
		return addresses{}, err
	}
	return addresses{bind: inside, routable: true, outside: outside, dial: c.hub.Dial}, nil
}

// startNodes starts the real nodes and waits until pods can run on them.
func (c *Cluster) startNodes(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	c.nodes = make([]*realNode, c.spec.Nodes)
	for i := range c.nodes {
		config, err := c.nodeConfig(i)
		if err != nil {
			return err
		}
		c.nodes[i] = &realNode{config: config, hub: c.hub, logf: c.steps.logf}
		group.Go(func() error {
			return c.steps.run(ctx, config.Name, func(ctx context.Context) error { return c.startNode(ctx, c.nodes[i]) })
		})
	}
	return group.Wait()
}

// startNode starts a node that is stopped, and waits until it is ready.
func (c *Cluster) startNode(ctx context.Context, target *realNode) error {
	started := time.Now()
	if wasStopped, err := target.start(ctx); err != nil || !wasStopped {
		return err
	}
	running, err := target.current()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, nodeReadyTimeout)
	defer cancel()
	if err := c.awaitNodeReady(ctx, target.config.Name, running.LogDir(), started); err != nil {
		return err
	}
	return c.awaitGPUDriver(ctx, target.config.Name, running.LogDir(), started)
}

// awaitNodeReady waits until the node has no taints for its conditions, and has reported Ready at a time later than started.
// The time check is needed because a Node object from an earlier run also looks ready.
func (c *Cluster) awaitNodeReady(ctx context.Context, name, logs string, started time.Time) error {
	list := cache.NewListWatchFromClient(c.client.CoreV1().RESTClient(), "nodes", "", fields.OneTermEqualSelector("metadata.name", name))
	condition := "it has not registered"
	_, err := watchtools.UntilWithSync(ctx, list, &corev1.Node{}, nil, func(event watch.Event) (bool, error) {
		found, ok := event.Object.(*corev1.Node)
		if !ok {
			return false, nil
		}
		var ready bool
		taint := slices.IndexFunc(found.Spec.Taints, isConditionTaint)
		if ready, condition = readyCondition(found, started); ready && taint >= 0 {
			// The taint may be, for example, node.kubernetes.io/disk-pressure, whose cause the user must fix on the
			// host.
			ready, condition = false, "it has the taint "+found.Spec.Taints[taint].Key
		}
		if gpus := found.Status.Allocatable[GPUResource]; ready && !c.spec.GPUShares && gpus.Value() < int64(c.spec.NodeGPUs) {
			ready, condition = false, "muster-node has not advertised its GPUs"
		}
		return ready, nil
	})
	if err != nil {
		return fmt.Errorf("node %s is not ready: %w (%s; its logs are in %s)", name, errors.Join(context.Cause(ctx), err), condition, logs)
	}
	return c.awaitSharedGPUs(ctx, name, logs)
}

// isConditionTaint excludes a cordon and the taints of users, which outlast a restart of the cluster.
func isConditionTaint(t corev1.Taint) bool {
	return strings.HasPrefix(t.Key, "node.kubernetes.io/") && t.Key != corev1.TaintNodeUnschedulable
}

func readyCondition(n *corev1.Node, since time.Time) (ready bool, why string) {
	i := slices.IndexFunc(n.Status.Conditions, func(c corev1.NodeCondition) bool { return c.Type == corev1.NodeReady })
	if i < 0 {
		return false, "it has not reported a Ready condition"
	}
	condition := n.Status.Conditions[i]
	if condition.LastHeartbeatTime.Time.Before(since.Truncate(time.Second)) {
		return false, "it has not reported a Ready condition since it started"
	}
	return condition.Status == corev1.ConditionTrue, condition.Message
}

// nodeConfig returns the configuration of node i.
func (c *Cluster) nodeConfig(i int) (node.Config, error) {
	name := nodeName(i)
	kubeconfig, err := c.issueNodeKubeconfig(name, c.plan.url(portAPIServer, ""))
	if err != nil {
		return node.Config{}, err
	}
	shared := slices.Clone(c.spec.SharedFolders)
	if c.spec.provisionsVolumes() {
		shared = append(shared, c.paths.volumes())
	}
	return node.Config{
		Name:            name,
		IP:              network.NodeIP(i),
		Pods:            network.PodCIDR(i),
		Dir:             c.paths.nodeDir(name),
		Binary:          c.plan.binary,
		Tools:           c.tools,
		Kubeconfig:      kubeconfig,
		ProxyKubeconfig: c.paths.kubeconfig(proxyUser),
		ClientCA:        c.plan.ca.CertFile("ca"),
		CPUs:            c.spec.NodeCPUs,
		MemoryBytes:     c.spec.NodeMemory.Value(),
		GPUs:            c.gpus(),
		Addresses:       c.addresses(),
		Kubelet:         c.spec.NodeKubelet,
		FeatureGates:    c.spec.FeatureGates,
		Shared:          shared,
		Prebuilt:        c.prebuilt,
	}, nil
}

// issueNodeKubeconfig issues a node's client certificate, writes its kubeconfig, and returns the kubeconfig's path.
func (c *Cluster) issueNodeKubeconfig(name, server string) (string, error) {
	certificate := pki.Certificate{File: name, User: "system:node:" + name, Groups: []string{"system:nodes"}}
	if err := c.plan.ca.Ensure(certificate); err != nil {
		return "", err
	}
	kubeconfig := c.paths.kubeconfig(name)
	if err := writeKubeconfig(kubeconfig, server, c.plan.ca, name); err != nil {
		return "", fmt.Errorf("kubeconfig of %s: %w", name, err)
	}
	return kubeconfig, nil
}

// RealNodes returns the names of the real nodes.
func (c *Cluster) RealNodes() []string {
	var names []string
	for _, target := range c.nodes {
		names = append(names, target.config.Name)
	}
	return names
}

// StopNode stops a real node immediately, like powering off a machine. StartNode restarts the node with its previous
// images and containers.
func (c *Cluster) StopNode(name string) error {
	target, err := c.findRealNode(name)
	if err != nil {
		return err
	}
	return target.stop()
}

// StartNode starts a real node that was stopped, and waits until it is ready.
func (c *Cluster) StartNode(ctx context.Context, name string) error {
	target, err := c.findRealNode(name)
	if err != nil {
		return err
	}
	return c.startNode(ctx, target)
}

// KillDaemon kills a daemon, such as kubelet or muster-node, on a running real node. The node restarts the daemon.
func (c *Cluster) KillDaemon(nodeName, daemon string) error {
	target, err := c.findRealNode(nodeName)
	if err != nil {
		return err
	}
	running, err := target.current()
	if err != nil {
		return err
	}
	return running.KillDaemon(daemon)
}

// Dial connects to an address on the real nodes' network, which is not reachable from the host.
func (c *Cluster) Dial(address string) (net.Conn, error) {
	if c.hub == nil {
		return nil, errors.New("the cluster has no real nodes")
	}
	return c.hub.Dial(address)
}

// NewClient creates a machine outside the cluster, on the real nodes' network. The caller must close the client.
func (c *Cluster) NewClient() (*network.Client, error) {
	if c.hub == nil {
		return nil, errors.New("the cluster has no real nodes")
	}
	return c.hub.NewClient(network.ClientIP())
}

// FailGPU injects a fault such as "xid 79" into a mock GPU of a running real node. gpu is an index or a UUID. The fault
// "well" clears earlier faults.
func (c *Cluster) FailGPU(nodeName, gpu, fault string) error {
	target, err := c.findRealNode(nodeName)
	if err != nil {
		return err
	}
	running, err := target.current()
	if err != nil {
		return err
	}
	return running.FailGPU(gpu, fault)
}

func (c *Cluster) findRealNode(name string) (*realNode, error) {
	i := slices.IndexFunc(c.nodes, func(p *realNode) bool { return p.config.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("unknown real node %q: use one of %v", name, c.RealNodes())
	}
	return c.nodes[i], nil
}

// LoadImage loads an image archive in "docker save" format on all running real nodes.
func (c *Cluster) LoadImage(ctx context.Context, archive string) error {
	return c.steps.run(ctx, "load "+filepath.Base(archive), func(ctx context.Context) error {
		group, ctx := errgroup.WithContext(ctx)
		for _, target := range c.nodes {
			if running, err := target.current(); err == nil {
				group.Go(func() error { return running.LoadImage(ctx, archive) })
			}
		}
		return group.Wait()
	})
}

// LoadImage loads an image archive on all real nodes of the cluster in dir, which another process may own. It returns
// the number of nodes.
func LoadImage(ctx context.Context, dir, archive string) (int, error) {
	paths := layout{dir: dir}
	state, err := ReadState(dir)
	if err != nil {
		return 0, err
	}
	if state.Spec.Nodes == 0 {
		return 0, errors.New("the cluster has no real nodes, and simulated nodes do not run images")
	}
	for i := range state.Spec.Nodes {
		if err := node.LoadImage(ctx, paths.nodeDir(nodeName(i)), archive); err != nil {
			return 0, err
		}
	}
	return state.Spec.Nodes, nil
}

// stopNodes stops all real nodes concurrently.
func (c *Cluster) stopNodes() error {
	var group errgroup.Group
	errs := make([]error, len(c.nodes))
	for i, target := range c.nodes {
		group.Go(func() error {
			if target != nil {
				errs[i] = target.stop()
			}
			return nil
		})
	}
	_ = group.Wait() // errors are collected in errs
	return errors.Join(errs...)
}
