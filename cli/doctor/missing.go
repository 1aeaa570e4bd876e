package doctor

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/klog/v2"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/kube/chartlabels"
)

// inventoryKinds holds the kinds that the chart's inventory lists.
var inventoryKinds = map[string]schema.GroupVersionResource{
	"APIService": apiServices,
	"DaemonSet":  {Group: "apps", Version: "v1", Resource: "daemonsets"},
	"Deployment": {Group: "apps", Version: "v1", Resource: "deployments"},
	"HTTPRoute":  routeResource,
	"Ingress":    {Group: "networking.k8s.io", Version: "v1", Resource: "ingresses"},
	"Secret":     {Version: "v1", Resource: "secrets"},
	"Service":    {Version: "v1", Resource: "services"},
}

// inventoryEntry identifies an object that the chart has installed.
type inventoryEntry struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// missingObjects reports the deleted workloads of the chart, and the deleted objects that route requests to them. Other checks
// take such a component for disabled, or for healthy.
func (e *examination) missingObjects(ctx context.Context) (found []Finding, err error) {
	entries, err := e.inventory(ctx)
	for _, o := range entries {
		resource, known := inventoryKinds[o.Kind]
		if !known { // The chart is newer than this program.
			continue
		}
		switch _, err := e.Objects.Resource(resource).Namespace(o.Namespace).Get(ctx, o.Name, metav1.GetOptions{}); {
		case o.Kind == "Secret" && apierrors.IsForbidden(err): // The doctor needs no access to Secrets.
		case o.Kind == "Secret" && apierrors.IsNotFound(err):
			found = append(found, Finding{
				Level: Fault, Problem: fmt.Sprintf("Secret %s is missing, so a channel cannot send alerts.", klog.KRef(o.Namespace, o.Name)),
				Fix: "Create the Secret that the chart value alerts.channels names.",
			})
		case apierrors.IsNotFound(err):
			found = append(found, Finding{
				Level: Fault, Problem: fmt.Sprintf("The chart's %s %s is missing.", o.Kind, klog.KRef(o.Namespace, o.Name)),
				Fix: "Run helm upgrade, or sync the release, to create it again.",
			})
		case err != nil:
			return found, err
		}
	}
	return found, err
}

// inventory returns the entries of the inventories that are in a scheduler's namespace.
func (e *examination) inventory(ctx context.Context) (all []inventoryEntry, err error) {
	schedulers, err := e.schedulers()
	if len(schedulers) == 0 { // In a local cluster, components can run outside pods.
		return nil, err
	}
	files, err := e.Kube.CoreV1().ConfigMaps(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Select("inventory")})
	if err != nil {
		return nil, err
	}
	for _, file := range files.Items {
		if !slices.ContainsFunc(schedulers, func(s component) bool { return s.Namespace == file.Namespace }) {
			continue
		}
		var entries []inventoryEntry
		if err := yaml.Unmarshal([]byte(file.Data["objects"]), &entries); err != nil {
			return all, fmt.Errorf("ConfigMap %s: %w", klog.KObj(&file), err)
		}
		all = append(all, entries...)
	}
	return all, nil
}
