package plan

import (
	"fmt"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/internal/spark/naming"
)

// driverPorts returns the Services and Ingresses for the driver's ports other than the web UI.
func (p *planner) driverPorts() []Exposure {
	var all []Exposure
	seen := map[int32]bool{}
	for i, options := range p.app.Spec.DriverIngressOptions {
		path := specPath.Child("driverIngressOptions").Index(i)
		if options.ServicePort == nil {
			p.errs = append(p.errs, field.Required(path.Child("servicePort"), "set it to the number of a port of the driver"))
			continue
		}
		port := *options.ServicePort
		if seen[port] {
			p.errs = append(p.errs, field.Duplicate(path.Child("servicePort"), port))
		}
		seen[port] = true
		if text(options.ServicePortName) == "" {
			options.ServicePortName = new(fmt.Sprintf("driver-ing-%d", port))
		}
		all = append(all, p.expose(exposed{
			path: path, service: naming.Label(p.app.Name, fmt.Sprintf("-driver-%d", port)),
			ingress: naming.Label(p.app.Name, fmt.Sprintf("-ing-%d", port)),
			target:  port, options: options, at: p.driverPortAddress(path, options),
		}))
	}
	return all
}

// driverPortAddress returns the Ingress address that an application requests for a driver port. It returns nil if the
// application requests no address, or the operator does not allow Ingresses for driver ports.
func (p *planner) driverPortAddress(path *field.Path, options v1beta2.DriverIngressConfiguration) *address {
	format := options.IngressURLFormat
	if format == "" {
		return nil
	}
	if !p.options.Ingress.OfPorts {
		p.note("no Ingress is created for %s: spark.ingress.ofPorts is disabled in the operator's configuration", path)
		return nil
	}
	at, err := p.address(format)
	if err != nil {
		p.errs = append(p.errs, field.Invalid(path.Child("ingressURLFormat"), format, err.Error()))
		return nil
	}
	return &at
}
