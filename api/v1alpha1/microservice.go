package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Microservice is a long-running application that serves requests. Muster creates a Deployment, Services, a
// HorizontalPodAutoscaler, a PodDisruptionBudget and an HTTPRoute for it. Its pods are charged to a queue.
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
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z]([-a-z0-9]{0,46}[a-z0-9])?$')",message="the name of a Microservice becomes a DNS name: use at most 48 lowercase letters, digits and dashes, start with a letter, and do not end with a dash"
type Microservice struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state of the Microservice.
	Spec MicroserviceSpec `json:"spec"`
	// Status is the observed state of the Microservice.
	//
	// +optional
	Status MicroserviceStatus `json:"status,omitzero"`
}

// MicroserviceSpec is the desired state of a Microservice.
//
// +kubebuilder:validation:XValidation:rule="!has(self.hosts) || size(self.hosts) == 0 || (has(self.ports) && self.ports.exists(p, !has(p.protocol) || p.protocol in ['HTTP', 'GRPC']))",message="hosts require an HTTP port; add one to ports, such as {port: 8080}"
// +kubebuilder:validation:XValidation:rule="!has(self.paths) || size(self.paths) == 0 || (has(self.hosts) && size(self.hosts) > 0)",message="paths require a host; add one to hosts, such as shop.example.com"
type MicroserviceSpec struct {
	MicroserviceVersion `json:",inline"`

	// Replicas is the desired number of pods. If autoscaling is enabled, the autoscaler sets this field. Defaults to 1.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=10000
	// +optional
	Replicas *int32 `json:"replicas,omitempty"`
	// Autoscaling scales the number of pods with their load.
	//
	// +optional
	Autoscaling *MicroserviceAutoscaling `json:"autoscaling,omitempty"`
	// Queue is the name of the queue that the pods are charged to. Defaults to the namespace's queue.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Queue string `json:"queue,omitempty"`
	// PriorityClassName is the name of the PriorityClass of the pods.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// Hosts lists the external host names that are routed to the first HTTP port, such as shop.example.com or
	// *.shop.example.com. Hosts require a Gateway.
	//
	// +kubebuilder:validation:MaxItems=16
	// +listType=set
	// +optional
	Hosts []MicroserviceHost `json:"hosts,omitempty"`
	// Paths lists the path prefixes that are routed to the Microservice at each host, such as /api. Microservices of
	// one namespace can share a host if their paths differ. The longest matching prefix wins. Defaults to all paths.
	//
	// +kubebuilder:validation:MaxItems=8
	// +listType=set
	// +optional
	Paths []MicroservicePath `json:"paths,omitempty"`
	// Gateway is the Gateway that receives the requests for spec.hosts. Defaults to the Gateway that the administrator
	// configured.
	//
	// +optional
	Gateway *MicroserviceGateway `json:"gateway,omitempty"`
	// LoadBalancer exposes ports on a dedicated external address, through a Service of type LoadBalancer.
	//
	// +optional
	LoadBalancer *MicroserviceLoadBalancer `json:"loadBalancer,omitempty"`
	// Rollout enables canary rollouts, in which a new version runs next to the old version before replacing it. Without
	// this field, new pods replace old pods as they become ready.
	//
	// +optional
	Rollout *MicroserviceRollout `json:"rollout,omitempty"`
	// RolledBackFrom is the number of the version that the last rollback replaced. That version gets the outcome
	// RolledBack, so that another rollback does not return to it. "muster service rollback" sets this field.
	//
	// +optional
	RolledBackFrom int64 `json:"rolledBackFrom,omitempty"`
}

