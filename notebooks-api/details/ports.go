package details

import (
	"cmp"
	"context"
	"net"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/api/v1alpha1"
)

// WorkloadPorts lists the ways to reach a workload.
type WorkloadPorts struct {
	URLs       []string        `json:"urls" nullable:"false" doc:"The URLs at the workload's hosts. A host can be a wildcard."`
	Services   []ServicePort   `json:"services" nullable:"false" doc:"The ports of the Services that select the workload's pods or belong to it."`
	Containers []ContainerPort `json:"containers" nullable:"false" doc:"The ports that the containers declare."`
	Omissions
}

// ServicePort is one port of a Kubernetes Service.
type ServicePort struct {
	Service    string   `json:"service"`
	Type       string   `json:"type" example:"ClusterIP"`
	Name       string   `json:"name,omitempty"`
	Protocol   string   `json:"protocol" example:"TCP"`
	Port       int32    `json:"port"`
	TargetPort string   `json:"targetPort" doc:"The number or name of the container port."`
	NodePort   int32    `json:"nodePort,omitempty"`
	Address    string   `json:"address" example:"shop.team.svc:80" doc:"The host and port inside the cluster."`
	External   []string `json:"external,omitempty" doc:"The hosts and ports outside the cluster."`
}

// ContainerPort is a port that a container declares.
type ContainerPort struct {
	Role      string `json:"role,omitempty"`
	Container string `json:"container,omitempty"`
	Name      string `json:"name,omitempty"`
	Protocol  string `json:"protocol" example:"TCP"`
	Port      int32  `json:"port"`
}

func (a *API) ports(ctx context.Context, w *workload) (*WorkloadPorts, error) {
	p := &WorkloadPorts{URLs: hostURLs(w), Services: []ServicePort{}}
	var services []corev1.Service
	list, err := a.cluster.CoreV1().Services(w.Object.GetNamespace()).List(ctx, metav1.ListOptions{})
	if err == nil {
		services = list.Items
	} else if err := p.tolerate("services", err); err != nil {
		return nil, err
	}
	var observed podSamples
	related := map[string]bool{}
	_, err = a.eachPod(ctx, w, func(pod *corev1.Pod) {
		observed.add(w.Kind.RoleName(pod), &pod.Spec)
		for i := range services {
			if selector := services[i].Spec.Selector; len(selector) > 0 && labels.ValidatedSetSelector(selector).Matches(labels.Set(pod.Labels)) {
				related[services[i].Name] = true
			}
		}
	})
	if err := p.tolerate("pods", err); err != nil {
		return nil, err
	}
	p.Containers = containerPorts(specsOf(w, observed))
	for i := range services {
		if s := &services[i]; related[s.Name] || metav1.IsControlledBy(s, w.Object) {
			related[s.Name], p.Services = true, append(p.Services, servicePorts(s)...)
		}
	}
	if len(related) == 0 {
		return p, nil
	}
	ingresses, err := a.cluster.NetworkingV1().Ingresses(w.Object.GetNamespace()).List(ctx, metav1.ListOptions{})
	if err != nil {
		return p, p.tolerate("ingresses", err)
	}
	for i := range ingresses.Items {
		p.URLs = append(p.URLs, ingressURLs(&ingresses.Items[i], related)...)
	}
	return p, nil
}

func containerPorts(specs []roleSpec) []ContainerPort {
	all := []ContainerPort{}
	for i := range specs {
		containers := slices.Concat(specs[i].spec.Containers, specs[i].spec.InitContainers)
		for n := range containers {
			for _, port := range containers[n].Ports {
				protocol := string(cmp.Or(port.Protocol, corev1.ProtocolTCP))
				all = append(all, ContainerPort{specs[i].role, containers[n].Name, port.Name, protocol, port.ContainerPort})
			}
		}
	}
	return all
}

func servicePorts(s *corev1.Service) []ServicePort {
	hosts := slices.Clone(s.Spec.ExternalIPs)
	for _, ingress := range s.Status.LoadBalancer.Ingress {
		hosts = append(hosts, cmp.Or(ingress.Hostname, ingress.IP))
	}
	all := make([]ServicePort, len(s.Spec.Ports))
	for i, port := range s.Spec.Ports {
		number := strconv.Itoa(int(port.Port))
		all[i] = ServicePort{
			Service: s.Name, Type: string(s.Spec.Type), Name: port.Name, Protocol: string(port.Protocol), Port: port.Port,
			TargetPort: port.TargetPort.String(), NodePort: port.NodePort, Address: s.Name + "." + s.Namespace + ".svc:" + number,
		}
		for _, host := range hosts {
			all[i].External = append(all[i].External, net.JoinHostPort(host, number))
		}
	}
	return all
}

// hostURLs returns the URLs at the hosts of a Microservice. Its status has the URL at the first host only.
func hostURLs(w *workload) []string {
	urls := []string{}
	ms, ok := w.Object.(*v1alpha1.Microservice)
	if !ok || len(ms.Spec.Hosts) == 0 || !strings.Contains(ms.Status.URL, string(ms.Spec.Hosts[0])) {
		return urls
	}
	for _, host := range ms.Spec.Hosts {
		urls = append(urls, strings.Replace(ms.Status.URL, string(ms.Spec.Hosts[0]), string(host), 1))
	}
	return urls
}

// ingressURLs returns the URLs at which an Ingress routes to one of the given Services.
func ingressURLs(ingress *networkingv1.Ingress, services map[string]bool) (urls []string) {
	for _, rule := range ingress.Spec.Rules {
		if rule.Host == "" || rule.HTTP == nil {
			continue
		}
		scheme := "http://"
		if slices.ContainsFunc(ingress.Spec.TLS, func(tls networkingv1.IngressTLS) bool { return slices.Contains(tls.Hosts, rule.Host) }) {
			scheme = "https://"
		}
		for _, path := range rule.HTTP.Paths {
			if backend := path.Backend.Service; backend != nil && services[backend.Name] {
				prefix, _, _ := strings.Cut(path.Path, "(") // The path of a Spark UI ends with a regular expression.
				urls = append(urls, scheme+rule.Host+prefix)
			}
		}
	}
	return urls
}
