package plan

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/spark/sparkspec"
)

const maxInfrastructureRetries = 1000

// validate checks the fields that can be validated directly. Settings that Spark would reject are detected when the
// objects are built.
func validate(app *v1beta2.SparkApplication) field.ErrorList {
	var errs field.ErrorList
	if problems := validation.IsDNS1035Label(app.Name); len(problems) > 0 {
		errs = append(errs, field.Invalid(field.NewPath("metadata", "name"), app.Name,
			"cannot be the prefix of a Service name: "+strings.Join(problems, ", ")))
	}
	if text, set := app.Annotations[v1alpha1.InfrastructureRetriesAnnotation]; set {
		if number, err := strconv.Atoi(text); err != nil || number < 0 || number > maxInfrastructureRetries {
			errs = append(errs, field.Invalid(field.NewPath("metadata", "annotations").Key(v1alpha1.InfrastructureRetriesAnnotation), text,
				fmt.Sprintf("is not a whole number from 0 to %d; use a value such as 3", maxInfrastructureRetries)))
		}
	}
	if text, set := app.Annotations[v1alpha1.StartTimeoutAnnotation]; set {
		if _, err := timespan.ParseOrZero(text); err != nil {
			errs = append(errs, field.Invalid(field.NewPath("metadata", "annotations").Key(v1alpha1.StartTimeoutAnnotation), text,
				"is not a duration; use a value such as 90s, 10m or 1d, or 0 for no timeout"))
		}
	}
	if text, set := app.Annotations[v1alpha1.TimeLimitAnnotation]; set {
		if _, err := timespan.Parse(text); err != nil {
			errs = append(errs, field.Invalid(field.NewPath("metadata", "annotations").Key(v1alpha1.TimeLimitAnnotation),
				field.OmitValueType{}, err.Error()))
		}
	}
	spec := &app.Spec
	if _, err := sparkspec.NodeWait(app); err != nil {
		errs = append(errs, field.Invalid(specPath.Child("sparkConf").Key(sparkspec.NodeWaitKey), spec.SparkConf[sparkspec.NodeWaitKey],
			"is not a duration; use a value such as 90s or 10m, or 0 for no limit"))
	}
	if spec.Mode != v1beta2.DeployModeCluster {
		errs = append(errs, field.NotSupported(specPath.Child("mode"), spec.Mode, []v1beta2.DeployMode{v1beta2.DeployModeCluster}))
	}
	if spec.NodeSelector != nil {
		for name, selector := range map[string]map[string]string{"driver": spec.Driver.NodeSelector, "executor": spec.Executor.NodeSelector} {
			if selector != nil {
				errs = append(errs, field.Forbidden(specPath.Child(name, "nodeSelector"), "may not be set with spec.nodeSelector; set one of the two"))
			}
		}
	}
	errs = append(errs, validateSparkConf(app)...)
	errs = append(errs, validatePod(&spec.Driver.SparkPodSpec, specPath.Child("driver"))...)
	errs = append(errs, validatePod(&spec.Executor.SparkPodSpec, specPath.Child("executor"))...)
	return append(errs, validateVolumes(app)...)
}

// operatorsKeys are the properties that would let an application act as the operator, or reach another API server.
var operatorsKeys = []string{"spark.master", "spark.kubernetes.authenticate.oauthToken", "spark.kubernetes.authenticate.oauthTokenFile"}

// identities checks the sparkConf keys that set the identity or image of pods. It rejects them if RestrictSparkConf is
// set, and otherwise records a warning.
func (p *planner) identities() {
	for _, identity := range sparkspec.Identities {
		if _, set := p.app.Spec.SparkConf[identity.Key]; !set || p.defaulted[identity.Key].Trusted {
			continue
		}
		path := p.confPath(identity.Key)
		if p.options.RestrictSparkConf {
			p.errs = append(p.errs, field.Forbidden(path, "isn't allowed here; use "+identity.Field))
		} else {
			p.plan.Restricted = append(p.plan.Restricted, fmt.Sprintf("new installations refuse %s; use %s", path, identity.Field))
		}
	}
}

func validateSparkConf(app *v1beta2.SparkApplication) field.ErrorList {
	var errs field.ErrorList
	path := specPath.Child("sparkConf")
	for _, key := range operatorsKeys {
		if _, set := app.Spec.SparkConf[key]; set {
			errs = append(errs, field.Forbidden(path.Key(key), "is reserved for the operator; remove it"))
		}
	}
	if namespace, set := app.Spec.SparkConf[keyNamespace]; set && namespace != app.Namespace {
		errs = append(errs, field.Invalid(path.Key(keyNamespace), namespace, "is not the application's namespace; remove it"))
	}
	return errs
}

func validatePod(pod *v1beta2.SparkPodSpec, path *field.Path) field.ErrorList {
	var errs field.ErrorList
	if gpu := pod.GPU; gpu != nil && gpu.Quantity > 0 {
		if problems := validation.IsQualifiedName(gpu.Name); len(problems) > 0 || !strings.Contains(gpu.Name, "/") {
			errs = append(errs, field.Invalid(path.Child("gpu", "name"), gpu.Name,
				"is not the name of a resource; use a name such as nvidia.com/gpu"))
		}
	}
	return errs
}

// validateVolumes rejects volumes with the claim name OnDemand, because Spark creates such PersistentVolumeClaims only
// for volumes that are defined in Spark properties.
func validateVolumes(app *v1beta2.SparkApplication) field.ErrorList {
	var errs field.ErrorList
	for i, volume := range app.Spec.Volumes {
		if claim := volume.PersistentVolumeClaim; claim != nil && claim.ClaimName == "OnDemand" {
			errs = append(errs, field.Invalid(specPath.Child("volumes").Index(i).Child("persistentVolumeClaim", "claimName"), claim.ClaimName,
				"is supported only through Spark properties; set spark.kubernetes.executor.volumes.persistentVolumeClaim.* in sparkConf"))
		}
	}
	return errs
}
