package plan

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

func TestRefusedPodsHaveTheSameCauseAsForJobs(t *testing.T) {
	for response, want := range map[string]cause.Code{
		"exceeded quota: team, requested: pods=1, used: pods=3, limited: pods=3": cause.ResourceQuotaExceeded,
		`error looking up service account a/x: serviceaccount "x" not found`:     cause.PodRefused,
	} {
		ms, version, d := &v1alpha1.Microservice{}, &Version{Number: 1}, &appsv1.Deployment{}
		check := func(want cause.Code) {
			ms.Status = Status(ms, version, &RolloutPlan{Serving: version}, &Observed{Deployment: d}, &Options{})
			if got := jobview.Microservice.Of(ms).Cause; got != want {
				t.Errorf("%s: got the cause %s, want %s", response, got, want)
			}
		}
		d.Status.Conditions = []appsv1.DeploymentCondition{{Type: appsv1.DeploymentReplicaFailure, Status: corev1.ConditionTrue, Message: response}}
		check(want)
		d.Status.Conditions = nil
		check(cause.Starting)
	}
}
