package workloads

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
	"muster.sh/muster/notebooks-api/problem"
)

// ServiceCanary is the progress of a canary rollout.
type ServiceCanary struct {
	Version  int64     `json:"version" doc:"The number of the new version."`
	From     int64     `json:"from" doc:"The number of the version that serves again if the canary fails."`
	Steps    []int32   `json:"steps" doc:"The percentage of requests that the new version gets in each step."`
	Step     int32     `json:"step" doc:"The current step, counted from 1. It exceeds the number of steps while the old pods are replaced."`
	Weight   int32     `json:"weight" doc:"The percentage of requests that the new version gets now."`
	Splits   bool      `json:"splits" doc:"Whether a Gateway splits the requests. Otherwise, the last step replaces the old pods."`
	StepEnds time.Time `json:"stepEnds,omitzero" doc:"The earliest end of the current step. Absent while the new pods are starting."`
	Paused   bool      `json:"paused,omitempty" doc:"Whether the rollout stays at its step until it is promoted."`
	Held     string    `json:"held,omitempty" doc:"Why the rollout stays at a step that has ended."`
	Failed   string    `json:"failed,omitempty" doc:"Why the new version was rolled back."`
	JudgedBy string    `json:"judgedBy,omitempty" example:"check traefik (0.998), readiness and restarts of its pods" doc:"What evaluates the new version, with the latest value of its check."`
	Checked  time.Time `json:"checked,omitzero" doc:"The time at which the check last ran."`
	URL      string    `json:"url,omitempty" doc:"The URL inside the cluster that reaches only the new version."`
}

// canaryOf describes status.rollout, which must not be nil.
func canaryOf(ms *v1alpha1.Microservice) *ServiceCanary {
	trial, rollout := ms.Status.Rollout, cmp.Or(ms.Spec.Rollout, &v1alpha1.MicroserviceRollout{})
	c := &ServiceCanary{
		Version: trial.Version, From: trial.From, Step: trial.Step + 1, Weight: trial.Weight, Splits: splitsTraffic(ms),
		Paused: rollout.Paused, Held: trial.Held, Failed: trial.Failed, JudgedBy: trial.JudgedBy, URL: trial.URL,
	}
	c.Steps = servicespec.Steps(rollout, c.Splits)
	if trial.Since != nil {
		c.StepEnds = trial.Since.Add(servicespec.Interval(rollout)).UTC()
	}
	if trial.Checked != nil {
		c.Checked = trial.Checked.UTC()
	}
	return c
}

// splitsTraffic reports whether a service has a host and a Gateway.
func splitsTraffic(ms *v1alpha1.Microservice) bool {
	c := meta.FindStatusCondition(ms.Status.Conditions, v1alpha1.MicroserviceReachable)
	return len(ms.Spec.Hosts) > 0 && c != nil && c.Reason != "NoGatewayAPI" && c.Reason != "NoGateway"
}

// revisionOf returns a digest of everything that determines which version an action applies to. Unlike the generation,
// the digest does not change when an autoscaler scales the service.
func revisionOf(ms *v1alpha1.Microservice) string {
	trial := cmp.Or(ms.Status.Rollout, &v1alpha1.MicroserviceTrial{})
	// Marshal does not fail for these types.
	text, _ := json.Marshal([]any{ms.UID, &ms.Spec.MicroserviceVersion, ms.Status.Version, trial.Version, servicespec.HasFailed(trial)})
	digest := sha256.Sum256(text)
	return hex.EncodeToString(digest[:8])
}

// servicesAt returns a client that changes a service only if it has the given revision, and its canary is at the given
// step. Zero values match any service.
func (a *API) servicesAt(revision string, step int32) servicespec.Client {
	return servicespec.Client{Objects: a.objects, Precondition: func(ms *v1alpha1.Microservice) error {
		if (revision == "" || revision == revisionOf(ms)) && (step == 0 || isAtStep(ms, step)) {
			return nil
		}
		return problem.New(http.StatusConflict,
			fmt.Sprintf("the rollout of service %s has changed in the meantime, so nothing was done", ms.Name),
			"Review the current state of the service, and try again.").WithCode("ServiceChanged")
	}}
}

// isAtStep reports whether a canary is at a step, and the end of that step has not been requested.
func isAtStep(ms *v1alpha1.Microservice, step int32) bool {
	trial, rollout := ms.Status.Rollout, ms.Spec.Rollout
	return trial != nil && rollout != nil && trial.Step+1 == step && rollout.Advance <= trial.Advance
}
