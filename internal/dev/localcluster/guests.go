package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	spdyclient "k8s.io/client-go/transport/spdy"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
	"k8s.io/streaming/pkg/httpstream/spdy"

	"muster.sh/muster/internal/dev/localcluster/guest"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// GuestSpec describes a node in a virtual machine.
type GuestSpec struct {
	// Name is the node's name.
	Name     string
	Hardware guest.Hardware
	// Kubelet is an optional function that changes the kubelet's configuration.
	Kubelet func(*kubeletconfig.KubeletConfiguration)
	// Programs maps file names in guest.ProgramsDir to paths on the host.
	Programs map[string]string
	// Images lists the image archives that the node imports when it boots.
	Images []string
}

// guestReadyTimeout limits the time from starting a guest until its node is Ready. With emulation, a guest needs about
// a minute on two idle cores.
const guestReadyTimeout = 10 * time.Minute

// MissingForGuests returns the requirements for running nodes in virtual machines that this host does not meet.
func MissingForGuests(ctx context.Context) node.Requirements { return guest.Missing(ctx) }

// StartGuest starts a node in a virtual machine (a guest) and waits until the node is ready. The guest stops when the
// cluster stops. The cluster must not have real nodes, because the control plane would then listen in a network
// namespace that guests cannot reach.
func (c *Cluster) StartGuest(ctx context.Context, spec GuestSpec) error {
	if c.spec.Nodes > 0 {
		return errors.New("a cluster cannot have both guests and real nodes")
	}
	return c.steps.run(ctx, spec.Name, func(ctx context.Context) error {
		started := time.Now()
		running, err := c.bootGuest(ctx, spec)
		if err != nil {
			return err
		}
		c.guests = append(c.guests, running)
		ctx, cancel := context.WithTimeout(ctx, guestReadyTimeout)
		defer cancel()
		return c.awaitNodeReady(whileRunning(ctx, running), spec.Name, running.LogDir(), started)
	})
}

// whileRunning returns a context that is also canceled when the guest exits.
func whileRunning(ctx context.Context, g *guest.Guest) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	go func() {
		select {
		case <-g.Ended():
			cancel(errors.New("the virtual machine exited"))
		case <-ctx.Done():
			cancel(nil)
		}
	}()
	return ctx
}

func (c *Cluster) bootGuest(ctx context.Context, spec GuestSpec) (*guest.Guest, error) {
	tools, err := toolchain.Build(ctx, nil, node.Tools()...)
	if err != nil {
		return nil, err
	}
	server := fmt.Sprintf("https://%s:%d", guest.HostIP, c.state.Ports[portAPIServer])
	kubeconfig, err := c.issueNodeKubeconfig(spec.Name, server)
	if err != nil {
		return nil, err
	}
	if err := c.claims.reserve(c.state.Ports, kubeletPortName(spec.Name)); err != nil {
		return nil, err
	}
	gpus := c.gpus()
	if gpus != nil {
		gpus.Kubeconfig = c.paths.kubeconfig(nodeUser + "-" + spec.Name)
		if err := writeKubeconfig(gpus.Kubeconfig, server, c.plan.ca, nodeUser); err != nil {
			return nil, err
		}
	}
	return guest.Start(guest.Config{
		Node: node.Config{
			Name:         spec.Name,
			Dir:          c.paths.nodeDir(spec.Name),
			Binary:       c.plan.binary,
			Tools:        tools,
			Kubeconfig:   kubeconfig,
			ClientCA:     c.plan.ca.CertFile("ca"),
			Kubelet:      spec.Kubelet,
			FeatureGates: c.spec.FeatureGates,
			GPUs:         gpus,
		},
		Hardware:    spec.Hardware,
		Programs:    spec.Programs,
		Images:      spec.Images,
		KubeletPort: c.state.Ports[kubeletPortName(spec.Name)],
	})
}

func kubeletPortName(nodeName string) string { return "kubelet-" + nodeName }

// ExecInGuest runs a command in the first container of a pod on a guest, and returns its standard output followed by its
// standard error. It calls the kubelet directly, because the API server cannot reach a guest.
func (c *Cluster) ExecInGuest(ctx context.Context, pod *corev1.Pod, command ...string) (string, error) {
	config := &rest.Config{TLSClientConfig: rest.TLSClientConfig{
		Insecure: true, // the kubelet's certificate is self-signed
		CertFile: c.plan.ca.CertFile("kubelet-client"), KeyFile: c.plan.ca.KeyFile("kubelet-client"),
	}}
	tlsConfig, err := rest.TLSConfigFor(config)
	if err != nil {
		return "", err
	}
	// The default transport sends pings, which can cut off the end of the output (kubernetes/kubernetes#60140).
	transport, err := spdy.NewRoundTripper(tlsConfig)
	if err != nil {
		return "", err
	}
	upgrader := spdyclient.NewUpgraderForStreaming(transport)
	executor, err := remotecommand.NewSPDYExecutorForTransports(transport, upgrader, http.MethodPost, &url.URL{
		Scheme: "https", Host: fmt.Sprintf("%s:%d", loopback, c.state.Ports[kubeletPortName(pod.Spec.NodeName)]),
		Path:     path.Join("/exec", pod.Namespace, pod.Name, pod.Spec.Containers[0].Name),
		RawQuery: url.Values{"command": command, "output": {"1"}, "error": {"1"}}.Encode(),
	})
	if err != nil {
		return "", err
	}
	var stdout, stderr strings.Builder
	err = executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: &stdout, Stderr: &stderr})
	if ctx.Err() != nil {
		return "", context.Cause(ctx) // the streams may still write to the buffers
	}
	return stdout.String() + stderr.String(), err
}

// GuestLogs returns the paths of the log files of all guests.
func (c *Cluster) GuestLogs() []string {
	var files []string
	for _, g := range c.guests {
		files = append(files, g.Logs()...)
	}
	return files
}

func (c *Cluster) stopGuests() error {
	var errs []error
	for _, g := range c.guests {
		errs = append(errs, g.Stop())
	}
	return errors.Join(errs...)
}
