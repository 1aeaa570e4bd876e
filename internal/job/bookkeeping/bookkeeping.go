// Package bookkeeping declares the annotations in which Muster's controllers store internal state. These annotations
// are not public, so declare new internal annotations here and not in the API package.
package bookkeeping

import (
	"maps"

	"muster.sh/muster/api/v1alpha1"
)

// These annotations were once public, so the API package still declares them as deprecated constants.
//
//nolint:staticcheck // This package is the intended user of the deprecated names.
const (
	// Restarts records on a TFJob how many failed pods were replaced.
	Restarts = v1alpha1.RestartsAnnotation
	// Succeeded records on a TFJob which replicas have succeeded.
	Succeeded = v1alpha1.SucceededAnnotation
	// Losses records on a SparkApplication the number of runs that were suspended, or that the cluster terminated. On
	// other jobs that limit how often the cluster may terminate their pods, Losses records the times of those
	// terminations.
	Losses = v1alpha1.LossesAnnotation
	// ExposedGeneration records on a SparkApplication the generation that its Services and Ingresses reflect.
	ExposedGeneration = v1alpha1.ExposedGenerationAnnotation
	// Unreadable describes the fields of an object that cannot be decoded into the object's Go type. The annotation is
	// set only on a controller's in-memory copy.
	Unreadable = v1alpha1.UnreadableAnnotation
	// IgnoredFields lists the fields of an object that have no effect. It is set only on a controller's in-memory copy.
	IgnoredFields = v1alpha1.IgnoredFieldsAnnotation
	// ConnectGeneration records on a SparkApplication the generation of the SparkConnect that owns it.
	ConnectGeneration = v1alpha1.ConnectGenerationAnnotation
)

const (
	// ReservedAddress is an annotation on a LightVM that records the VM's fixed IP address. Unlike the status, the
	// annotation survives an export and a restore.
	ReservedAddress = v1alpha1.Prefix + "reserved-address"
	// UnusedSince records on an IPReservation when its LightVM was found to be missing, in RFC 3339 format.
	UnusedSince = v1alpha1.Prefix + "unused-since"
	// LastFailure records the last pod failure on a job, for failed pods that Kubernetes deletes.
	LastFailure = v1alpha1.Prefix + "last-failure"
	// Incomplete records on a job, as JSON, that its controller counts an evicted pod as succeeded.
	Incomplete = v1alpha1.Prefix + "incomplete"
	// IdleGPUs records on a job or a notebook, as JSON, that it was warned or suspended because its GPUs were idle.
	IdleGPUs = v1alpha1.Prefix + "idle-gpus"
	// IdleDeadline repeats the deadline of that warning on one pod, in RFC 3339 format, so that the scheduler can name it to waiting jobs.
	IdleDeadline = v1alpha1.Prefix + "idle-deadline"
	// Began records on a job with a maximum wait that its current run has started, because an eviction removes all other signs of that.
	Began = v1alpha1.Prefix + "began"
	// OriginalSpec records on a Job, as JSON, the original values of the fields that Muster's operators overwrote to
	// end the Job.
	OriginalSpec = v1alpha1.Prefix + "original-spec"
	// Lineage records on a retry, as JSON, the earlier attempts of the job.
	Lineage = v1alpha1.Prefix + "lineage"
	// Reruns records on a schedule, as JSON, the latest runs that its status does not describe, and whether they succeeded.
	// On a job, it records the latest retry.
	Reruns = v1alpha1.Prefix + "reruns"
	// RunReport records on a SparkApplication, as JSON, the measurements of its latest run.
	RunReport = v1alpha1.Prefix + "run-report"
	// Restarting marks a Spark driver that is replaced after an edit. The scheduler keeps its capacity for the next driver.
	Restarting = v1alpha1.Prefix + "restarting"
	// CheckedGeneration records on a pre-pull pod the generation of the SparkApplication whose edit it checks.
	CheckedGeneration = v1alpha1.Prefix + "checked-generation"
	// InteractiveLabel is a label on the pod of an interactive job, whose container runs no program of the user.
	InteractiveLabel = v1alpha1.Prefix + "interactive"
	// RerunLabel is a label on retries and on manual runs of schedules, so that the operators can list only these jobs.
	RerunLabel = v1alpha1.Prefix + "rerun"
)

// UnknownAnnotations is like [v1alpha1.UnknownAnnotations], but also accepts the annotations of this package.
func UnknownAnnotations(given map[string]string) []string {
	given = maps.Clone(given)
	for _, key := range []string{
		ReservedAddress, UnusedSince, LastFailure, Incomplete, IdleGPUs, Began, OriginalSpec, Lineage, Reruns, RunReport, Restarting,
		IdleDeadline,
	} {
		delete(given, key)
	}
	return v1alpha1.UnknownAnnotations(given)
}
