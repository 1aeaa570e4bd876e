package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Microservice is a program that answers requests all the time. Muster makes of it a Deployment, Services, a
// HorizontalPodAutoscaler, a PodDisruptionBudget and an HTTPRoute. Its pods are charged to a queue.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:subresource:scale:specpath=.spec.replicas,statuspath=.status.replicas,selectorpath=.status.selector
// +kubebuilder:resource:path=microservices,scope=Namespaced,categories=muster
// +kubebuilder:printcolumn:name="Ready",type=string,JSONPath=`.status.ready`
// +kubebuilder:printcolumn:name="Version",type=integer,JSONPath=`.status.version`
// +kubebuilder:printcolumn:name="Image",type=string,JSONPath=`.spec.image`,priority=1
// +kubebuilder:printcolumn:name="URL",type=string,JSONPath=`.status.url`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.message`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z]([-a-z0-9]{0,46}[a-z0-9])?$')",message="the name of a Microservice becomes a name in DNS: it has at most 48 small letters, digits and dashes, begins with a letter, and ends with no dash"
type Microservice struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	Spec MicroserviceSpec `json:"spec"`
	// +optional
	Status MicroserviceStatus `json:"status,omitzero"`
}

// MicroserviceSpec is what a Microservice is to be.
//
// +kubebuilder:validation:XValidation:rule="!has(self.hosts) || size(self.hosts) == 0 || (has(self.ports) && self.ports.exists(p, !has(p.protocol) || p.protocol == 'HTTP'))",message="hosts lead to a port of the protocol HTTP; add one to ports, such as {port: 8080}"
type MicroserviceSpec struct {
	MicroserviceVersion `json:",inline"`

	// Replicas is how many pods there are. With autoscaling the autoscaler writes it. Default: 1.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=10000
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`
	// Autoscaling changes the number of pods with their load.
	//
	// +optional
	Autoscaling *MicroserviceAutoscaling `json:"autoscaling,omitempty"`
	// Queue is charged. Default: that of the namespace.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Queue string `json:"queue,omitempty"`
	// PriorityClassName is the priority of its pods.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// Hosts are names under which its first HTTP port is reached from outside, such as shop.example.com or
	// *.shop.example.com. They need a Gateway.
	//
	// +kubebuilder:validation:MaxItems=16
	// +listType=set
	// +optional
	Hosts []MicroserviceHost `json:"hosts,omitempty"`
	// Gateway is where requests for its hosts come in. Default: the administrator's.
	//
	// +optional
	Gateway *MicroserviceGateway `json:"gateway,omitempty"`
	// LoadBalancer has ports be reached from outside at an address of their own, by a Service of that type.
	//
	// +optional
	LoadBalancer *MicroserviceLoadBalancer `json:"loadBalancer,omitempty"`
	// Rollout has new versions be tried beside the old one before they replace it. Without it their pods replace
	// the old ones as they become ready.
	//
	// +optional
	Rollout *MicroserviceRollout `json:"rollout,omitempty"`
}

// MicroserviceRollout has new versions be tried. A bad one is taken back.
type MicroserviceRollout struct {
	// Steps are how many of the requests for its hosts a new version gets, one after the other, in percent. The
	// last one is 100. Default: [5, 25, 100].
	//
	// +kubebuilder:validation:MaxItems=20
	// +kubebuilder:validation:items:Minimum=1
	// +kubebuilder:validation:items:Maximum=100
	// +listType=atomic
	// +optional
	Steps []int32 `json:"steps,omitempty"`
	// Interval is how long each step lasts, such as 5m. Default: 1m.
	//
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:XValidation:rule="self.matches('^[+]?(0|(([0-9]{1,6}[.]?|[0-9]{0,6}[.][0-9]+)(ns|us|µs|ms|s|m|h)|[0-9]{7,9}(ns|us|µs|ms|s))+)$') && duration(self) >= duration('0s')",message="invalid duration: use a value such as 90s, 5m or 24h, with at most 6 digits; the largest unit is h"
	// +optional
	Interval *metav1.Duration `json:"interval,omitempty"`
	// Check is a query of Prometheus by which each step is judged. Without it, or while it has no data, the
	// readiness and the restarts of pods count alone.
	//
	// +optional
	Check *MicroserviceCheck `json:"check,omitempty"`
	// Paused has a new version stay at its step. One that hasn't begun gets no requests, and can be tried at its
	// own URL.
	//
	// +optional
	Paused bool `json:"paused,omitempty"`
	// Promote is the number of a version that replaces the old one at once, whatever its steps say.
	//
	// +optional
	Promote int64 `json:"promote,omitempty"`
}

// MicroserviceCheck is a query whose value tells good versions from bad ones.
type MicroserviceCheck struct {
	// Name is that of a query which an administrator has prepared, such as traefik or envoy.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Name string `json:"name,omitempty"`
	// Query is one of your own in PromQL, if the administrator allows that. {{namespace}} and {{name}} stand for
	// the Microservice, {{service}} for the Service of its new version, and {{seconds}} for how long a step lasts.
	//
	// +kubebuilder:validation:MaxLength=4096
	// +optional
	Query string `json:"query,omitempty"`
	// AtLeast is the least value of a good version, such as "0.99".
	//
	// +kubebuilder:validation:Pattern=`^-?[0-9]+([.][0-9]+)?$`
	// +optional
	AtLeast string `json:"atLeast,omitempty"`
	// AtMost is the greatest.
	//
	// +kubebuilder:validation:Pattern=`^-?[0-9]+([.][0-9]+)?$`
	// +optional
	AtMost string `json:"atMost,omitempty"`
}

// MicroserviceVersion is what its pods are made of. A change of it makes a new version.
type MicroserviceVersion struct {
	// Image has the program.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Image string `json:"image"`
	// Command is run instead of the image's own.
	//
	// +optional
	Command []string `json:"command,omitempty"`
	// Args are arguments of the command.
	//
	// +optional
	Args []string `json:"args,omitempty"`
	// Ports are those on which the program listens.
	//
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(p, self.exists_one(q, q.port == p.port && (has(q.protocol) && q.protocol == 'UDP') == (has(p.protocol) && p.protocol == 'UDP')))",message="a port is there twice; remove one"
	// +kubebuilder:validation:XValidation:rule="self.all(p, !has(p.name) || self.exists_one(q, has(q.name) && q.name == p.name))",message="two ports have the same name; rename one"
	// +listType=atomic
	// +optional
	Ports []MicroservicePort `json:"ports,omitempty"`
	// Env are variables, whose values may come from Secrets and ConfigMaps.
	//
	// +optional
	Env []corev1.EnvVar `json:"env,omitempty"`
	// EnvFrom takes all variables of Secrets and ConfigMaps.
	//
	// +optional
	EnvFrom []corev1.EnvFromSource `json:"envFrom,omitempty"`
	// Files are put into its containers.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=path
	// +optional
	Files []MicroserviceFile `json:"files,omitempty"`
	// Resources are those of its container, such as {requests: {cpu: 500m, memory: 512Mi}}.
	//
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// ReadinessProbe tells whether a pod can have requests. Default: it accepts connections on its first
	// port that isn't of UDP.
	//
	// +optional
	ReadinessProbe *corev1.Probe `json:"readinessProbe,omitempty"`
	// LivenessProbe tells whether a container has to be restarted. Default: none.
	//
	// +optional
	LivenessProbe *corev1.Probe `json:"livenessProbe,omitempty"`
	// StartupProbe tells whether a container has started, before the others are asked. Default: none.
	//
	// +optional
	StartupProbe *corev1.Probe `json:"startupProbe,omitempty"`
	// ServiceAccountName is whom the pods run as. Without one they get no token of the cluster.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`
	// ImagePullSecrets are for a registry that asks who pulls.
	//
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	// NodeSelector chooses nodes by their labels.
	//
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations let the pods run on nodes with taints.
	//
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// SecurityContext is that of the pods. Default: seccompProfile RuntimeDefault.
	//
	// +optional
	SecurityContext *corev1.PodSecurityContext `json:"securityContext,omitempty"`
}

