package submit

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/forecast"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/spark/plan"
)

const (
	// maxForecasts is below the number of queries that the scheduler accepts from a caller at once.
	maxForecasts = 16
	// forecastTimeout limits the wait for one forecast. No further forecast begins after all have taken maxForecastTime.
	forecastTimeout, maxForecastTime = time.Second, 3 * time.Second
)

// startsNext reports whether an object is a job that goes to its queue at once.
func startsNext(o *unstructured.Unstructured) bool {
	return kindOf(o).Class == jobview.JobClass && !after.Holds(o)
}

// predict asks the scheduler whether a job would start, as Muster's server does. It returns nil if there is no response.
func (s *submission) predict(ctx context.Context, r *request.Submission) *explainv1.Prediction {
	if r.DryRun || !startsNext(r.Object) || s.forecasts == maxForecasts || s.forecastTime >= maxForecastTime {
		return nil
	}
	began := time.Now()
	defer func() { s.forecasts, s.forecastTime = s.forecasts+1, s.forecastTime+time.Since(began) }()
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
		return unlessEmpty(&explainv1.Prediction{Warnings: forecast.Mistakes(err)})
	}
	return expected
}

// unlessEmpty returns a forecast, or nil if it has no result.
func unlessEmpty(p *explainv1.Prediction) *explainv1.Prediction {
	if !p.Starts && p.Verdict == nil && len(p.Warnings) == 0 {
		return nil
	}
	return p
}

// uncheckedWarnings returns a warning if only some jobs have a forecast, because the others would seem to have no problem.
func uncheckedWarnings(checked, unchecked int) []string {
	if checked == 0 || unchecked == 0 {
		return nil
	}
	return []string{fmt.Sprintf(`the scheduler checked only %d of the %d jobs for limits and windows; see "muster jobs" for the others`,
		checked, checked+unchecked)}
}

// startWarnings returns the probable mistakes in a forecast, and its verdict if the job cannot start until a person changes something.
func startWarnings(o *unstructured.Unstructured, expected *explainv1.Prediction) []string {
	v := expected.Verdict
	if v == nil || !v.NeedsAction {
		return expected.Warnings
	}
	name := kindOf(o).Name + "/" + o.GetName()
	return []string{name + ": " + strings.TrimRight(cmp.Or(v.Summary, v.Message), ".") + `; see "muster explain ` + name + `"`}
}
