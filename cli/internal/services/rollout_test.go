package services

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

func TestAbortReportsThatTheCanaryStillServes(t *testing.T) {
	for want, c := range map[string]metav1.Condition{
		"stays at version 1": {Type: v1alpha1.MicroserviceUpToDate, Status: metav1.ConditionTrue},
		"is returning to version 1, a\nversion 2 still": {
			Type: v1alpha1.MicroserviceUpToDate, Status: metav1.ConditionFalse, Message: "version 2 still receives requests",
		},
		"until the Gateway applies": {Type: v1alpha1.MicroserviceReachable, Status: metav1.ConditionFalse, Reason: "RoutePending"},
	} {
		ms := &v1alpha1.Microservice{Status: v1alpha1.MicroserviceStatus{Conditions: []metav1.Condition{c}}}
		if got := abortReport(ms, servicespec.VersionSummary{Number: 1, Image: "a"}); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