// MicroserviceRollout configures canary rollouts. A version that fails is rolled back.
type MicroserviceRollout struct {
	// Steps lists the percentage of the requests for spec.hosts that the new version receives in each step. The last
	// step is 100. Defaults to [5, 25, 100].
	//
	// +kubebuilder:validation:MaxItems=20
	// +kubebuilder:validation:items:Minimum=1
	// +kubebuilder:validation:items:Maximum=100
	// +listType=atomic
	// +optional
	Steps []int32 `json:"steps,omitempty"`
	// Interval is the duration of each step, such as 5m. Defaults to 1m.
	//
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:XValidation:rule="self.matches('^[+]?(0|(([0-9]{1,6}[.]?|[0-9]{0,6}[.][0-9]+)(ns|us|µs|ms|s|m|h)|[0-9]{7,9}(ns|us|µs|ms|s))+)$') && duration(self) >= duration('0s')",message="invalid duration: use a value such as 90s, 5m or 24h, with at most 6 digits; the largest unit is h"
	// +optional
	Interval *metav1.Duration `json:"interval,omitempty"`
	// Check is a Prometheus query that must pass during each step and at its end. If no check is set, only the
	// readiness and restarts of pods are checked.
	//
	// +optional
	Check *MicroserviceCheck `json:"check,omitempty"`
	// Paused holds the rollout at its current step. If the rollout has not started, the new version receives no
	// traffic, and you can test it at its own URL.
	//
	// +optional
	Paused bool `json:"paused,omitempty"`
	// Promote is the number of a version to promote immediately, skipping its remaining steps.
	//
	// +optional
	Promote int64 `json:"promote,omitempty"`
	// Advance is a counter. Increase it by 1 to end the current step now, even if the rollout is paused.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	Advance int64 `json:"advance,omitempty"`
	// Retry is a counter. Increase it to start the rollout of a failed version again from the first step.
	//
	// +kubebuilder:validation:Minimum=0
	// +optional
	Retry int64 `json:"retry,omitempty"`
}

// MicroserviceCheck is a Prometheus query whose result determines whether a new version is healthy.
type MicroserviceCheck struct {
	// Name is the name of a query that the administrator defined, such as traefik or envoy.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Name string `json:"name,omitempty"`
	// Query is a custom PromQL query. The administrator must allow custom queries. In the query, {{namespace}} and
	// {{name}} identify the Microservice, {{service}} is the Service of the new version, and {{seconds}} is the
	// time range to evaluate.
	//
	// +kubebuilder:validation:MaxLength=4096
	// +optional
	Query string `json:"query,omitempty"`
	// AtLeast is the lowest query result that passes the check, such as "0.99".
	//
	// +kubebuilder:validation:Pattern=`^-?[0-9]+([.][0-9]+)?$`
	// +optional
	AtLeast string `json:"atLeast,omitempty"`
	// AtMost is the highest query result that passes the check.
	//
	// +kubebuilder:validation:Pattern=`^-?[0-9]+([.][0-9]+)?$`
	// +optional
	AtMost string `json:"atMost,omitempty"`
	// OnMissingData is the action at the end of a step if the query returns no data, for example because there are no
	// requests. Pause waits for data. Continue starts the next step if the pods are healthy. Defaults to the
	// administrator's setting, or to Continue. A query that cannot run always pauses the rollout.
	//
	// +optional
	OnMissingData MissingDataAction `json:"onMissingData,omitempty"`
}

// MissingDataAction is the action that a canary rollout takes if its check has no data.
//
// +kubebuilder:validation:Enum=Pause;Continue
type MissingDataAction string

// The actions for a check without data.
const (
	MissingDataPause    MissingDataAction = "Pause"
	MissingDataContinue MissingDataAction = "Continue"
)

