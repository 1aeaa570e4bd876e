package cluster

import (
	"context"
	"errors"
	"fmt"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
)

// readNodeState returns the NetworkState or the ColocationState of a node. The state is empty if it does not exist or
// the user may not read it.
func readNodeState[T any](ctx context.Context, c *apiclient.Cluster, kind, name string) (*T, error) {
	object, state := &unstructured.Unstructured{}, new(T)
	object.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind))
	err := c.Get(ctx, client.ObjectKey{Name: name}, object)
	if none := (*meta.NoKindMatchError)(nil); errors.As(err, &none) || apierrors.IsNotFound(err) || apierrors.IsForbidden(err) {
		return state, nil
	}
	if err != nil {
		return nil, err
	}
	return state, runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, state)
}

// networkTable returns a table with a row for each setting that a profile specifies.
func networkTable(state *v1alpha1.NetworkState) *output.Table {
	tab := &output.Table{Headings: []string{"DEVICE", "SETTING", "ACTUAL", "DESIRED", "PROFILE", "OUTCOME"}}
	for _, d := range state.Devices {
		for _, s := range d.Settings {
			outcome, tone := string(s.Outcome), output.ToneNormal
			if s.Reason != "" {
				outcome += ": " + s.Reason
			}
			if e := s.Evidence; e != nil {
				outcome += fmt.Sprintf(" (sending 1 GB to %s takes %d ms of CPU time when on, %d when off)",
					e.Peer, e.On.CPUMillisecondsPerGB, e.Off.CPUMillisecondsPerGB)
			}
			if s.Outcome == v1alpha1.NetworkRefused {
				tone = output.ToneAction
			}
			tab.Rows = append(tab.Rows, output.Row{
				Cells: []string{d.Name, s.Setting, output.OrDash(s.Is), output.OrDash(s.Wanted), s.Profile, outcome}, Tone: tone,
			})
		}
	}
	return tab
}
