package source

import (
	"cmp"
	"strings"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/scheduler/gang"
)

// ExpectedPod returns a sample of a role's pods that do not exist yet, or nil if the gang expects no pods of that role.
// The object is shared.
func (s *Source) ExpectedPod(id gang.ID, role string) *v1.Pod {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a := s.collector.apps[id]; a != nil && role == RoleExecutor {
		return a.executor
	}
	return nil
}

// addPullSettings adds the pull policy and the credentials that Spark gives its executors to a sample executor pod.
// Spark's container is the last container.
func addPullSettings(spec *v1.PodSpec, props sparkconf.Properties) {
	spec.Containers[len(spec.Containers)-1].ImagePullPolicy = v1.PullPolicy(props["spark.kubernetes.container.image.pullPolicy"])
	for name := range strings.SplitSeq(props["spark.kubernetes.container.image.pullSecrets"], ",") {
		if name = strings.TrimSpace(name); name != "" {
			spec.ImagePullSecrets = append(spec.ImagePullSecrets, v1.LocalObjectReference{Name: name})
		}
	}
	spec.ServiceAccountName = cmp.Or(spec.ServiceAccountName, spec.DeprecatedServiceAccount,
		props["spark.kubernetes.authenticate.executor.serviceAccountName"], props["spark.kubernetes.authenticate.driver.serviceAccountName"])
}
