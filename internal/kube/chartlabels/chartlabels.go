// Package chartlabels identifies the objects that Muster's Helm chart installs. Tenants can copy these labels, so they prove
// nothing about an object in a tenant's namespace.
package chartlabels

const (
	nameKey, name = "app.kubernetes.io/name", "muster"

	// Selector selects the chart's objects.
	Selector = nameKey + "=" + name
	// Others selects all other objects.
	Others = nameKey + "!=" + name
	// Component is the label that holds the name of an object's component.
	Component = "app.kubernetes.io/component"
)

// Match reports whether labels mark an object of the chart.
func Match(labels map[string]string) bool { return labels[nameKey] == name }

// Select returns the selector for the objects of one component.
func Select(component string) string { return Selector + "," + Component + "=" + component }
