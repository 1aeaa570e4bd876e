package v1alpha1

import (
	"slices"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// APIVersion is the API version of every type in this package.
const APIVersion = "config.muster.sh/v1alpha1"

// SchedulerKind is the kind of SchedulerConfiguration.
const SchedulerKind = "SchedulerConfiguration"

// SchedulerConfiguration configures muster-scheduler. Durations are written
// as "30s" or "5m".
type SchedulerConfiguration struct {
	metav1.TypeMeta `json:",inline"`

	// SchedulerName is the name that pods set in spec.schedulerName to use this scheduler. Defaults to muster.
	SchedulerName string `json:"schedulerName,omitempty"`
	// AdditionalSchedulerNames lists more scheduler names that this scheduler handles. Pods with any of the names form
	// gangs and share the same queues. No other scheduler may use these names. Operators that were written for Volcano
	// always set the name volcano, regardless of the pod template.
	AdditionalSchedulerNames []string `json:"additionalSchedulerNames,omitempty"`
	// ServeDefaultScheduler makes this scheduler also schedule the pods of default-scheduler, so that one scheduler
	// accounts for all capacity in use. No other scheduler may then use that name. Defaults to false.
	ServeDefaultScheduler bool `json:"serveDefaultScheduler,omitempty"`

	// ClientConnection configures the connection to the API server.
	ClientConnection ClientConnection `json:"clientConnection,omitzero"`
	// LeaderElection configures leader election among the replicas.
	LeaderElection LeaderElection `json:"leaderElection,omitzero"`
	// Serving configures the health and metrics endpoints.
	Serving Serving `json:"serving,omitzero"`

	// Gangs limits how long gangs wait and reserve capacity.
	Gangs Gangs `json:"gangs,omitzero"`
	// Placement configures how the scheduler chooses among nodes with enough capacity.
	Placement Placement `json:"placement,omitzero"`
	// Consolidation configures moving pods to defragment free capacity for waiting gangs.
	Consolidation Consolidation `json:"consolidation,omitzero"`
	// Reclaim configures preemption.
	Reclaim Reclaim `json:"reclaim,omitzero"`
	// Backfill lets gangs start ahead of a waiting gang if they do not delay it.
	Backfill Backfill `json:"backfill,omitzero"`
	// Queues configures how namespaces and users relate to queues.
	Queues Queues `json:"queues,omitzero"`
	// Spark configures how the scheduler forms gangs from Spark applications.
	Spark Spark `json:"spark,omitzero"`
	// PodGroups configures which PodGroups this scheduler handles.
	PodGroups PodGroups `json:"podGroups,omitzero"`
	// Autoscaling configures how the scheduler reports missing capacity to cluster autoscalers.
	Autoscaling Autoscaling `json:"autoscaling,omitzero"`
	// PrePull configures whether nodes pull the images of a gang before the gang starts.
	PrePull PrePull `json:"prePull,omitzero"`
	// Colocation configures workload classes and lent capacity.
	Colocation Colocation `json:"colocation,omitzero"`
	// Record configures recording of the scheduler's inputs and decisions for later replay.
	Record Record `json:"record,omitzero"`
}

// GangSchedulerNames returns the scheduler names whose pods form gangs.
func (c *SchedulerConfiguration) GangSchedulerNames() []string {
	return append([]string{c.SchedulerName}, c.AdditionalSchedulerNames...)
}

// VolcanoSchedulerName is the name of Volcano's scheduler in spec.schedulerName.
const VolcanoSchedulerName = "volcano"

// ReplacesVolcano reports whether this scheduler handles pods that request Volcano's scheduler.
func (c *SchedulerConfiguration) ReplacesVolcano() bool {
	return slices.Contains(c.GangSchedulerNames(), VolcanoSchedulerName)
}

// ClientConnection configures the connection to the API server.
type ClientConnection struct {
	// Kubeconfig is the path of a kubeconfig file. If it is empty, the pod's service account is used.
	Kubeconfig string `json:"kubeconfig,omitempty"`
	// QPS is the maximum number of requests per second to the API server. A negative value disables the limit. Binding
	// or creating a pod takes one request, so this value limits how fast pods start. Defaults to 5000.
	QPS float32 `json:"qps,omitempty"`
	// Burst is the number of requests that can be sent at once before the qps limit applies. Defaults to 10000.
	Burst int32 `json:"burst,omitempty"`
}

// LeaderElection configures leader election among the replicas. Only the leader writes to the cluster.
type LeaderElection struct {
	// LeaderElect enables leader election, so that one replica is active and the others are on standby. Defaults to
	// true.
	LeaderElect *bool `json:"leaderElect,omitempty"`
	// LeaseDuration is the time that standby replicas wait before they replace a leader that has stopped renewing its
	// Lease. Defaults to 15s.
	LeaseDuration metav1.Duration `json:"leaseDuration,omitzero"`
	// RenewDeadline is the time for which the leader tries to renew its Lease before it stops. Defaults to 10s.
	RenewDeadline metav1.Duration `json:"renewDeadline,omitzero"`
	// RetryPeriod is the interval between attempts to acquire or renew the Lease. Defaults to 2s.
	RetryPeriod metav1.Duration `json:"retryPeriod,omitzero"`
	// ResourceName is the name of the Lease. Defaults to the name of the binary.
	ResourceName string `json:"resourceName,omitempty"`
	// ResourceNamespace is the namespace of the Lease. Defaults to kube-system.
	ResourceNamespace string `json:"resourceNamespace,omitempty"`
}

// Serving configures the HTTPS server for health checks and metrics. All endpoints except health checks delegate
// authentication and authorization to the API server.
type Serving struct {
	// BindAddress is the IP address to listen on. Use 0.0.0.0 in a pod, because probes cannot reach the loopback
	// address. Defaults to 127.0.0.1.
	BindAddress string `json:"bindAddress,omitempty"`
	// Port is the HTTPS port to listen on. 0 disables the server. Defaults to 10263 for the scheduler and 10264 for the
	// operators.
	Port *int32 `json:"port,omitempty"`
	// CertFile is the path of the server's TLS certificate. If it is empty, a certificate is generated at every start.
	CertFile string `json:"certFile,omitempty"`
	// KeyFile is the path of the private key for certFile.
	KeyFile string `json:"keyFile,omitempty"`
}

// Gangs limits how long gangs wait and reserve capacity.
type Gangs struct {
	// ExpectedMemberTimeout is the time for which capacity stays reserved for pods that are not created yet, such as
	// the executors of a Spark driver. The timeout starts when the driver is ready. The driver has six times this
	// duration to become ready. Defaults to 5m.
	ExpectedMemberTimeout metav1.Duration `json:"expectedMemberTimeout,omitzero"`
	// ExpectedMemberBackOff is the back-off for a namespace after the expected pods of one of its gangs were never
	// created. It delays the namespace's next gangs that expect pods. The back-off doubles each time, up to 30 minutes,
	// and is reset when one of these gangs gets all its expected pods. 0s disables the back-off. Defaults to 1m.
	ExpectedMemberBackOff *metav1.Duration `json:"expectedMemberBackOff,omitempty"`
	// BelowMinimum configures how the scheduler handles running gangs that lose members.
	BelowMinimum BelowMinimum `json:"belowMinimum,omitzero"`
	// MaxAttempts is the number of times that a gang's placement is retried after kube-scheduler's checks reject a
	// node. After that, the gang waits for a change in the cluster, and other gangs are scheduled. Defaults to 10.
	MaxAttempts int32 `json:"maxAttempts,omitempty"`
	// RetryAfter is the time that a gang waits after its Reservation could not be stored. Defaults to 1s.
	RetryAfter metav1.Duration `json:"retryAfter,omitzero"`
	// PodEvents records kube-scheduler's events, such as Scheduled, for each pod of a gang. These events are the
	// scheduler's most expensive writes. Defaults to false.
	PodEvents bool `json:"podEvents,omitempty"`
	// KueuePodGroups makes the pods with the same label kueue.x-k8s.io/pod-group-name a gang, in the queue that their
	// label kueue.x-k8s.io/queue-name names. SkyPilot sets these labels. Defaults to false.
	KueuePodGroups bool `json:"kueuePodGroups,omitempty"`
}

// BelowMinimumPolicy determines how the scheduler handles a running gang that falls below its minimum size.
type BelowMinimumPolicy string

const (
	// ContinueBelowMinimum evicts no pods. Capacity is reserved for replacements until the timeout, and then the gang
	// continues with fewer members.
	ContinueBelowMinimum BelowMinimumPolicy = "Continue"
	// WaitBelowMinimum reserves capacity for replacements. If the gang is still below its minimum after the timeout,
	// its members are evicted.
	WaitBelowMinimum BelowMinimumPolicy = "Wait"
	// GoBelowMinimum evicts the gang immediately.
	GoBelowMinimum BelowMinimumPolicy = "Go"
)

// BelowMinimum configures how the scheduler handles running gangs that fall below their minimum size. A gang can
// override it with the muster.sh/below-minimum and muster.sh/below-minimum-timeout annotations. Evictions respect
// PodDisruptionBudgets.
type BelowMinimum struct {
	// Policy is the action for a running gang that falls below its minimum size: Continue keeps the gang running, Wait
	// evicts it after the timeout, and Go evicts it immediately. The muster.sh/below-minimum annotation overrides this
	// setting. Defaults to Continue.
	Policy BelowMinimumPolicy `json:"policy,omitempty"`
	// Timeout is the time for which capacity stays reserved for the replacement of a lost pod. Defaults to 5m.
	Timeout metav1.Duration `json:"timeout,omitzero"`
}

// Strategy is a method of choosing among nodes with enough capacity.
type Strategy string

const (
	// Pack fills nodes, so that free capacity stays in large blocks. Pods that need no devices avoid nodes with free
	// devices.
	Pack Strategy = "Pack"
	// Spread places the members of a gang on different nodes where possible.
	Spread Strategy = "Spread"
	// Fragmentation keeps free GPUs and other devices usable for typical workloads. It considers the CPU and memory
	// that these workloads need, the number of devices that they request, and the models that they require. It breaks
	// ties like Pack.
	Fragmentation Strategy = "Fragmentation"
)

// Placement configures how the scheduler chooses among nodes with enough capacity. It does not affect whether a gang
// can start.
type Placement struct {
	// Strategy selects how the scheduler chooses among nodes with enough capacity. Pack fills nodes, Spread distributes
	// the members of a gang across nodes, and Fragmentation keeps free GPUs usable for typical workloads. Defaults to
	// Pack.
	Strategy Strategy `json:"strategy,omitempty"`
}

// Consolidation configures the eviction of pods that fit on other nodes, so that a waiting gang can start. It moves
// only members above their gang's minimum, and gangs that opt in with the muster.sh/movable annotation.
type Consolidation struct {
	// Enabled allows the scheduler to evict pods that fit on other nodes if that lets a waiting gang start. Defaults to
	// false.
	Enabled bool `json:"enabled,omitempty"`
	// MaxMoves is the maximum number of pods that are moved for one gang, from 1 to 100. Defaults to 8.
	MaxMoves int32 `json:"maxMoves,omitempty"`
	// MaxTries is the maximum number of pod sets that the scheduler compares to find a cheaper move than its first
	// solution. Defaults to 2000.
	MaxTries *int32 `json:"maxTries,omitempty"`
	// After is the time that a gang waits at the head of its queue before pods are moved for it. Defaults to 1m.
	After metav1.Duration `json:"after,omitzero"`
	// Cooldown is the minimum time that a pod runs before it can be moved. It is also the delay before the next move
	// for a gang that could not start after a move. Defaults to 10m.
	Cooldown metav1.Duration `json:"cooldown,omitzero"`
	// Timeout is the time that moved pods have to terminate before the scheduler abandons the move. Defaults to 5m.
	Timeout metav1.Duration `json:"timeout,omitzero"`
}

// Reclaim configures preemption. A waiting gang can preempt pods that use capacity borrowed by another queue. In its
// own queue, it can preempt lower-priority gangs and members above their gang's minimum.
type Reclaim struct {
	// Enabled allows waiting gangs to preempt pods that use capacity borrowed by other queues, and lower-priority gangs
	// in the same queue. Defaults to true.
	Enabled *bool `json:"enabled,omitempty"`
	// ForRunningGangs allows running gangs to preempt pods too, either to replace lost members of their minimum or to
	// grow to their queue's fair share. If false, running gangs use only free capacity. Defaults to true.
	ForRunningGangs *bool `json:"forRunningGangs,omitempty"`
	// MaxEvictions is the maximum number of pods that are evicted for one gang. Defaults to 5000.
	MaxEvictions int32 `json:"maxEvictions,omitempty"`
	// AtOnce is the maximum number of gangs that can preempt pods concurrently. A gang whose victims have a notice counts only
	// for the gangs of its queue that have no higher priority and can use the same nodes. Defaults to 16.
	AtOnce int32 `json:"atOnce,omitempty"`
	// MaxTries is the maximum number of victim sets that the scheduler compares to find a cheaper set than its first
	// solution. Defaults to 2000.
	MaxTries *int32 `json:"maxTries,omitempty"`
	// After is the time that a gang waits at the head of its queue before pods are evicted for it. Defaults to 1s.
	After metav1.Duration `json:"after,omitzero"`
	// MaxDelay is the maximum time for which a gang waits for other jobs to end, if reclaiming its share would waste more work
	// than the wait. It does not apply to deserved or guaranteed amounts. 0s disables the delay. Defaults to 30m.
	MaxDelay *metav1.Duration `json:"maxDelay,omitempty"`
	// MinRuntime is the minimum time that a pod runs before it can be preempted. Defaults to 0s.
	MinRuntime metav1.Duration `json:"minRuntime,omitzero"`
	// Cooldown is the delay before the next preemption for a gang that could not start after a preemption. It doubles
	// with each failure, up to 30 minutes. Defaults to 1m.
	Cooldown metav1.Duration `json:"cooldown,omitzero"`
	// Timeout is the time that victims have to terminate. After the timeout, the remaining victims are not evicted.
	// Defaults to 5m.
	Timeout metav1.Duration `json:"timeout,omitzero"`
	// BudgetsFor is the maximum time for which PodDisruptionBudgets can block the eviction of pods that are preempted
	// or whose gang is evicted. After this time, the pods are deleted anyway. 0s means no limit. Defaults to 0s.
	BudgetsFor metav1.Duration `json:"budgetsFor,omitzero"`
}

// Backfill lets gangs start ahead of the first waiting gang if they will finish before its expected start, or if they
// do not use the capacity that it needs.
type Backfill struct {
	// Depth is the number of distinct requests for the same nodes that are considered for backfill. They are considered
	// whenever capacity is freed, or once per second if thousands of gangs are waiting. 0 disables backfill. Defaults
	// to 100.
	Depth *int32 `json:"depth,omitempty"`
	// ForecastGrace is the grace period for a gang that was backfilled based on the runtime of similar gangs and now
	// delays the head of the queue. After this period the gang is evicted, if reclaim is enabled. 0s disables these
	// evictions. Defaults to 5m.
	ForecastGrace *metav1.Duration `json:"forecastGrace,omitempty"`
}

// Queues configures how namespaces are bound to queues.
type Queues struct {
	// BindNamespaces restricts each namespace that has its own queue to that queue, and to other queues that list the
	// namespace. Pods that belong to no gang are also charged to the namespace's queue, except DaemonSet pods and pods
	// whose PriorityClass name starts with "system-". A Queue with an empty namespace list admits no gangs. If false,
	// events on Queues report the effect that enabling this setting would have. Defaults to false.
	BindNamespaces bool `json:"bindNamespaces,omitempty"`
	// IdentifyUsers makes limits per user and turns rely on the annotation muster.sh/submitted-by, which an admission policy must
	// check. The chart installs that policy, and sets the field with api.enabled. If false, each namespace counts as one user.
	IdentifyUsers bool `json:"identifyUsers,omitempty"`
}

// EmptyPolicy determines how the scheduler handles a Volcano PodGroup that no pod refers to yet.
type EmptyPolicy string

const (
	// IgnoreEmpty ignores the PodGroup unless its owner specifies this scheduler, because its future pods might use
	// another scheduler.
	IgnoreEmpty EmptyPolicy = "Ignore"
	// EnqueueEmpty sets the PodGroup's phase to Inqueue. Volcano's job controller, and operators that were written for
	// Volcano, wait for that phase before they create pods.
	EnqueueEmpty EmptyPolicy = "Enqueue"
)

// PodGroups configures which PodGroups this scheduler handles. It always handles the PodGroups that its own pods refer
// to.
type PodGroups struct {
	// Empty is the policy for a Volcano PodGroup that no pod refers to yet. Ignore leaves the PodGroup to the scheduler
	// of its future pods. Enqueue sets its phase to Inqueue; use this value if no other scheduler handles PodGroups.
	// Defaults to Ignore.
	Empty EmptyPolicy `json:"empty,omitempty"`
}

// Spark configures how the scheduler forms gangs from Spark applications.
type Spark struct {
	// MinExecutorsFloor is the minimum number of executors that start together with their driver, regardless of the
	// dynamic allocation settings. Defaults to 1.
	MinExecutorsFloor *int32 `json:"minExecutorsFloor,omitempty"`
	// ExtendedResourceToleration states whether the API server has the admission plugin of that name, which lets GPU
	// executors run on tainted GPU nodes. By default, the scheduler assumes the plugin until it sees a pod that requests an
	// extended resource and lacks the toleration.
	ExtendedResourceToleration *bool `json:"extendedResourceToleration,omitempty"`
	// ConfigMapTimeout is the time that a driver waits for the ConfigMap with its Spark properties before an event
	// reports that the driver cannot start. Defaults to 30s.
	ConfigMapTimeout metav1.Duration `json:"configMapTimeout,omitzero"`
	// SettleTime is the time without a new executor after which the gang of a client-mode application is considered
	// complete. Such an application does not declare its size. Defaults to 2s.
	SettleTime metav1.Duration `json:"settleTime,omitzero"`
}

// Record configures recording of the scheduler's inputs and decisions to a file for later replay. The file contains the
// names of all workloads in the cluster.
type Record struct {
	// File is the path of the file that records events and decisions for replay. A replica starts a new file each time
	// that it becomes the leader, and keeps the previous four files with the suffixes .1 to .4. If the path is empty,
	// recording is disabled.
	File string `json:"file,omitempty"`
	// MaxSize is the file size at which recording stops. The file is not rotated, because a replay needs its beginning.
	// Defaults to 256Mi.
	MaxSize resource.Quantity `json:"maxSize,omitzero"`
}
