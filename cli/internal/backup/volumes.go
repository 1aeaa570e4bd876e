package backup

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/kube/chartlabels"
)

// volume is a claim whose content is not in a backup.
type volume struct {
	Namespace string `json:"namespace"`
	Claim     string `json:"claim"`
	// Kind is the kind of a workload, or "component", and Name is the name of that user of the claim.
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// listVolumes returns Muster's claims, unless their component is saved, and the existing claims that the objects mount.
func listVolumes(ctx context.Context, c *apiclient.Cluster, saved map[string]bool, objects []*object) (volumes []volume, err error) {
	for _, user := range []struct{ kind, selector, nameLabel string }{
		{"component", chartlabels.Selector, chartlabels.Component},
		{kindNotebook, v1alpha1.NotebookLabel, v1alpha1.NotebookLabel}, {kindVM, v1alpha1.LightVMLabel, v1alpha1.LightVMLabel},
	} {
		claims, err := c.Kube.CoreV1().PersistentVolumeClaims("").List(ctx, metav1.ListOptions{LabelSelector: user.selector})
		if err != nil {
			return nil, err
		}
		for _, claim := range claims.Items {
			if name := claim.Labels[user.nameLabel]; user.selector != chartlabels.Selector || !saved[name] {
				volumes = append(volumes, volume{claim.Namespace, claim.Name, user.kind, name})
			}
		}
	}
	for _, o := range objects {
		for _, claim := range claimNames(o.Object["spec"]) {
			v := volume{o.GetNamespace(), claim, o.GetKind(), o.GetName()}
			if slices.Contains(volumes, v) {
				continue
			}
			if _, err := c.Kube.CoreV1().PersistentVolumeClaims(v.Namespace).Get(ctx, claim, metav1.GetOptions{}); err == nil {
				volumes = append(volumes, v)
			} else if !apierrors.IsNotFound(err) {
				return nil, err
			}
		}
	}
	return volumes, nil
}

// claimNames returns the valid values of all fields named claimName, including Spark's properties for volumes.
func claimNames(value any) (names []string) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			names = append(names, claimNames(item)...)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			name, _ := value[key].(string)
			if strings.HasSuffix("."+key, ".claimName") && validation.IsDNS1123Subdomain(name) == nil {
				names = append(names, name)
			}
			names = append(names, claimNames(value[key])...)
		}
	}
	return names
}

func printVolumes(out io.Writer, volumes []volume) {
	if len(volumes) > 0 {
		fmt.Fprintln(out, "The backup does not cover the volumes of these claims:")
	}
	for _, v := range volumes {
		fmt.Fprintf(out, "  %s/%s (%s %s)\n", v.Namespace, v.Claim, v.Kind, v.Name)
	}
}
