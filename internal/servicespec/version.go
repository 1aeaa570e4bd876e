package servicespec

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/api/v1alpha1"
)

// Version is one of a Microservice.
type Version struct {
	Number int64
	Spec   v1alpha1.MicroserviceVersion
	// Created is when the version was stored.
	Created time.Time
}

// stored is what a ControllerRevision has of a version: a part of the Microservice as it was.
type stored struct {
	Spec v1alpha1.MicroserviceVersion `json:"spec"`
}

// Data is what a ControllerRevision is to have of a version.
func (v *Version) Data() (runtime.RawExtension, error) {
	text, err := json.Marshal(stored{v.Spec})
	return runtime.RawExtension{Raw: text}, err
}

// History is the versions that ControllerRevisions have, the oldest first.
func History(revisions []appsv1.ControllerRevision) ([]Version, error) {
	var all []Version
	for i := range revisions {
		var its stored
		if err := json.Unmarshal(revisions[i].Data.Raw, &its); err != nil {
			return nil, fmt.Errorf("read ControllerRevision %s: %w", revisions[i].Name, err)
		}
		all = append(all, Version{Number: revisions[i].Revision, Spec: its.Spec, Created: revisions[i].CreationTimestamp.Time})
	}
	slices.SortFunc(all, func(a, b Version) int { return cmp.Compare(a.Number, b.Number) })
	return all, nil
}
