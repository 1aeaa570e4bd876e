package doctor

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	nodev1 "k8s.io/api/node/v1"
	resourcev1 "k8s.io/api/resource/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/chartlabels"
)

func chartMeta(component string) metav1.ObjectMeta {
	labels := map[string]string{"app.kubernetes.io/name": "muster", chartlabels.Component: component}
	return metav1.ObjectMeta{Namespace: "muster", Name: "r-" + component, Labels: labels}
}

// addDaemon adds a muster-node that offers GPUs, is ready on two nodes and has the default host paths.
func (w *world) addDaemon() *appsv1.DaemonSet {
	d := &appsv1.DaemonSet{ObjectMeta: chartMeta("node")}
	d.Status = appsv1.DaemonSetStatus{DesiredNumberScheduled: 2, CurrentNumberScheduled: 2, NumberReady: 2}
	d.Spec.Selector = &metav1.LabelSelector{MatchLabels: d.Labels}
	pod := &d.Spec.Template.Spec
	pod.Containers = []corev1.Container{{Args: []string{"--gpus=/run/muster/gpus.json"}}}
	for _, path := range []string{"/var/lib/muster", "/var/lib/kubelet/pod-resources"} {
		pod.Volumes = append(pod.Volumes, corev1.Volume{VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: path}}})
	}
	w.kube = append(w.kube, d)
	return d
}

func (w *world) addGPUNode(info corev1.NodeSystemInfo) *corev1.Node {
	n := node("g1")
	n.Labels, n.Status.NodeInfo = map[string]string{"nvidia.com/gpu.present": "true"}, info
	n.Status.Capacity = corev1.ResourceList{gpuResource: resource.MustParse("8")}
	n.Status.Allocatable = n.Status.Capacity
	w.kube = append(w.kube, n)
	return n
}

func (w *world) addPendingClaim(meta metav1.ObjectMeta, class *string) {
	w.kube = append(w.kube, &corev1.PersistentVolumeClaim{
		ObjectMeta: meta, Spec: corev1.PersistentVolumeClaimSpec{StorageClassName: class},
		Status: corev1.PersistentVolumeClaimStatus{Phase: corev1.ClaimPending},
	})
}

func (w *world) addGateway(programmed, from string) {
	w.gateways = append(w.gateways, parse(`{apiVersion: gateway.networking.k8s.io/v1, kind: Gateway, metadata: {namespace: infra, name: web},
		spec: {listeners: [{allowedRoutes: {namespaces: {from: `+from+`}}}]},
		status: {conditions: [{type: Programmed, status: "`+programmed+`", message: no address}]}}`))
}

func (w *world) enforce(level string) {
	for _, o := range w.kube {
		if n, ok := o.(*corev1.Namespace); ok {
			n.Labels = map[string]string{enforceLabel: level}
		}
	}
}

func parse(text string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(text), o); err != nil {
		panic(err)
	}
	return o
}

// componentChecks leaves out the slow checks of CRDs and RBAC.
var componentChecks = []string{
	"Scheduler", "LogStore", "NodeDaemons", "Colocation", "Flavors", "Quarantine", "PodSecurity", "Platforms", "GPUs", "VMRuntime", "Storage", "Gateways",
	"LoadBalancers", "SetupJobs", "Ingress", "Monitoring",
}

type scenarios map[string]struct {
	change func(*world)
	want   []string
}

func (all scenarios) run(t *testing.T) {
	t.Helper()
	for name, tc := range all {
		t.Run(name, func(t *testing.T) {
			w := healthy()
			tc.change(w)
			w.expect(t, tc.want, componentChecks...)
		})
	}
}