// MicroserviceVersion contains the fields that define a Microservice's pods. Changing any of them creates a new
// version.
type MicroserviceVersion struct {
	// Image is the container image of the application.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Image string `json:"image"`
	// Command overrides the image's entrypoint.
	//
	// +optional
	Command []string `json:"command,omitempty"`
	// Args lists the arguments for the command.
	//
	// +optional
	Args []string `json:"args,omitempty"`
	// Ports lists the ports that the application listens on.
	//
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(p, self.exists_one(q, q.port == p.port && (has(q.protocol) && q.protocol == 'UDP') == (has(p.protocol) && p.protocol == 'UDP')))",message="a port is there twice; remove one"
	// +kubebuilder:validation:XValidation:rule="self.all(p, !has(p.name) || self.exists_one(q, has(q.name) && q.name == p.name))",message="two ports have the same name; rename one"
	// +listType=atomic
	// +optional
	Ports []MicroservicePort `json:"ports,omitempty"`
	// Env lists the container's environment variables. Values can come from Secrets and ConfigMaps.
	//
	// +optional
	Env []corev1.EnvVar `json:"env,omitempty"`
	// EnvFrom lists Secrets and ConfigMaps whose keys all become environment variables.
	//
	// +optional
	EnvFrom []corev1.EnvFromSource `json:"envFrom,omitempty"`
	// Files lists files to mount into the container.
	//
	// +kubebuilder:validation:MaxItems=64
	// +listType=map
	// +listMapKey=path
	// +optional
	Files []MicroserviceFile `json:"files,omitempty"`
	// LogFiles lists files that the application writes, whose lines are available as log sources. The directory of
	// each file becomes an emptyDir volume that starts as a copy of the image's directory.
	//
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=name
	// +optional
	LogFiles []LogFile `json:"logFiles,omitempty"`
	// Resources sets the container's resource requests and limits, such as {requests: {cpu: 500m, memory: 512Mi}}.
	//
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// ReadinessProbe checks whether a pod can receive requests. Defaults to a TCP check of the first port that is not
	// UDP.
	//
	// +optional
	ReadinessProbe *corev1.Probe `json:"readinessProbe,omitempty"`
	// LivenessProbe checks whether the container must be restarted. There is no default probe.
	//
	// +optional
	LivenessProbe *corev1.Probe `json:"livenessProbe,omitempty"`
	// StartupProbe checks whether the container has started. The other probes run only after it succeeds. There is no
	// default probe.
	//
	// +optional
	StartupProbe *corev1.Probe `json:"startupProbe,omitempty"`
	// ServiceAccountName is the name of the pods' service account. If it is empty, the pods get no service account
	// token.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`
	// ImagePullSecrets names Secrets with credentials for private registries.
	//
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
	// NodeSelector restricts the pods to nodes that have these labels.
	//
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations allow the pods to run on nodes with matching taints.
	//
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// SecurityContext is the pod-level security context. Defaults to the RuntimeDefault seccomp profile.
	//
	// +optional
	SecurityContext *corev1.PodSecurityContext `json:"securityContext,omitempty"`
	// Volumes lists volumes to mount into the container and the sidecars.
	//
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=mountPath
	// +optional
	Volumes []MicroserviceVolume `json:"volumes,omitempty"`
	// Sidecars lists additional containers, which start before the application and stop after it.
	//
	// +kubebuilder:validation:MaxItems=8
	// +listType=map
	// +listMapKey=name
	// +optional
	Sidecars []MicroserviceSidecar `json:"sidecars,omitempty"`
	// PodAnnotations are added to the pods. Annotations that control scheduling or security profiles are not allowed.
	//
	// +kubebuilder:validation:MaxProperties=64
	// +optional
	PodAnnotations map[string]string `json:"podAnnotations,omitempty"`
	// TerminationGracePeriodSeconds is how long a terminating pod may run before it is killed. The period includes up to
	// 5 seconds before SIGTERM, in which traffic moves to other pods. Defaults to 30.
	//
	// +kubebuilder:validation:Minimum=0
	// +kubebuilder:validation:Maximum=3600
	// +optional
	TerminationGracePeriodSeconds *int64 `json:"terminationGracePeriodSeconds,omitempty"`
}

