package v1alpha1

import (
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// Validate returns all errors in the configuration, each with the path of its field. Call Default first.
func (c *OperatorsConfiguration) Validate() field.ErrorList {
	errs := c.ClientConnection.validate(field.NewPath("clientConnection"))
	for i, name := range c.Controllers {
		path := field.NewPath("controllers").Index(i)
		if !slices.Contains(Controllers, name) {
			errs = append(errs, field.NotSupported(path, name, Controllers))
		}
		if slices.Contains(c.Controllers[:i], name) {
			errs = append(errs, field.Duplicate(path, name))
		}
	}
	for i, name := range c.Namespaces {
		path := field.NewPath("namespaces").Index(i)
		for _, msg := range validation.IsDNS1123Label(name) {
			errs = append(errs, field.Invalid(path, name, msg))
		}
		if slices.Contains(c.Namespaces[:i], name) {
			errs = append(errs, field.Duplicate(path, name))
		}
	}
	errs = append(errs, c.LeaderElection.validate(field.NewPath("leaderElection"))...)
	errs = append(errs, c.Serving.validate(field.NewPath("serving"))...)
	errs = append(errs, validatePort(field.NewPath("healthPort"), *c.HealthPort)...)
	if *c.HealthPort != 0 && *c.HealthPort == *c.Serving.Port {
		errs = append(errs, field.Invalid(field.NewPath("healthPort"), *c.HealthPort, "must not be serving.port"))
	}
	errs = append(errs, c.Spark.validate(field.NewPath("spark"))...)
	errs = append(errs, c.Notebooks.validate(field.NewPath("notebooks"))...)
	errs = append(errs, c.Microservices.validate(field.NewPath("microservices"))...)
	errs = append(errs, c.LightVMs.validate(field.NewPath("lightVMs"))...)
	errs = append(errs, c.Notifications.validate(field.NewPath("notifications"))...)
	if c.DailySeriesLimit < 0 {
		errs = append(errs, field.Invalid(field.NewPath("dailySeriesLimit"), c.DailySeriesLimit, "must not be negative"))
	}
	errs = append(errs, c.validateAlerts()...)
	errs = append(errs, c.PrePull.validate(field.NewPath("prePull"))...)
	errs = append(errs, c.Quarantine.validate(field.NewPath("quarantine"))...)
	return append(errs, c.TensorFlow.validate(field.NewPath("tensorFlow"))...)
}

var hostPattern = regexp.MustCompile(`^(\*\.)?[a-z0-9]([a-z0-9.-]*[a-z0-9])?(:[0-9]{1,5})?$`)

func (n *Notifications) validate(path *field.Path) field.ErrorList {
	var errs field.ErrorList
	for i, host := range n.Hosts {
		if !hostPattern.MatchString(host) {
			errs = append(errs, field.Invalid(path.Child("hosts").Index(i), host, "must be a lowercase host such as hooks.example.com, "+
				"*.example.com or hooks.example.com:8443"))
		}
	}
	for i, network := range n.Networks {
		if _, err := netip.ParsePrefix(network); err != nil {
			errs = append(errs, field.Invalid(path.Child("networks").Index(i), network, "must be a network such as 10.1.0.0/16"))
		}
	}
	return errs
}

// validateController validates the settings that all controllers share: the scheduler name and the number of workers.
func validateController(path *field.Path, schedulerName string, workers int) field.ErrorList {
	errs := validateName(path.Child("schedulerName"), schedulerName)
	if workers < 1 {
		errs = append(errs, field.Invalid(path.Child("workers"), workers, "must be at least 1"))
	}
	return errs
}

// validateName checks the name of an object.
func validateName(path *field.Path, name string) field.ErrorList {
	var errs field.ErrorList
	for _, msg := range validation.IsDNS1123Subdomain(name) {
		errs = append(errs, field.Invalid(path, name, msg))
	}
	return errs
}

func (s *SparkApplications) validate(path *field.Path) field.ErrorList {
	errs := validateController(path, s.SchedulerName, s.Workers)
	if *s.MaxTrackedExecutors < 0 {
		errs = append(errs, field.Invalid(path.Child("maxTrackedExecutors"), *s.MaxTrackedExecutors, "must not be negative"))
	}
	for i, label := range s.MetricLabels {
		for _, msg := range validation.IsQualifiedName(label) {
			errs = append(errs, field.Invalid(path.Child("metricLabels").Index(i), label, msg))
		}
		if slices.Contains(s.MetricLabels[:i], label) {
			errs = append(errs, field.Duplicate(path.Child("metricLabels").Index(i), label))
		}
	}
	if interval := s.Progress.Interval.Duration; interval != 0 && interval < time.Second {
		errs = append(errs, field.Invalid(path.Child("progress", "interval"), interval.String(), "must be at least 1s, or 0s to disable polling"))
	}
	if s.HistoryServer != "" {
		if at, err := url.Parse(s.HistoryServer); err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https" {
			errs = append(errs, field.Invalid(path.Child("historyServer"), s.HistoryServer, "must be a URL such as https://history.example.com"))
		}
	}
	return append(errs, s.Ingress.validate(path.Child("ingress"))...)
}

var applicationPlaceholder = regexp.MustCompile(`{{\s*\$(appName|appId)\s*}}`)

func (i *SparkIngress) validate(path *field.Path) field.ErrorList {
	var errs field.ErrorList
	if i.URLFormat != "" && !applicationPlaceholder.MatchString(i.URLFormat) {
		errs = append(errs, field.Invalid(path.Child("urlFormat"), i.URLFormat,
			"must contain {{$appName}} or {{$appId}}, so that each application has its own URL"))
	}
	if i.ClassName != "" {
		errs = append(errs, validateName(path.Child("className"), i.ClassName)...)
	}
	return errs
}

func (t *TensorFlow) validate(path *field.Path) field.ErrorList {
	errs := validateController(path, t.SchedulerName, t.Workers)
	ways := []GangDeclaration{GangAuto, GangByPodGroup, GangByAnnotation, GangNone}
	if !slices.Contains(ways, t.Gangs) {
		errs = append(errs, field.NotSupported(path.Child("gangs"), t.Gangs, ways))
	}
	if t.ClusterDomain != "" {
		errs = append(errs, validateName(path.Child("clusterDomain"), t.ClusterDomain)...)
	}
	return errs
}