// MicroserviceProtocol is what a port speaks.
//
// +kubebuilder:validation:Enum=HTTP;TCP;UDP
type MicroserviceProtocol string

// The protocols of ports.
const (
	MicroserviceHTTP MicroserviceProtocol = "HTTP"
	MicroserviceTCP  MicroserviceProtocol = "TCP"
	MicroserviceUDP  MicroserviceProtocol = "UDP"
)

// MicroservicePort is one on which the program listens. Others reach it by the same number.
type MicroservicePort struct {
	// Name of the port. Default: its protocol and its number, such as http-8080.
	//
	// +kubebuilder:validation:MaxLength=15
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`
	// +optional
	Name string `json:"name,omitempty"`
	// Port is its number.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
	// Protocol is HTTP, TCP or UDP. Default: HTTP.
	//
	// +optional
	Protocol MicroserviceProtocol `json:"protocol,omitempty"`
}

// MicroserviceFile is a file in the containers. It has a content, or is a key of a Secret or a ConfigMap.
//
// +kubebuilder:validation:XValidation:rule="(has(self.content) ? 1 : 0) + (has(self.secret) ? 1 : 0) + (has(self.configMap) ? 1 : 0) == 1",message="a file has either content, or secret, or configMap"
type MicroserviceFile struct {
	// Path is where it is, such as /etc/shop/settings.yaml.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:Pattern=`^/[^:]*[^/:]$`
	Path string `json:"path"`
	// Content is its text. It is kept in a ConfigMap.
	//
	// +kubebuilder:validation:MaxLength=524288
	// +optional
	Content *string `json:"content,omitempty"`
	// Secret has its content.
	//
	// +optional
	Secret *MicroserviceKey `json:"secret,omitempty"`
	// ConfigMap has its content.
	//
	// +optional
	ConfigMap *MicroserviceKey `json:"configMap,omitempty"`
}

// MicroserviceKey is a key of an object in the same namespace.
type MicroserviceKey struct {
	// Name of the object.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Key in it.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key"`
}

