package cni

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/containernetworking/cni/pkg/skel"
	"github.com/containernetworking/cni/pkg/types"
	result "github.com/containernetworking/cni/pkg/types/100"
	"github.com/containernetworking/cni/pkg/version"

	"muster.sh/muster/netd/networks"
)

// commandTimeout limits each CNI command. It is shorter than the timeouts of container runtimes.
const commandTimeout = 60 * time.Second

// Main runs muster-cni and returns its exit code.
func Main(args []string) int {
	if len(args) > 0 {
		if err := install(args); err != nil {
			warnf("%v", err)
			return 1
		}
		return 0
	}
	if filepath.Base(os.Args[0]) == addressName {
		return (&addresses{networks: networks.Socket}).run()
	}
	kubelet := &pods{kubeletDir: defaultKubeletDir, root: "/"}
	p := &plugin{
		host: &Host{Root: "/", Records: "/var/lib/cni/muster", Port: openCard, CPUs: kubelet.cpus, ComesHome: returnTimeout},
		pods: kubelet, networks: networks.Socket,
	}
	return p.run()
}

type plugin struct {
	host     *Host
	pods     *pods
	networks string // path of muster-node's socket
}

func (p *plugin) run() int {
	failed := skel.PluginMainFuncsWithError(skel.CNIFuncs{
		Add: p.with(p.add), Del: p.with(p.del), Check: p.with(p.check), GC: p.with(p.collect),
	}, version.All,
		"muster-cni attaches SR-IOV virtual functions to pods")
	if failed == nil {
		return 0
	}
	_ = failed.Print() // the runtime reads the error from stdout
	return 1
}

func (p *plugin) with(do func(context.Context, *skel.CmdArgs) error) func(*skel.CmdArgs) error {
	return func(args *skel.CmdArgs) error {
		ctx, stop := context.WithTimeout(context.Background(), commandTimeout)
		defer stop()
		return do(ctx, args)
	}
}

func (p *plugin) add(ctx context.Context, args *skel.CmdArgs) error {
	given, version, err := p.attach(ctx, args)
	if err != nil {
		return err
	}
	return types.PrintResult(given, version)
}

// attach attaches the virtual function that the network configuration specifies. If the plugin runs in the primary
// network's plugin chain, attach attaches all of the pod's virtual functions.
func (p *plugin) attach(ctx context.Context, args *skel.CmdArgs) (given *result.Result, version string, err error) {
	n, err := parseNetwork(args.StdinData, args.Args)
	if err != nil {
		return nil, "", err
	}
	if n.KubeletDir != "" {
		p.pods.kubeletDir = n.KubeletDir
	}
	to := target{container: args.ContainerID, namespace: args.Netns, name: args.IfName, arguments: args.Args}
	switch {
	case n.DeviceID != "":
		given, err = p.host.attach(ctx, n, args.StdinData, to)
	case n.RawPrevResult != nil:
		given, err = p.addAll(ctx, n, to)
	default:
		err = errors.New("no virtual function is specified. Annotate the NetworkAttachmentDefinition with " + networks.ResourceAnnotation +
			", and request that resource in the pod")
	}
	return given, n.CNIVersion, err
}

// addAll attaches all of the pod's virtual functions, and adds them to the result of the previous plugins.
func (p *plugin) addAll(ctx context.Context, n *Network, to target) (*result.Result, error) {
	if err := version.ParsePrevResult(&n.PluginConf); err != nil {
		return nil, err
	}
	given, err := result.NewResultFromResult(n.PrevResult)
	if err != nil {
		return nil, err
	}
	question, err := p.pods.question(ctx, to.arguments)
	if err != nil || len(question.Devices)+len(question.Claimed) == 0 {
		return given, err
	}
	all, err := networks.Ask(ctx, p.networks, question)
	if err != nil {
		return nil, err
	}
	to.chained = to.name
	for _, a := range all {
		network, err := parseNetwork(a.Config, "")
		if err != nil {
			return nil, fmt.Errorf("%s: %w", a.Interface, err)
		}
		to.name = a.Interface
		attached, err := p.host.attach(ctx, network, a.Config, to)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", a.Interface, err)
		}
		for _, address := range attached.IPs {
			address.Interface = new(len(given.Interfaces))
			given.IPs = append(given.IPs, address)
		}
		given.Interfaces = append(given.Interfaces, attached.Interfaces...)
	}
	return given, nil
}

// del releases the container's virtual functions for this network. It is idempotent, and succeeds if nothing was
// attached.
func (p *plugin) del(ctx context.Context, args *skel.CmdArgs) error {
	var config types.PluginConf
	if err := json.Unmarshal(args.StdinData, &config); err != nil {
		return fmt.Errorf("read the network's configuration: %w", err)
	}
	return p.releaseAll(ctx, func(r *Record) bool { return r.Container == args.ContainerID && r.runtimeInterface() == args.IfName })
}

func (p *plugin) releaseAll(ctx context.Context, which func(*Record) bool) error {
	addresses, err := records(p.host.Records).find(which)
	for _, address := range addresses {
		err = errors.Join(err, p.releaseIf(ctx, address, which))
	}
	return err
}

func (p *plugin) releaseIf(ctx context.Context, address string, still func(*Record) bool) error {
	unlock, err := records(p.host.Records).lock(address)
	if err != nil {
		return err
	}
	defer unlock()
	r, err := records(p.host.Records).load(address)
	if err != nil || r == nil || !still(r) {
		return err // another pod now uses the function
	}
	err = p.host.release(ctx, r)
	if errors.Is(err, errNotReturned) || errors.Is(err, errResetting) {
		// Let the pod terminate. The function is restored when the next pod gets it.
		warnf("%s: %v", address, err)
		return nil
	}
	return err
}

// check returns an error if the pod no longer has its virtual function.
func (p *plugin) check(_ context.Context, args *skel.CmdArgs) error {
	n, err := parseNetwork(args.StdinData, args.Args)
	if err != nil || n.DeviceID == "" {
		return err
	}
	found, err := records(p.host.Records).find(func(r *Record) bool {
		return r.Container == args.ContainerID && r.runtimeInterface() == args.IfName
	})
	if err != nil || len(found) > 0 {
		return err
	}
	return fmt.Errorf("no virtual function is attached as interface %s of container %s", args.IfName, args.ContainerID)
}

// collect implements the CNI GC command. It releases the network's virtual functions whose attachments the container
// runtime no longer lists as valid.
func (p *plugin) collect(ctx context.Context, args *skel.CmdArgs) error {
	var config types.PluginConf
	if err := json.Unmarshal(args.StdinData, &config); err != nil {
		return fmt.Errorf("read the network's configuration: %w", err)
	}
	return p.releaseAll(ctx, func(r *Record) bool {
		return (r.Network == config.Name || r.Chained != "") && !isNetwork(r.Namespace) &&
			!slices.Contains(config.ValidAttachments, types.GCAttachment{ContainerID: r.Container, IfName: r.runtimeInterface()})
	})
}
