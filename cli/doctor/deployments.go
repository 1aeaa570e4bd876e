package doctor

import (
	"context"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/kube/chartlabels"
	"muster.sh/muster/internal/pod/imageerror"
)

// component is a Deployment that Muster's chart installs, with its configuration.
type component struct {
	appsv1.Deployment
	// settings is the content of the configuration file, or empty if the component has none.
	settings string
}

// components returns the Deployments with the given component label in all namespaces.
func (e *examination) components(ctx context.Context, label string) ([]component, error) {
	options := metav1.ListOptions{LabelSelector: chartlabels.Select(label)}
	deployments, err := e.Kube.AppsV1().Deployments(metav1.NamespaceAll).List(ctx, options)
	if err != nil || len(deployments.Items) == 0 {
		return nil, err
	}
	files, err := e.Kube.CoreV1().ConfigMaps(metav1.NamespaceAll).List(ctx, options)
	if err != nil {
		return nil, err
	}
	var all []component
	for _, d := range deployments.Items {
		p := component{Deployment: d}
		for i := range files.Items {
			if f := &files.Items[i]; f.Namespace == d.Namespace && f.Labels[instanceLabel] == d.Labels[instanceLabel] {
				for _, text := range f.Data {
					p.settings = text
				}
			}
		}
		all = append(all, p)
	}
	return all, nil
}

// instanceLabel holds the name of the Helm release.
const instanceLabel = "app.kubernetes.io/instance"

func (p *component) name() string { return p.Namespace + "/" + p.Name }

// isOff reports whether the Deployment is scaled to zero.
func (p *component) isOff() bool { return ptr.Deref(p.Spec.Replicas, 1) == 0 }

// controllers returns the controllers that an operators Deployment runs. The --controllers flag overrides the
// configuration file.
func (p *component) controllers() []config.Controller {
	for _, arg := range p.Spec.Template.Spec.Containers[0].Args {
		if names, given := strings.CutPrefix(arg, "--controllers="); given {
			var all []config.Controller
			for name := range strings.SplitSeq(names, ",") {
				all = append(all, config.Controller(name))
			}
			return all
		}
	}
	c, err := config.ParseOperators([]byte(p.settings))
	if err != nil {
		return nil
	}
	return c.Controllers
}

// checkReplicas returns a finding if a component has too few ready replicas or an unfinished update.
func (e *examination) checkReplicas(ctx context.Context, p *component) (*Finding, error) {
	want, ready := ptr.Deref(p.Spec.Replicas, 1), p.Status.ReadyReplicas
	if want == 0 {
		replicas := 1 // Most components keep state in a volume or in memory.
		if name := p.Labels[chartlabels.Component]; name == "scheduler" || name == "gateway" {
			replicas = 2
		}
		return &Finding{
			Level: Fault, Problem: fmt.Sprintf("Deployment %s is scaled to 0.", p.name()),
			Fix: fmt.Sprintf("kubectl -n %s scale deployment %s --replicas=%d", p.Namespace, p.Name, replicas),
		}, nil
	}
	if ready >= want && p.Status.Replicas <= ready {
		return nil, nil
	}
	f := &Finding{Level: Warning, Problem: fmt.Sprintf("%d of %d replicas of %s are ready", ready, want, p.name())}
	if ready == 0 {
		f.Level = Fault
	} else if ready >= want {
		f.Problem = fmt.Sprintf("The update of %s has not finished, because a new replica is not ready", p.name())
	}
	selector, err := metav1.LabelSelectorAsSelector(p.Spec.Selector)
	if err != nil {
		return nil, err
	}
	f.Fix = fmt.Sprintf("kubectl -n %s describe pods -l %s", p.Namespace, selector)
	pods, err := e.Kube.CoreV1().Pods(p.Namespace).List(ctx, metav1.ListOptions{LabelSelector: selector.String()})
	if err == nil {
		f.Problem += whyNotReady(pods.Items)
	}
	f.Problem += "."
	return f, nil
}

// whyNotReady returns the first reason for which one of the pods is not ready, with a leading colon, or "" if no pod
// reports a reason.
func whyNotReady(pods []corev1.Pod) string {
	for i := range pods {
		for _, c := range pods[i].Status.ContainerStatuses {
			switch {
			case c.State.Waiting != nil && imageerror.Is(c.State.Waiting.Reason):
				return fmt.Sprintf(": %s. Check the name and tag of the image %q in the chart's values", c.State.Waiting.Reason, c.Image)
			case c.State.Waiting != nil && c.State.Waiting.Reason != "":
				return ": " + c.State.Waiting.Reason
			case c.State.Terminated != nil:
				return fmt.Sprintf(": the container exited with code %d", c.State.Terminated.ExitCode)
			}
		}
		for _, c := range pods[i].Status.Conditions {
			if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
				// kube-scheduler appends "not found" if a pod fails before any node is filtered.
				return strings.TrimRight(": the pod is unschedulable: "+strings.TrimSuffix(c.Message, " not found"), ": .")
			}
		}
	}
	return ""
}

// holder returns the identity that holds a Lease, or "" if the Lease is missing or has expired.
func (e *examination) holder(ctx context.Context, namespace, name string) (string, error) {
	lease, err := e.Kube.CoordinationV1().Leases(namespace).Get(ctx, name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return "", nil
	case err != nil:
		return "", err
	}
	return heldBy(lease, skew), nil
}

// skew is the tolerated difference between the clocks of two machines.
const skew = time.Minute

// heldBy returns the holder of a Lease, or "" if the Lease expired more than tolerance ago.
func heldBy(l *coordinationv1.Lease, tolerance time.Duration) string {
	lasts := time.Duration(ptr.Deref(l.Spec.LeaseDurationSeconds, 0)) * time.Second
	if l.Spec.RenewTime == nil || time.Since(l.Spec.RenewTime.Time) > lasts+tolerance {
		return ""
	}
	return ptr.Deref(l.Spec.HolderIdentity, "")
}
