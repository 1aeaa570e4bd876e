package v1alpha1

import (
	"cmp"
	"net"
	"net/mail"
	"net/url"
	"slices"
	"strings"

	metav1validation "k8s.io/apimachinery/pkg/apis/meta/v1/validation"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

func (a *Alerts) setDefaults() {
	a.MaxRules = cmp.Or(a.MaxRules, 100)
	a.MaxNotificationsPerHour = cmp.Or(a.MaxNotificationsPerHour, 120)
}

// validateAlerts validates the fields metrics and alerts.
func (c *OperatorsConfiguration) validateAlerts() field.ErrorList {
	a, path := &c.Alerts, field.NewPath("alerts")
	errs := slices.Concat(
		validateOptionalURL(field.NewPath("metrics", "url"), c.Metrics.URL, "http://prometheus.monitoring:9090"),
		validateOptionalURL(path.Child("alertmanagerURL"), a.AlertmanagerURL, "http://alertmanager.monitoring:9093"),
		validateOptionalURL(path.Child("consoleURL"), a.ConsoleURL, "https://muster.example.com"),
		validatePort(path.Child("rulesPort"), a.RulesPort),
		a.validateChannels(path),
	)
	if a.RulesPort != 0 && (a.RulesPort == *c.Serving.Port || a.RulesPort == *c.HealthPort) {
		errs = append(errs, field.Invalid(path.Child("rulesPort"), a.RulesPort, "must not be serving.port or healthPort"))
	}
	if r, at := a.PrometheusRule, path.Child("prometheusRule"); r != nil {
		errs = slices.Concat(errs, validateLabel(at.Child("namespace"), r.Namespace), validateName(at.Child("name"), r.Name),
			metav1validation.ValidateLabels(r.Labels, at.Child("labels")))
	}
	for i, domain := range a.MailDomains {
		if len(validation.IsDNS1123Subdomain(strings.TrimPrefix(domain, "*."))) > 0 {
			errs = append(errs, field.Invalid(path.Child("mailDomains").Index(i), domain,
				"must be a lowercase domain such as example.com or *.example.com"))
		}
	}
	if a.MaxRules < 1 {
		errs = append(errs, field.Invalid(path.Child("maxRules"), a.MaxRules, "must be at least 1"))
	}
	if a.MaxNotificationsPerHour < 1 {
		errs = append(errs, field.Invalid(path.Child("maxNotificationsPerHour"), a.MaxNotificationsPerHour, "must be at least 1"))
	}
	return errs
}

func (a *Alerts) validateChannels(path *field.Path) field.ErrorList {
	var errs field.ErrorList
	var names []string
	for i := range a.Channels {
		channel, at := &a.Channels[i], path.Child("channels").Index(i)
		if slices.Contains(names, channel.Name) {
			errs = append(errs, field.Duplicate(at.Child("name"), channel.Name))
		}
		names = append(names, channel.Name)
		errs = append(errs, channel.validate(at)...)
	}
	for i, name := range a.Administrators.Channels {
		if !slices.Contains(names, name) {
			errs = append(errs, field.Invalid(path.Child("administrators", "channels").Index(i), name, "must be the name of one of alerts.channels"))
		}
	}
	return errs
}

func (c *AlertChannel) validate(path *field.Path) field.ErrorList {
	errs := validateLabel(path.Child("name"), c.Name)
	for i, namespace := range c.Namespaces {
		errs = append(errs, validateLabel(path.Child("namespaces").Index(i), namespace)...)
	}
	types := 0
	if c.SMTP != nil {
		types++
		errs = append(errs, c.SMTP.validate(path.Child("smtp"))...)
	}
	for name, endpoint := range map[string]*AlertEndpoint{"wecom": c.WeCom, "slack": c.Slack, "webhook": c.Webhook} {
		if endpoint == nil {
			continue
		}
		types++
		if endpoint.URLFile == "" {
			errs = append(errs, field.Required(path.Child(name, "urlFile"), "must be the path of a file with the URL"))
		}
		errs = append(errs, validateOptionalURL(path.Child(name, "proxyURL"), endpoint.ProxyURL, "http://proxy.example.com:3128")...)
	}
	if types != 1 {
		errs = append(errs, field.Invalid(path, c.Name, "must have exactly one of smtp, wecom, slack and webhook"))
	}
	return errs
}

func (s *AlertSMTP) validate(path *field.Path) field.ErrorList {
	var errs field.ErrorList
	if host, port, err := net.SplitHostPort(s.Server); err != nil || host == "" || port == "" || strings.Trim(port, "0123456789") != "" {
		errs = append(errs, field.Invalid(path.Child("server"), s.Server, "must be a host and a port, such as smtp.example.com:587"))
	}
	if _, err := mail.ParseAddress(s.From); err != nil {
		errs = append(errs, field.Invalid(path.Child("from"), s.From, "must be a mail address, such as muster@example.com"))
	}
	if modes := []string{"StartTLS", "Implicit", "None"}; s.TLS != "" && !slices.Contains(modes, s.TLS) {
		errs = append(errs, field.NotSupported(path.Child("tls"), s.TLS, modes))
	}
	if (s.Username == "") != (s.PasswordFile == "") {
		errs = append(errs, field.Invalid(path.Child("username"), s.Username, "set both username and passwordFile, or neither"))
	}
	return errs
}

// validateOptionalURL checks an HTTP URL. The error omits the URL, because it may contain a password.
func validateOptionalURL(path *field.Path, address, example string) field.ErrorList {
	if at, err := url.Parse(address); address != "" && (err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https") {
		return field.ErrorList{field.Invalid(path, field.OmitValueType{}, "must be a URL such as "+example)}
	}
	return nil
}

// validateLabel checks a DNS label, such as the name of a namespace.
func validateLabel(path *field.Path, name string) field.ErrorList {
	var errs field.ErrorList
	for _, msg := range validation.IsDNS1123Label(name) {
		errs = append(errs, field.Invalid(path, name, msg))
	}
	return errs
}
