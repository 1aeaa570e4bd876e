package source

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/scheduler/gang"
)

// PodsOf returns the pods of this scheduler that belong to an object, such as a Deployment. Gated pods are not gang
// members yet, so for those pods it returns the IDs of their gangs in ofGated. An empty kind matches all objects with
// the given name.
func (s *Source) PodsOf(namespace, kind, name string) (pods []gang.PodID, ofGated []gang.ID) {
	for _, o := range s.cfg.Pods.GetStore().List() {
		p, ok := o.(*v1.Pod)
		if ok && p.Namespace == namespace && slices.Contains(s.cfg.SchedulerNames, p.Spec.SchedulerName) &&
			!HasEnded(p) && isPartOf(p, kind, name) {
			pods = append(pods, podID(p))
			if of := classify(p); gated(p) && of.inGroup() {
				ofGated = append(ofGated, gang.NewID(of.kind, namespace, of.name))
			}
		}
	}
	return pods, ofGated
}

// isPartOf reports whether the given kind and name identify the pod itself, or an object that the pod belongs to.
func isPartOf(p *v1.Pod, kind, name string) bool {
	is := func(k, n string) bool { return n == name && n != "" && (kind == "" || strings.EqualFold(k, kind)) }
	if is("Pod", p.Name) || is("SparkApplication", p.Labels[sparkApplicationName]) || is(podGroupKind, p.Labels[kueueGroupLabel]) {
		return true
	}
	for i := range p.OwnerReferences {
		owner := &p.OwnerReferences[i]
		if is(owner.Kind, owner.Name) {
			return true
		}
		switch owner.Kind {
		case "ReplicaSet":
			if is("Deployment", deploymentOf(p, owner.Name)) {
				return true
			}
		case "Job":
			if is("CronJob", cronJobOf(owner.Name)) {
				return true
			}
		}
	}
	return false
}

const (
	// podTemplateHash is the label whose value is the suffix of the name of a Deployment's ReplicaSet.
	podTemplateHash = "pod-template-hash"
	// sparkApplicationName is the label that Spark operators set on their pods.
	sparkApplicationName = "sparkoperator.k8s.io/app-name"
)

// deploymentOf returns the name of the Deployment that created a pod's ReplicaSet, or "" if there is none.
func deploymentOf(p *v1.Pod, replicaSet string) string {
	if name, found := strings.CutSuffix(replicaSet, "-"+p.Labels[podTemplateHash]); found {
		return name
	}
	return ""
}

// cronJobOf returns the name of the CronJob that could have created a Job with this name, or "". A CronJob appends the
// scheduled minute to its own name.
func cronJobOf(job string) string {
	dash := strings.LastIndex(job, "-")
	if dash < 0 || dash+1 == len(job) || strings.Trim(job[dash+1:], "0123456789") != "" {
		return ""
	}
	return job[:dash]
}
