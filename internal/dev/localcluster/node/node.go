// Package node runs real Kubernetes nodes on the local host, with kubelet, containerd, runc and kube-proxy. Each node
// has its own network, mount, PID, UTS, IPC and cgroup namespaces, root file system and IP address. Nodes require root
// on Linux; Missing reports other unmet requirements.
//
// The host's configuration is not changed. After Stop, or after the process that started a node is killed, only the
// files in the node's directory remain.
package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync/atomic"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/node/cgroup"
	"muster.sh/muster/internal/dev/localcluster/node/inside"
)

// InitMain implements the muster-local subcommand InitCommand, which runs inside a node. It returns the exit code.
func InitMain(args []string) int { return inside.Main(args) }

// InitCommand is the sub-command under which muster-local must serve InitMain.
const InitCommand = inside.Command

// Node is a running node.
type Node struct {
	config   Config
	files    layout
	hub      *network.Hub
	process  *exec.Cmd
	lifeline *os.File // closing it stops the node
	janitor  *janitor
	ended    chan struct{}
}

// Start starts a node and returns when its daemons are running. The kubelet then registers the node with the API
// server. The node runs until Stop is called or this process exits.
func Start(ctx context.Context, hub *network.Hub, config Config) (*Node, error) {
	if err := config.validate(); err != nil {
		return nil, fmt.Errorf("node %s: %w", config.Name, err)
	}
	n := &Node{config: config, files: layout(config.Dir), hub: hub, ended: make(chan struct{})}
	if err := n.start(ctx); err != nil {
		return nil, fmt.Errorf("start node %s: %w", config.Name, err)
	}
	return n, nil
}

func (n *Node) start(ctx context.Context) error {
	host, err := cgroup.Detect(n.config.Cgroups)
	if err != nil {
		return err
	}
	if err := n.prepare(host); err != nil {
		return err
	}
	// A stale socket makes the kubelet register its plugin late, and then unregister the plugin for a moment.
	sockets := filepath.Join(n.files.state("kubelet"), "plugins_registry")
	if err := os.RemoveAll(sockets); err != nil {
		return err
	}
	if err := os.MkdirAll(sockets, 0o750); err != nil {
		return err
	}
	group, err := newGroup(ctx, host, n.config)
	if err != nil {
		return err
	}
	if n.janitor, err = startJanitor(n.config.Binary, n.files.log("janitor"), group); err != nil {
		return errors.Join(err, group.Remove(ctx))
	}
	status, err := n.spawn()
	if err != nil {
		return errors.Join(err, n.janitor.finish())
	}
	defer func() { _ = status.Close() }()
	if err := n.release(ctx, group, status); err != nil {
		return errors.Join(err, n.Stop())
	}
	return nil
}

// groups counts the cgroups that this process has created.
var groups atomic.Int64

// newGroup creates the node's cgroup. It first removes stale cgroups, which remain when an earlier process was killed
// together with its cleanup process (the janitor).
func newGroup(ctx context.Context, host cgroup.Host, c Config) (*cgroup.Group, error) {
	if err := cgroup.Sweep(); err != nil {
		return nil, fmt.Errorf("remove old cgroups: %w", err)
	}
	// One process may have several nodes of the same name, in several clusters.
	unique, err := cgroup.Name(os.Getpid(), fmt.Sprintf("%s-%d", c.Name, groups.Add(1)))
	if err != nil {
		return nil, err
	}
	group, err := host.Create(unique)
	if err != nil {
		return nil, err
	}
	// Raise the node's CPU weight so that the node gets enough CPU time on a busy host. By default the whole node has
	// the weight of one process.
	cpus := runtime.NumCPU()
	if c.CPUs > 0 {
		cpus = min(cpus, c.CPUs)
	}
	if err := group.Weigh(cpus); err != nil {
		return nil, errors.Join(err, group.Remove(ctx))
	}
	return group, nil
}

// prepare writes the node's configuration files.
func (n *Node) prepare(host cgroup.Host) error {
	if err := n.files.create(); err != nil {
		return err
	}
	files, err := n.config.configuration(host.Mode)
	if err != nil {
		return err
	}
	spec := n.config.spec(host)
	if err := n.config.usePrebuilt(spec); err != nil {
		return err
	}
	if files[specFile], err = spec.Encode(); err != nil {
		return err
	}
	for name, content := range files {
		if err := os.WriteFile(n.files.file(name), content, 0o600); err != nil {
			return err
		}
	}
	return nil
}

// Name returns the node's name.
func (n *Node) Name() string { return n.config.Name }

// LogDir returns the directory that contains containerd.log, kubelet.log, kube-proxy.log and init.log.
func (n *Node) LogDir() string { return n.files.logs() }

// Ended returns a channel that is closed when the node has stopped for any reason.
func (n *Node) Ended() <-chan struct{} { return n.ended }

// Stop stops the node immediately, like powering off a machine. When it returns, only the node's directory remains.
// Stop is idempotent.
func (n *Node) Stop() error {
	_ = n.lifeline.Close()       // an earlier Stop may have closed it
	_ = n.process.Process.Kill() // the process may have exited already
	<-n.ended
	return errors.Join(n.hub.Detach(n.config.Name), n.janitor.finish())
}
