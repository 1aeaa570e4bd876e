package sparkjobs

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

//go:embed volcano-tenants.yaml
var volcanoTenantsConfig string

// share is the number of pods that each tenant deserves: a driver and three executors.
const share = 4

// Each tenant's application has enough tasks for the whole cluster.
var (
	borrower = application{name: "first", queue: "east", tasks: 2*share - 1}
	claimant = application{name: "second", queue: "west", tasks: 2*share - 1}
)

// tenants returns the scenario in which an application is submitted while another tenant uses the whole cluster.
func tenants() scenario {
	return scenario{
		name: "tenants", cpus: 2 * share, volcanoConfig: volcanoTenantsConfig, measure: measureTenants,
		about: fmt.Sprintf("two equal queues share capacity for %d pods, which the first application uses when the second is submitted", 2*share),
	}
}

func measureTenants(ctx context.Context, r *run) ([]figure, error) {
	deserved := corev1.ResourceList{
		corev1.ResourceCPU:    *resource.NewQuantity(share, resource.DecimalSI),
		corev1.ResourceMemory: *resource.NewQuantity(share<<30, resource.BinarySI),
	}
	if err := r.cluster.Apply(ctx, r.stack.scheduler.Tenants(deserved, []string{borrower.queue, claimant.queue})...); err != nil {
		return nil, err
	}
	gate, err := os.Open(r.shared.file(gateFile))
	if err != nil {
		return nil, err
	}
	defer gate.Close()
	if err := syscall.Flock(int(gate.Fd()), syscall.LOCK_EX); err != nil {
		return nil, fmt.Errorf("block the tasks: %w", err)
	}
	if _, err := r.submit(ctx, borrower); err != nil {
		return nil, err
	}
	if _, err := r.await(ctx, func(all pods) bool { return uses(all, borrower, 2*share) }); errors.Is(err, errTimeLimit) {
		return nil, errors.New("the first application did not fill the cluster in time: increase --timeout")
	} else if err != nil {
		return nil, err
	}
	submitted, err := r.submit(ctx, claimant)
	if err != nil {
		return nil, err
	}
	all, err := r.await(ctx, func(all pods) bool { return uses(all, borrower, share) && uses(all, claimant, share) })
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(gate.Fd()), syscall.LOCK_UN); err != nil {
		return nil, fmt.Errorf("unblock the tasks: %w", err)
	}
	if _, err := r.awaitResults(ctx, borrower, claimant); err != nil {
		return nil, err
	}
	return tenantsFigures(submitted, all), nil
}

// uses reports whether exactly n pods of an application use capacity, and all executors among them run tasks.
func uses(all pods, a application, n int) bool {
	bound := all.where(func(p pod) bool { return p.application == a.name && !p.bound.IsZero() && p.ended.IsZero() })
	return len(bound) == n && len(bound.where(func(p pod) bool { return p.deleted.IsZero() && (p.driver || !p.firstTask.IsZero()) })) == n
}

// tenantsFigures evaluates the pods at the time when both tenants have their shares.
func tenantsFigures(submitted time.Time, all pods) []figure {
	driver, workers, others := all.driver(claimant.name), all.workers(claimant.name), all.workers(borrower.name)
	first, last := workers[0], workers[0]
	for _, p := range workers {
		if p.bound.After(last.bound) {
			last = p
		}
	}
	// The first application runs a new executor if the scheduler has evicted too many of its executors.
	shared := max(workers[len(workers)-1].firstTask.Sub(submitted), others[len(others)-1].firstTask.Sub(submitted))
	forDriver, forLast := all.lastEndedBefore(driver.bound), all.lastEndedBefore(last.bound)
	return append([]figure{
		{"second submission to first task", first.firstTask.Sub(submitted)},
		{"second submission to equal shares, pods bound", last.bound.Sub(submitted)},
		{"second submission to equal shares, tasks running", shared},
	}, steps(submitted,
		milestone{"driver created (operator)", driver.created},
		milestone{"victim evicted (scheduler)", forDriver.deleted},
		milestone{"victim ended (Spark, kubelet)", forDriver.ended},
		milestone{"driver bound (scheduler)", driver.bound},
		milestone{"driver running (kubelet)", driver.running},
		milestone{"last executor of the share created (Spark)", last.created},
		milestone{"last victim evicted (scheduler)", forLast.deleted},
		milestone{"last victim ended (Spark, kubelet)", forLast.ended},
		milestone{"last executor bound (scheduler)", last.bound},
		milestone{"all executors run tasks (kubelet, Spark)", submitted.Add(shared)},
	)...)
}
