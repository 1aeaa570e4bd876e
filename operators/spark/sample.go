package spark

import (
	"context"
	"errors"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
)

// The list of stages can be large, so the interval between samples grows with the run time.
const (
	samplesPerRunTime = 50
	maxSampleInterval = 5 * time.Minute
	sampleTimeout     = 10 * time.Second
)

// sample updates the stages in the record of a driver that responds.
func (r *ProgressReconciler) sample(ctx context.Context, app *v1beta2.SparkApplication, address string, record *report.Record) {
	record.Stopped, record.StoppedBy = time.Time{}, "" // A program can create another SparkContext.
	now := time.Now()
	if r.Sample == nil || now.Sub(record.Sample.At) < min(now.Sub(record.Started)/samplesPerRunTime, maxSampleInterval) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, sampleTimeout)
	defer cancel()
	record.Sample, _ = r.Sample(ctx, address, app.Status.SparkApplicationID, record.Sample, now) // The report shows its age.
}

// detectStoppedContext records that a driver has closed its web UI and has removed its executors.
func (r *ProgressReconciler) detectStoppedContext(
	ctx context.Context, app *v1beta2.SparkApplication, driver *corev1.Pod, pollErr error, record *report.Record,
) {
	hadUI := !record.Sample.At.IsZero()
	if !errors.Is(pollErr, syscall.ECONNREFUSED) || !record.Stopped.IsZero() || !hadUI && len(app.Status.ExecutorState) == 0 {
		return
	}
	pods, err := podsOf(ctx, r.Client, client.ObjectKeyFromObject(app))
	if err != nil || slices.ContainsFunc(pods, func(p corev1.Pod) bool {
		return p.Labels[sparkconf.LabelRole] == sparkconf.RoleExecutor && report.StateOf(&p).Terminated == nil
	}) {
		return
	}
	if log := r.ReadLog(ctx, driver); hadUI || strings.Contains(log, "Successfully stopped SparkContext") {
		record.Stopped, record.StoppedBy = time.Now().UTC().Truncate(time.Second), logtail.In(report.UncaughtException(log))
	}
}
