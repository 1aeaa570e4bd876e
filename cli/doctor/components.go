package doctor

import (
	"context"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/kube/chartlabels"
)

// defaultNamespace is the namespace that the documentation installs Muster in.
const defaultNamespace = "muster"

// isPreflight reports whether the checks also cover the requirements of components that are not enabled.
func (e *examination) isPreflight() bool {
	if e.Preflight {
		return true
	}
	installed, err := e.installed()
	return err == nil && !installed
}

// unmet returns the finding for a missing requirement of an optional component: a fault if the component is in use, a
// warning in a preflight check, and otherwise nothing.
func (e *examination) unmet(inUse bool, problem, fix string) []Finding {
	switch {
	case inUse:
		return []Finding{{Level: Fault, Problem: problem, Fix: fix}}
	case e.isPreflight():
		return []Finding{{Level: Warning, Problem: problem, Fix: fix}}
	}
	return nil
}

// deploymentsOf returns a check that the Deployments of a component are ready, if the chart has installed any.
func deploymentsOf(component string) func(*examination, context.Context) ([]Finding, error) {
	return func(e *examination, ctx context.Context) ([]Finding, error) {
		all, err := e.components(ctx, component)
		var found []Finding
		for i := range all {
			f, err := e.checkReplicas(ctx, &all[i])
			if err != nil {
				return found, err
			}
			if f != nil {
				found = append(found, *f)
			}
		}
		return found, err
	}
}

// nodeDaemon returns the DaemonSet of muster-node, or nil if it is not enabled.
func (e *examination) nodeDaemon() (*appsv1.DaemonSet, error) {
	all, err := e.daemonSets()
	if i := slices.IndexFunc(all, func(d appsv1.DaemonSet) bool { return d.Labels[chartlabels.Component] == "node" }); i >= 0 {
		return &all[i], nil
	}
	return nil, err
}

// offersGPUs reports whether a DaemonSet runs muster-node with the chart's node.gpus option enabled. The DaemonSet may
// be nil.
func offersGPUs(d *appsv1.DaemonSet) bool {
	return d != nil && slices.ContainsFunc(d.Spec.Template.Spec.Containers[0].Args, func(arg string) bool {
		return strings.HasPrefix(arg, "--gpus=")
	})
}

// listVisible lists objects in all namespaces. If the caller lacks permission for that, listVisible returns the objects
// in the caller's namespace together with the error. A check can then report its findings and also warn that they are
// incomplete.
func listVisible[T any](e *examination, list func(namespace string) ([]T, error)) ([]T, error) {
	all, err := list(metav1.NamespaceAll)
	if apierrors.IsForbidden(err) {
		all, _ = list(e.Namespace)
	}
	return all, err
}
