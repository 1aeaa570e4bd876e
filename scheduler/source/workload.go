package source

import (
	"fmt"
	"strconv"
	"strings"

	v1 "k8s.io/api/core/v1"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/gang"
)

// maxGangMembers is the largest minimum gang size that a pod annotation can request.
const maxGangMembers = 100_000

// workload is an object that a pod belongs to, together with the pod's role in it.
type workload struct {
	membership
	owner gang.Object
}

// workloads lists the functions that find a pod's workload, outermost first, because the pods of a JobSet also belong
// to Jobs.
var workloads = [...]func(*v1.Pod) (workload, bool){kueueGroup, jobSet, leaderWorkerSet, controlled}

// workloadOf returns the workload of a pod. A pod without a controller is its own workload.
func workloadOf(p *v1.Pod) workload {
	for _, find := range workloads {
		if w, ok := find(p); ok {
			return w
		}
	}
	return workload{membership{kindController, p.Name, roleDefault}, owner(p)}
}

// workloadMembership returns the pod's gang if an annotation requests gang scheduling for the pod's workload.
func workloadMembership(p *v1.Pod) (membership, bool) {
	if _, text := membersWanted(p); text == nil {
		return membership{}, false
	}
	return workloadOf(p).membership, true
}

// membersWanted returns the key and value of the pod annotation that sets the gang's minimum number of pods. The key is
// Muster's annotation, Kueue's, or Volcano's for Jobs and Deployments. text is nil if the pod declares no minimum.
func membersWanted(p *v1.Pod) (key string, text *string) {
	if isInKueueGroup(p) {
		return kueueSizeAnnotation, new(p.Annotations[kueueSizeAnnotation])
	}
	for _, key := range []string{v1alpha1.GangMembersAnnotation, volcano.VolcanoGroupMinMemberAnnotationKey, inheritedAnnotation} {
		if text, ok := p.Annotations[key]; ok {
			return key, &text
		}
	}
	return "", nil
}

// declaredByMembers reports whether gangs of a kind are defined by their own pods, rather than by a separate object
// such as a PodGroup.
func declaredByMembers(kind string) bool {
	switch kind {
	case kindJob, kindController, kindJobSet, kindLeaderWorkerSet, kindKueue, kindPod:
		return true
	}
	return false
}

// memberDeclaration returns the gang declaration in a member's annotations.
func memberDeclaration(p *v1.Pod) declaration {
	key, text := membersWanted(p)
	if text == nil {
		return singleDeclaration(p)
	}
	w := workloadOf(p)
	d := declaration{inherited: key == inheritedAnnotation, gang: gang.Gang{
		ID: gang.NewID(w.kind, p.Namespace, w.name), Owner: w.owner,
		Queue: queueNamed(p), Created: p.CreationTimestamp.Time, OwnerIsPeer: w.kind == kindKueue,
	}}
	if w.owner.UID == string(p.UID) && !d.gang.OwnerIsPeer {
		d.broken = fmt.Errorf("the pod has the annotation %s, but no controller that creates the other members; "+
			"use a Job, name a PodGroup instead, or remove the annotation", key)
		return d
	}
	n, err := strconv.Atoi(*text)
	if err != nil || n < 1 || n > maxGangMembers {
		d.broken = fmt.Errorf("the annotation %s=%.64q of a pod is not a number of pods; "+
			"set it to a whole number from 1 to %d in the pod template, or leave it out",
			key, *text, maxGangMembers)
	}
	d.gang.MinMember = n
	if d.broken == nil {
		d.broken = readAnnotations(p.Annotations, &d.gang)
		readPod(p, &d.gang)
		d.gang.RunsForever = neverEnds(p, w.owner)
		d.gang.IsVM = w.owner.Kind == "LightVM" && w.owner.APIVersion == v1alpha1.GroupVersion.String()
	}
	return d
}

// neverEnds reports whether a pod runs until it is deleted: it always restarts, and does not belong to a workload that
// completes.
func neverEnds(p *v1.Pod, workloadOwner gang.Object) bool {
	if p.Spec.RestartPolicy != v1.RestartPolicyAlways || p.Spec.ActiveDeadlineSeconds != nil {
		return false
	}
	api, _, _ := strings.Cut(workloadOwner.APIVersion, "/")
	return api == "v1" || api == "apps" || api == "leaderworkerset.x-k8s.io"
}

// singleDeclaration returns the gang declaration for a standalone pod.
func singleDeclaration(p *v1.Pod) declaration {
	d := declaration{gang: gang.Gang{
		ID: gang.NewID(kindPod, p.Namespace, p.Name), Owner: owner(p), Queue: queueNamed(p), Created: p.CreationTimestamp.Time,
		RunsForever: neverEnds(p, workloadOf(p).owner), SinglePod: true, MinMember: 1,
	}}
	// Ignore invalid annotations on a bound pod. A rejected gang has no queue, so the running pod would not count
	// against any quota.
	if err := readAnnotations(p.Annotations, &d.gang); p.Spec.NodeName == "" {
		d.broken = err
	}
	readPod(p, &d.gang)
	return d
}

// mergeDeclaration replaces the gang's declaration with the declaration from one of its pods, but keeps the gang's
// creation time. The newest pod takes precedence, because that pod was created from its controller's latest template.
func (g *group) mergeDeclaration(d declaration) {
	if g.declared != nil {
		d.gang.Created = g.declared.gang.Created
	}
	g.declared = &d
}