func TestNodeDaemons(t *testing.T) {
	scenarios{
		"ready": {func(w *world) { w.addDaemon(); w.enforce("privileged") }, nil},
		"refused by Pod Security": {func(w *world) {
			w.addDaemon().Status = appsv1.DaemonSetStatus{DesiredNumberScheduled: 2}
			w.enforce("baseline")
		}, []string{
			"Fault NodeDaemons: DaemonSet muster/r-node is ready on 0 of 2 nodes. Some of its pods were not created.",
			"Fault PodSecurity: Namespace muster enforces the Pod Security level baseline",
		}},
		"Pod Security without daemons": {func(w *world) { w.enforce("restricted") }, nil},
		"one pod crashes": {func(w *world) {
			w.addDaemon().Status.NumberReady = 1
			crashing := corev1.ContainerStatus{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CrashLoopBackOff"}}}
			w.kube = append(w.kube, &corev1.Pod{
				ObjectMeta: chartMeta("node"), Spec: corev1.PodSpec{NodeName: "n1"},
				Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{crashing}},
			})
		}, []string{"Warning NodeDaemons: DaemonSet muster/r-node is ready on 1 of 2 nodes. It is not ready on n1: CrashLoopBackOff."}},
		"an update with a wrong kubelet directory": {func(w *world) {
			w.addDaemon()
			creating := corev1.ContainerStatus{State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "ContainerCreating"}}}
			w.kube = append(w.kube, &corev1.Pod{
				ObjectMeta: chartMeta("node"), Spec: corev1.PodSpec{NodeName: "n1"},
				Status: corev1.PodStatus{ContainerStatuses: []corev1.ContainerStatus{creating}},
			})
		}, []string{"Warning NodeDaemons: DaemonSet muster/r-node is ready on 1 of 2 nodes. Its update has not finished. " +
			"It is not ready on n1: ContainerCreating. Fix: kubectl -n muster describe pod r-node. If the host path"}},
		"a tainted GPU node": {func(w *world) {
			w.addDaemon()
			w.addGPUNode(corev1.NodeSystemInfo{}).Spec.Taints = []corev1.Taint{{Key: "team", Effect: corev1.TaintEffectNoSchedule}}
		}, []string{"Warning NodeDaemons: muster-node does not tolerate the GPU nodes g1, which have taints such as team:NoSchedule."}},
		"an unhealthy GPU": {func(w *world) {
			w.objects = append(w.objects, parse(`{apiVersion: topology.node.k8s.io/v1alpha2, kind: NodeResourceTopology, metadata: {name: n1},
				zones: [{attributes: [{name: nvidia.com/gpu.unhealthy, value: '{"GPU-1": "XID 79"}'}]}]}`))
		}, []string{"Warning GPUs: Unhealthy GPUs get no new pods: GPU-1 on n1 (XID 79)."}},
		"a device plugin that is gone": {func(w *world) {
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.Allocatable = nil
		}, []string{"Warning GPUs: No GPU is offered on g1."}},
		"a GPU node without a driver": {func(w *world) { w.addGPUNode(corev1.NodeSystemInfo{}).Status.Capacity = nil },
			[]string{"Warning GPUs: No GPU is offered on g1."}},
		"a wrong driver root": {func(w *world) {
			w.addDaemon()
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.Capacity = nil
		}, []string{"Fault GPUs: No GPU is offered on g1."}},
		"GPU nodes without labels and without a device plugin": {func(w *world) {
			asks := corev1.ResourceRequirements{Limits: corev1.ResourceList{gpuResource: resource.MustParse("1")}}
			w.kube = append(w.kube, &corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "p"}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Resources: asks}}},
			})
		}, []string{"Warning GPUs: Pod a/p waits for GPUs, but no node offers any."}},
		"GPUs that only a DRA driver offers": {func(w *world) {
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.Capacity = nil
			w.kube = append(w.kube, &resourcev1.ResourceSlice{
				Spec: resourcev1.ResourceSliceSpec{NodeName: new("g1"), Devices: []resourcev1.Device{{Name: "gpu-0"}}},
			})
		}, nil},
		"only shared GPUs": {func(w *world) {
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.Capacity = corev1.ResourceList{"nvidia.com/gpu.shared": resource.MustParse("8")}
		}, nil},
		"an NVIDIA network device, but no driver for the GPUs": {func(w *world) {
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.Capacity = corev1.ResourceList{"nvidia.com/hostdev": resource.MustParse("8")}
		}, []string{"Warning GPUs: No GPU is offered on g1."}},
		"unreadable ResourceSlices that no node needs": {func(w *world) {
			w.addGPUNode(corev1.NodeSystemInfo{})
			w.hidden = "resourceslices"
		}, nil},
		"unreadable ResourceSlices": {func(w *world) {
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.Capacity = nil
			w.hidden = "resourceslices"
		}, []string{"NotChecked GPUs: cannot check whether a DRA driver offers the GPUs of g1"}},
		"an unhealthy GPU of another device plugin": {func(w *world) {
			n := w.addGPUNode(corev1.NodeSystemInfo{})
			n.Status.Capacity = corev1.ResourceList{gpuResource: resource.MustParse("8")}
			n.Status.Allocatable = corev1.ResourceList{gpuResource: resource.MustParse("7")}
		}, []string{"Warning GPUs: Unhealthy GPUs get no new pods: 1 of 8 on g1."}},
	}.run(t)
}

