package doctor

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/klog/v2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/chartlabels"
	"muster.sh/muster/internal/pod/logtail"
)

var (
	addressPoolResource  = schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "ipaddresspools"}
	metalLBStateResource = addressPoolResource.GroupVersion().WithResource("configurationstates")
	ipPoolResource       = schema.GroupVersionResource{Group: "muster.sh", Version: "v1alpha1", Resource: "ippools"}
)

const speakerComponent = "load-balancer-speaker"

// addressPool is an IPAddressPool of MetalLB.
type addressPool struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Addresses []string `json:"addresses"`
	} `json:"spec"`
	Status struct {
		AssignedIPv4  int64 `json:"assignedIPv4"`
		AvailableIPv4 int64 `json:"availableIPv4"`
	} `json:"status"`
}

// metalLBState is a ConfigurationState, in which a MetalLB pod reports whether it accepts the configuration.
type metalLBState struct {
	metav1.ObjectMeta `json:"metadata"`
	Status            struct {
		Result       string `json:"result"`
		ErrorSummary string `json:"errorSummary"`
	} `json:"status"`
}

// loadBalancers checks that Muster's Services of type LoadBalancer have addresses, and that MetalLB can announce them.
func (e *examination) loadBalancers(ctx context.Context) ([]Finding, error) {
	services, servicesErr := listVisible(e, func(namespace string) ([]corev1.Service, error) {
		all, err := e.Kube.CoreV1().Services(namespace).List(ctx, metav1.ListOptions{FieldSelector: "spec.type=LoadBalancer"})
		if err != nil {
			return nil, err
		}
		return slices.DeleteFunc(all.Items, func(s corev1.Service) bool { return s.Spec.Type != corev1.ServiceTypeLoadBalancer }), nil
	})
	pools, err := listAs[addressPool](ctx, e, addressPoolResource, metav1.NamespaceAll)
	if apierrors.IsNotFound(err) {
		err = nil
	}
	found := withoutAddress(services, pools, err == nil)
	if err := cmp.Or(servicesErr, err); err != nil {
		return found, err
	}
	nodes, err := e.nodes()
	if err != nil {
		return found, err
	}
	if len(pools) == 0 {
		inCloud := slices.ContainsFunc(nodes, func(n corev1.Node) bool { return n.Spec.ProviderID != "" })
		if len(services) == 0 && !inCloud {
			found = e.unmet(false, "No load balancer was found. The Gateway, and TCP and UDP ports of services and VMs, need one.", installMetalLB)
		}
		return found, nil
	}
	vmPools, err := listAs[v1alpha1.IPPool](ctx, e, ipPoolResource, metav1.NamespaceAll)
	if err != nil && !apierrors.IsNotFound(err) {
		return found, err
	}
	found = slices.Concat(found, overlaps(pools, vmPools, nodes), e.excludedNodes(nodes))
	refused, err := e.refusedConfiguration(ctx)
	return append(found, refused...), err
}

const installMetalLB = "If the cluster has no load balancer, set the chart value loadBalancer.addresses to unused addresses of the " +
	"nodes' subnet."

// withoutAddress reports Muster's Services that wait for an address. poolsKnown is false if the pools cannot be listed.
func withoutAddress(services []corev1.Service, pools []addressPool, poolsKnown bool) []Finding {
	var names []string
	var first *corev1.Service
	for i := range services {
		s, owner := &services[i], metav1.GetControllerOf(&services[i])
		own := chartlabels.Match(s.Labels) || owner != nil && (owner.Kind == "Microservice" || owner.Kind == "LightVM")
		if own && len(s.Status.LoadBalancer.Ingress) == 0 {
			names, first = append(names, klog.KObj(s).String()), cmp.Or(first, s)
		}
	}
	if first == nil {
		return nil
	}
	f := Finding{
		Level: Fault, Problem: fmt.Sprintf("These Services have no external address, and are reachable only on node ports: %s.", list(names)),
		Fix: fmt.Sprintf("See the node ports and events with: kubectl -n %s describe service %s", first.Namespace, first.Name),
	}
	hasRoom := func(p addressPool) bool { return p.Status.AvailableIPv4 > 0 || p.Status.AssignedIPv4 == 0 }
	if poolsKnown && len(pools) == 0 {
		f.Fix = installMetalLB + " " + f.Fix
	} else if poolsKnown && !slices.ContainsFunc(pools, hasRoom) {
		f.Fix = "All of MetalLB's IPv4 addresses are in use. Add addresses to loadBalancer.addresses, or to your own IPAddressPool."
	}
	return []Finding{f}
}

// addressRange is a range of IP addresses that includes both ends.
type addressRange struct{ first, last netip.Addr }

// parseRange parses a network, a range such as 192.0.2.1-192.0.2.9, or one address. Invalid text overlaps nothing.
func parseRange(text string) addressRange {
	if prefix, err := netip.ParsePrefix(text); err == nil {
		last := prefix.Addr().AsSlice()
		for bit := prefix.Bits(); bit < len(last)*8; bit++ {
			last[bit/8] |= 0x80 >> (bit % 8)
		}
		end, _ := netip.AddrFromSlice(last)
		return addressRange{prefix.Masked().Addr(), end}
	}
	from, to, _ := strings.Cut(text, "-")
	first, _ := netip.ParseAddr(strings.TrimSpace(from))
	last, _ := netip.ParseAddr(strings.TrimSpace(cmp.Or(to, from)))
	return addressRange{first, last}
}

