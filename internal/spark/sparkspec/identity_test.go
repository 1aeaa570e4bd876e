package sparkspec

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
)

func TestSettingsForSparkSubmitBecomeFields(t *testing.T) {
	spec := v1beta2.SparkApplicationSpec{Image: new("by-flag"), SparkConf: map[string]string{
		"spark.kubernetes.container.image":                        "by-file",
		"spark.kubernetes.driver.container.image":                 "driver",
		"spark.kubernetes.authenticate.driver.serviceAccountName": "spark",
		"spark.executor.memory":                                   "1g",
	}}
	UseFields(&spec)
	want := v1beta2.SparkApplicationSpec{Image: new("by-flag"), SparkConf: map[string]string{"spark.executor.memory": "1g"}}
	want.Driver.Image, want.Driver.ServiceAccount = new("driver"), new("spark")
	if diff := cmp.Diff(want, spec); diff != "" {
		t.Error(diff)
	}
}
