package jobview

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

func groupKindOf(owner *metav1.OwnerReference) schema.GroupKind {
	return schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
}

// ControllerOf returns the controller of an object, or nil. The kind is nil unless the controller is a workload.
func ControllerOf(o metav1.Object) (*metav1.OwnerReference, *Kind) {
	owner := metav1.GetControllerOfNoCopy(o)
	if owner == nil {
		return nil, nil
	}
	if i := slices.IndexFunc(All, func(k *Kind) bool { return k.Version.WithKind(k.API).GroupKind() == groupKindOf(owner) }); i >= 0 {
		return owner, All[i]
	}
	return owner, nil
}

// IsPartOfJob reports whether an object is controlled by a job of a registered kind, as the submitter Job is controlled
// by a RayJob. A name without a kind prefix resolves to such an object only if no other workload has that name.
func IsPartOfJob(o metav1.Object) bool {
	_, k := ControllerOf(o)
	return k != nil && k.Class == JobClass
}

// CheckOwner returns an error if an unfinished job is part of another job, whose controller would undo a suspension or a deletion.
func (j *Job) CheckOwner() error {
	if owner, k := ControllerOf(j.Object); !j.Ended && IsPartOfJob(j.Object) {
		return fmt.Errorf("%s is part of %s/%s, whose controller would undo the change; use %[2]s/%[3]s instead", j.Name(), k.Name, owner.Name)
	}
	return nil
}

// OwnerNote returns a warning if the job has a controller of an unknown kind, such as a workflow, or else "".
func (j *Job) OwnerNote() string {
	if owner, k := ControllerOf(j.Object); owner != nil && k == nil {
		return fmt.Sprintf("%s is controlled by %s %s, which can undo the change", j.Name(), owner.Kind, owner.Name)
	}
	return ""
}
