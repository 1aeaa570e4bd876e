package v1

import corev1 "k8s.io/api/core/v1"

// WhatIf is the body of POST /v1/whatif. It describes a hypothetical gang, and requests a prediction of the outcome if
// the gang were submitted now.
type WhatIf struct {
	// Namespace is the namespace of the hypothetical gang.
	Namespace string `json:"namespace"`
	// Queue is the name of the queue that the gang would be charged to. Defaults to the namespace's queue.
	Queue string `json:"queue,omitempty"`
	// Priority is the value of the gang's PriorityClass. Defaults to the highest priority of the templates.
	Priority int32 `json:"priority,omitempty"`
	// RunsForever is true for a workload that does not end by itself, such as a service or a VM. It is not backfilled on booked nodes.
	RunsForever bool `json:"runsForever,omitempty"`
	// InPlaceOf refers to a waiting gang in the namespace whose members this request replaces. The prediction keeps
	// that gang's position and priority, and also its queue unless Queue is set.
	InPlaceOf *Named `json:"inPlaceOf,omitempty"`
	// AddsTo is a running gang that would grow by the members. They count for its user, and not as another running gang.
	AddsTo *Named `json:"addsTo,omitempty"`
	// Members lists the pods that must start together.
	Members []Members `json:"members"`
}

// FlavorStart is the predicted outcome for a waiting gang if it accepted only one flavor.
type FlavorStart struct {
	// Flavor is the name of the flavor.
	Flavor string `json:"flavor"`
	// Prediction is the outcome in that flavor.
	Prediction Prediction `json:"prediction"`
}

// Named refers to a gang or to the workload that owns its pods.
type Named struct {
	// Kind is the kind of the gang or workload. If it is empty, any kind matches.
	Kind string `json:"kind,omitempty"`
	// Name is the name of the gang or workload.
	Name string `json:"name"`
}

// Members is a number of pods with the same template.
type Members struct {
	// Role is the role of the pods.
	Role string `json:"role,omitempty"`
	// Count is the number of pods.
	Count int `json:"count"`
	// Template is the pod template, as in a Job. Kubernetes defaults are applied, but LimitRanges and admission
	// webhooks are not.
	Template corev1.PodTemplateSpec `json:"template"`
	// GPUMemory is an amount such as 10Gi. If it is set, each pod claims that much memory on each GPU that the template
	// requests as nvidia.com/gpu, or on one GPU if the template requests none.
	GPUMemory string `json:"gpuMemory,omitempty"`
}

// Foretold is the earlier name of Prediction.
//
// Deprecated: Use Prediction.
type Foretold = Prediction

// Prediction is the response to POST /v1/whatif: the predicted outcome for a hypothetical gang.
type Prediction struct {
	// Starts reports whether the gang would start immediately.
	Starts bool `json:"starts"`
	// Placings lists the nodes on which the members would start.
	Placings []Placing `json:"placings,omitempty"`
	// Warnings lists probable mistakes in the request of a gang that would start.
	Warnings []string `json:"warnings,omitempty"`
	// Verdict is the reason why the gang would wait.
	Verdict *Verdict `json:"verdict,omitempty"`
	// Evicted describes the workloads that would be preempted for the gang, unless other workloads finish first.
	Evicted string `json:"evicted,omitempty"`
	// Queue is the name of the queue that the gang would be charged to.
	Queue string `json:"queue"`
	// RequestsNodes is true if the gang is too large for the cluster, and autoscalers would be asked for more nodes.
	RequestsNodes bool `json:"requestsNodes,omitempty"`
	// Ahead is the number of waiting gangs that would be ahead in the queue.
	Ahead int `json:"ahead"`
	// Estimate is the start estimate, if the gang would wait and a time is known. It has Likely, one of Supposed and By, or both.
	Estimate *Start `json:"estimate,omitempty"`
	// WhyNoEstimate names what prevents an estimate, if that is known.
	WhyNoEstimate string `json:"whyNoEstimate,omitempty"`
}

// Placing is the number of members of one role that are placed on one node.
type Placing struct {
	// Role is the role of the members.
	Role string `json:"role,omitempty"`
	// Node is the node's name.
	Node string `json:"node"`
	// Count is the number of members.
	Count int `json:"count"`
	// Flavor is the flavor of the node, if any.
	Flavor string `json:"flavor,omitempty"`
}