func (r addressRange) overlaps(other addressRange) bool {
	return r.first.IsValid() && other.first.IsValid() && r.first.Compare(other.last) <= 0 && other.first.Compare(r.last) <= 0
}

// overlaps reports MetalLB's pools that contain addresses of VMs or nodes. Two machines would respond to ARP requests
// for such an address.
func overlaps(pools []addressPool, vmPools []v1alpha1.IPPool, nodes []corev1.Node) []Finding {
	var found []Finding
	for i := range pools {
		overlapsPool := func(r addressRange) bool {
			return slices.ContainsFunc(pools[i].Spec.Addresses, func(text string) bool { return parseRange(text).overlaps(r) })
		}
		var others []string
		for _, p := range vmPools {
			subnet := parseRange(p.Spec.Subnet)
			if overlapsPool(addressRange{cmp.Or(parseRange(p.Spec.First).first, subnet.first), cmp.Or(parseRange(p.Spec.Last).last, subnet.last)}) {
				others = append(others, "IPPool "+p.Name)
			}
		}
		for j := range nodes {
			if slices.ContainsFunc(nodes[j].Status.Addresses, func(a corev1.NodeAddress) bool { return overlapsPool(parseRange(a.Address)) }) {
				others = append(others, "node "+nodes[j].Name)
			}
		}
		if len(others) > 0 {
			found = append(found, Finding{
				Level: Fault, Problem: fmt.Sprintf("MetalLB's pool %s overlaps the addresses of %s.", klog.KObj(&pools[i]), list(others)),
				Fix: "Remove these addresses from loadBalancer.addresses, or from your own IPAddressPool.",
			})
		}
	}
	return found
}

// excludedNodes reports that the chart's MetalLB announces nothing, because all of its nodes have the exclusion label.
func (e *examination) excludedNodes(nodes []corev1.Node) []Finding {
	daemons, _ := e.daemonSets() // The NodeDaemons check reports the error.
	for i := range daemons {
		d := &daemons[i]
		if !isSpeaker(*d) || slices.Contains(d.Spec.Template.Spec.Containers[0].Args, "--ignore-exclude-lb=true") {
			continue
		}
		selected := selectedNodes(d, nodes)
		announces := func(n *corev1.Node) bool { return !metav1.HasLabel(n.ObjectMeta, corev1.LabelNodeExcludeBalancers) }
		if len(selected) > 0 && !slices.ContainsFunc(selected, announces) {
			return []Finding{{
				Level:   Fault,
				Problem: fmt.Sprintf("MetalLB announces no address, because all of its nodes have the label %s.", corev1.LabelNodeExcludeBalancers),
				Fix:     "Remove the label from a node, or set the chart value loadBalancer.ignoreExcludeLabel=true.",
			}}
		}
	}
	return nil
}

// refusedConfiguration reports the first error that a MetalLB pod has found in its configuration.
func (e *examination) refusedConfiguration(ctx context.Context) ([]Finding, error) {
	states, err := listAs[metalLBState](ctx, e, metalLBStateResource, metav1.NamespaceAll)
	if apierrors.IsNotFound(err) { // Older versions of MetalLB do not report their state.
		return nil, nil
	}
	i := slices.IndexFunc(states, func(s metalLBState) bool { return s.Status.Result == "Invalid" })
	if i < 0 {
		return nil, err
	}
	return []Finding{{
		Level: Fault, Problem: fmt.Sprintf("MetalLB refuses its configuration: %s.", logtail.Printable(states[i].Status.ErrorSummary)),
		Fix: fmt.Sprintf("Correct the chart's loadBalancer values, or MetalLB's objects in namespace %s.", states[i].Namespace),
	}}, nil
}

// setupJobs checks the Jobs with which the chart creates its Gateway and its address pool, and tests a new image.
func (e *examination) setupJobs(ctx context.Context) ([]Finding, error) {
	jobs, err := e.Kube.BatchV1().Jobs(metav1.NamespaceAll).List(ctx,
		metav1.ListOptions{LabelSelector: chartlabels.Select("setup")})
	if err != nil {
		return nil, err
	}
	var found []Finding
	for i := range jobs.Items {
		if job := &jobs.Items[i]; job.Status.Succeeded == 0 {
			found = append(found, Finding{
				Level:   Fault,
				Problem: fmt.Sprintf("Job %s, which applies the chart's Gateway or address pool, has not succeeded.", klog.KObj(job)),
				Fix:     fmt.Sprintf("kubectl -n %s logs job/%s, then correct the values and run helm upgrade again.", job.Namespace, job.Name),
			})
		}
	}
	checks, err := e.Kube.CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Select("image-check")})
	if err != nil {
		return found, err
	}
	if why := whyNotReady(checks.Items); why != "" {
		found = append(found, Finding{
			Level: Warning, Problem: "The last upgrade has not passed its image check" + why + ".",
			Fix: "Run helm upgrade again with correct values.",
		})
	}
	return found, nil
}

func isSpeaker(d appsv1.DaemonSet) bool { return d.Labels[chartlabels.Component] == speakerComponent }