// MicroserviceVolume is a volume in the pods of a Microservice. It has exactly one source, which is in the
// Microservice's namespace. Other volume types, such as hostPath, are not supported.
//
// +kubebuilder:validation:XValidation:rule="[has(self.claimName), has(self.configMapName), has(self.secretName), has(self.ephemeral) && self.ephemeral].exists_one(set, set)",message="set exactly one of claimName, configMapName, secretName and ephemeral"
type MicroserviceVolume struct {
	// MountPath is the absolute path of the volume in the containers.
	//
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^/.+`
	MountPath string `json:"mountPath"`
	// ClaimName is the name of an existing PersistentVolumeClaim, which all pods of all versions mount.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	ClaimName string `json:"claimName,omitempty"`
	// ConfigMapName is the name of a ConfigMap to mount. Each key becomes a file.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	ConfigMapName string `json:"configMapName,omitempty"`
	// SecretName is the name of a Secret to mount. Each key becomes a file.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	SecretName string `json:"secretName,omitempty"`
	// Ephemeral mounts an empty directory on the node's disk. Its files are lost when the pod is deleted.
	//
	// +optional
	Ephemeral bool `json:"ephemeral,omitempty"`
	// SubPath is the relative path of a directory in the volume to mount, or a key of the Secret or ConfigMap. Defaults
	// to the whole volume.
	//
	// +kubebuilder:validation:MaxLength=1024
	// +optional
	SubPath string `json:"subPath,omitempty"`
	// ReadOnly mounts the volume read-only. ConfigMaps and Secrets are always read-only.
	//
	// +optional
	ReadOnly bool `json:"readOnly,omitempty"`
}

// MicroserviceSidecar is an additional container in the pods of a Microservice. It has the same files, volumes and
// security settings as the application's container.
type MicroserviceSidecar struct {
	// Name is the name of the container.
	//
	// +kubebuilder:validation:MaxLength=63
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`
	// +kubebuilder:validation:XValidation:rule="self != 'main' && self != 'muster'",message="the names main and muster are reserved; rename the sidecar"
	Name string `json:"name"`
	// Image is the container image of the sidecar.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=1024
	Image string `json:"image"`
	// Command overrides the image's entrypoint.
	//
	// +optional
	Command []string `json:"command,omitempty"`
	// Args lists the arguments for the command.
	//
	// +optional
	Args []string `json:"args,omitempty"`
	// Env lists the sidecar's environment variables.
	//
	// +optional
	Env []corev1.EnvVar `json:"env,omitempty"`
	// EnvFrom lists Secrets and ConfigMaps whose keys all become environment variables.
	//
	// +optional
	EnvFrom []corev1.EnvFromSource `json:"envFrom,omitempty"`
	// Resources sets the sidecar's resource requests and limits, which count toward the queue's quota.
	//
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// ReadinessProbe checks whether the sidecar is ready. A pod receives requests only if all its containers are ready.
	//
	// +optional
	ReadinessProbe *corev1.Probe `json:"readinessProbe,omitempty"`
	// StartupProbe checks whether the sidecar has started. The application starts only after the probe succeeds.
	//
	// +optional
	StartupProbe *corev1.Probe `json:"startupProbe,omitempty"`
}

// MicroserviceProtocol is the protocol of a port.
//
// +kubebuilder:validation:Enum=HTTP;GRPC;TCP;UDP
type MicroserviceProtocol string

// The protocols of ports.
const (
	MicroserviceHTTP MicroserviceProtocol = "HTTP"
	MicroserviceGRPC MicroserviceProtocol = "GRPC"
	MicroserviceTCP  MicroserviceProtocol = "TCP"
	MicroserviceUDP  MicroserviceProtocol = "UDP"
)

// MicroservicePort is a port that the application listens on. Clients connect to the same port number.
type MicroservicePort struct {
	// Name is the name of the port. Defaults to the protocol and the number, such as http-8080.
	//
	// +kubebuilder:validation:MaxLength=15
	// +kubebuilder:validation:Pattern=`^[a-z0-9]([a-z0-9-]*[a-z0-9])?$`
	// +optional
	Name string `json:"name,omitempty"`
	// Port is the port number.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=65535
	Port int32 `json:"port"`
	// Protocol is HTTP, GRPC, TCP or UDP. GRPC is an HTTP port that the Gateway reaches with HTTP/2 without TLS. Defaults
	// to HTTP.
	//
	// +optional
	Protocol MicroserviceProtocol `json:"protocol,omitempty"`
}

// MicroserviceFile is a file that is mounted into the container. Its content is inline, or comes from a Secret or a
// ConfigMap.
//
// +kubebuilder:validation:XValidation:rule="(has(self.content) ? 1 : 0) + (has(self.secret) ? 1 : 0) + (has(self.configMap) ? 1 : 0) == 1",message="a file must set exactly one of content, secret and configMap"
type MicroserviceFile struct {
	// Path is the absolute path of the file in the container, such as /etc/shop/settings.yaml.
	//
	// +kubebuilder:validation:MaxLength=512
	// +kubebuilder:validation:Pattern=`^/[^:]*[^/:]$`
	Path string `json:"path"`
	// Content is the text of the file. Muster stores it in a ConfigMap.
	//
	// +kubebuilder:validation:MaxLength=524288
	// +optional
	Content *string `json:"content,omitempty"`
	// Secret selects the Secret key that provides the file's content.
	//
	// +optional
	Secret *MicroserviceKey `json:"secret,omitempty"`
	// ConfigMap selects the ConfigMap key that provides the file's content.
	//
	// +optional
	ConfigMap *MicroserviceKey `json:"configMap,omitempty"`
}

