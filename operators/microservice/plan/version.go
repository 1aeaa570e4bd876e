package plan

import (
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

// historyLimit is the number of versions of a Microservice that are kept for rollback.
const historyLimit = 20

// Version is a numbered version of a Microservice.
type Version = servicespec.Version

// Latest returns the version that the spec requests. It reuses an existing version that matches the spec: the serving
// version, the version from which the current rollout started, the last version that all pods ran, or the newest
// version. If none of these matches, it returns a new version.
func Latest(ms *v1alpha1.Microservice, history []Version, serving int64) (v *Version, isNew bool) {
	var before, newest int64
	if ms.Status.Rollout != nil {
		before = ms.Status.Rollout.From
	}
	if len(history) > 0 {
		newest = history[len(history)-1].Number
	}
	for _, number := range []int64{serving, before, ms.Status.Version, newest} {
		if v := servicespec.Find(history, number); v != nil && equality.Semantic.DeepEqual(v.Spec, ms.Spec.MicroserviceVersion) {
			return v, false
		}
	}
	return &Version{Number: newest + 1, Spec: ms.Spec.MicroserviceVersion}, true
}

// Outdated returns the numbers of the versions that exceed the history limit and are not in use.
func Outdated(history []Version, serving ...int64) []int64 {
	var old []int64
	for i := range max(0, len(history)-historyLimit) {
		if n := history[i].Number; !slices.Contains(serving, n) {
			old = append(old, n)
		}
	}
	return old
}

// RevisionName returns the name of a version's ControllerRevision, and of the ConfigMap with its files.
func RevisionName(microservice string, version int64) string {
	return fmt.Sprintf("%s-v%d", microservice, version)
}

// Revision returns the ControllerRevision that stores a version.
func Revision(ms *v1alpha1.Microservice, v *Version) (*appsv1.ControllerRevision, error) {
	data, err := v.Data()
	return &appsv1.ControllerRevision{ObjectMeta: objectMeta(ms, RevisionName(ms.Name, v.Number)), Revision: v.Number, Data: data}, err
}

func labels(ms *v1alpha1.Microservice) map[string]string {
	return map[string]string{v1alpha1.MicroserviceLabel: ms.Name, v1alpha1.ManagedByLabel: v1alpha1.ManagedBy}
}

func objectMeta(ms *v1alpha1.Microservice, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: ms.Namespace, Name: name, Labels: labels(ms),
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(ms, v1alpha1.GroupVersion.WithKind("Microservice"))},
	}
}
