package v1alpha1

import (
	"net/url"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/api/v1alpha1"
)

// Microservices configures the Microservice controller.
type Microservices struct {
	// SchedulerName is the name of the scheduler for the pods of Microservices. Defaults to muster.
	SchedulerName string `json:"schedulerName,omitempty"`
	// Image is the image that contains Muster's binaries. Pods with spec.logFiles copy muster-vm from this image, and
	// muster-vm prints the files. Defaults to lightVMs.image.
	Image string `json:"image,omitempty"`
	// Gateway is the Gateway for Microservices that do not set spec.gateway, such as {namespace: infra, name: web, tls:
	// true}.
	Gateway *v1alpha1.MicroserviceGateway `json:"gateway,omitempty"`
	// ReservedHosts lists the hosts that no Microservice may use, such as [muster.example.com,
	// "*.notebooks.example.com"]. A wildcard reserves all subdomains. The chart reserves the hosts of api.publicURL and
	// api.notebookOrigins.
	ReservedHosts []string `json:"reservedHosts,omitempty"`
	// Prometheus configures the metric checks for canary rollouts.
	Prometheus MicroserviceMetrics `json:"prometheus,omitzero"`
	// Workers is the number of Microservices that are reconciled concurrently. Defaults to 8.
	Workers int `json:"workers,omitempty"`
}

// MicroserviceMetrics configures the metrics that decide whether a new version of a Microservice is healthy.
type MicroserviceMetrics struct {
	// URL is the URL of Prometheus or of a compatible server, such as http://prometheus.monitoring:9090. If it is
	// empty, Microservices with a check are rejected.
	URL string `json:"url,omitempty"`
	// Checks defines queries that Microservices can refer to by name, such as {traefik: {query: …, atLeast: "0.99"}}.
	// In a query, {{namespace}} and {{name}} identify the Microservice, {{service}} is the Service of the new version,
	// {{backend}} is the suffix of its Envoy cluster, and {{seconds}} is the time range to evaluate. The chart defines
	// checks for Traefik and Envoy Gateway.
	Checks map[string]v1alpha1.MicroserviceCheck `json:"checks,omitempty"`
	// OwnQueries allows users to write their own queries, which lets them read any metric in Prometheus. Defaults to
	// false.
	OwnQueries bool `json:"ownQueries,omitempty"`
	// OnMissingData is the action for checks that return no data and do not set onMissingData: Pause or Continue.
	// Defaults to Continue.
	OnMissingData v1alpha1.MissingDataAction `json:"onMissingData,omitempty"`
}

func (m *Microservices) setDefaults() {
	orString(&m.SchedulerName, "muster")
	orWorkers(&m.Workers)
}

func (m *Microservices) validate(path *field.Path) field.ErrorList {
	errs := validateController(path, m.SchedulerName, m.Workers)
	if m.Gateway != nil {
		errs = append(errs, validateName(path.Child("gateway", "name"), m.Gateway.Name)...)
		for _, msg := range validation.IsDNS1123Label(m.Gateway.Namespace) {
			errs = append(errs, field.Invalid(path.Child("gateway", "namespace"), m.Gateway.Namespace, msg))
		}
	}
	for i, host := range m.ReservedHosts {
		if len(validation.IsDNS1123Subdomain(strings.TrimPrefix(host, "*."))) > 0 {
			errs = append(errs, field.Invalid(path.Child("reservedHosts").Index(i), host,
				"must be a lowercase host such as muster.example.com or *.notebooks.example.com"))
		}
	}
	return append(errs, m.Prometheus.validate(path.Child("prometheus"))...)
}

func (m *MicroserviceMetrics) validate(path *field.Path) field.ErrorList {
	var errs field.ErrorList
	if m.URL != "" {
		if at, err := url.Parse(m.URL); err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https" {
			errs = append(errs, field.Invalid(path.Child("url"), m.URL, "must be a URL such as http://prometheus.monitoring:9090"))
		}
	}
	errs = append(errs, validateMissingData(path, m.OnMissingData)...)
	for name, check := range m.Checks {
		errs = append(errs, validateMissingData(path.Child("checks").Key(name), check.OnMissingData)...)
		if check.Query == "" || check.AtLeast == "" && check.AtMost == "" {
			errs = append(errs, field.Invalid(path.Child("checks").Key(name), name, "must have a query, and atLeast or atMost"))
		}
		for _, limit := range []string{check.AtLeast, check.AtMost} {
			if _, err := strconv.ParseFloat(limit, 64); limit != "" && err != nil {
				errs = append(errs, field.Invalid(path.Child("checks").Key(name), limit, "must be a number, such as \"0.99\""))
			}
		}
	}
	return errs
}

func validateMissingData(parent *field.Path, action v1alpha1.MissingDataAction) field.ErrorList {
	supported := []v1alpha1.MissingDataAction{v1alpha1.MissingDataPause, v1alpha1.MissingDataContinue}
	if action == "" || slices.Contains(supported, action) {
		return nil
	}
	return field.ErrorList{field.NotSupported(parent.Child("onMissingData"), action, supported)}
}
