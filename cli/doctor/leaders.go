package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	config "muster.sh/muster/api/config/v1alpha1"
)

// scheduler checks that the scheduler is running and has a leader.
func (e *examination) scheduler(ctx context.Context) ([]Finding, error) {
	if installed, err := e.installed(); err != nil {
		return nil, err
	} else if !installed && e.Preflight {
		return nil, nil
	} else if !installed {
		return []Finding{{
			Level: Fault, Problem: "Muster's scheduler is not installed or is not running.",
			Fix: "Copy a values file from charts/muster/examples, set image.repository in it, and run: " +
				"helm upgrade --install muster charts/muster --namespace muster --create-namespace --values muster-values.yaml",
		}}, nil
	}
	all, err := e.schedulers()
	if err != nil {
		return nil, nil // The scheduler responds, so it has a leader.
	}
	return e.checkLeaders(ctx, all, func(settings []byte) (*config.LeaderElection, error) {
		c, err := config.ParseScheduler(settings)
		if err != nil {
			return nil, err
		}
		return &c.LeaderElection, nil
	})
}

// isInstalled reports whether Muster is installed, with or without the chart. It also queries the scheduler, which
// works for callers that may not list Deployments.
func (e *examination) isInstalled(ctx context.Context) (bool, error) {
	all, err := e.schedulers()
	if len(all) > 0 || e.Answers(ctx) == nil {
		return true, nil
	}
	if err != nil {
		return false, err
	}
	leases, err := e.Kube.CoordinationV1().Leases(metav1.NamespaceAll).List(ctx, metav1.ListOptions{
		FieldSelector: "metadata.name=muster-scheduler",
	})
	if err != nil {
		return false, err
	}
	// The Lease remains after the chart is uninstalled. Its holder then has the name of a pod of a Deployment that no longer exists.
	return slices.ContainsFunc(leases.Items, func(l coordinationv1.Lease) bool {
		holder := heldBy(&l, 0)
		if !strings.Contains(holder, "-scheduler-") {
			return holder != ""
		}
		name, _, _ := strings.Cut(holder, "_")
		pod, err := e.Kube.CoreV1().Pods(l.Namespace).Get(ctx, name, metav1.GetOptions{})
		return err == nil && pod.DeletionTimestamp == nil || err != nil && !apierrors.IsNotFound(err)
	}), nil
}

// operator checks that muster-operators, if installed, is running and has a leader.
func (e *examination) operator(ctx context.Context) ([]Finding, error) {
	all, err := e.operators()
	if err != nil {
		return nil, err
	}
	return e.checkLeaders(ctx, all, func(settings []byte) (*config.LeaderElection, error) {
		c, err := config.ParseOperators(settings)
		if err != nil {
			return nil, err
		}
		return &c.LeaderElection, nil
	})
}

// checkLeaders calls checkLeader for each component. The function read extracts the leader election settings from a
// component's configuration.
func (e *examination) checkLeaders(
	ctx context.Context, all []component, read func(settings []byte) (*config.LeaderElection, error),
) ([]Finding, error) {
	var found []Finding
	for i := range all {
		election, err := read([]byte(all[i].settings))
		if err != nil {
			found = append(found, invalidConfig(&all[i], err))
			continue
		}
		more, err := e.checkLeader(ctx, &all[i], election)
		if found = append(found, more...); err != nil {
			return found, err
		}
	}
	return found, nil
}

func invalidConfig(p *component, err error) Finding {
	return Finding{
		Level: Fault, Problem: fmt.Sprintf("The configuration of %s is invalid: %v.", p.name(), err),
		Fix: "Correct the chart value config or operators.config.",
	}
}

// checkLeader reports unready replicas of a component, or a missing leader.
func (e *examination) checkLeader(ctx context.Context, p *component, l *config.LeaderElection) ([]Finding, error) {
	f, err := e.checkReplicas(ctx, p)
	if f != nil {
		if f.Level == Warning && *l.LeaderElect {
			f = cmp.Or(e.unreadyLeader(ctx, p, l), f)
		}
		return []Finding{*f}, err
	}
	if err != nil || !*l.LeaderElect {
		return nil, err
	}
	holder, err := e.holder(ctx, l.ResourceNamespace, l.ResourceName)
	if err != nil || holder != "" {
		return nil, err
	}
	return []Finding{{
		Level: Fault,
		Problem: fmt.Sprintf("Deployment %s has no leader: no replica holds the Lease %s/%s.",
			p.name(), l.ResourceNamespace, l.ResourceName),
		Fix: fmt.Sprintf("Check the log: kubectl -n %s logs deployment/%s", p.Namespace, p.Name),
	}}, nil
}

// unreadyLeader returns a fault if the leader replica is not ready. Ready standby replicas do not help, because only
// the leader does work. It returns nil if the leader is ready or unknown.
func (e *examination) unreadyLeader(ctx context.Context, p *component, l *config.LeaderElection) *Finding {
	holder, err := e.holder(ctx, l.ResourceNamespace, l.ResourceName)
	if err != nil || holder == "" {
		return nil
	}
	name, _, _ := strings.Cut(holder, "_")
	pod, err := e.Kube.CoreV1().Pods(p.Namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil || isReady(pod) {
		return nil
	}
	return &Finding{
		Level: Fault, Problem: fmt.Sprintf("The leader of %s, pod %s, is not ready, so some of its work is not done.", p.name(), name),
		Fix: fmt.Sprintf("Check the log: kubectl -n %s logs %s", p.Namespace, name),
	}
}