// MicroserviceKey selects a key of a Secret or ConfigMap in the Microservice's namespace.
type MicroserviceKey struct {
	// Name is the name of the Secret or ConfigMap.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Key is the key in the Secret or ConfigMap.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Key string `json:"key"`
}

// MicroserviceAutoscaling scales the number of pods with their load.
//
// +kubebuilder:validation:XValidation:rule="!has(self.min) || self.min <= self.max",message="min must not be greater than max"
type MicroserviceAutoscaling struct {
	// Min is the minimum number of pods. Defaults to 1.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	// +optional
	Min int32 `json:"min,omitempty"`
	// Max is the maximum number of pods.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=10000
	Max int32 `json:"max"`
	// CPU is the target CPU utilization, as a percentage of the pods' CPU requests. Pods are added when utilization is
	// higher. Defaults to 80.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=1000
	// +optional
	CPU int32 `json:"cpu,omitempty"`
}

// MicroserviceHost is a DNS host name.
//
// +kubebuilder:validation:MaxLength=253
// +kubebuilder:validation:XValidation:rule="self.matches('^([*][.])?([a-z0-9]([-a-z0-9]*[a-z0-9])?[.])*[a-z0-9]([-a-z0-9]*[a-z0-9])?$')",message="a host is a name such as shop.example.com or *.shop.example.com: lowercase letters, digits, dashes and dots, without a port or https://"
type MicroserviceHost string

// MicroservicePath is a prefix of URL paths. It matches whole segments: /api matches /api/orders, but not /apis.
//
// +kubebuilder:validation:MaxLength=256
// +kubebuilder:validation:XValidation:rule="self.matches('^(/|(/[.]?[-A-Za-z0-9_~][-A-Za-z0-9._~]*)+)$')",message="a path is a prefix such as /api or /shop/v2: letters, digits and -._~, without wildcards or a slash at the end"
type MicroservicePath string

// MicroserviceGateway refers to a Gateway of the Gateway API.
type MicroserviceGateway struct {
	// Name is the name of the Gateway.
	//
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=253
	Name string `json:"name"`
	// Namespace is the namespace of the Gateway. Defaults to the Microservice's namespace.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Namespace string `json:"namespace,omitempty"`
	// Listener is the name of the Gateway listener to attach to. Defaults to all listeners that accept the host.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Listener string `json:"listener,omitempty"`
	// TLS indicates that clients connect to the Gateway over HTTPS.
	//
	// +optional
	TLS bool `json:"tls,omitempty"`
}

// MicroserviceLoadBalancer configures a dedicated external address for a Microservice.
type MicroserviceLoadBalancer struct {
	// Ports lists the names or numbers of the ports to expose on the load balancer. Defaults to the ports whose
	// protocol is TCP or UDP.
	//
	// +kubebuilder:validation:MaxItems=16
	// +listType=set
	// +optional
	Ports []string `json:"ports,omitempty"`
	// Class is the load balancer class. It cannot be changed. Defaults to the cluster's default load balancer.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	Class string `json:"class,omitempty"`
	// Annotations are passed to the load balancer implementation, such as metallb.io/loadBalancerIPs.
	//
	// +optional
	Annotations map[string]string `json:"annotations,omitempty"`
	// KeepClientAddress preserves the client's source IP address. Only nodes that run one of the pods then accept
	// requests.
	//
	// +optional
	KeepClientAddress bool `json:"keepClientAddress,omitempty"`
}

// Conditions of a Microservice.
const (
	// MicroserviceAccepted indicates whether the spec can be applied. If it is false, no part of the spec is applied,
	// and the previous version keeps running.
	MicroserviceAccepted = "Accepted"
	// MicroserviceAvailable indicates whether the desired number of pods is ready.
	MicroserviceAvailable = "Available"
	// MicroserviceUpToDate indicates whether all pods run the latest version.
	MicroserviceUpToDate = "UpToDate"
	// MicroserviceReachable indicates whether an exposed Microservice is reachable from outside the cluster.
	MicroserviceReachable = "Reachable"
	// MicroserviceScaling indicates whether the autoscaler can compute the desired number of pods.
	MicroserviceScaling = "Scaling"
)

// MicroserviceList is a list of Microservices.
//
// +kubebuilder:object:root=true
type MicroserviceList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	// Items is the list of Microservices.
	Items []Microservice `json:"items"`
}
