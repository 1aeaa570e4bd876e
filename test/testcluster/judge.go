package testcluster

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/audit"
)

// Judge checks the scheduler's behavior in the API server's audit log, and logs the result. The cluster's current state
// is treated as the final state. The check covers Volcano PodGroups, Spark applications (each of which needs
// minExecutors executors), and the gangs that c.Gangs finds.
func (c *Cluster) Judge(t *testing.T, minExecutors int) (*audit.Verdict, *audit.Timeline) {
	t.Helper()
	return c.JudgeEach(t, func(audit.SparkApp) int { return minExecutors })
}

// JudgeEach is like Judge for applications that need different numbers of executors.
func (c *Cluster) JudgeEach(t *testing.T, minExecutors func(audit.SparkApp) int) (*audit.Verdict, *audit.Timeline) {
	t.Helper()
	log, err := audit.Open(c.AuditLogPath())
	if err != nil {
		t.Fatal(err)
	}
	for _, span := range c.serverOutages {
		log.Outage(span)
	}
	c.reconcile(t, log)
	tl := log.Timeline()
	gangs, err := audit.VolcanoPodGroups(tl)
	if err != nil {
		t.Fatal(err)
	}
	gangs = append(gangs, audit.SparkApplications(tl, minExecutors)...)
	if c.Gangs != nil {
		gangs = append(gangs, c.Gangs(tl)...)
	}
	reservations, err := audit.Reservations(tl, func(driver *audit.Pod) corev1.ResourceList {
		if c.ExecutorShape == nil {
			return driver.Requests
		}
		return c.ExecutorShape
	})
	if err != nil {
		t.Fatal(err)
	}
	verdict := audit.Judge(log, tl, audit.Case{
		Gangs: gangs, Reservations: reservations,
		Options: audit.Options{Excused: c.excused, Failover: c.failover},
	})
	var text strings.Builder
	if err := verdict.Render(&text); err != nil {
		t.Fatal(err)
	}
	t.Logf("the verdict from the audit log:\n%s", text.String())
	return verdict, tl
}

// reconcile adds the current state of the cluster's objects to the parsed audit log.
func (c *Cluster) reconcile(t *testing.T, log *audit.Log) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	pods, err := c.Client().CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{})
	if err != nil {
		t.Fatalf("list pods: %v", err)
	}
	reservations, err := c.Reservations(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if err := log.Reconcile(time.Now(), pods.Items, reservations); err != nil {
		t.Fatal(err)
	}
}

// Reservations returns the current Reservations.
func (c *Cluster) Reservations(ctx context.Context) ([]v1alpha1.Reservation, error) {
	objects, err := c.Dynamic.Resource(v1alpha1.ReservationResource).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list reservations: %w", err)
	}
	var list v1alpha1.ReservationList
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(objects.UnstructuredContent(), &list); err != nil {
		return nil, fmt.Errorf("read reservations: %w", err)
	}
	return list.Items, nil
}

// RequireNoFault fails the test if the audit log shows any scheduling fault, or if the log is too incomplete to check.
func (c *Cluster) RequireNoFault(t *testing.T, minExecutors int) *audit.Timeline {
	t.Helper()
	verdict, tl := c.Judge(t, minExecutors)
	if err := verdict.Err(); err != nil {
		t.Error(err)
	}
	return tl
}
