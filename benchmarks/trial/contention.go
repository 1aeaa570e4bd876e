package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/dev/localcluster"
)

// createQueuesAndClasses creates the PriorityClasses, tenant queues and node pools for a contention scenario.
func (m *measured) createQueuesAndClasses(ctx context.Context) error {
	var objects []*unstructured.Unstructured
	for name, value := range scenario.Priorities {
		u := &unstructured.Unstructured{Object: map[string]any{"value": int64(value)}}
		u.SetGroupVersionKind(schedulingv1.SchemeGroupVersion.WithKind("PriorityClass"))
		u.SetName(name)
		objects = append(objects, u)
	}
	if names := m.Scenario.Tenants(); len(names) > 0 {
		shape, err := localcluster.ParseShape(scenario.NodeShape)
		if err != nil {
			return err
		}
		fraction := func(parts, of int) corev1.ResourceList {
			amount := corev1.ResourceList{}
			for _, name := range []corev1.ResourceName{corev1.ResourceCPU, corev1.ResourceMemory} {
				one := shape.Resources[name]
				amount[name] = *resource.NewQuantity(one.Value()*int64(m.Scenario.Nodes*parts)/int64(of), one.Format)
			}
			return amount
		}
		for _, queue := range m.Contender.Tenants(fraction(1, len(names)), names) {
			if objects = append(objects, queue); queue.GetName() == scenario.Guaranteed {
				m.Contender.Guarantee(queue, fraction(scenario.GuaranteedPercent, 100))
			}
		}
	}
	return errors.Join(m.cluster.Apply(ctx, objects...), m.labelPools(ctx))
}

// labelPools divides the nodes among the scenario's pools.
func (m *measured) labelPools(ctx context.Context) error {
	pools, nodes := m.Scenario.Pools(), m.cluster.Client().CoreV1().Nodes()
	if len(pools) == 0 {
		return nil
	}
	list, err := nodes.List(ctx, metav1.ListOptions{})
	for i := 0; err == nil && i < len(list.Items); i++ {
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{%q:%q}}}`, scenario.PoolLabel, pools[i%len(pools)])
		_, err = nodes.Patch(ctx, list.Items[i].Name, types.MergePatchType, patch, metav1.PatchOptions{})
	}
	if err != nil {
		return fmt.Errorf("label the node pools: %w", err)
	}
	return nil
}

// contend submits each gang at its arrival time, and waits until all gangs have ended or progress stops.
func (m *measured) contend(ctx context.Context, load *load) error {
	group, coming := errgroup.WithContext(ctx)
	arrivals := m.Scenario.Arrivals()
	for _, a := range arrivals {
		group.Go(func() error {
			if err := sleepUntil(coming, m.began.Add(a.At)); err != nil {
				return err
			}
			g := contender.Gang{
				Namespace: scenario.Namespace, Name: a.Name, Size: a.Size, GPUs: a.GPUs, Runtime: a.Says,
				Queue: a.Tenant, Priority: a.Priority, Pool: a.Pool,
			}
			return load.submit(coming, g, a.Runs)
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return m.awaitEnd(ctx, load, arrivals)
}

func sleepUntil(ctx context.Context, at time.Time) error {
	timer := time.NewTimer(time.Until(at))
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// awaitEnd waits until all pods have ended or been evicted, or until nothing has changed for longer than the longest
// pod run time. The second condition is needed because evicted pods are not replaced, so a gang that loses a pod before
// starting would wait forever.
func (m *measured) awaitEnd(ctx context.Context, load *load, arrivals []scenario.Arrival) error {
	pods, timeout := 0, stuck
	for _, a := range arrivals {
		pods += a.Size
		timeout = max(timeout, stuck+a.Runs)
	}
	type state struct{ bound, left int }
	var last state
	for moved := time.Now(); time.Since(moved) < timeout; {
		list, err := load.client.CoreV1().Pods(scenario.Namespace).List(ctx, metav1.ListOptions{ResourceVersion: "0"})
		if err != nil {
			return fmt.Errorf("list the pods: %w", err)
		}
		var now state
		for i := range list.Items {
			p := &list.Items[i]
			switch {
			case p.Status.Phase == corev1.PodSucceeded || p.Status.Phase == corev1.PodFailed || p.DeletionTimestamp != nil:
			case p.Spec.NodeName != "":
				now.bound++
				now.left++
			default:
				now.left++
			}
		}
		if now.left == 0 {
			return nil
		}
		if now != last {
			last, moved = now, time.Now()
		}
		if err := sleepUntil(ctx, time.Now().Add(stuckPoll)); err != nil {
			return fmt.Errorf("%d of %d pods have not ended after %s", now.left, pods, time.Since(m.began).Round(time.Second))
		}
	}
	return nil
}

// Contest holds the results of a contention scenario.
type Contest struct {
	// Waited is the distribution of wait times, in seconds, for the gangs that the scenario measures. A gang that never starts
	// waits until the end of the run.
	Waited Distribution `json:"waited"`
	// Awaited is the number of gangs whose wait time the scenario measures, and Started is the number of those gangs
	// that started.
	Awaited int `json:"awaited"`
	Started int `json:"started"`
	// Finished is the number of gangs that completed, and Gangs is the total number of gangs.
	Finished int `json:"finished"`
	Gangs    int `json:"gangs"`
	// Utilisation is the fraction of all CPUs that pods used during the scenario.
	Utilisation float64 `json:"utilisation"`
	// EvictedPods counts the evicted pods, and EvictedS is their total runtime in seconds.
	EvictedPods int     `json:"evictedPods"`
	EvictedS    float64 `json:"evictedPodSeconds"`
}

// judgeContest computes the results of a contention scenario.
func (m *measured) judgeContest(tl *audit.Timeline, gangs []audit.Gang) {
	arrivals := m.Scenario.Arrivals()
	c := &Contest{Gangs: len(arrivals)}
	var waits []float64
	for _, t := range audit.Times(gangs) {
		if !slices.ContainsFunc(t.Gang.Members, hasNotSucceeded) && len(t.Gang.Members) == t.Gang.Min {
			c.Finished++
		}
		if !slices.ContainsFunc(arrivals, func(a scenario.Arrival) bool { return a.Awaited && a.Name == t.Gang.Name }) {
			continue
		}
		c.Awaited++
		wait, started := t.StartLatency()
		if started {
			c.Started++
		} else {
			wait = tl.End.Sub(cmp.Or(t.Created, m.began))
		}
		waits = append(waits, wait.Seconds())
	}
	slices.Sort(waits)
	c.Waited = distribution(waits)
	over := audit.Span{From: m.began, Until: m.began.Add(time.Duration(m.Scenario.Seconds) * time.Second)}
	c.Utilisation = audit.Utilisation(tl, corev1.ResourceCPU, over)
	var lost time.Duration
	c.EvictedPods, lost = audit.Evicted(tl)
	c.EvictedS = lost.Seconds()
	m.result.Contest = c
}

func hasNotSucceeded(p *audit.Pod) bool { return !p.Ended.Known() || p.Phase != corev1.PodSucceeded }
