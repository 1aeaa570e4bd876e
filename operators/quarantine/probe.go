package quarantine

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/kube/nodequarantine"
	"muster.sh/muster/operators/quarantine/plan"
)

const (
	probeLabel   = "muster.sh/quarantine-probe"
	probeTimeout = 15 * time.Minute
	probeUser    = 65534
)

// prober runs the pods that test quarantined nodes.
type prober struct {
	config    *config.QuarantineProbe
	namespace string
	cache     client.Reader
	client    client.Client
}

// sync starts the probes that are due, sets the results in nodes, and deletes obsolete probe pods. A failed pod stays
// until the next probe, so that administrators can read its log.
func (p *prober) sync(ctx context.Context, nodes []plan.Node, objects map[string]*corev1.Node, now time.Time) error {
	var pods corev1.PodList
	if err := p.cache.List(ctx, &pods, client.InNamespace(p.namespace), client.HasLabels{probeLabel}); err != nil {
		return err
	}
	unused, isWaiting := map[string]*corev1.Pod{}, map[string]bool{}
	for i := range pods.Items {
		unused[pods.Items[i].Name] = &pods.Items[i]
	}
	var errs []error
	for i := range nodes {
		n := &nodes[i]
		if !n.NeedsProbe(now) || len(p.config.Command) == 0 {
			isWaiting[n.Name] = n.IsOpen()
			continue
		}
		name := "muster-probe-" + plan.Digest(n.Name, n.NextProbe.String())
		if pod := unused[name]; pod != nil {
			n.Probe = resultOf(pod, now)
			delete(unused, name)
			continue
		}
		err := p.client.Create(ctx, p.pod(name, objects[n.Name]))
		if apierrors.IsForbidden(err) || apierrors.IsInvalid(err) {
			n.Probe = nodequarantine.ProbeRejected
		}
		errs = append(errs, client.IgnoreAlreadyExists(err))
	}
	for _, pod := range unused {
		if pod.DeletionTimestamp == nil && !isWaiting[pod.Spec.NodeName] {
			errs = append(errs, client.IgnoreNotFound(p.client.Delete(ctx, pod)))
		}
	}
	return errors.Join(errs...)
}

func resultOf(pod *corev1.Pod, now time.Time) nodequarantine.ProbeResult {
	switch {
	case pod.Status.Phase == corev1.PodSucceeded && pod.DeletionTimestamp == nil:
		return nodequarantine.ProbeSucceeded
	case now.Sub(pod.CreationTimestamp.Time) >= probeTimeout:
		return nodequarantine.ProbeTimedOut
	case pod.Status.Phase == corev1.PodFailed:
		return nodequarantine.ProbeFailed
	}
	return ""
}

// pod returns a probe pod that meets the restricted Pod Security level.
func (p *prober) pod(name string, node *corev1.Node) *corev1.Pod {
	limits := corev1.ResourceList{}
	for resource, amount := range p.config.Limits {
		if _, exists := node.Status.Capacity[resource]; exists {
			limits[resource] = amount
		}
	}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: p.namespace, Name: name, Labels: map[string]string{probeLabel: "true"}},
		Spec: corev1.PodSpec{
			NodeName: node.Name, Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
			RestartPolicy: corev1.RestartPolicyNever, ActiveDeadlineSeconds: new(int64(probeTimeout.Seconds())),
			AutomountServiceAccountToken: new(false), ImagePullSecrets: p.config.ImagePullSecrets,
			Containers: []corev1.Container{{
				Name: "probe", Image: p.config.Image, Command: p.config.Command, Resources: corev1.ResourceRequirements{Limits: limits},
				SecurityContext: &corev1.SecurityContext{
					RunAsNonRoot: new(true), RunAsUser: ptr.To[int64](probeUser), AllowPrivilegeEscalation: new(false),
					Capabilities:   &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
					SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
				},
			}},
		},
	}
}
