package v1alpha1

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Notebook is a single-user server for working in a browser: JupyterLab, VS Code or RStudio. A running Notebook has one
// pod, which is queued and charged like any other workload. Its home volume is kept when the pod or the Notebook is
// deleted.
//
// +kubebuilder:object:root=true
// +kubebuilder:subresource:status
// +kubebuilder:resource:path=notebooks,scope=Namespaced,categories=muster
// +kubebuilder:printcolumn:name="Phase",type=string,JSONPath=`.status.phase`
// +kubebuilder:printcolumn:name="Profile",type=string,JSONPath=`.spec.profile`
// +kubebuilder:printcolumn:name="Stops",type=string,JSONPath=`.status.stopsAt`
// +kubebuilder:printcolumn:name="Message",type=string,JSONPath=`.status.message`
// +kubebuilder:printcolumn:name="Age",type=date,JSONPath=`.metadata.creationTimestamp`
// +kubebuilder:validation:XValidation:rule="self.metadata.name.matches('^[a-z0-9]([-a-z0-9]{0,50}[a-z0-9])?$')",message="the name of a Notebook must have at most 52 lowercase letters, digits and dashes, and must not start or end with a dash"
type Notebook struct {
	metav1.TypeMeta   `json:",inline"`
	metav1.ObjectMeta `json:"metadata,omitempty"`

	// Spec is the desired state of the Notebook. Changes to the settings of a running Notebook take effect at its next
	// start.
	//
	// +optional
	Spec NotebookSpec `json:"spec,omitzero"`
	// Status is the observed state of the Notebook.
	//
	// +optional
	Status NotebookStatus `json:"status,omitzero"`
}

// NotebookSpec is the desired state of a Notebook.
type NotebookSpec struct {
	// Profile is the name of a preset that the administrator defined. The profile provides defaults for the fields that
	// are not set in this spec.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Profile string `json:"profile,omitempty"`

	NotebookSettings `json:",inline"`

	// Stopped stops the Notebook and releases its capacity. The home volume is kept. Muster also sets this field when
	// the Notebook has been idle for its idleTimeout or its server cannot start. Set it to false to start the Notebook
	// again.
	//
	// +optional
	Stopped bool `json:"stopped,omitempty"`
}

