package jobview

import (
	"cmp"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/spark/sparkconf"
)

// Application returns the name that a job shares with its earlier runs, or an empty string if the job declares none.
func (j *Job) Application() string {
	const key = v1alpha1.ApplicationAnnotation
	name := j.Object.GetAnnotations()[key]
	if app, isSpark := j.Object.(*sparkv1beta2.SparkApplication); isSpark {
		return cmp.Or(app.Spec.Driver.Annotations[key], app.Spec.SparkConf["spark.kubernetes.driver.annotation."+key], name)
	}
	if j.Kind == Submitted {
		return cmp.Or(name, j.Object.GetLabels()[sparkconf.LabelAppName])
	}
	sets := j.PodSets()
	for i := range sets {
		name = cmp.Or(name, sets[i].Template.Annotations[key])
	}
	return name
}