func TestPlatforms(t *testing.T) {
	old := corev1.NodeSystemInfo{ContainerRuntimeVersion: "containerd://1.6.28-k3s1"}
	cos := corev1.NodeSystemInfo{OSImage: "Container-Optimized OS from Google"}
	k0s := corev1.NodeSystemInfo{KubeletVersion: "v1.35.1+k0s"}
	scenarios{
		"containerd 1.6": {func(w *world) { w.addDaemon(); w.addGPUNode(old) },
			[]string{"Fault Platforms: On g1 (containerd://1.6.28-k3s1), muster-node needs the CDI support"}},
		"containerd 1.6 without the daemon": {func(w *world) { w.addGPUNode(old) }, nil},
		"containerd 1.6 on a node without GPUs": {func(w *world) { w.addDaemon(); n := w.addGPUNode(old); n.Labels, n.Status.Capacity = nil, nil },
			[]string{"Warning Platforms: On g1"}},
		"containerd 1.6 on nodes that are not selected": {func(w *world) {
			w.addDaemon().Spec.Template.Spec.NodeSelector = map[string]string{"pool": "new"}
			w.addGPUNode(old)
		}, nil},
		"containerd 1.7": {func(w *world) {
			w.addDaemon()
			w.addGPUNode(corev1.NodeSystemInfo{ContainerRuntimeVersion: "containerd://1.7.27"})
		}, nil},
		"Container-Optimized OS": {func(w *world) { w.addDaemon(); w.addGPUNode(cos) },
			[]string{"Fault Platforms: On g1 (Container-Optimized OS from Google), /var is mounted noexec"}},
		"Container-Optimized OS with node.hookDir": {func(w *world) {
			w.addDaemon().Spec.Template.Spec.Volumes[0].HostPath.Path = "/home/kubernetes/bin/muster"
			w.addGPUNode(cos)
		}, nil},
		"k0s": {func(w *world) { w.addDaemon(); w.addGPUNode(k0s) }, []string{"Fault Platforms: On g1 (k0s)"}},
		"k0s with node.kubeletDir": {func(w *world) {
			w.addDaemon().Spec.Template.Spec.Volumes[1].HostPath.Path = "/var/lib/k0s/kubelet/pod-resources"
			w.addGPUNode(k0s)
		}, nil},
		"a VM without a runtime handler": {func(w *world) {
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.RuntimeHandlers = []corev1.NodeRuntimeHandler{{Name: "runc"}}
			w.kube = append(w.kube, &nodev1.RuntimeClass{
				ObjectMeta: metav1.ObjectMeta{Name: "vms", Labels: chartMeta("jobs").Labels}, Handler: "vm",
			})
			w.objects = append(w.objects, parse(`{apiVersion: muster.sh/v1alpha1, kind: LightVM, metadata: {namespace: nlp, name: a},
				status: {phase: Waiting}}`))
		}, []string{`Fault VMRuntime: No node reports the runtime handler "vm"`}},
	}.run(t)
}

