package v1alpha1

import metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

// MicroserviceStatus is the observed state of a Microservice.
type MicroserviceStatus struct {
	// ObservedGeneration is the generation of the spec that this status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Message describes the current problem and how to fix it. It is empty if the Microservice is healthy.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// URL is the URL of the Microservice's first host, or its in-cluster URL if it has no hosts.
	//
	// +optional
	URL string `json:"url,omitempty"`
	// Addresses lists the load balancer's addresses with their ports, such as 192.0.2.4:7000/UDP.
	//
	// +optional
	Addresses []string `json:"addresses,omitempty"`
	// Version is the number of the latest version that was rolled out to all pods.
	//
	// +optional
	Version int64 `json:"version,omitempty"`
	// Ready is the number of ready pods out of the total, such as 3/3.
	//
	// +optional
	Ready string `json:"ready,omitempty"`
	// Replicas is the current number of pods.
	//
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// Selector is the label selector for the pods that serve requests.
	//
	// +optional
	Selector string `json:"selector,omitempty"`
	// Rollout is the progress of a canary rollout, or the reason for its rollback.
	//
	// +optional
	Rollout *MicroserviceTrial `json:"rollout,omitempty"`
	// History lists the outcome of each stored version, the oldest first. Versions from before Muster recorded outcomes
	// have no entry.
	//
	// +listType=map
	// +listMapKey=version
	// +optional
	History []MicroserviceRecord `json:"history,omitempty"`
	// Conditions lists the Microservice's conditions: Accepted, Available and UpToDate, plus Reachable if it has hosts
	// or a load balancer, and Scaling if it uses autoscaling.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// MicroserviceOutcome is the result of the rollout of a version.
type MicroserviceOutcome string

// The outcomes of versions.
const (
	// OutcomeRollingOut means that the rollout has not ended.
	OutcomeRollingOut MicroserviceOutcome = "RollingOut"
	// OutcomeServed means that all pods ran the version and were ready.
	OutcomeServed MicroserviceOutcome = "Served"
	// OutcomeFailed means that the version failed as a canary.
	OutcomeFailed MicroserviceOutcome = "Failed"
	// OutcomeAborted means that a user returned to an earlier version before the rollout ended.
	OutcomeAborted MicroserviceOutcome = "Aborted"
	// OutcomeSuperseded means that a newer version was deployed before the rollout ended.
	OutcomeSuperseded MicroserviceOutcome = "Superseded"
	// OutcomeRolledBack means that the version served until a user rolled it back.
	OutcomeRolledBack MicroserviceOutcome = "RolledBack"
)

// MicroserviceRecord is the outcome of one version.
type MicroserviceRecord struct {
	// Version is the number of the version.
	Version int64 `json:"version"`
	// Outcome is RollingOut, Served, Failed, Aborted, Superseded or RolledBack.
	Outcome MicroserviceOutcome `json:"outcome"`
	// Message explains why the version failed, or that it passed a step without data for its check.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// EarlierFailure is the reason why the version had failed before it was promoted or retried.
	//
	// +optional
	EarlierFailure string `json:"earlierFailure,omitempty"`
	// StoppedAt is the time at which the version's rollout last failed or was aborted.
	//
	// +optional
	StoppedAt *metav1.Time `json:"stoppedAt,omitempty"`
}

// RolloutPhase is the phase of a canary rollout.
type RolloutPhase string

// The phases of a canary rollout.
const (
	// RolloutStarting means that the pods for the next step are not ready yet.
	RolloutStarting RolloutPhase = "Starting"
	// RolloutTesting means that a step is in progress.
	RolloutTesting RolloutPhase = "Testing"
	// RolloutPassed means that the new version serves all requests, while it replaces the old pods.
	RolloutPassed RolloutPhase = "Passed"
	// RolloutFailed means that the new version was rolled back.
	RolloutFailed RolloutPhase = "Failed"
)

// RolloutFailure is the cause of a failed canary rollout.
type RolloutFailure string

// The causes of a failed canary rollout.
const (
	// RolloutPodsFailed means that a pod of the new version has crashed, or has not become ready.
	RolloutPodsFailed RolloutFailure = "PodsFailed"
	// RolloutCheckFailed means that the result of the check was outside its limits.
	RolloutCheckFailed RolloutFailure = "CheckFailed"
	// RolloutFailedBefore means that the new version did not start, because the same spec has failed in an earlier rollout.
	RolloutFailedBefore RolloutFailure = "FailedBefore"
)

// MicroserviceTrial is the progress of a canary rollout.
type MicroserviceTrial struct {
	// Version is the number of the new version.
	Version int64 `json:"version"`
	// From is the number of the previous version, which is restored if the new version fails.
	From int64 `json:"from"`
	// Phase is Starting, Testing, Passed or Failed.
	//
	// +optional
	Phase RolloutPhase `json:"phase,omitempty"`
	// FailureCode is PodsFailed, CheckFailed or FailedBefore in the phase Failed. It is unset if an earlier release of Muster
	// rolled the version back.
	//
	// +optional
	FailureCode RolloutFailure `json:"failureCode,omitempty"`
	// Step is the number of completed steps.
	//
	// +optional
	Step int32 `json:"step,omitempty"`
	// Weight is the percentage of requests that the new version receives.
	//
	// +optional
	Weight int32 `json:"weight,omitempty"`
	// Since is the time when the current step began. It is unset while the new version's pods are starting.
	//
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// Started is the time when the first step began. A check does not evaluate earlier requests.
	//
	// +optional
	Started *metav1.Time `json:"started,omitempty"`
	// Checked is the time when the check last ran.
	//
	// +optional
	Checked *metav1.Time `json:"checked,omitempty"`
	// Held is the reason why the rollout stays at a step that has ended, such as a check that cannot run.
	//
	// +optional
	Held string `json:"held,omitempty"`
	// Advance is the value of spec.rollout.advance that the rollout has processed.
	//
	// +optional
	Advance int64 `json:"advance,omitempty"`
	// Retry is the value of spec.rollout.retry that the rollout has processed.
	//
	// +optional
	Retry int64 `json:"retry,omitempty"`
	// URL is the in-cluster URL that reaches only the new version.
	//
	// +optional
	URL string `json:"url,omitempty"`
	// JudgedBy describes the checks that evaluate the new version.
	//
	// +optional
	JudgedBy string `json:"judgedBy,omitempty"`
	// Failed is the reason why the new version was rolled back. The version gets no requests until you retry or
	// promote it.
	//
	// +optional
	Failed string `json:"failed,omitempty"`
}