// MicroserviceAutoscaling changes the number of pods with their load.
//
// +kubebuilder:validation:XValidation:rule="!has(self.min) || self.min <= self.max",message="min is more than max"
type MicroserviceAutoscaling struct {
	// Min is how many pods there are at least. Default: 1.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	// +optional
	Min int32 `json:"min,omitempty"`
	// Max is how many there are at most.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	Max int32 `json:"max"`
	// CPU is how much of the CPU time that they request the pods are to use, in percent. More pods come when
	// they use more. Default: 80.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	// +optional
	CPU int32 `json:"cpu,omitempty"`
}

// MicroserviceHost is a name in DNS.
//
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:XValidation:rule="self.matches('^([*][.])?([a-z0-9]([-a-z0-9]*[a-z0-9])?[.])*[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",message="a host is a name such as shop.example.com or *.shop.example.com: small letters, digits, dashes and dots, without a port or https://"
type MicroserviceHost string

// MicroserviceGateway names a Gateway of the Gateway API.
type MicroserviceGateway struct {
	// Name of the Gateway.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Namespace of the Gateway. Default: that of the Microservice.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Listener is one of the Gateway's. Default: all that take the host.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Listener string `json:"listener,omitempty"`
	// TLS says that people reach it by https.
	//
	// +optional
	TLS bool `json:"tls,omitempty"`
}

