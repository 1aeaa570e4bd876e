package source

import (
	"fmt"
	"testing"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/spark/sparkconf"
)

func TestExpectedExecutorsHaveSparksPullSettings(t *testing.T) {
	spec := &v1.PodSpec{Containers: []v1.Container{{}, {}}, ImagePullSecrets: []v1.LocalObjectReference{{Name: "template"}}}
	addPullSettings(spec, sparkconf.Properties{
		"spark.kubernetes.container.image.pullPolicy": "Never", "spark.kubernetes.container.image.pullSecrets": "a, b",
		"spark.kubernetes.authenticate.driver.serviceAccountName": "spark",
	})
	got := fmt.Sprintf("%v %s %s", spec.ImagePullSecrets, spec.ServiceAccountName, spec.Containers[1].ImagePullPolicy)
	if want := "[{template} {a} {b}] spark Never"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
