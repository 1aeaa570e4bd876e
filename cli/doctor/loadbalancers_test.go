package doctor

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
)

func (w *world) addAddressPool(addresses, status string) {
	w.objects = append(w.objects, parse(`{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {namespace: lb, name: default},
		spec: {addresses: [`+addresses+`]}, status: {`+status+`}}`))
}

func (w *world) addPendingService() {
	w.kube = append(w.kube, &corev1.Service{ObjectMeta: chartMeta("gateway"), Spec: corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer}})
}

func (w *world) addIPPool(spec string) {
	w.objects = append(w.objects, parse(`{apiVersion: muster.sh/v1alpha1, kind: IPPool, metadata: {name: vms}, spec: {`+spec+`}}`))
}

// addExcludedSpeaker adds a speaker whose only node has the exclusion label.
func (w *world) addExcludedSpeaker(flag string) {
	n := node("control")
	n.Labels = map[string]string{corev1.LabelNodeExcludeBalancers: ""}
	d := &appsv1.DaemonSet{ObjectMeta: chartMeta(speakerComponent)}
	d.Status = appsv1.DaemonSetStatus{DesiredNumberScheduled: 1, NumberReady: 1, UpdatedNumberScheduled: 1}
	d.Spec.Template.Spec = corev1.PodSpec{NodeSelector: map[string]string{"edge": "true"}, Containers: []corev1.Container{{Args: []string{flag}}}}
	n.Labels["edge"] = "true"
	w.kube = append(w.kube, n, d)
	w.addAddressPool("192.0.2.0/28", "")
}

func TestLoadBalancers(t *testing.T) {
	const pending = "Fault LoadBalancers: These Services have no external address, and are reachable only on node ports: muster/r-gateway. Fix: "
	scenarios{
		"no load balancer": {(*world).addPendingService, []string{pending + "If the cluster has no load balancer, set"}},
		"a full pool": {func(w *world) { w.addPendingService(); w.addAddressPool("192.0.2.1/32", "assignedIPv4: 1") },
			[]string{pending + "All of MetalLB's IPv4 addresses are in use"}},
		"a pool with free addresses": {func(w *world) { w.addPendingService(); w.addAddressPool("192.0.2.0/28", "availableIPv4: 3") },
			[]string{pending + "See the node ports"}},
		"adjacent pools": {func(w *world) {
			w.addAddressPool(`192.0.2.0/28, "2001:db8::/120"`, "")
			w.addIPPool("subnet: 192.0.2.0/24, first: 192.0.2.16")
		}, nil},
		"overlapping pools": {func(w *world) { w.addAddressPool("192.0.1.250-192.0.2.0", ""); w.addIPPool("subnet: 192.0.2.0/24") },
			[]string{"Fault LoadBalancers: MetalLB's pool lb/default overlaps the addresses of IPPool vms."}},
		"a node in the pool": {func(w *world) {
			n := node("n2")
			n.Status.Addresses = []corev1.NodeAddress{{Address: "node-2"}, {Address: "192.0.2.15"}}
			w.kube = append(w.kube, n)
			w.addAddressPool("192.0.2.0/28", "")
		}, []string{"Fault LoadBalancers: MetalLB's pool lb/default overlaps the addresses of node n2."}},
		"excluded nodes": {func(w *world) { w.addExcludedSpeaker("--ignore-exclude-lb=false") },
			[]string{"Fault LoadBalancers: MetalLB announces no address"}},
		"the label is ignored, and Muster's namespace is restricted": {
			func(w *world) { w.addExcludedSpeaker("--ignore-exclude-lb=true"); w.enforce("restricted") }, nil},
		"an invalid configuration": {func(w *world) {
			w.addAddressPool("192.0.2.0/28", "")
			w.objects = append(w.objects, parse(`{apiVersion: metallb.io/v1beta1, kind: ConfigurationState, metadata: {namespace: lb, name: a},
				status: {result: Invalid, errorSummary: duplicate peers}}`))
		}, []string{"Fault LoadBalancers: MetalLB refuses its configuration: duplicate peers."}},
		"a failed setup": {func(w *world) { w.kube = append(w.kube, &batchv1.Job{ObjectMeta: chartMeta("setup")}) },
			[]string{"Fault SetupJobs: Job muster/r-setup"}},
		"a failed image check": {func(w *world) {
			pulling := corev1.ContainerStatus{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ErrImagePull"}}}
			w.kube = append(w.kube,
				&corev1.Pod{ObjectMeta: chartMeta("image-check"), Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{pulling}}})
		}, []string{"Warning SetupJobs: The last upgrade has not passed its image check: ErrImagePull"}},
		"a speaker on no node": {func(w *world) {
			w.addExcludedSpeaker("--ignore-exclude-lb=true")
			w.kube[len(w.kube)-1].(*appsv1.DaemonSet).Status = appsv1.DaemonSetStatus{}
		}, []string{"Fault NodeDaemons: DaemonSet muster/r-load-balancer-speaker matches no node."}},
		"a log collector on no node": {func(w *world) {
			d := &appsv1.DaemonSet{ObjectMeta: chartMeta("log-collector")}
			d.Spec.Template.Spec.Containers = make([]corev1.Container, 1)
			w.kube = append(w.kube, d)
		}, []string{"Fault NodeDaemons: DaemonSet muster/r-log-collector matches no node."}},
	}.run(t)
}

func TestGatewayCertificates(t *testing.T) {
	gateway := func(secret, resolved string) func(*world) {
		return func(w *world) {
			w.configure("operators", "microservices: {gateway: {namespace: infra, name: web}}\n")
			w.gateways = append(w.gateways, parse(`{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway,
				metadata: {namespace: infra, name: web, labels: {app.kubernetes.io/name: muster}},
				spec: {listeners: [{name: https, allowedRoutes: {namespaces: {from: All}}, tls: {certificateRefs: [{name: `+secret+`}]}}]},
				status: {conditions: [{type: Programmed, status: "True"}], listeners: [{name: https,
					conditions: [{type: ResolvedRefs, status: "`+resolved+`", reason: InvalidCertificateRef, message: not found}]}]}}`))
		}
	}
	scenarios{
		"present":     {gateway("web-tls", "True"), nil},
		"missing":     {gateway("web-tls", "False"), []string{"Fault Gateways: Listener https of Gateway infra/web cannot load its certificate from Secret web-tls"}},
		"self-signed": {gateway("web-self-signed", "True"), []string{"Warning Gateways: Gateway infra/web has a self-signed certificate"}},
	}.run(t)
}
