package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
)

// Options holds the administrator's settings for Microservices.
type Options struct {
	SchedulerName string
	// Image is the image that contains the Muster binary for pods with log files.
	Image string
	// Gateway is the default Gateway, or nil.
	Gateway *v1alpha1.MicroserviceGateway
	// Checks holds the predefined rollout checks by name. OwnQueries also allows custom queries.
	Checks     map[string]v1alpha1.MicroserviceCheck
	OwnQueries bool
	// HasMetrics is true if a Prometheus is configured.
	HasMetrics bool
	// OnMissingData is the default action for a check without data.
	OnMissingData v1alpha1.MissingDataAction
	// ReservedHosts are hosts and wildcards that no Microservice may use.
	ReservedHosts []string
}

// oldReplicaSets is the revisionHistoryLimit of a Deployment. It is low because Muster stores earlier versions in
// ControllerRevisions.
const oldReplicaSets = 1

// Replicas returns the desired number of pods. If an autoscaled Microservice has no spec.replicas, Replicas returns the
// current number of pods. Falling back to one pod would terminate the other pods while they are under load.
func Replicas(ms *v1alpha1.Microservice) int32 {
	auto := ms.Spec.Autoscaling
	switch {
	case auto == nil:
		return ptr.Deref(ms.Spec.Replicas, 1)
	case ms.Spec.Replicas != nil && *ms.Spec.Replicas == 0:
		return 0 // Zero also pauses the autoscaler.
	}
	return min(max(ptr.Deref(ms.Spec.Replicas, ms.Status.Replicas), auto.Min, 1), auto.Max)
}

// NextName returns the name of the Deployment and the Service of the canary version.
func NextName(microservice string) string { return microservice + "-next" }

// Deployments returns the Deployment of the serving version and, during a rollout, the Deployment of the canary
// version.
func Deployments(ms *v1alpha1.Microservice, c *RolloutPlan, o *Options) []*appsv1.Deployment {
	all := []*appsv1.Deployment{deployment(ms, ms.Name, c.Serving, stable, Replicas(ms), o)}
	if c.Next != nil {
		all = append(all, deployment(ms, NextName(ms.Name), c.Next, next, percentOf(Replicas(ms), c.Share), o))
	}
	return all
}

func deployment(ms *v1alpha1.Microservice, name string, v *Version, track string, replicas int32, o *Options) *appsv1.Deployment {
	none, quarter := intstr.FromInt32(0), intstr.FromString("25%")
	return &appsv1.Deployment{
		ObjectMeta: objectMeta(ms, name),
		Spec: appsv1.DeploymentSpec{
			Replicas: &replicas, Selector: &metav1.LabelSelector{MatchLabels: trackLabels(ms, track)}, Template: template(ms, v, track, o),
			Strategy: appsv1.DeploymentStrategy{
				Type:          appsv1.RollingUpdateDeploymentStrategyType,
				RollingUpdate: &appsv1.RollingUpdateDeployment{MaxUnavailable: &none, MaxSurge: &quarter},
			},
			RevisionHistoryLimit: ptr.To[int32](oldReplicaSets), MinReadySeconds: minReadySeconds,
		},
	}
}

// Budget returns a PodDisruptionBudget that keeps most pods available during node drains, but never blocks a drain
// permanently.
func Budget(ms *v1alpha1.Microservice) *policyv1.PodDisruptionBudget {
	quarter := intstr.FromString("25%")
	return &policyv1.PodDisruptionBudget{
		ObjectMeta: objectMeta(ms, ms.Name),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MaxUnavailable: &quarter, Selector: &metav1.LabelSelector{MatchLabels: map[string]string{v1alpha1.MicroserviceLabel: ms.Name}},
			UnhealthyPodEvictionPolicy: ptr.To(policyv1.AlwaysAllow),
		},
	}
}

