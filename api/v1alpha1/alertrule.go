package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// AlertRule notifies people when a metric of a workload in the rule's namespace crosses a threshold, or when an event
// such as a job failure occurs.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=alertrules,scope=Namespaced,categories=muster
// +kubebuilder:printcolumn:name="Metric",type=string,JSONPath=`.spec.metric`
// +kubebuilder:printcolumn:name="State",type=string,JSONPath=`.status.state`
// +kubebuilder:printcolumn:name="Value",type=string,JSONPath=`.status.value`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.message`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="size(self.metadata.name) <= 63",message="the name of an AlertRule can have at most 63 characters"
type AlertRule struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state of the AlertRule.
	Spec AlertRuleSpec `json:"spec"`
	// Status is the observed state of the AlertRule.
	//
	// +optional
	Status AlertRuleStatus `json:"status,omitzero"`
}

// AlertRuleSpec describes when an alert fires, and who is notified.
//
// +kubebuilder:validation:XValidation:rule="has(self.threshold) || self.metric in ['jobFailed', 'jobWaiting', 'vmDown', 'serviceDown', 'rolloutAborted']",fieldPath=".threshold",message="this metric requires a threshold, such as 80% or 2Gi"
// +kubebuilder:validation:XValidation:rule="!has(self.threshold) || !(self.metric in ['jobFailed', 'jobWaiting', 'vmDown', 'serviceDown', 'rolloutAborted'])",fieldPath=".threshold",message="an event has no threshold; to limit a waiting time, set spec.for"
type AlertRuleSpec struct {
	// Target selects the workloads. The rule fires for each workload separately. Defaults to all workloads in the
	// namespace.
	//
	// +optional
	Target AlertTarget `json:"target,omitzero"`
	// Metric is the metric or the event to watch.
	//
	// +kubebuilder:validation:Enum=cpu;cpuThrottling;memory;networkReceive;networkTransmit;disk;gpu;gpuMemory;restarts;requestRate;errorRate;latency;jobFailed;jobWaiting;vmDown;serviceDown;rolloutAborted
	Metric string `json:"metric"`
	// Aggregation combines the values of a workload's pods: avg, max, min or sum. Defaults to avg.
	//
	// +kubebuilder:validation:Enum=avg;max;min;sum
	// +optional
	Aggregation string `json:"aggregation,omitempty"`
	// Comparison is Above or Below. Defaults to Above.
	//
	// +kubebuilder:validation:Enum=Above;Below
	// +optional
	Comparison AlertComparison `json:"comparison,omitempty"`
	// Threshold is a value in the metric's unit, such as 2Gi, 500m or 300ms, or a percentage, such as 50%. For CPU and
	// memory, a percentage refers to a pod's limit, or to its request if the pod has no limit. Put a decimal number
	// in quotes, such as "0.5".
	//
	// +kubebuilder:validation:XIntOrString
	// +kubebuilder:validation:MaxLength=32
	// +optional
	Threshold *intstr.IntOrString `json:"threshold,omitempty"`
	// For is how long the condition must hold before the alert fires, such as 5m or 1d. Defaults to 0s.
	//
	// +kubebuilder:validation:MaxLength=32
	// +optional
	For string `json:"for,omitempty"`
	// Description is included in each notification as plain text.
	//
	// +kubebuilder:validation:MaxLength=2000
	// +optional
	Description string `json:"description,omitempty"`
	// Recipients lists the people to notify: mail addresses, and the user IDs to mention in WeCom.
	//
	// +kubebuilder:validation:MaxItems=20
	// +kubebuilder:validation:items:MaxLength=254
	// +listType=set
	// +optional
	Recipients []string `json:"recipients,omitempty"`
	// Channels lists names of channels that the administrator has defined. Defaults to the default channels.
	//
	// +kubebuilder:validation:MaxItems=8
	// +kubebuilder:validation:items:MaxLength=63
	// +listType=set
	// +optional
	Channels []string `json:"channels,omitempty"`
	// SilencedUntil is the time until which the rule sends no notifications.
	//
	// +optional
	SilencedUntil *metav1.Time `json:"silencedUntil,omitempty"`
	// Test is a counter. Each increase sends a test notification to all recipients and channels.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	Test int64 `json:"test,omitempty"`
}

// AlertTarget selects workloads in the namespace of an AlertRule.
//
// +kubebuilder:validation:XValidation:rule="!has(self.name) || has(self.kind)",fieldPath=".kind",message="a name requires a kind, such as service, vm, spark or job"
// +kubebuilder:validation:XValidation:rule="!has(self.name) || !has(self.selector)",fieldPath=".selector",message="set either a name or a selector"
type AlertTarget struct {
	// Kind is a workload kind, such as service, vm, spark or job. The kind of a schedule selects the schedule's runs.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Kind string `json:"kind,omitempty"`
	// Name is the name of one workload. The workload does not have to exist yet.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Name string `json:"name,omitempty"`
	// Selector is a label selector for the workloads' objects, such as team=shop,tier!=test.
	//
	// +kubebuilder:validation:MaxLength=1000
	// +optional
	Selector string `json:"selector,omitempty"`
}

