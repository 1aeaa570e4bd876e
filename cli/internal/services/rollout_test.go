package services

import (
	"context"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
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

func TestWaitingFailsIfTheRolloutIsInterrupted(t *testing.T) {
	for want, change := range map[string]func(*v1alpha1.Microservice){
		"was aborted":    func(ms *v1alpha1.Microservice) { ms.Spec.Image = "old" },
		"scaled to zero": func(ms *v1alpha1.Microservice) { ms.Spec.Replicas = new(int32) },
	} {
		reads := 0
		get := func(_ context.Context, _ client.WithWatch, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
			if reads++; reads > 1 {
				ms := o.(*v1alpha1.Microservice)
				ms.Status.Conditions = []metav1.Condition{{Type: v1alpha1.MicroserviceUpToDate, Status: metav1.ConditionTrue}}
				change(ms)
			}
			return nil
		}
		synctest.Test(t, func(t *testing.T) {
			c := &apiclient.Cluster{WithWatch: interceptor.NewClient(nil, interceptor.Funcs{Get: get})}
			w := &waitFlags{timeout: time.Minute}
			if err := w.awaitService(t.Context(), c, io.Discard, "shop"); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got the error %v, want %q", err, want)
			}
		})
	}
}
