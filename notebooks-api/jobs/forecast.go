package jobs

import (
	"context"
	"errors"
	"net/http"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/job/after"
	"muster.sh/muster/internal/job/forecast"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
)

// forecast asks the scheduler, with the caller's permissions, whether a job would start now. If the job is already
// waiting, inPlaceOf lists the names that the scheduler may use for the job.
func (a *API) forecast(ctx context.Context, kind *jobview.Kind, o *unstructured.Unstructured,
	inPlaceOf []schedulerclient.Candidate) *Forecast {
	job := kind.Stored(o)
	question, err := forecast.Question(&job, func(*sparkv1beta2.SparkApplication) plan.Options {
		return plan.Options{SchedulerName: a.schedulerName, Defaults: a.SparkDefaults(ctx, o.GetNamespace())}
	})
	if err != nil {
		return &Forecast{Start: "unknown", Unknown: err.Error()}
	}
	return a.whatIf(ctx, o.GetNamespace(), question, inPlaceOf)
}

// WhatIf asks the scheduler, as the caller, whether pods that do not belong to a job would start now.
func (a *API) WhatIf(ctx context.Context, namespace string, question explainv1.WhatIf) *Forecast {
	return a.whatIf(ctx, namespace, question, nil)
}

func (a *API) whatIf(ctx context.Context, namespace string, question explainv1.WhatIf, inPlaceOf []schedulerclient.Candidate) *Forecast {
	result, err := a.queryScheduler(ctx, namespace, question, inPlaceOf)
	if errors.Is(err, context.DeadlineExceeded) {
		return &Forecast{Start: "unknown", Unknown: "the scheduler did not respond in time"}
	}
	if err != nil {
		return &Forecast{Start: "unknown", Unknown: problem.Of(err).Error(), Warnings: forecast.Mistakes(err)}
	}
	f := &Forecast{Starts: result.Starts, Queue: result.Queue, Start: "now"}
	if result.Starts {
		nodes := map[string]bool{}
		for _, placing := range result.Placings {
			nodes[placing.Node] = true
		}
		f.Nodes, f.Flavor, f.Warnings = len(nodes), schedulerclient.FlavorOf(result.Placings), result.Warnings
		return f
	}
	f.Place, f.Verdict, f.Start, f.Estimate = result.Ahead+1, result.Verdict, "unknown", result.Estimate
	f.WhyNoEstimate = result.WhyNoEstimate
	if f.Evicted = result.Evicted; f.Evicted != "" {
		f.Estimate = nil // The estimate assumes that running jobs end by themselves.
	}
	if result.Verdict != nil && result.Verdict.NeedsAction {
		f.Place, f.Start = 0, "never"
	}
	return f
}

// queryScheduler sends a what-if query, using the first name in inPlaceOf that the scheduler knows.
func (a *API) queryScheduler(ctx context.Context, namespace string, question explainv1.WhatIf,
	inPlaceOf []schedulerclient.Candidate) (result *explainv1.Prediction, err error) {
	if err := forecast.DeclareShares(&question); err != nil {
		return nil, problem.New(http.StatusBadRequest, err.Error(), "")
	}
	if len(inPlaceOf) == 0 {
		return a.scheduler.WhatIf(ctx, namespace, question)
	}
	for _, meaning := range inPlaceOf {
		question.InPlaceOf = &explainv1.Named{Kind: meaning.Kind, Name: meaning.Name}
		var refusal *explainv1.Problem
		if result, err = a.scheduler.WhatIf(ctx, namespace, question); !errors.As(err, &refusal) || refusal.Status != http.StatusNotFound {
			return result, err
		}
	}
	return result, err
}

// forecastTimeout limits how long a submission waits for its forecast.
const forecastTimeout = time.Second

// quickForecast returns a start forecast for a job that is being submitted. It returns nil if the caller is over the
// rate limit, because the scheduler accepts only a few queries per second from each caller.
func (a *API) quickForecast(ctx context.Context, s *submission) *Forecast {
	if s.kind.IsSchedule() || after.Holds(s.object) || !a.forecastLimits.Allow(auth.From(ctx).Quota()) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, forecastTimeout)
	defer cancel()
	return a.forecast(ctx, s.kind, s.object, nil)
}