// NotebookSettings contains the Notebook fields that a profile can also set. Changes to a running Notebook take effect
// at its next start.
type NotebookSettings struct {
	// Server is the kind of server to run. Defaults to jupyterlab.
	//
	// +optional
	Server NotebookServer `json:"server,omitempty"`
	// Image is the container image of the server. Its PATH must contain jupyter (with JupyterLab), code-server or
	// rserver.
	//
	// +optional
	Image string `json:"image,omitempty"`
	// ImagePullSecrets names Secrets in the Notebook's namespace with credentials for private registries.
	// They apply to the server's image, Muster's image and Spark executors, and are added to the profile's Secrets.
	// Defaults to the image pull secrets of the pod's service account.
	//
	// +optional
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty" patchMergeKey:"name" patchStrategy:"merge"`
	// Resources sets the resource requests and limits of the server's container, such as {requests: {cpu: 2, memory:
	// 8Gi}}.
	//
	// +optional
	Resources corev1.ResourceRequirements `json:"resources,omitzero"`
	// GPUMemory is the memory that the Notebook may use on each of its GPUs, such as 10Gi. Other pods can share these
	// GPUs. The number of GPUs is nvidia.com/gpu in resources, or 1. By default, a Notebook gets whole GPUs.
	//
	// +kubebuilder:validation:MaxLength=64
	// +optional
	GPUMemory string `json:"gpuMemory,omitempty"`
	// Queue is the name of the queue that this Notebook is charged to. Defaults to the namespace's queue.
	//
	// +kubebuilder:validation:MaxLength=63
	// +optional
	Queue string `json:"queue,omitempty"`
	// PriorityClassName is the name of the PriorityClass of the Notebook's pod.
	//
	// +optional
	PriorityClassName string `json:"priorityClassName,omitempty"`
	// IdleTimeout is the idle time after which the Notebook is stopped, such as 2h. "0s" disables the timeout. Busy
	// kernels, terminal commands and processes that use CPU count as activity, but an open browser tab does not.
	// Defaults to notebooks.idleTimeout in the configuration of muster-operators.
	//
	// +kubebuilder:validation:MaxLength=64
	// +kubebuilder:validation:Type=string
	// +kubebuilder:validation:XValidation:rule="self.matches('^[+]?(0|(([0-9]{1,6}[.]?|[0-9]{0,6}[.][0-9]+)(ns|us|µs|ms|s|m|h)|[0-9]{7,9}(ns|us|µs|ms|s))+)$') && duration(self) >= duration('0s')",message="invalid duration: use a value such as 90s, 5m or 24h, with at most 6 digits; the largest unit is h"
	// +optional
	IdleTimeout *metav1.Duration `json:"idleTimeout,omitempty"`
	// Home configures the volume for the user's home directory.
	//
	// +optional
	Home NotebookHome `json:"home,omitzero"`
	// Volumes lists additional volumes to mount, such as a team's data. They are added to the profile's volumes, and
	// replace a volume of the profile that has the same mountPath.
	//
	// +kubebuilder:validation:MaxItems=32
	// +listType=map
	// +listMapKey=mountPath
	// +optional
	Volumes []NotebookVolume `json:"volumes,omitempty"`
	// SharedMemorySize is the size of /dev/shm, such as 2Gi. Files in /dev/shm count against the memory limit. Defaults
	// to the container runtime's size, which is usually 64Mi.
	//
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]+([.][0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$')",message="invalid size: use a value such as 512Mi or 2Gi"
	// +optional
	SharedMemorySize string `json:"sharedMemorySize,omitempty"`
	// Spark configures Spark client mode, so that SparkSession.builder.getOrCreate() starts executors in the cluster.
	// The image must contain pyspark and Java.
	//
	// +optional
	Spark *NotebookSpark `json:"spark,omitempty"`
	// Env lists the server's environment variables.
	//
	// +optional
	Env []corev1.EnvVar `json:"env,omitempty" patchMergeKey:"name" patchStrategy:"merge"`
	// EnvFrom lists Secrets and ConfigMaps whose keys all become environment variables. They are added after the
	// profile's sources. A later source overrides an earlier source, and env overrides all sources.
	//
	// +optional
	EnvFrom []corev1.EnvFromSource `json:"envFrom,omitempty"`
	// ServiceAccountName is the name of the pod's service account. If it is empty, the pod gets no service account
	// token unless Spark is enabled.
	//
	// +optional
	ServiceAccountName string `json:"serviceAccountName,omitempty"`
	// NodeSelector restricts the Notebook to nodes that have these labels.
	//
	// +optional
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations allow the Notebook to run on nodes with matching taints.
	//
	// +optional
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// SecurityContext is the pod-level security context. Defaults to fsGroup 100 and the RuntimeDefault seccomp
	// profile.
	//
	// +optional
	SecurityContext *corev1.PodSecurityContext `json:"securityContext,omitempty"`
}

// NotebookServer is a kind of server.
//
// +kubebuilder:validation:Enum=jupyterlab;code-server;rstudio
type NotebookServer string

// The kinds of servers.
const (
	JupyterLab NotebookServer = "jupyterlab"
	CodeServer NotebookServer = "code-server"
	RStudio    NotebookServer = "rstudio"
)

// NotebookHome configures the volume for the user's home directory.
type NotebookHome struct {
	// Size is the size of the volume at creation, such as 10Gi. Defaults to 10Gi.
	//
	// +kubebuilder:validation:MaxLength=32
	// +kubebuilder:validation:XValidation:rule="self.matches('^[0-9]+([.][0-9]+)?(Ki|Mi|Gi|Ti|Pi|k|M|G|T|P)?$')",message="invalid size: use a value such as 500Mi or 10Gi"
	// +optional
	Size string `json:"size,omitempty"`
	// StorageClassName is the StorageClass of the volume. Defaults to the cluster's default class.
	//
	// +optional
	StorageClassName *string `json:"storageClassName,omitempty"`
	// ClaimName is the name of the PersistentVolumeClaim to use. Defaults to "<Notebook name>-home", which is created
	// if it does not exist.
	//
	// +kubebuilder:validation:MaxLength=253
	// +optional
	ClaimName string `json:"claimName,omitempty"`
	// Ephemeral runs the Notebook without a persistent volume. The home directory is lost when the Notebook stops.
	//
	// +optional
	Ephemeral bool `json:"ephemeral,omitempty"`
	// Path is the path of the home directory in the image. Defaults to /home/notebook, which is then set as $HOME.
	//
	// +kubebuilder:validation:Pattern=`^/.+`
	// +optional
	Path string `json:"path,omitempty"`
}

// NotebookVolume is a volume in a Notebook. It has exactly one source, which is in the Notebook's namespace. Other
// volume types, such as hostPath, are not supported.
//
// +kubebuilder:validation:XValidation:rule="[has(self.claimName), has(self.configMapName), has(self.secretName), has(self.ephemeral) && self.ephemeral].exists_one(set, set)",message="set exactly one of claimName, configMapName, secretName and ephemeral"
type NotebookVolume struct {
	// MountPath is the absolute path of the volume in the Notebook. JupyterLab's file browser shows only paths below
	// the home directory, such as /home/notebook/data.
	//
	// +kubebuilder:validation:MaxLength=1024
	// +kubebuilder:validation:Pattern=`^/.+`
	MountPath string `json:"mountPath"`
	// ClaimName is the name of an existing PersistentVolumeClaim to mount.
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
	// Ephemeral mounts an empty directory on the node's disk. Its files are lost when the Notebook stops.
	//
	// +optional
	Ephemeral bool `json:"ephemeral,omitempty"`
	// SubPath is the relative path of a directory or file in the volume to mount. Defaults to the whole volume.
	//
	// +kubebuilder:validation:MaxLength=1024
	// +optional
	SubPath string `json:"subPath,omitempty"`
	// ReadOnly mounts the volume read-only. ConfigMaps and Secrets are always read-only.
	//
	// +optional
	ReadOnly bool `json:"readOnly,omitempty"`
}

// NotebookSpark contains the defaults for Spark sessions in a Notebook.
type NotebookSpark struct {
	// Image is the executor image. It must have the same Spark and Python versions as the Notebook. Defaults to the
	// Notebook's image, which must then be able to start executors, as the official Spark images do.
	//
	// +optional
	Image string `json:"image,omitempty"`
	// Executors is the number of executors in a session. They start together as a gang. If the field is unset, Spark
	// starts its default of 2 executors individually.
	//
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100000
	// +optional
	Executors int32 `json:"executors,omitempty"`
	// Conf contains additional Spark properties, such as spark.executor.memory.
	//
	// +optional
	Conf map[string]string `json:"conf,omitempty"`
}

// NotebookPhase is the lifecycle phase of a Notebook.
type NotebookPhase string

// The phases of a Notebook.
const (
	// NotebookWaiting means that the Notebook has no node yet. The status reason and message give the cause.
	NotebookWaiting NotebookPhase = "Waiting"
	// NotebookStarting means that the Notebook's node is pulling the image or starting the server.
	NotebookStarting NotebookPhase = "Starting"
	// NotebookRunning means that the server is ready for use.
	NotebookRunning NotebookPhase = "Running"
	// NotebookStopping means that the Notebook's pod is terminating.
	NotebookStopping NotebookPhase = "Stopping"
	// NotebookStopped means that the Notebook has no pod. The reason is Idle, Ended, or empty if a user stopped the
	// Notebook.
	NotebookStopped NotebookPhase = "Stopped"
	// NotebookFailed means that the server could not start and the Notebook has no pod.
	NotebookFailed NotebookPhase = "Failed"
)

// Status reasons of a stopped Notebook.
const (
	// NotebookIdle means that the Notebook was idle for its idleTimeout.
	NotebookIdle = "Idle"
	// NotebookEnded means that the server was shut down from inside, such as with File > Shut Down in JupyterLab.
	NotebookEnded = "Ended"
)

// Status reasons of a running Notebook that has a problem.
const (
	// NotebookHomeFull means that the home volume has almost no free space.
	NotebookHomeFull = "HomeFull"
	// NotebookOutOfMemory means that a process or the whole server was recently killed for lack of memory.
	NotebookOutOfMemory = "OutOfMemory"
)

// NotebookRestart describes an automatic restart of a Notebook.
type NotebookRestart struct {
	// At is the time when Muster detected the failure.
	At metav1.Time `json:"at"`
	// PodUID is the UID of the pod that failed.
	//
	// +optional
	PodUID types.UID `json:"podUID,omitempty"`
	// Reason is a machine-readable code for the failure, such as OutOfMemory.
	//
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message is a human-readable explanation of the failure.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// EarlyFailures is the number of consecutive times that the server failed within 5 minutes of its start.
	//
	// +optional
	EarlyFailures int32 `json:"earlyFailures,omitempty"`
}

// NotebookStatus is the observed state of a Notebook.
type NotebookStatus struct {
	// Phase is Waiting, Starting, Running, Stopping, Stopped or Failed.
	//
	// +optional
	Phase NotebookPhase `json:"phase,omitempty"`
	// Reason is a machine-readable code that explains why the Notebook is waiting or stopped. A running Notebook has
	// the reason HomeFull or OutOfMemory if it has one of these problems.
	//
	// +optional
	Reason string `json:"reason,omitempty"`
	// Message is a human-readable explanation of why the Notebook is waiting or stopped, or of a problem of a running
	// Notebook, with a suggested fix.
	//
	// +optional
	Message string `json:"message,omitempty"`
	// EstimatedStart is the latest time at which the Notebook is expected to start, if the scheduler has an estimate.
	//
	// +optional
	EstimatedStart *metav1.Time `json:"estimatedStart,omitempty"`
	// StartedAt is the time when the Notebook became ready for use.
	//
	// +optional
	StartedAt *metav1.Time `json:"startedAt,omitempty"`
	// IdleSince is the time when the Notebook became idle.
	//
	// +optional
	IdleSince *metav1.Time `json:"idleSince,omitempty"`
	// StopsAt is the time when the Notebook will be stopped if it stays idle.
	//
	// +optional
	StopsAt *metav1.Time `json:"stopsAt,omitempty"`
	// ClaimName is the name of the PersistentVolumeClaim for the home directory.
	//
	// +optional
	ClaimName string `json:"claimName,omitempty"`
	// LastRestart describes the last automatic restart. It is cleared when the Notebook stops.
	//
	// +optional
	LastRestart *NotebookRestart `json:"lastRestart,omitempty"`
}

// NotebookList is a list of Notebooks.
//
// +kubebuilder:object:root=true
type NotebookList struct {
	metav1.TypeMeta `json:",inline"`
	metav1.ListMeta `json:"metadata,omitempty"`
	// Items is the list of Notebooks.
	Items []Notebook `json:"items"`
}
