package plan

import (
	"maps"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/spark/sparkconf"
)

// Exposure holds the Service and the Ingress that expose a port of the driver. The SparkApplication owns these objects,
// so they remain when the application is submitted again.
type Exposure struct {
	Service *corev1.Service
	// Ingress routes external traffic to the Service. It is nil if the port has no Ingress.
	Ingress *networkingv1.Ingress
	// URL is the address of the Ingress.
	URL string
}

// IngressOptions are the administrator's settings for Ingresses.
type IngressOptions struct {
	// URLFormat is the address of a driver's web UI, with the variables {{$appName}}, {{$appNamespace}} and {{$appId}}.
	// If it is empty, no Ingress is created.
	URLFormat string
	// ClassName is the IngressClass of all Ingresses. If it is empty, the cluster's default class applies.
	ClassName string
	// Annotations are set on all web UI Ingresses, and override an application's annotations.
	Annotations map[string]string
	// TLS is the default TLS configuration for web UI Ingresses.
	TLS []networkingv1.IngressTLS
	// OfPorts allows applications to have Ingresses for driver ports other than the web UI, at addresses that the
	// applications choose.
	OfPorts bool
}

// exposed is a request to expose a port. The port and its name are always set in options.
type exposed struct {
	path             *field.Path
	service, ingress string
	target           int32
	options          v1beta2.DriverIngressConfiguration
	// at is the address of the Ingress, or nil for no Ingress.
	at *address
}

func (p *planner) expose(e exposed) Exposure {
	port, name := *e.options.ServicePort, *e.options.ServicePortName
	for _, problem := range validation.IsValidPortNum(int(port)) {
		p.errs = append(p.errs, field.Invalid(e.path.Child("servicePort"), port, problem))
	}
	for _, problem := range validation.IsDNS1123Label(name) {
		p.errs = append(p.errs, field.Invalid(e.path.Child("servicePortName"), name, problem))
	}
	exposure := Exposure{Service: &corev1.Service{
		ObjectMeta: p.exposedMeta(e.service, e.options.ServiceLabels, e.options.ServiceAnnotations),
		Spec: corev1.ServiceSpec{
			Type:     ptr.Deref(e.options.ServiceType, corev1.ServiceTypeClusterIP),
			Ports:    []corev1.ServicePort{{Name: name, Port: port, TargetPort: intstr.FromInt32(e.target), Protocol: corev1.ProtocolTCP}},
			Selector: map[string]string{LabelAppName: p.app.Name, sparkconf.LabelRole: sparkconf.RoleDriver},
		},
	}}
	if e.at != nil {
		exposure.Ingress, exposure.URL = p.ingress(e, exposure.Service), e.at.String()
	}
	return exposure
}

func (p *planner) exposedMeta(name string, labels, annotations map[string]string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Name: name, Namespace: p.app.Namespace,
		Labels: withLabel(labels, LabelAppName, p.app.Name), Annotations: annotations,
		OwnerReferences: []metav1.OwnerReference{ownerReference(p.app)},
	}
}

// rewrite is the NGINX annotation that maps a path prefix to the root, where the driver serves its UI.
const rewrite = "nginx.ingress.kubernetes.io/rewrite-target"

func (p *planner) ingress(e exposed, to *corev1.Service) *networkingv1.Ingress {
	path, annotations := e.at.path, maps.Clone(e.options.IngressAnnotations)
	if path != "" {
		path += "(/|$)(.*)"
		annotations = withLabel(annotations, rewrite, "/$2")
	}
	backend := networkingv1.IngressBackend{Service: &networkingv1.IngressServiceBackend{
		Name: to.Name, Port: networkingv1.ServiceBackendPort{Number: to.Spec.Ports[0].Port},
	}}
	rule := networkingv1.IngressRule{Host: e.at.host}
	rule.HTTP = &networkingv1.HTTPIngressRuleValue{Paths: []networkingv1.HTTPIngressPath{{
		Path: path, PathType: ptr.To(networkingv1.PathTypeImplementationSpecific), Backend: backend,
	}}}
	ingress := &networkingv1.Ingress{
		ObjectMeta: p.exposedMeta(e.ingress, nil, annotations),
		Spec:       networkingv1.IngressSpec{TLS: e.options.IngressTLS, Rules: []networkingv1.IngressRule{rule}},
	}
	if class := p.options.Ingress.ClassName; class != "" {
		ingress.Spec.IngressClassName = &class
	}
	return ingress
}

func withLabel(labels map[string]string, key, value string) map[string]string {
	all := map[string]string{key: value}
	maps.Copy(all, labels)
	return all
}
