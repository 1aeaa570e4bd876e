package servicespec

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/api/v1alpha1"
)

// Version is a numbered version of a Microservice.
type Version struct {
	Number int64
	Spec   v1alpha1.MicroserviceVersion
	// Created is when the version was stored.
	Created time.Time
}

// stored is the data of a ControllerRevision: the versioned part of a Microservice.
type stored struct {
	Spec v1alpha1.MicroserviceVersion `json:"spec"`
}

// Data returns the version encoded for a ControllerRevision.
func (v *Version) Data() (runtime.RawExtension, error) {
	text, err := json.Marshal(stored{v.Spec})
	return runtime.RawExtension{Raw: text}, err
}

// History decodes the versions in ControllerRevisions, the oldest first.
func History(revisions []appsv1.ControllerRevision) ([]Version, error) {
	var all []Version
	for i := range revisions {
		var data stored
		if err := json.Unmarshal(revisions[i].Data.Raw, &data); err != nil {
			return nil, fmt.Errorf("read ControllerRevision %s: %w", revisions[i].Name, err)
		}
		all = append(all, Version{Number: revisions[i].Revision, Spec: data.Spec, Created: revisions[i].CreationTimestamp.Time})
	}
	slices.SortFunc(all, func(a, b Version) int { return cmp.Compare(a.Number, b.Number) })
	return all, nil
}

// Find returns the version with the given number, or nil.
func Find(history []Version, number int64) *Version {
	if i := slices.IndexFunc(history, func(v Version) bool { return v.Number == number }); i >= 0 {
		return &history[i]
	}
	return nil
}

// Records returns a copy of status.history. If an earlier release of Muster wrote the status, Records derives the
// outcomes of the serving version and of the canary.
func Records(ms *v1alpha1.Microservice) []v1alpha1.MicroserviceRecord {
	s := &ms.Status
	if len(s.History) > 0 {
		return slices.Clone(s.History)
	}
	var records []v1alpha1.MicroserviceRecord
	if s.Version != 0 {
		records = append(records, v1alpha1.MicroserviceRecord{Version: s.Version, Outcome: v1alpha1.OutcomeServed})
	}
	if t := s.Rollout; t != nil && t.Version > s.Version {
		record := v1alpha1.MicroserviceRecord{Version: t.Version, Outcome: v1alpha1.OutcomeRollingOut, Message: t.Failed}
		if HasFailed(t) {
			record.Outcome = v1alpha1.OutcomeFailed
		}
		records = append(records, record)
	}
	return records
}

// recordOf returns the record of a version. Its outcome is empty if none was recorded.
func recordOf(ms *v1alpha1.Microservice, number int64) v1alpha1.MicroserviceRecord {
	for _, record := range Records(ms) {
		if record.Version == number {
			return record
		}
	}
	return v1alpha1.MicroserviceRecord{}
}

// FailureOf returns why a spec has failed as a canary, or "". A retry or a promotion clears the failure, unless that
// attempt does not last.
func FailureOf(ms *v1alpha1.Microservice, history []Version, spec *v1alpha1.MicroserviceVersion) string {
	for _, record := range slices.Backward(Records(ms)) {
		if !Find(history, record.Version).has(spec) {
			continue
		}
		if record.Outcome == v1alpha1.OutcomeFailed {
			return record.Message
		}
		if record.Outcome == v1alpha1.OutcomeServed || record.Outcome == v1alpha1.OutcomeRollingOut {
			break
		}
	}
	return ""
}

// has reports whether a version has the given spec. The version may be nil.
func (v *Version) has(spec *v1alpha1.MicroserviceVersion) bool {
	return v != nil && equality.Semantic.DeepEqual(&v.Spec, spec)
}
