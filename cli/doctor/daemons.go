package doctor

import (
	"context"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	corev1helpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/klog/v2"

	"muster.sh/muster/internal/kube/chartlabels"
)

// daemons checks that each DaemonSet of the chart is ready on its nodes, and that muster-node tolerates the taints of
// the GPU nodes.
func (e *examination) daemons(ctx context.Context) ([]Finding, error) {
	all, err := e.daemonSets()
	if err != nil {
		return nil, err
	}
	var found []Finding
	for i := range all {
		found = append(found, e.unreadyDaemon(ctx, &all[i])...)
		if offersGPUs(&all[i]) {
			nodes, err := e.nodes()
			if err != nil {
				return found, err
			}
			found = append(found, untoleratedGPUNodes(&all[i], nodes)...)
		}
	}
	return found, nil
}

func (e *examination) unreadyDaemon(ctx context.Context, d *appsv1.DaemonSet) []Finding {
	wanted, ready := d.Status.DesiredNumberScheduled, d.Status.NumberReady
	if wanted == 0 {
		level := Warning
		if isSpeaker(*d) || d.Labels[chartlabels.Component] == "log-collector" { // No address is announced, or no log is stored.
			level = Fault
		}
		return []Finding{{
			Level: level, Problem: fmt.Sprintf("DaemonSet %s matches no node.", klog.KObj(d)),
			Fix: "Check its nodeSelector and tolerations in the chart's values.",
		}}
	}
	if ready >= wanted && d.Status.UpdatedNumberScheduled >= wanted {
		return nil
	}
	f := Finding{Level: Warning, Fix: fmt.Sprintf("kubectl -n %s describe daemonset %s", d.Namespace, d.Name)}
	details := ""
	if d.Status.CurrentNumberScheduled < wanted {
		details = " Some of its pods were not created."
	}
	selector := metav1.FormatLabelSelector(d.Spec.Selector)
	if pods, err := e.Kube.CoreV1().Pods(d.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector}); err == nil {
		unready := slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool { return isReady(&p) || p.Spec.NodeName == "" })
		var nodes []string
		for i := range unready {
			nodes = append(nodes, unready[i].Spec.NodeName)
		}
		if len(nodes) > 0 {
			ready = max(min(ready, wanted-int32(len(nodes))), 0) // The status lags behind a pod that crashes.
			details += fmt.Sprintf(" It is not ready on %s%s.", list(nodes), whyNotReady(unready))
			f.Fix = fmt.Sprintf("kubectl -n %s describe pod %s", d.Namespace, unready[0].Name)
			if isCreating(&unready[0]) && slices.ContainsFunc(d.Spec.Template.Spec.Volumes, isPodResources) {
				f.Fix += ". If the host path pod-resources is not a directory, set the chart value node.kubeletDir to the kubelet's --root-dir."
			}
		}
	}
	switch {
	case ready == 0:
		f.Level = Fault
	case details == "" && ready >= wanted:
		return nil
	}
	if d.Status.NumberReady >= wanted {
		details = " Its update has not finished." + details
	}
	f.Problem = fmt.Sprintf("DaemonSet %s is ready on %d of %d nodes.%s", klog.KObj(d), ready, wanted, details)
	return []Finding{f}
}

func isCreating(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.ContainerStatuses, func(c corev1.ContainerStatus) bool {
		return c.State.Waiting != nil && c.State.Waiting.Reason == "ContainerCreating"
	})
}

func isPodResources(v corev1.Volume) bool {
	return v.HostPath != nil && strings.HasSuffix(v.HostPath.Path, "/pod-resources")
}

func isReady(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}

// untoleratedGPUNodes reports GPU nodes that match a DaemonSet's node selector but have a taint that the DaemonSet does
// not tolerate. The DaemonSet's status omits such nodes.
func untoleratedGPUNodes(d *appsv1.DaemonSet, nodes []corev1.Node) []Finding {
	var names []string
	var example corev1.Taint
	for _, n := range selectedNodes(d, nodes) {
		taint, found := corev1helpers.FindMatchingUntoleratedTaint(klog.Background(), n.Spec.Taints, d.Spec.Template.Spec.Tolerations,
			blocksDaemons, false)
		if found && hasGPUs(n) {
			names, example = append(names, n.Name), taint
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []Finding{{
		Level:   Warning,
		Problem: fmt.Sprintf("muster-node does not tolerate the GPU nodes %s, which have taints such as %s.", list(names), example.ToString()),
		Fix:     "Add a toleration to the chart value node.tolerations.",
	}}
}

// blocksDaemons reports whether a taint prevents DaemonSet pods from running on a node. It ignores the taints that
// Kubernetes adds for node conditions.
func blocksDaemons(t *corev1.Taint) bool {
	return t.Effect != corev1.TaintEffectPreferNoSchedule && !strings.HasPrefix(t.Key, "node.kubernetes.io/")
}

const enforceLabel = "pod-security.kubernetes.io/enforce"

// podSecurity checks that the Pod Security level of Muster's namespace allows the pods of the chart's DaemonSets, which
// all mount host paths.
func (e *examination) podSecurity(ctx context.Context) ([]Finding, error) {
	daemons, err := e.daemonSets()
	if err != nil {
		return nil, err
	}
	// MetalLB has its own namespace, which the chart labels.
	daemons = slices.DeleteFunc(slices.Clone(daemons), isSpeaker)
	name := defaultNamespace
	if len(daemons) > 0 {
		name = daemons[0].Namespace
	} else if schedulers, _ := e.schedulers(); len(schedulers) > 0 {
		name = schedulers[0].Namespace
	}
	namespace, err := e.Kube.CoreV1().Namespaces().Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	fix := fmt.Sprintf("kubectl label namespace %s %s=privileged --overwrite", name, enforceLabel)
	level := namespace.Labels[enforceLabel]
	if level == "" || level == "privileged" {
		return nil, nil
	}
	return e.unmet(len(daemons) > 0, fmt.Sprintf("Namespace %s enforces the Pod Security level %s, which refuses the pods of "+
		"the node daemon (node.enabled) and the log collector (logs.enabled).", name, level), fix), nil
}