// AlertComparison is the side of the threshold on which an alert fires.
type AlertComparison string

// The comparisons.
const (
	AlertAbove AlertComparison = "Above"
	AlertBelow AlertComparison = "Below"
)

// AlertState is the state of an AlertRule.
type AlertState string

// The states of an AlertRule.
const (
	// AlertOK means that the condition holds for no workload.
	AlertOK AlertState = "OK"
	// AlertPending means that the condition holds, but not yet for the rule's duration.
	AlertPending AlertState = "Pending"
	// AlertFiring means that the condition has held for the rule's duration.
	AlertFiring AlertState = "Firing"
	// AlertNoData means that the metrics store has no value for the rule's target.
	AlertNoData AlertState = "NoData"
	// AlertUnavailable means that the rule cannot be evaluated, for example because the metrics store is down.
	AlertUnavailable AlertState = "Unavailable"
	// AlertInvalid means that the rule is rejected.
	AlertInvalid AlertState = "Invalid"
)

// AlertRuleStatus is the observed state of an AlertRule.
type AlertRuleStatus struct {
	// ObservedGeneration is the generation of the spec that the status describes.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// State is OK, Pending, Firing, NoData, Unavailable or Invalid.
	//
	// +optional
	State AlertState `json:"state,omitempty"`
	// Message explains the state, and reports failed deliveries.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// Value is the current value with its unit. If the rule selects several workloads, it is the highest value, or the
	// lowest value if the comparison is Below.
	//
	// +optional
	Value string `json:"value,omitempty"`
	// Alerts lists the workloads for which the rule is firing.
	//
	// +listType=atomic
	// +optional
	Alerts []Alert `json:"alerts,omitempty"`
	// Notifications lists the latest notifications, newest first.
	//
	// +listType=atomic
	// +optional
	Notifications []AlertNotification `json:"notifications,omitempty"`
	// SilencedUntil is the end of the silence that is in effect.
	//
	// +optional
	SilencedUntil *metav1.Time `json:"silencedUntil,omitempty"`
	// Test is the value of spec.test for which a test notification has been added.
	//
	// +optional
	Test int64 `json:"test,omitempty"`
}

// Alert is a period during which an AlertRule fires for one workload.
type Alert struct {
	// Workload is the workload's name with its kind, such as service/shop.
	Workload string `json:"workload"`
	// UID is the UID of the workload's object.
	UID types.UID `json:"uid"`
	// Since is the time at which the alert started to fire.
	Since metav1.Time `json:"since"`
	// Value is the workload's value with its unit, at the time of the notification.
	//
	// +optional
	Value string `json:"value,omitempty"`
}

// AlertNotificationType is the reason for a notification.
type AlertNotificationType string

// The types of notifications.
const (
	NotificationFiring   AlertNotificationType = "Firing"
	NotificationResolved AlertNotificationType = "Resolved"
	NotificationTest     AlertNotificationType = "Test"
)

// AlertNotification is a message about an AlertRule, with the result of each delivery.
type AlertNotification struct {
	// ID identifies the message. A repeated message has the same ID.
	ID string `json:"id"`
	// Type is Firing, Resolved or Test.
	Type AlertNotificationType `json:"type"`
	// Time is the time at which the message was created, or last repeated.
	Time metav1.Time `json:"time"`
	// Alerts lists the alerts that the message is about.
	//
	// +listType=atomic
	// +optional
	Alerts []Alert `json:"alerts,omitempty"`
	// Deliveries has one entry for each mail recipient, and for each other channel.
	//
	// +listType=atomic
	// +optional
	Deliveries []AlertDelivery `json:"deliveries,omitempty"`
}

// AlertDeliveryResult is the result of a delivery.
type AlertDeliveryResult string

// The results of a delivery.
const (
	// DeliveryPending means that the first attempt or a retry is still to be made.
	DeliveryPending AlertDeliveryResult = "Pending"
	// DeliverySent means that the receiving server has accepted the message.
	DeliverySent AlertDeliveryResult = "Sent"
	// DeliveryFailed means that the delivery has failed, and is not retried.
	DeliveryFailed AlertDeliveryResult = "Failed"
)

// AlertDelivery is the delivery of a notification to one destination.
type AlertDelivery struct {
	// Channel is the name of the channel.
	Channel string `json:"channel"`
	// Recipient is the mail address, if the channel sends mail.
	//
	// +optional
	Recipient string `json:"recipient,omitempty"`
	// Result is Pending, Sent or Failed.
	Result AlertDeliveryResult `json:"result"`
	// Attempts is the number of attempts so far.
	//
	// +optional
	Attempts int32 `json:"attempts,omitempty"`
	// Time is the time of the last attempt.
	//
	// +optional
	Time *metav1.Time `json:"time,omitempty"`
	// Message is the error of the last attempt.
	//
	// +optional
	Message string `json:"message,omitempty"`
}

// AlertRuleList is a list of AlertRules.
//
// +kubebuilder:object:root=true
type AlertRuleList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`

	// Items are the AlertRules.
	Items []AlertRule `json:"items"`
}