// MicroserviceLoadBalancer is an address of its own.
type MicroserviceLoadBalancer struct {
	// Ports are the names or numbers of ports that are reached there. Default: those of TCP and UDP.
	//
	// +kubebuilder:validation:MaxItems=16
	// +listType=set
	// +optional
	Ports []string `json:"ports,omitempty"`
	// Class is that of the load balancer. Default: the cluster's. It can't be changed.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Class string `json:"class,omitempty"`
	// Annotations are read by the load balancer, such as metallb.io/loadBalancerIPs.
	//
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
	// KeepClientAddress has pods see the addresses of clients. Only nodes with a pod take requests then.
	//
	// +optional
	KeepClientAddress bool `json:"keepClientAddress,omitempty"`
}

// Conditions of a Microservice.
const (
	// MicroserviceAccepted says whether it can be as its spec wants it. If it isn't, nothing of the spec is
	// made, and what ran before runs on.
	MicroserviceAccepted = "Accepted"
	// MicroserviceAvailable says whether as many of its pods are ready as there are to be.
	MicroserviceAvailable = "Available"
	// MicroserviceUpToDate says whether all of its pods have the latest version.
	MicroserviceUpToDate = "UpToDate"
	// MicroserviceReachable says whether it is reached from outside, if it is to be.
	MicroserviceReachable = "Reachable"
	// MicroserviceScaling says whether its autoscaler knows how many pods it needs.
	MicroserviceScaling = "Scaling"
)

// MicroserviceStatus is what a Microservice is now.
type MicroserviceStatus struct {
	// ObservedGeneration is the spec that this is about.
	//
	// +optional
	ObservedGeneration int64 `json:"observedGeneration,omitempty"`
	// Message says what is the matter, and what helps. It is empty if all is well.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// URL is where it is reached: at its first host, or else in the cluster.
	//
	// +optional
	URL string `json:"url,omitempty"`
	// Addresses are those of its load balancer with their ports, such as 192.0.2.4:7000/UDP.
	//
	// +optional
	Addresses []string `json:"addresses,omitempty"`
	// Version is the number of the latest version that all pods had.
	//
	// +optional
	Version int64 `json:"version,omitempty"`
	// Ready is how many pods are ready, of how many, such as 3/3.
	//
	// +optional
	Ready string `json:"ready,omitempty"`
	// Replicas is how many pods there are.
	//
	// +optional
	Replicas int32 `json:"replicas,omitempty"`
	// Selector selects the pods that serve.
	//
	// +optional
	Selector string `json:"selector,omitempty"`
	// Rollout is how far a new version has come, or why it was taken back.
	//
	// +optional
	Rollout *MicroserviceTrial `json:"rollout,omitempty"`
	// Conditions are Accepted, Available, UpToDate, with hosts or a load balancer Reachable, and with an
	// autoscaler Scaling.
	//
	// +listType=map
	// +listMapKey=type
	// +optional
	Conditions []metav1.Condition `json:"conditions,omitempty"`
}

// MicroserviceTrial is how far a new version has come.
type MicroserviceTrial struct {
	// Version is its number, and From that of the one before, which is served again if it is bad.
	Version int64 `json:"version"`
	// From is the version before.
	From int64 `json:"from"`
	// Step is how many steps it has behind it.
	//
	// +optional
	Step int32 `json:"step,omitempty"`
	// Weight is how many of the requests it gets, in percent.
	//
	// +optional
	Weight int32 `json:"weight,omitempty"`
	// Since is when this step has begun. Without it, its pods start.
	//
	// +optional
	Since *metav1.Time `json:"since,omitempty"`
	// URL is its own in the cluster.
	//
	// +optional
	URL string `json:"url,omitempty"`
	// JudgedBy says by what it is judged.
	//
	// +optional
	JudgedBy string `json:"judgedBy,omitempty"`
	// Failed says why it was taken back. It isn't tried again before the spec changes.
	//
	// +optional
	Failed string `json:"failed,omitempty"`
}

// MicroserviceList is a list of Microservices.
//
// +kubebuilder:object:root=true
type MicroserviceList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	Items           []Microservice `json:"items"`
}
