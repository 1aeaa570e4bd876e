package sparkspec

import (
	"slices"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/utils/ptr"
)

// Identity is a Spark property that sets the credentials, image or API server of an application's pods. Cluster
// policies inspect the equivalent spec field, and would miss the value in sparkConf.
type Identity struct {
	Key string
	// Field is the spec field to use instead.
	Field string
	// at returns a pointer to the spec field that Field names. The function is nil if the property's value cannot be
	// copied to the field.
	at func(*v1beta2.SparkApplicationSpec) **string
}

// Identities lists the properties that Kubeflow's operator rejects in sparkConf since version 2.5.2, except for
// properties that Muster always rejects.
var Identities = []Identity{
	{"spark.kubernetes.container.image", "spec.image", func(s *v1beta2.SparkApplicationSpec) **string { return &s.Image }},
	{"spark.kubernetes.driver.container.image", "spec.driver.image",
		func(s *v1beta2.SparkApplicationSpec) **string { return &s.Driver.Image }},
	{"spark.kubernetes.executor.container.image", "spec.executor.image",
		func(s *v1beta2.SparkApplicationSpec) **string { return &s.Executor.Image }},
	{driverAccount + "serviceAccountName", driverAccountField,
		func(s *v1beta2.SparkApplicationSpec) **string { return &s.Driver.ServiceAccount }},
	{executorAccount + "serviceAccountName", executorAccountField,
		func(s *v1beta2.SparkApplicationSpec) **string { return &s.Executor.ServiceAccount }},
	{"spark.kubernetes.driver.master", "spec.driver.kubernetesMaster",
		func(s *v1beta2.SparkApplicationSpec) **string { return &s.Driver.KubernetesMaster }},
	{driverAccount + "oauthToken", driverAccountField, nil},
	{driverAccount + "oauthTokenFile", driverAccountField, nil},
	{executorAccount + "oauthToken", executorAccountField, nil},
	{executorAccount + "oauthTokenFile", executorAccountField, nil},
}

const (
	driverAccount        = "spark.kubernetes.authenticate.driver."
	executorAccount      = "spark.kubernetes.authenticate.executor."
	driverAccountField   = "spec.driver.serviceAccount"
	executorAccountField = "spec.executor.serviceAccount"
)

// UseFields moves identity properties, such as those in a spark-submit properties file, from sparkConf to their spec
// fields. A field that is already set keeps its value.
func UseFields(spec *v1beta2.SparkApplicationSpec) {
	for _, identity := range Identities {
		value, set := spec.SparkConf[identity.Key]
		if !set || identity.at == nil {
			continue
		}
		if field := identity.at(spec); *field == nil || **field == "" {
			*field = &value
		}
		delete(spec.SparkConf, identity.Key)
	}
}

// HasIdentityField reports whether a spec sets the field that replaces an identity property.
func HasIdentityField(spec *v1beta2.SparkApplicationSpec, key string) bool {
	return slices.ContainsFunc(Identities, func(i Identity) bool { return i.Key == key && i.at != nil && ptr.Deref(*i.at(spec), "") != "" })
}
