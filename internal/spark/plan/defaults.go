package plan

import (
	"maps"
	"slices"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/internal/spark/defaults"
)

// ofOneApplication lists the settings that cannot have a default.
var ofOneApplication = []string{"spark.master", "spark.submit.deployMode", keyNamespace, keyDriverPodName}

// applyDefaults adds to sparkConf the defaults that the application does not override, so that they are validated with
// its own settings.
func (p *planner) applyDefaults() {
	spec := &p.app.Spec
	for _, key := range slices.Sorted(maps.Keys(p.options.Defaults)) {
		value := p.options.Defaults[key]
		switch {
		case key == defaults.VersionKey || p.overrides(key):
		case slices.Contains(ofOneApplication, key) || !strings.HasPrefix(key, "spark."):
			p.note("%s in %s has no effect", key, value.Source)
		default:
			if spec.SparkConf == nil {
				spec.SparkConf = map[string]string{}
			}
			spec.SparkConf[key], p.defaulted[key] = value.Text, value
		}
	}
	p.keepTemplateSelectors(p.driver())
	p.keepTemplateSelectors(p.executor())
}

// confPath returns the place that sets a key of sparkConf.
func (p *planner) confPath(key string) *field.Path {
	if value, found := p.defaulted[key]; found {
		return field.NewPath(value.Source).Key(key)
	}
	return specPath.Child("sparkConf").Key(key)
}

// noteOverridden warns about the application's settings that a field overrides, and forgets the overridden defaults.
func (p *planner) noteOverridden() {
	for _, key := range slices.Sorted(maps.Keys(p.app.Spec.SparkConf)) {
		_, isDefault := p.defaulted[key]
		switch used, found := p.settings.props[key]; {
		case !found || used == p.app.Spec.SparkConf[key]:
		case isDefault:
			delete(p.defaulted, key)
		default:
			p.note("%s has no effect: %s overrides it", p.confPath(key), p.settings.origin[key])
		}
	}
}

// Preview returns the defaults that would take effect for an application, and the warnings about its fields.
func Preview(app *v1beta2.SparkApplication, options Options) (applied defaults.Set, notes []string) {
	p := newPlanner(app, NewSubmission(app), options)
	_, _ = p.make() // Errors are reported when the application is submitted.
	return p.defaulted, p.plan.Notes
}
