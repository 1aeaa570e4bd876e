package run

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/kubernetes"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"

	"muster.sh/muster/internal/host/deviceplugin"
	"muster.sh/muster/internal/host/dra"
	"muster.sh/muster/internal/host/kubelet"
)

// offer advertises one kind of device through either a device plugin or DRA. It never uses both, because neither
// mechanism sees the other's allocations.
type offer struct {
	Options
	deviceType
	kubelet *kubelet.Client
	server  kubernetes.Interface
	node    *ownNode
	given   chan<- struct{} // signaled when devices are allocated to a container

	mode offerMode
	// serving is the context of the servers for the current mode, and stop cancels it.
	serving context.Context
	stop    context.CancelFunc
	plugins served
	driver  *dra.Driver
}

// deviceType describes a kind of device.
type deviceType struct {
	// name and byName are used in messages. name describes the devices, and byName describes how pods request the
	// devices without a ResourceClaim.
	name, byName string
	// claims is the DRA driver name. claimable is true if the devices can be advertised through DRA.
	claims    string
	claimable bool
	shares    dra.Shares
	kind      func(resource string) deviceplugin.Kind
	// isResource reports whether a resource name refers to these devices. claimed returns the devices that a container
	// is allocated through claims.
	isResource func(name string) bool
	claimed    func(*podresources.ContainerResources) []string
}

// supply provides the current devices for each mode.
type supply struct {
	plugins func() (offered map[string][]deviceplugin.Device, refused error)
	claims  func() []dra.Device
}

func newOffer(o Options, client *kubelet.Client, server kubernetes.Interface, node *ownNode, given chan<- struct{}, of deviceType) offer {
	return offer{Options: o, deviceType: of, kubelet: client, server: server, node: node, given: given, stop: func() {}}
}

type offerMode int

const (
	undecided offerMode = iota
	byPlugin
	toClaims
)

func (o *offer) describe(w offerMode) string {
	return map[offerMode]string{byPlugin: o.byName, toClaims: "to claims"}[w]
}

// DRALabel is the node label that overrides the --dra flag. Its value is "true" or "false".
const DRALabel = "muster.sh/dra"

// replace advertises the current devices. Call replace only after the devices are known, because the kubelet treats an
// empty list as the loss of devices that running pods use. The result refused describes problems that retrying cannot
// fix.
func (o *offer) replace(ctx context.Context, group *errgroup.Group, now supply) (refused, err error) {
	if _, err := os.Stat(o.Plugins); err != nil {
		return nil, fmt.Errorf("offer %s to the kubelet: %w", o.name, err) // the kubelet creates the directory when it starts
	}
	if refused, err = o.decide(ctx); err != nil {
		return refused, err
	}
	if o.mode == toClaims {
		o.offerClaims(group, now.claims())
		return refused, nil
	}
	offered, problem := now.plugins()
	o.plugins.replace(o.serving, group, offered, o.kind)
	return errors.Join(refused, problem), nil
}

// decide switches to the desired mode (device plugin or DRA), unless pods still use devices through the other mode.
func (o *offer) decide(ctx context.Context) (refused, err error) {
	wanted := o.wanted(ctx)
	if o.mode == wanted {
		return nil, nil
	}
	held, err := o.kubelet.Holdings(ctx)
	if err != nil {
		return nil, err
	}
	next := wanted
	if pod := o.userOf(held, wanted); pod != "" {
		next = byPlugin + toClaims - wanted
		refused = fmt.Errorf("%s are offered %s instead of %s until no pod uses one; %s still does",
			o.name, o.describe(next), o.describe(wanted), pod)
	}
	switch {
	case next == o.mode:
		return refused, nil
	case o.mode != undecided: // a pod might be allocated a device right now, so stop serving and check again
		o.stop()
		o.mode = undecided
		return nil, fmt.Errorf("changing the way in which %s are offered", o.name)
	case next == toClaims && slices.ContainsFunc(held.Allocatable.GetDevices(), o.isOurs):
		return nil, fmt.Errorf("a device plugin offers %s on this node; they are offered to claims after the plugin stops", o.name)
	}
	o.mode = next
	o.serving, o.stop = context.WithCancel(ctx)
	o.plugins, o.driver = newServed(o.Options, o.given), nil
	return refused, nil
}

// nodeLabelTimeout limits how long startup waits for the API server. After the timeout, the --dra flag decides the
// mode.
const nodeLabelTimeout = 2 * time.Second

func (o *offer) wanted(ctx context.Context) offerMode {
	if !o.claimable {
		return byPlugin
	}
	if o.mode == undecided {
		labelCtx, stop := context.WithTimeout(ctx, nodeLabelTimeout)
		defer stop()
		_, _ = o.node.Labels(labelCtx)
	}
	if label := o.node.Known()[DRALabel]; label == "true" || label == "" && o.DRA {
		return toClaims
	}
	return byPlugin
}

func (o *offer) isOurs(d *podresources.ContainerDevices) bool { return o.isResource(d.ResourceName) }

// userOf returns a pod that uses a device through a mode other than wanted, or an empty string.
func (o *offer) userOf(held kubelet.Holdings, wanted offerMode) string {
	other := func(c *podresources.ContainerResources) bool { return slices.ContainsFunc(c.Devices, o.isOurs) }
	if wanted == byPlugin {
		other = func(c *podresources.ContainerResources) bool { return len(o.claimed(c)) > 0 }
	}
	for _, pod := range held.Pods {
		if slices.ContainsFunc(pod.Containers, other) {
			return pod.Namespace + "/" + pod.Name
		}
	}
	return ""
}

func (o *offer) offerClaims(group *errgroup.Group, devices []dra.Device) {
	driver, serves := o.driver, o.driver != nil
	if !serves && len(devices) == 0 {
		return
	}
	if !serves {
		driver = &dra.Driver{
			Name: o.claims, Node: o.Node, Server: o.server, Log: o.Log, Folder: o.Drivers, Registry: o.Plugins, Pod: o.Pod, Shares: o.shares,
		}
		o.driver = driver
	}
	driver.Offer(devices)
	if !serves {
		o.Log.Info("offering "+o.name+" to claims", "driver", o.claims, "number", len(devices))
		serving := o.serving
		group.Go(func() error { return driver.Serve(serving) })
	}
}
