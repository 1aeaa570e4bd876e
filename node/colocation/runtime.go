package colocation

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	nri "github.com/containerd/nri/pkg/api"
	"github.com/containerd/nri/pkg/stub"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/node/colocation/cgroup"
)

// container is a running container. It omits the environment, which can contain secrets.
type container struct {
	name, cgroup, sandbox string
	pod                   types.UID
	podCgroup             string
	// network is the path of the pod's network namespace, or "" for the host network.
	network string
	// layer holds the upper and the work directory of the root file system. It is empty for snapshotters other than overlayfs.
	layer []string
	// emptyDirs holds the directories of the container's emptyDir volumes, by volume name.
	emptyDirs map[string]string
}

// plugin is the NRI plugin, which tracks the running containers. Its handlers return no errors, because an error would keep
// a container from starting.
type plugin struct {
	// starting is called when a container exists, but has not run its program yet.
	starting func(context.Context, types.UID)

	mu         sync.Mutex
	containers map[string]container
}

// startTimeout limits the delay of a container. The runtime disconnects a plugin that takes two seconds.
const startTimeout = 1500 * time.Millisecond

// serve connects to the runtime, also after each restart of the runtime, and reports whether it is connected.
func (p *plugin) serve(ctx context.Context, socket string, report func(error)) {
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		s, err := stub.New(p, stub.WithPluginName("muster-colocation"), stub.WithPluginIdx("90"), stub.WithSocketPath(socket))
		if err == nil {
			err = s.Start(ctx)
		}
		if err != nil {
			report(fmt.Errorf("%w; new pods get no class until you enable NRI in the container runtime", err))
			return
		}
		report(nil)
		s.Wait()
		report(errors.New("the container runtime has disconnected"))
	}, time.Second)
}

// running returns the running containers by ID, or nil if the runtime has not listed them yet.
func (p *plugin) running() map[string]container {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.containers)
}

func newContainer(pod *nri.PodSandbox, c *nri.Container) container {
	network := ""
	for _, namespace := range pod.GetLinux().GetNamespaces() {
		if namespace.GetType() == "network" {
			network = namespace.GetPath()
		}
	}
	return container{
		name: c.GetName(), cgroup: cgroup.Resolve(c.GetLinux().GetCgroupsPath()), sandbox: pod.GetId(), network: network,
		pod: types.UID(pod.GetUid()), podCgroup: cgroup.Resolve(pod.GetLinux().GetCgroupParent()),
		layer: writableLayer(int(c.GetPid())), emptyDirs: emptyDirs(pod.GetUid(), c.GetMounts()),
	}
}

// Synchronize replaces the list of containers after the plugin has connected.
func (p *plugin) Synchronize(_ context.Context, pods []*nri.PodSandbox, all []*nri.Container) ([]*nri.ContainerUpdate, error) {
	sandboxes := map[string]*nri.PodSandbox{}
	for _, pod := range pods {
		sandboxes[pod.GetId()] = pod
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.containers = map[string]container{}
	for _, c := range all {
		if c.GetPid() != 0 && c.GetState() != nri.ContainerState_CONTAINER_STOPPED {
			p.containers[c.GetId()] = newContainer(sandboxes[c.GetPodSandboxId()], c)
		}
	}
	return nil, nil
}

// StartContainer applies the settings before the container runs its program.
func (p *plugin) StartContainer(ctx context.Context, pod *nri.PodSandbox, c *nri.Container) error {
	started := newContainer(pod, c)
	p.mu.Lock()
	p.containers[c.GetId()] = started
	p.mu.Unlock()
	if source := pod.GetAnnotations()["kubernetes.io/config.source"]; source != "" && source != "api" {
		return nil // The API server has no object with the UID of a static pod. The kubelet overwrites this annotation.
	}
	ctx, done := context.WithTimeout(ctx, startTimeout)
	go func() {
		defer done()
		p.starting(ctx, started.pod)
	}()
	<-ctx.Done()
	return nil
}

// StopContainer forgets a container.
func (p *plugin) StopContainer(ctx context.Context, pod *nri.PodSandbox, c *nri.Container) ([]*nri.ContainerUpdate, error) {
	return nil, p.RemoveContainer(ctx, pod, c)
}

// RemoveContainer forgets a container.
func (p *plugin) RemoveContainer(_ context.Context, _ *nri.PodSandbox, c *nri.Container) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.containers, c.GetId())
	return nil
}

// nriLog sends the messages of the NRI library to the agent's log.
type nriLog struct{ *slog.Logger }

// Debugf logs a detail.
func (l nriLog) Debugf(_ context.Context, format string, args ...any) {
	l.Debug(fmt.Sprintf(format, args...))
}

// Infof logs a detail. The library calls it for each attempt to connect.
func (l nriLog) Infof(ctx context.Context, format string, args ...any) {
	l.Debugf(ctx, format, args...)
}

// Warnf logs a warning.
func (l nriLog) Warnf(_ context.Context, format string, args ...any) {
	l.Warn(fmt.Sprintf(format, args...))
}

// Errorf logs an error.
func (l nriLog) Errorf(_ context.Context, format string, args ...any) {
	l.Error(fmt.Sprintf(format, args...))
}
