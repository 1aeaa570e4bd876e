package submit

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"muster.sh/muster/cli/internal/apiclient"
)

func TestAJobGetsThePublishedSchedulerName(t *testing.T) {
	published := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-public", Name: "muster-scheduler"}, Data: map[string]string{"schedulerName": "batch"},
	}
	for want, objects := range map[string][]client.Object{"muster": nil, "batch": {published}} {
		conn := &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithObjects(objects...).Build()}
		if got, err := schedulerName(t.Context(), conn); got != want || err != nil {
			t.Errorf("got %q and the error %v, want %q", got, err, want)
		}
	}
}
