package apiclient

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
)

func TestThePublishedSettingsReplaceTheDefaults(t *testing.T) {
	published := &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Namespace: "kube-public", Name: "muster-scheduler"},
		Data:       map[string]string{"schedulerName": "batch", "bindNamespaces": "true"},
	}
	for want, objects := range map[SchedulerSettings][]client.Object{{"muster", false, ""}: nil, {"batch", true, ""}: {published}} {
		conn := &Cluster{WithWatch: fake.NewClientBuilder().WithObjects(objects...).Build()}
		if got, err := conn.SchedulerSettings(t.Context()); got != want || err != nil {
			t.Errorf("got %v and the error %v, want %v", got, err, want)
		}
	}
}