func TestOldGlibc(t *testing.T) {
	for image, want := range map[string]bool{
		"Ubuntu 20.04.6 LTS": true, "Ubuntu 22.04.5 LTS": false, "Amazon Linux 2": true, "Amazon Linux 2023.6.20250303": false,
		"Debian GNU/Linux 11 (bullseye)": true, "Debian GNU/Linux 12 (bookworm)": false, "Rocky Linux 8.10 (Green Obsidian)": true,
		"Red Hat Enterprise Linux 8.10 (Ootpa)": true, "Red Hat Enterprise Linux 9.4 (Plow)": false,
		"Red Hat Enterprise Linux CoreOS 418.94.202501221327-0": false,
	} {
		if got := oldGlibc.MatchString(image); got != want {
			t.Errorf("%s: got %t, want %t", image, got, want)
		}
	}
}

func TestStorage(t *testing.T) {
	disk := metav1.ObjectMeta{Namespace: "nlp", Name: "disk", Labels: map[string]string{v1alpha1.LightVMLabel: "a"}}
	scenarios{
		"the log store has no volume": {func(w *world) {
			d := w.install("logs", "")
			d.Status.ReadyReplicas, d.Spec.Template.Spec.Volumes = 0, []corev1.Volume{{
				VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: "r-logs"}},
			}}
			w.addPendingClaim(chartMeta("logs"), nil)
		}, []string{
			"Fault LogStore: 0 of 1 replicas of muster/r-logs are ready",
			"Fault Storage: The cluster has no default StorageClass, so these claims get no volume: muster/r-logs.",
		}},
		"the claim of a disabled component": {func(w *world) { w.addPendingClaim(chartMeta("api"), nil) },
			[]string{"Warning Storage: Claim muster/r-api has no volume, and no component uses it any more. Fix: kubectl -n muster delete pvc"}},
		"a misspelled class": {func(w *world) { w.addPendingClaim(disk, new("fats")) },
			[]string{"Fault Storage: StorageClass fats does not exist, so these claims get no volume: nlp/disk."}},
		"a class that waits for a pod": {func(w *world) {
			w.addPendingClaim(disk, new("fast"))
			w.kube = append(w.kube, &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "fast"}})
		}, nil},
		"permissions in one namespace": {func(w *world) { w.addPendingClaim(disk, nil); w.hidden = "persistentvolumeclaims" },
			[]string{"Fault Storage: The cluster has no default StorageClass", "NotChecked Storage"}},
	}.run(t)
}

func TestGateways(t *testing.T) {
	const setting = "microservices: {gateway: {namespace: infra, name: web}}\n"
	scenarios{
		"ready": {func(w *world) { w.configure("operators", setting); w.addGateway("True", "All") }, nil},
		"the Gateway API is neither installed nor needed": {func(w *world) { w.noGateways = true }, nil},
		"no API": {func(w *world) { w.configure("operators", setting); w.noGateways = true },
			[]string{"Fault Gateways: The Gateway API is not installed"}},
		"missing": {func(w *world) { w.configure("operators", setting) }, []string{"Fault Gateways: Gateway infra/web does not exist"}},
		"not programmed": {func(w *world) { w.configure("operators", setting); w.addGateway("False", "All") },
			[]string{"Fault Gateways: Gateway infra/web is not programmed: no address."}},
		"not shared": {func(w *world) { w.configure("operators", setting); w.addGateway("True", "Same") },
			[]string{"Warning Gateways: The default Gateway infra/web allows only routes from its own namespace."}},
		"a refused route": {func(w *world) {
			w.addGateway("True", "Selector")
			w.objects = append(w.objects, parse(`{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute,
				metadata: {namespace: nlp, name: shop, ownerReferences: [{kind: Microservice, controller: true}]},
				spec: {parentRefs: [{namespace: infra, name: web}]},
				status: {parents: [{parentRef: {namespace: infra, name: web},
					conditions: [{type: Accepted, status: "False", reason: NotAllowedByListeners}]}]}}`))
		}, []string{"Fault Gateways: Gateway infra/web refuses these HTTPRoutes (NotAllowedByListeners): nlp/shop. Fix: Set allowedRoutes"}},
	}.run(t)
}

