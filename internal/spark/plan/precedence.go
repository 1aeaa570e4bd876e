package plan

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/spark/sparkspec"
)

// A default never changes a value that the application sets in any form. Spark prefers a setting to a pod template, and a
// specific setting to a general one, so some defaults must be left out although the application lacks their keys.
// A field that becomes the same setting as a default needs no rule here, because the planner prefers the field.

const keyOverheadFactor = "spark.kubernetes.memoryOverheadFactor"

// overrides reports whether an application sets the value of a default.
func (p *planner) overrides(key string) bool {
	return p.hasSetting(key) || sparkspec.HasIdentityField(p.original, key) || // RestrictSparkConf would reject the default.
		key == "spark.dynamicAllocation.enabled" && p.original.DynamicAllocation != nil ||
		p.overridesFor(p.driver(), key) || p.overridesFor(p.executor(), key)
}

func (p *planner) hasSetting(key string) bool { return hasKey(p.original.SparkConf, key) }

func hasKey[V any](m map[string]V, key string) bool {
	_, found := m[key]
	return found
}

// overridesFor is the part of overrides for the settings of one role.
func (p *planner) overridesFor(r role, key string) bool {
	template := ptr.Deref(r.pod.Template, corev1.PodTemplateSpec{})
	switch overhead := "spark." + r.name + ".memoryOverhead"; key {
	case overhead, overhead + "Factor":
		return p.original.MemoryOverheadFactor != nil || p.hasSetting(keyOverheadFactor) || p.hasSetting(overhead+"Factor")
	case "spark.kubernetes.authenticate." + r.name + ".serviceAccountName":
		return template.Spec.ServiceAccountName != ""
	}
	if name, found := strings.CutPrefix(key, r.env); found {
		return p.hasVariable(r, name)
	}
	setting, found := strings.CutPrefix(key, "spark.kubernetes."+r.name+".")
	if !found {
		return false
	}
	for prefix, has := range map[string]func(string) bool{
		"label.":      func(name string) bool { return hasKey(template.Labels, name) },
		"annotation.": func(name string) bool { return hasKey(template.Annotations, name) },
		"node.selector.": func(name string) bool {
			return hasKey(template.Spec.NodeSelector, name) || hasKey(p.original.NodeSelector, name)
		},
		"secretKeyRef.": func(name string) bool { return p.hasVariable(r, name) },
	} {
		if name, found := strings.CutPrefix(setting, prefix); found && has(name) {
			return true
		}
	}
	return p.hasSetting("spark.kubernetes." + setting)
}

// hasVariable reports whether an application sets an environment variable for a role.
func (p *planner) hasVariable(r role, name string) bool {
	variables := r.pod.Env
	if t := r.pod.Template; t != nil && len(t.Spec.Containers) > 0 {
		variables = slices.Concat(variables, containerOf(&t.Spec, r).Env)
	}
	return slices.ContainsFunc(variables, func(v corev1.EnvVar) bool { return v.Name == name }) ||
		hasKey(r.pod.EnvVars, name) || hasKey(r.pod.EnvSecretKeyRefs, name) ||
		p.hasSetting(r.env+name) || p.hasSetting("spark.kubernetes."+r.name+".secretKeyRef."+name)
}

// keepTemplateSelectors protects the node selector of a role's template from the defaults for both roles.
func (p *planner) keepTemplateSelectors(r role) {
	for label, value := range ptr.Deref(r.pod.Template, corev1.PodTemplateSpec{}).Spec.NodeSelector {
		own := "spark.kubernetes." + r.name + ".node.selector." + label
		if hasKey(p.defaulted, "spark.kubernetes.node.selector."+label) && !p.hasSetting(own) &&
			!hasKey(r.pod.NodeSelector, label) && !hasKey(p.original.NodeSelector, label) {
			p.app.Spec.SparkConf[own] = value
		}
	}
}