// Autoscaler returns the HorizontalPodAutoscaler that scales the Microservice, or nil if autoscaling is off.
func Autoscaler(ms *v1alpha1.Microservice) *autoscalingv2.HorizontalPodAutoscaler {
	const defaultCPUPercent = 80
	auto := ms.Spec.Autoscaling
	if auto == nil {
		return nil
	}
	return &autoscalingv2.HorizontalPodAutoscaler{
		ObjectMeta: objectMeta(ms, ms.Name),
		Spec: autoscalingv2.HorizontalPodAutoscalerSpec{
			ScaleTargetRef: autoscalingv2.CrossVersionObjectReference{
				APIVersion: v1alpha1.GroupVersion.String(), Kind: "Microservice", Name: ms.Name,
			},
			MinReplicas: new(max(auto.Min, 1)), MaxReplicas: auto.Max,
			Metrics: []autoscalingv2.MetricSpec{{Type: autoscalingv2.ResourceMetricSourceType, Resource: &autoscalingv2.ResourceMetricSource{
				Name: corev1.ResourceCPU,
				Target: autoscalingv2.MetricTarget{
					Type: autoscalingv2.UtilizationMetricType, AverageUtilization: new(cmp.Or(auto.CPU, defaultCPUPercent)),
				},
			}}},
		},
	}
}

// Services returns the in-cluster Services of the serving version and of the canary version, if there is one.
func Services(ms *v1alpha1.Microservice, c *RolloutPlan) []*corev1.Service {
	var all []*corev1.Service
	add := func(name string, v *Version, track string) {
		if v != nil && len(v.Spec.Ports) > 0 {
			all = append(all, &corev1.Service{
				ObjectMeta: objectMeta(ms, name), Spec: corev1.ServiceSpec{Selector: trackLabels(ms, track), Ports: servicePorts(v.Spec.Ports)},
			})
		}
	}
	add(ms.Name, c.Serving, stable)
	add(NextName(ms.Name), c.Next, next)
	return all
}

func servicePorts(ports []v1alpha1.MicroservicePort) []corev1.ServicePort {
	var all []corev1.ServicePort
	for i := range ports {
		p := &ports[i]
		port := corev1.ServicePort{Name: portName(p), Port: p.Port, Protocol: transport(p), TargetPort: intstr.FromString(portName(p))}
		if p.Protocol == v1alpha1.MicroserviceGRPC {
			port.AppProtocol = new("kubernetes.io/h2c")
		}
		all = append(all, port)
	}
	return all
}

// PublicName returns the name of the LoadBalancer Service.
func PublicName(microservice string) string { return microservice + "-public" }

// Public returns the LoadBalancer Service, or nil if the spec requests none. It returns an error if a requested port
// does not exist.
func Public(ms *v1alpha1.Microservice, v *Version) (*corev1.Service, error) {
	balancer := ms.Spec.LoadBalancer
	if balancer == nil {
		return nil, nil
	}
	ports, err := publicPorts(balancer.Ports, v.Spec.Ports)
	if err != nil {
		return nil, err
	}
	s := &corev1.Service{ObjectMeta: objectMeta(ms, PublicName(ms.Name)), Spec: corev1.ServiceSpec{
		Type: corev1.ServiceTypeLoadBalancer, Selector: trackLabels(ms, stable), Ports: servicePorts(ports),
		ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyCluster,
	}}
	s.Annotations = balancer.Annotations
	if balancer.Class != "" {
		s.Spec.LoadBalancerClass = &balancer.Class
	}
	if balancer.KeepClientAddress {
		s.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
	}
	return s, nil
}

// publicPorts returns the named ports, or all TCP and UDP ports if no ports are named.
func publicPorts(named []string, all []v1alpha1.MicroservicePort) ([]v1alpha1.MicroservicePort, error) {
	var names []string
	var chosen []v1alpha1.MicroservicePort
	for i := range all {
		p := &all[i]
		names = append(names, portName(p))
		if slices.Contains(named, portName(p)) || slices.Contains(named, strconv.Itoa(int(p.Port))) || len(named) == 0 && !isHTTP(p) {
			chosen = append(chosen, *p)
		}
	}
	for _, name := range named {
		if !slices.ContainsFunc(all, func(p v1alpha1.MicroservicePort) bool {
			return name == portName(&p) || name == strconv.Itoa(int(p.Port))
		}) {
			return nil, fmt.Errorf("spec.loadBalancer.ports: there is no port %s; choose from %s", name,
				cmp.Or(strings.Join(names, ", "), "spec.ports, which is empty"))
		}
	}
	if len(chosen) == 0 {
		return nil, fmt.Errorf("spec.loadBalancer: spec.ports has no TCP or UDP port; add one, or name ports in spec.loadBalancer.ports")
	}
	return chosen, nil
}