func TestIngress(t *testing.T) {
	ingress := &networkingv1.Ingress{ObjectMeta: chartMeta("api"), Spec: networkingv1.IngressSpec{
		IngressClassName: new("nginx"), TLS: []networkingv1.IngressTLS{{SecretName: "tls"}},
	}}
	class := &networkingv1.IngressClass{ObjectMeta: metav1.ObjectMeta{Name: "nginx"}}
	secret := metav1.ObjectMeta{Namespace: "muster", Name: "tls"}
	scenarios{
		"ready": {func(w *world) {
			served := ingress.DeepCopy()
			served.Status.LoadBalancer.Ingress = []networkingv1.IngressLoadBalancerIngress{{IP: "192.0.2.1"}}
			w.kube = append(w.kube, served, class, &corev1.Secret{
				ObjectMeta: secret, Data: map[string][]byte{corev1.TLSCertKey: {1}, corev1.TLSPrivateKeyKey: {1}},
			})
		}, nil},
		"a class without a controller, and a Secret without a certificate": {func(w *world) {
			w.kube = append(w.kube, ingress, class, &corev1.Secret{ObjectMeta: secret})
		}, []string{"Warning Ingress: Ingress muster/r-api has no address", "Fault Ingress: Ingress muster/r-api has no certificate"}},
		"no controller and no certificate": {func(w *world) { w.kube = append(w.kube, ingress) }, []string{
			"Fault Ingress: Ingress muster/r-api has no address", "Fault Ingress: Ingress muster/r-api has no certificate",
		}},
	}.run(t)
}

func TestABlockedAggregatedAPINamesItsPort(t *testing.T) {
	w := healthy()
	w.objects[len(w.objects)-1] = parse(`{apiVersion: apiregistration.k8s.io/v1, kind: APIService,
		metadata: {name: v1alpha1.visibility.muster.sh}, spec: {service: {namespace: muster, name: muster-scheduler}},
		status: {conditions: [{type: Available, status: "False", reason: FailedDiscoveryCheck, message: timeout}]}}`)
	labels := map[string]string{discoveryv1.LabelServiceName: "muster-scheduler"}
	w.kube = append(w.kube, &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Namespace: "muster", Name: "s", Labels: labels},
		Ports:      []discoveryv1.EndpointPort{{Name: new("https"), Port: ptr.To[int32](9443)}},
	})
	w.expect(t, []string{"Fault Visibility: " + unreachable + ": timeout Fix: The likely cause is a firewall or a NetworkPolicy. " +
		"Allow the control plane to reach TCP port 9443"}, "Visibility")
}

func TestPreflight(t *testing.T) {
	scenarios{
		"everything is missing": {func(w *world) {
			*w = world{minor: "37", preflight: true, noGateways: true}
			w.kube = append(w.kube, namespace("muster", ""))
			w.enforce("baseline")
			w.addGPUNode(corev1.NodeSystemInfo{OSImage: "Ubuntu 20.04.6 LTS", ContainerRuntimeVersion: "containerd://1.7.27"})
		}, []string{
			"Warning PodSecurity", "Warning Platforms: On g1 (Ubuntu 20.04.6 LTS), muster-node needs glibc 2.34",
			"Warning Platforms: On g1, containerd 1.7 has CDI turned off", "Warning VMRuntime", "Warning Storage", "Warning Gateways",
			"Warning LoadBalancers: No load balancer was found", "Warning Ingress", "Warning Monitoring",
		}},
		"nothing is missing": {func(w *world) {
			*w = world{minor: "37", preflight: true}
			w.addGPUNode(corev1.NodeSystemInfo{}).Status.RuntimeHandlers = []corev1.NodeRuntimeHandler{{Name: "lightvm"}}
			w.addGateway("True", "All")
			w.addAddressPool("192.0.2.0/28", "")
			w.objects = append(w.objects, parse(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
				metadata: {name: servicemonitors.monitoring.coreos.com}}`))
			w.kube = append(w.kube, &networkingv1.IngressClass{ObjectMeta: metav1.ObjectMeta{Name: "nginx"}}, &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{
				Name: "standard", Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": "true"},
			}})
		}, nil},
	}.run(t)
}
