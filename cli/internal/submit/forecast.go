package submit

import (
	"cmp"
	"context"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/forecast"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/spark/plan"
)

// The scheduler accepts only a few queries per second from each caller, and a submission must not wait long for one.
const maxForecasts, forecastTimeout = 4, time.Second

// predict asks the scheduler whether a job would start, as Muster's server does. It returns nil if there is no answer.
func (s *submission) predict(ctx context.Context, r *request.Submission) *explainv1.Prediction {
	startsNext := r.Kind.Class == jobview.JobClass && !after.Holds(r.Object)
	if r.DryRun || !startsNext || s.forecasts == maxForecasts {
		return nil
	}
	s.forecasts++
	ctx, cancel := context.WithTimeout(ctx, forecastTimeout)
	defer cancel()
	question, err := forecast.Question(new(r.Kind.Stored(r.Object.DeepCopy())), func(app *sparkv1beta2.SparkApplication) plan.Options {
		set, _ := s.sparkDefaults(ctx, app) // completeSpark has reported the error.
		return plan.Options{SchedulerName: r.SchedulerName, Defaults: set}
	})
	if err != nil || forecast.DeclareShares(&question) != nil {
		return nil
	}
	scheduler, err := (&apiclient.Scheduler{Caller: s.Caller}).Client()
	if err != nil {
		return nil
	}
	scheduler.Retries = 0
	expected, err := scheduler.WhatIf(ctx, r.Object.GetNamespace(), question)
	if err != nil { // The forecast is optional.
		return &explainv1.Prediction{Warnings: forecast.Mistakes(err)}
	}
	return expected
}

// startWarnings returns the probable mistakes in a forecast, and its verdict if the job cannot start until a person changes something.
func startWarnings(r *request.Submission, expected *explainv1.Prediction) []string {
	if expected == nil {
		return nil
	}
	v := expected.Verdict
	if v == nil || !v.NeedsAction {
		return expected.Warnings
	}
	name := r.Kind.Name + "/" + r.Object.GetName()
	return []string{name + ": " + strings.TrimRight(cmp.Or(v.Summary, v.Message), ".") + `; see "muster explain ` + name + `"`}
}
