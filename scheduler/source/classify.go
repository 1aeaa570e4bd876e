package source

import (
	v1 "k8s.io/api/core/v1"
	volcanobatch "volcano.sh/apis/pkg/apis/batch/v1alpha1"

	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/scheduler/gang"
)

// The kinds of gangs, which are the first part of a gang ID.
const (
	// kindSpark is a Spark application whose driver pod uses this scheduler.
	kindSpark = "spark"
	// kindSparkClient is a set of Spark executors whose driver this scheduler does not place.
	kindSparkClient = "spark-client"
	// kindPodGroup is a PodGroup of scheduling.volcano.sh.
	kindPodGroup = "podgroup"
	// kindKubernetes is a PodGroup of Kubernetes itself, scheduling.k8s.io.
	kindKubernetes = "k8s-podgroup"
	// kindCoscheduling is a PodGroup of scheduling.x-k8s.io.
	kindCoscheduling = "coscheduling"
	// Gangs of these kinds are defined by an annotation on their pods. The pods belong to a Job, another controller, a
	// JobSet, or one LeaderWorkerSet group.
	kindJob             = "job"
	kindController      = "controller"
	kindJobSet          = "jobset"
	kindLeaderWorkerSet = "lws"
	// kindKueue is a group of pods with Kueue's labels.
	kindKueue = "kueue"
	// kindPod is a standalone pod that is charged to a queue.
	kindPod = "pod"
)

// Roles of members.
const (
	RoleDriver   = sparkconf.RoleDriver
	RoleExecutor = sparkconf.RoleExecutor
	// roleDefault is the role of a gang member that does not specify a role. The value is Volcano's default task name.
	roleDefault = volcanobatch.DefaultTaskSpec
)

// GangOf returns the gang and role that a pod declares, based only on the pod itself. It returns false if the pod is
// not a member. The caller must check that the pod uses this scheduler.
//
// For an executor, the result is unverified. Events carry the verified gang, which differs if the executor does not
// really belong to the application.
func GangOf(p *v1.Pod) (id gang.ID, role string, ok bool) {
	c := classify(p)
	if c.kind == "" {
		return "", "", false
	}
	return gang.NewID(c.kind, p.Namespace, c.name), c.role, true
}

// membership is the gang and role that a pod declares. An empty kind means that the pod is not a member.
type membership struct{ kind, name, role string }

// inGroup reports whether the collector tracks the gang with the group type. That is the case for all kinds of gangs
// except Spark applications in cluster mode.
func (c membership) inGroup() bool { return c.kind != "" && c.kind != kindSpark }

// membershipReaders lists the ways in which a pod can declare its gang, in order of precedence.
//
// A declaring object takes precedence over a count on the pods, because it has more settings, and a controller may wait
// for its status. Spark takes precedence over a PodGroup, because the PodGroups that Spark creates request only one
// member, the driver.
var membershipReaders = [...]func(*v1.Pod) (membership, bool){
	sparkMembership, volcanoMembership, kubernetesMembership, coschedulingMembership, workloadMembership, queueMembership,
}

func classify(p *v1.Pod) membership {
	for _, read := range membershipReaders {
		if c, ok := read(p); ok {
			return c
		}
	}
	return membership{}
}

// queueMembership treats a standalone pod that is charged to a queue as a gang of one.
func queueMembership(p *v1.Pod) (membership, bool) {
	return membership{kindPod, p.Name, roleDefault}, chargesByItself(p)
}

// sparkMembership reads the labels that Spark sets on its pods.
func sparkMembership(p *v1.Pod) (membership, bool) {
	app, role := p.Labels[sparkconf.LabelAppID], p.Labels[sparkconf.LabelRole]
	return membership{kindSpark, app, role}, app != "" && (role == RoleDriver || role == RoleExecutor)
}
