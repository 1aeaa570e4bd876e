package backup

import (
	"context"
	"fmt"
	"io"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/kube/chartlabels"
)

// volume is a claim whose content is not in a backup.
type volume struct {
	Namespace string `json:"namespace"`
	Claim     string `json:"claim"`
	// Kind is Notebook, LightVM or component, and Name is the name of that user of the claim.
	Kind string `json:"kind"`
	Name string `json:"name"`
}

// listVolumes returns Muster's claims, unless their component is saved.
func listVolumes(ctx context.Context, c *apiclient.Cluster, saved map[string]bool) (volumes []volume, err error) {
	for _, user := range []struct{ kind, selector, nameLabel string }{
		{"component", chartlabels.Selector, chartlabels.Component},
		{"Notebook", v1alpha1.NotebookLabel, v1alpha1.NotebookLabel}, {"LightVM", v1alpha1.LightVMLabel, v1alpha1.LightVMLabel},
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
	return volumes, nil
}

func printVolumes(out io.Writer, volumes []volume) {
	if len(volumes) > 0 {
		fmt.Fprintln(out, "The backup does not cover the volumes of these claims:")
	}
	for _, v := range volumes {
		fmt.Fprintf(out, "  %s/%s (%s %s)\n", v.Namespace, v.Claim, v.Kind, v.Name)
	}
}
