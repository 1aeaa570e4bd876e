package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/spark/naming"
	"muster.sh/muster/internal/spark/sparkconf"
)

const (
	webUIPortName = "spark-driver-ui-port"

	keyProxyBase     = "spark.ui.proxyBase"
	keyProxyRedirect = "spark.ui.proxyRedirectUri"
)

// webUIAddress computes the external address of the driver's web UI, if the UI has an Ingress. If the address has a
// path, the driver needs that path to generate links.
func (p *planner) webUIAddress() {
	format := p.options.Ingress.URLFormat
	if format == "" {
		return
	}
	at, err := p.address(format)
	if err != nil {
		p.errs = append(p.errs, field.Invalid(field.NewPath("spark", "ingress", "urlFormat"),
			format, "of the operator's configuration "+err.Error()))
		return
	}
	p.webUIAt = &at
	if at.path == "" {
		return
	}
	for key, value := range map[string]string{keyProxyBase: at.path, keyProxyRedirect: "/"} {
		if _, set := p.settings.props[key]; !set {
			p.settings.set(specPath, key, value)
		}
	}
}

// webUI returns the Service and the Ingress for the driver's web UI.
func (p *planner) webUI(driver *corev1.Pod) Exposure {
	path, target := specPath.Child("sparkUIOptions"), sparkconf.UIPort(driver)
	requested := ptr.Deref(p.app.Spec.SparkUIOptions, v1beta2.SparkUIConfiguration{})
	options := v1beta2.DriverIngressConfiguration{
		ServicePort: &target, ServicePortName: new(webUIPortName), ServiceType: requested.ServiceType,
		ServiceAnnotations: requested.ServiceAnnotations, ServiceLabels: requested.ServiceLabels,
		IngressAnnotations: withAll(p.allowed(requested.IngressAnnotations), p.options.Ingress.Annotations), IngressTLS: p.options.Ingress.TLS,
	}
	if requested.ServicePort != nil {
		options.ServicePort = requested.ServicePort
	}
	if text(requested.ServicePortName) != "" {
		options.ServicePortName = requested.ServicePortName
	}
	if len(requested.IngressTLS) > 0 {
		options.IngressTLS = requested.IngressTLS
	}
	if p.webUIAt == nil && len(requested.IngressAnnotations)+len(requested.IngressTLS) > 0 {
		p.note("no Ingress is created for spec.sparkUIOptions: the operator's configuration has no spark.ingress.urlFormat")
	}
	return p.expose(exposed{
		path: path, service: naming.Label(p.app.Name, "-ui-svc"), ingress: naming.Label(p.app.Name, "-ui-ingress"),
		target: target, options: options, at: p.webUIAt,
	})
}

// hostWords are substrings of the names of Ingress annotations that add host names to an Ingress in addition to the
// hosts in the Ingress rules. The annotations are server-alias and server-snippet (NGINX, HAProxy), host-aliases
// (Kong), skipper-routes, and hostname (external-dns).
var hostWords = []string{"alias", "snippet", "routes", "hostname"}

// allowed returns the requested Ingress annotations without the annotations that add host names. If the operator allows
// applications to choose host names, all annotations are kept.
func (p *planner) allowed(requested map[string]string) map[string]string {
	if p.options.Ingress.OfPorts {
		return requested
	}
	allowed := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(requested)) {
		_, name, _ := strings.Cut(key, "/")
		if slices.ContainsFunc(hostWords, func(word string) bool { return strings.Contains(name, word) }) {
			p.note("spec.sparkUIOptions.ingressAnnotations[%s] has no effect: "+
				"applications may choose hosts only if the operator's configuration has spark.ingress.ofPorts", key)
			continue
		}
		allowed[key] = requested[key]
	}
	return allowed
}

// withAll merges an application's Ingress annotations with the administrator's annotations, such as annotations that
// require a login. The administrator's values take precedence.
func withAll(requested, prescribed map[string]string) map[string]string {
	all := maps.Clone(prescribed)
	for key, value := range requested {
		if _, found := prescribed[key]; !found {
			all = withLabel(all, key, value)
		}
	}
	return all
}
