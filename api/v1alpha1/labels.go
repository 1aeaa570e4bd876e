package v1alpha1

// hack/manual generates the reference of labels and annotations from the comments below. Each comment needs a
// description, and a paragraph that starts with "Set on:" or "Set by Muster on:" and lists the objects.
//
// A gang object is the object that declares a gang: its PodGroup, its Spark driver pod, or otherwise its pods.

const (
	// MinExecutorsAnnotation is the number of executors that start together with a Spark driver, from 1 to the
	// application's maximum. By default the number is derived from the application's Spark settings.
	//
	// Set on: Spark driver pod, or executor pods in client mode.
	MinExecutorsAnnotation = "muster.sh/min-executors"

	// RequiredTopologyAnnotation is the key of a node label. All members of the gang must run on nodes with the same
	// value of that label; otherwise the gang waits.
	//
	// Set on: gang object.
	RequiredTopologyAnnotation = "muster.sh/required-topology"
	// PreferredTopologyAnnotation is the key of a node label. The scheduler prefers to place all members of the gang on
	// nodes with the same value of that label. If they do not fit, they can run elsewhere within the required topology.
	//
	// Set on: gang object.
	PreferredTopologyAnnotation = "muster.sh/preferred-topology"

	// EvictAtAnnotation is the time at which a pod with a preemption notice will be evicted, in RFC 3339 format. Programs
	// can read it from a downward API volume. Changing it has no effect.
	//
	// Set by Muster on: pod.
	EvictAtAnnotation = "muster.sh/evict-at"
	// CheckpointSignalAnnotation selects how a pod reports a checkpoint during a preemption notice. With "readiness", it does so by
	// failing its readiness probe.
	//
	// Set on: pod.
	CheckpointSignalAnnotation = "muster.sh/checkpoint-signal"
	// CheckpointByReadiness is the only value of CheckpointSignalAnnotation.
	CheckpointByReadiness = "readiness"

	// FlavorsAnnotation lists the flavors that the gang accepts, in order of preference, such as "h100,a100". In a gang with
	// GPUs, the list applies only to the pods with GPUs. By default a gang accepts all nodes.
	//
	// Set on: gang object.
	FlavorsAnnotation = "muster.sh/flavors"
	// ElasticFlavorsAnnotation lists the flavors for the members above the gang's minimum, such as "spot,on-demand".
	// Defaults to the gang's flavors.
	//
	// Set on: gang object.
	ElasticFlavorsAnnotation = "muster.sh/elastic-flavors"

	// MovableAnnotation controls which pods consolidation can move to other nodes: "true" for the whole gang, or
	// "false" for no pods. By default only members above the gang's minimum can be moved.
	//
	// Set on: gang object.
	MovableAnnotation = "muster.sh/movable"
	// MovableWhole is the value of MovableAnnotation that allows moving the whole gang.
	MovableWhole = "true"
	// MovableNot is the value of MovableAnnotation that forbids moving any member.
	MovableNot = "false"

	// BelowMinimumAnnotation is the action for a running gang that falls below its minimum size: "continue" keeps the
	// gang running, "wait" evicts it after the timeout, and "go" evicts it immediately. Defaults to the scheduler
	// setting gangs.belowMinimum.policy.
	//
	// Set on: gang object.
	BelowMinimumAnnotation = "muster.sh/below-minimum"
	// BelowMinimumTimeoutAnnotation is the time for which capacity stays reserved for the replacements of lost pods,
	// such as 90s or 10m. Defaults to the scheduler setting gangs.belowMinimum.timeout.
	//
	// Set on: gang object.
	BelowMinimumTimeoutAnnotation = "muster.sh/below-minimum-timeout"

	// RuntimeAnnotation is the maximum runtime of the gang, such as 90s or 12h, which is used for backfill. A gang that
	// runs longer and delays another gang can be evicted. Defaults to the pods' activeDeadlineSeconds, except for pods
	// in a PodGroup.
	//
	// Set on: gang object.
	RuntimeAnnotation = "muster.sh/runtime"
	// NonPreemptibleAnnotation protects the gang's minimum members from preemption if the value is "true". The gang's
	// queue or one of its ancestors must allow this with QueueMaxNonPreemptibleAnnotation.
	//
	// Set on: gang object.
	NonPreemptibleAnnotation = "muster.sh/non-preemptible"

	// LastCheckpointAnnotation is the time of the gang's last checkpoint, such as 2030-01-01T12:00:00Z. The job updates
	// it after each checkpoint. Preemption prefers the gangs that would lose the least work.
	//
	// Set on: gang object, or any pod of the gang.
	LastCheckpointAnnotation = "muster.sh/last-checkpoint"

	// ApplicationAnnotation is a name for a recurring workload. The scheduler predicts the runtime from earlier runs
	// with the same name in the namespace. Defaults to the value of the spark-app-name label.
	//
	// Set on: gang object.
	ApplicationAnnotation = "muster.sh/application"

	// GangMembersAnnotation groups the pods of a controller into a gang. The value is the number of pods that start
	// together, from 1 to 100,000. It must be the same in all pod templates of the gang.
	//
	// Set on: pod templates of a Job, JobSet, LeaderWorkerSet or other controller.
	GangMembersAnnotation = "muster.sh/gang-members"

	// StartTogetherAnnotation groups the pods that a Job runs at once into a gang, if it is "true". Use it instead of
	// muster.sh/gang-members if the template cannot know the number of pods.
	//
	// Set on: the Job template in a runtime of Kubeflow Trainer, or another Job.
	StartTogetherAnnotation = "muster.sh/start-together"

	// QueueLabel is the name of the queue that the gang is charged to. On a Namespace, it sets the default queue for
	// the namespace's gangs and grants them access to that queue. A Volcano PodGroup uses its queue field instead.
	// Without the label, Volcano's scheduling.volcano.sh/queue-name annotation is used.
	//
	// Set on: gang object, executor pods in Spark client mode, or Namespace.
	QueueLabel = "muster.sh/queue"
	// VerdictPodCondition is the type of a condition that the scheduler adds to one waiting pod of a gang. Its reason is
	// a code for the cause of the wait. The condition stays on the pod after the pod gets a node.
	VerdictPodCondition = "muster.sh/LastVerdict"
	// QueuePodCondition is the type of a condition that the scheduler adds to a bound pod whose queue, gang or namespace's
	// queue was changed. Its message is the name of the queue that the pod stays charged to.
	QueuePodCondition = "muster.sh/Queue"
	// ClassPodCondition is the type of a condition that the scheduler adds to a bound pod. Its reason is the pod's workload
	// class. A standard pod usually has no such condition.
	ClassPodCondition = "muster.sh/Class"
	// QueueClassAnnotation is the workload class of the pods in the queue: latency-sensitive, standard or batch. Defaults to
	// the class of the parent queue, and then to standard.
	//
	// Set on: Queue.
	QueueClassAnnotation = "muster.sh/granted-class"
	// ClassLabel lowers the workload class of a pod to standard or batch. It cannot raise the class that the queue grants.
	//
	// Set on: pod, SparkApplication, TFJob.
	ClassLabel = "muster.sh/class"
	// QueueLentCapacityAnnotation lets the jobs in the queue use lent capacity if the value is "true". Defaults to the value
	// of the parent queue, and then to "false".
	//
	// Set on: Queue.
	QueueLentCapacityAnnotation = "muster.sh/allow-lent-capacity"
	// LentCapacityLabel runs a job's executors or workers on lent capacity if the value is "true". Lent capacity is the CPU and
	// memory that services have requested but do not use.
	//
	// Set on: pod, Job, SparkApplication, TFJob.
	LentCapacityLabel = "muster.sh/lent-capacity"
	// SysctlsAnnotation sets network sysctls from the administrator's list, such as "net.core.somaxconn=4096,
	// net.ipv4.tcp_tw_reuse=1".
	//
	// Set on: pod, LightVM, or the podAnnotations of a Microservice.
	SysctlsAnnotation = "muster.sh/sysctls"
	// QueueNamespacesAnnotation is a comma-separated list of the namespaces that can use the queue and its descendants.
	// Defaults to the list of the parent queue. A top-level queue without a list is open to all namespaces.
	//
	// Set on: Queue.
	QueueNamespacesAnnotation = "muster.sh/namespaces"
	// QueueMaxPriorityAnnotation is the highest effective priority in the queue and its descendants. Higher priorities
	// are treated as this value.
	//
	// Set on: Queue.
	QueueMaxPriorityAnnotation = "muster.sh/max-priority"
	// QueueMaxRuntimeAnnotation is the maximum runtime of gangs in the queue and its descendants, such as 12h. A gang
	// that declares a longer runtime, or no runtime, is assumed to run for this long. A gang that runs longer and
	// delays another gang can be evicted.
	//
	// Set on: Queue.
	QueueMaxRuntimeAnnotation = "muster.sh/max-runtime"
	// QueueNoticeAnnotation is the time that jobs of the queue and its descendants get to save their work before they are
	// preempted, such as 5m. The maximum is 1h, and 0 turns an inherited notice period off.
	//
	// Set on: Queue.
	QueueNoticeAnnotation = "muster.sh/preemption-notice"
	// MaxGracePeriodLabel limits the termination grace period of a namespace's pods, in seconds, so that a terminating pod
	// cannot delay a preemption for long. The minimum is 30.
	//
	// Set on: Namespace.
	MaxGracePeriodLabel = "muster.sh/max-grace-period-seconds"
	// QueueMaxExpectedAnnotation limits the capacity that the queue and its descendants reserve for pods that are not
	// created yet, such as "cpu=10, memory=40Gi". Gangs that would exceed the limit wait. Resources that are not listed
	// have no limit.
	//
	// Set on: Queue.
	QueueMaxExpectedAnnotation = "muster.sh/max-expected"
	// QueueMaxRunningAnnotation limits the number of gangs that the queue and its descendants run at once, such as "20".
	//
	// Set on: Queue.
	QueueMaxRunningAnnotation = "muster.sh/max-running"
	// QueueMaxPerUserAnnotation limits the resources of each user in the queue and its descendants, such as "cpu=64, nvidia.com/gpu=8".
	//
	// Set on: Queue.
	QueueMaxPerUserAnnotation = "muster.sh/max-per-user"
	// QueueUserTurnsAnnotation makes the users of the queue take turns, if it is "true". Descendants inherit it.
	//
	// Set on: Queue.
	QueueUserTurnsAnnotation = "muster.sh/user-turns"
	// QueueUsageHalfLifeAnnotation orders the queues that borrow by their past usage, whose weight halves after this time, such
	// as "7d". It applies to the queue, its siblings and its descendants.
	//
	// Set on: Queue.
	QueueUsageHalfLifeAnnotation = "muster.sh/usage-half-life"
	// QueueBudgetAnnotation is the number of GPU hours in a calendar month after which the queue and its descendants go last, such
	// as "5000".
	//
	// Set on: Queue.
	QueueBudgetAnnotation = "muster.sh/gpu-hours-per-month"
	// QueueIdleGPUTimeoutAnnotation is the time for which all GPUs of a job or a notebook may be idle while a gang waits for them, such
	// as "2h". The workload then gets a warning, and is suspended. Descendants inherit the value, and "0" turns it off.
	//
	// Set on: Queue.
	QueueIdleGPUTimeoutAnnotation = "muster.sh/idle-gpu-timeout"
	// QueueIdleGPUActionAnnotation is the action on workloads with idle GPUs: "suspend", the default, or "report" for a warning only.
	//
	// Set on: Queue.
	QueueIdleGPUActionAnnotation = "muster.sh/idle-gpu-action"
	// QueueMaxNonPreemptibleAnnotation limits the total capacity of non-preemptible gangs in the queue and its
	// descendants, such as "cpu=10, memory=40Gi". The queue's static share is also a limit. If neither the queue nor an
	// ancestor has this annotation, all gangs are preemptible.
	//
	// Set on: Queue.
	QueueMaxNonPreemptibleAnnotation = "muster.sh/max-non-preemptible"

	// RestartsAnnotation is the number of failed pods that were replaced. It is compared with the job's backoffLimit.
	//
	// Set by Muster on: TFJob.
	//
	// Deprecated: This annotation is internal to Muster and may be removed.
	RestartsAnnotation = "muster.sh/restarts"
	// SucceededAnnotation lists the replicas that have succeeded, so that they do not run again after their pods are
	// deleted.
	//
	// Set by Muster on: TFJob.
	//
	// Deprecated: This annotation is internal to Muster and may be removed.
	SucceededAnnotation = "muster.sh/succeeded"

	// TFJobHindered is the reason of a TFJob's Created condition while some pods cannot be created or scheduled. The
	// condition's message gives the cause.
	TFJobHindered = "TFJobHindered"

	// InfrastructureRetriesAnnotation is the number of infrastructure failures that a job tolerates, from 0 to 1,000.
	// An infrastructure failure is a pod that is evicted, preempted, deleted or lost with its node. A SparkApplication
	// reruns up to this many times after losing its driver, without using its own retries. A TFJob or Job fails if it
	// loses pods more often.
	//
	// Set on: SparkApplication, TFJob or Job.
	InfrastructureRetriesAnnotation = "muster.sh/infrastructure-retries"
	// LossesAnnotation tracks infrastructure failures for InfrastructureRetriesAnnotation. On a SparkApplication, it
	// counts the runs that were lost or suspended. On other jobs, it lists the times at which pods were lost.
	//
	// Set by Muster on: SparkApplication, TFJob or Job.
	//
	// Deprecated: This annotation is internal to Muster and may be removed.
	LossesAnnotation = "muster.sh/losses"

	// SucceededIndexesAnnotation lists the completion indexes that already succeeded in an earlier Job, such as
	// "0-39,41". Create the Job with suspend: true. Muster then starts the Job and skips these indexes.
	//
	// Set on: Job.
	SucceededIndexesAnnotation = "muster.sh/succeeded-indexes"

	// CauseAnnotation is the code of the workload's last failure, blocking problem or cancellation, with a checksum of
	// the corresponding message. Use the CLI or the HTTP API to read the cause.
	//
	// Set by Muster on: any workload.
	CauseAnnotation = "muster.sh/cause"
	// StartTimeoutAnnotation is the maximum time that a pod can take to start on its node, such as 10m. Time in running
	// init containers is not counted. After the timeout, a Spark driver fails, any other job is cancelled, and a
	// Notebook or LightVM is stopped. "0" disables the timeout. On a Queue, it sets the default for the queue and its
	// descendants. Otherwise the default is one hour for the driver of a SparkApplication, and no timeout for other
	// workloads.
	//
	// Set on: any workload, or Queue.
	StartTimeoutAnnotation = "muster.sh/start-timeout"

	// ProgressAnnotation is the progress that the driver last reported, such as "jobs 1/2, stages 3/8, tasks 120/400".
	//
	// Set by Muster on: SparkApplication.
	ProgressAnnotation = "muster.sh/progress"
	// MaxMemoryAnnotation lets a SparkApplication run again with more memory after an out-of-memory failure. Each retry
	// doubles the memory of the driver or of the executors, up to this size for one pod, such as 16g.
	//
	// Set on: SparkApplication, ScheduledSparkApplication.
	MaxMemoryAnnotation = "muster.sh/max-memory"

	// ExposedGenerationAnnotation is the generation of the application that the driver's Services and Ingresses
	// reflect. It is set if the application is edited while its driver runs.
	//
	// Set by Muster on: SparkApplication.
	//
	// Deprecated: This annotation is internal to Muster and may be removed.
	ExposedGenerationAnnotation = "muster.sh/exposed-generation"

	// UnreadableAnnotation lists the values that a controller dropped because they have the wrong type. It exists only
	// in the controller's memory and is never stored.
	//
	// Set by Muster on: a controller's cached copy of an object.
	//
	// Deprecated: This annotation is internal to Muster and may be removed.
	UnreadableAnnotation = "muster.sh/unreadable"
	// IgnoredFieldsAnnotation lists the unknown fields that have no effect, one per line. It is stored only on a
	// SparkApplication that is generated from another object, where it lists the unknown fields of that object.
	//
	// Set by Muster on: a controller's cached copy of an object, or SparkApplication.
	//
	// Deprecated: This annotation is internal to Muster and may be removed.
	IgnoredFieldsAnnotation = "muster.sh/ignored-fields"

	// SuspendAnnotation suspends the Spark Connect server if the value is "true". SparkConnect has no spec field for
	// this purpose.
	//
	// Set on: SparkConnect.
	SuspendAnnotation = "muster.sh/suspend"
	// ConnectGenerationAnnotation is the generation of the SparkConnect from which the application was created.
	//
	// Set by Muster on: SparkApplication of a SparkConnect.
	//
	// Deprecated: This annotation is internal to Muster and may be removed.
	ConnectGenerationAnnotation = "muster.sh/connect-generation"

	// SubmittedByAnnotation is the Kubernetes user name of the user who submitted the job. The HTTP API or admission sets it.
	//
	// Set by Muster on: any job.
	SubmittedByAnnotation = "muster.sh/submitted-by"
	// IdempotencyKeyAnnotation is the idempotency key of the HTTP request that submitted the job. Repeating the request
	// with the same key returns this job.
	//
	// Set by Muster on: any job.
	IdempotencyKeyAnnotation = "muster.sh/idempotency-key"
	// RequestDigestAnnotation is the digest of the HTTP request that submitted the job. It is used with
	// IdempotencyKeyAnnotation to recognize a repeated request.
	//
	// Set by Muster on: any job.
	RequestDigestAnnotation = "muster.sh/request-digest"
	// CancelledByAnnotation records which user cancelled the job through the HTTP API, and when. A cancelled job stays
	// suspended unless it is resumed.
	//
	// Set by Muster on: any job.
	CancelledByAnnotation = "muster.sh/cancelled-by"
	// RetryOfAnnotation is the UID of the job that this job retries.
	//
	// Set by Muster on: any job.
	RetryOfAnnotation = "muster.sh/retry-of"

	// AfterAnnotation is a comma-separated list of jobs in the same namespace that must succeed before this job starts.
	// Each entry is a name, optionally with a kind, such as spark/load, tf/train or job/extract. The job is suspended
	// while it waits.
	//
	// Set on: any job.
	AfterAnnotation = "muster.sh/after"
	// AfterFailureAnnotation is the action to take if a job listed in AfterAnnotation fails or is cancelled: "cancel"
	// cancels this job too, "wait" waits for a new job with the same name, and "start" starts this job anyway. Defaults
	// to "cancel".
	//
	// Set on: any job.
	AfterFailureAnnotation = "muster.sh/after-failure"
	// AfterStateAnnotation records which dependencies in AfterAnnotation the job is still waiting for.
	//
	// Set by Muster on: any job.
	AfterStateAnnotation = "muster.sh/after-state"

	// TimeLimitAnnotation is the maximum runtime of the job, such as 2h, 90m, 1d, PT2H or 7200 (seconds). The time
	// starts with the job's first pod, and restarts when the job is resumed.
	//
	// Set on: any job.
	TimeLimitAnnotation = "muster.sh/time-limit"
	// MaxWaitAnnotation is the maximum time that the job waits to start, such as 10m. After this time the job is
	// cancelled. The time starts when the job is created or resumed.
	//
	// Set on: any job.
	MaxWaitAnnotation = "muster.sh/max-wait"
	// TimeLimitStateAnnotation records the deadline that Muster set to enforce TimeLimitAnnotation.
	//
	// Set by Muster on: any job.
	TimeLimitStateAnnotation = "muster.sh/time-limit-state"

	// NotifyURLAnnotation is a URL that receives a POST request when the job finishes. An administrator must allow the
	// URL's host.
	//
	// Set on: any job.
	NotifyURLAnnotation = "muster.sh/notify-url"
	// NotifyStateAnnotation records which completion notification was sent or is being sent.
	//
	// Set by Muster on: any job.
	NotifyStateAnnotation = "muster.sh/notify-state"

	// LockedAnnotation lists the template fields that users cannot override, such as
	// "spec.template.spec.serviceAccountName, spec.ttlSecondsAfterFinished".
	//
	// Set on: job template of the HTTP API.
	LockedAnnotation = "muster.sh/locked"

	// SparkSessionLabel marks a SparkConnect that was started as a session through the HTTP API. The value is "true".
	//
	// Set by Muster on: SparkConnect.
	SparkSessionLabel = "muster.sh/spark-session"
	// IdleTimeoutAnnotation is the idle time after which the Spark Connect server is stopped, such as 30m. Traffic
	// through muster-api counts as activity.
	//
	// Set on: SparkConnect.
	IdleTimeoutAnnotation = "muster.sh/idle-timeout"
	// LastUsedAnnotation is the time when muster-api last observed activity on the Spark Connect server.
	//
	// Set by Muster on: SparkConnect.
	LastUsedAnnotation = "muster.sh/last-used"

	// LivyBatchLabel is the batch ID of the application in the Livy API.
	//
	// Set by Muster on: SparkApplication.
	LivyBatchLabel = "muster.sh/livy-batch"
	// LivySessionLabel is the session ID of the application in the Livy API.
	//
	// Set by Muster on: SparkApplication.
	LivySessionLabel = "muster.sh/livy-session"

	// KernelLabel is the name of the administrator-defined kernel that the Job runs.
	//
	// Set by Muster on: Job of a notebook kernel.
	KernelLabel = "muster.sh/kernel"
	// KernelSessionLabel is the ID of the notebook session. It is set if a web page started the kernel without a
	// notebook server.
	//
	// Set by Muster on: Job of a notebook kernel.
	KernelSessionLabel = "muster.sh/kernel-session"
	// KernelNotebookAnnotation is the name of the notebook whose session is in KernelSessionLabel.
	//
	// Set by Muster on: Job of a notebook kernel.
	KernelNotebookAnnotation = "muster.sh/kernel-notebook"
	// KernelHeldAnnotation lists the cells that muster-api holds until the kernel's pod is running. The key has a
	// suffix for each notebook.
	//
	// Set by Muster on: Job of a notebook kernel.
	KernelHeldAnnotation = "muster.sh/kernel-held"

	// NotebookLabel is the name of the Notebook that the object belongs to.
	//
	// Set by Muster on: Pod and PersistentVolumeClaim.
	NotebookLabel = "muster.sh/notebook"
	// LightVMLabel is the name of the LightVM that the object belongs to.
	//
	// Set by Muster on: Pod, Service and PersistentVolumeClaim.
	LightVMLabel = "muster.sh/lightvm"

	// MicroserviceLabel is the name of the Microservice that the object belongs to.
	//
	// Set by Muster on: all objects that are created for a Microservice.
	MicroserviceLabel = "muster.sh/microservice"
	// MicroserviceVersionLabel is the number of the Microservice version that the pod runs.
	//
	// Set by Muster on: pods of a Microservice.
	MicroserviceVersionLabel = "muster.sh/microservice-version"
	// MicroserviceTrackLabel is the rollout track of the pod: "stable", or "next" for the new version during a canary
	// rollout.
	//
	// Set by Muster on: pods of a Microservice.
	MicroserviceTrackLabel = "muster.sh/microservice-track"

	// GangLabel identifies the gang that an autoscaling request is for. The annotation contains the gang's name, and
	// the label contains a digest of the name.
	//
	// Set by Muster on: ProvisioningRequest and CapacityBuffer.
	GangLabel = "muster.sh/gang"

	// PrePullLabel marks a pod that only pulls the images of a gang that has not started yet. The value is "true".
	//
	// Set by Muster on: pre-pull pods.
	PrePullLabel = "muster.sh/pre-pull"

	// ManagedByLabel marks the objects that Muster manages. The value is "muster".
	//
	// Set by Muster on: objects that Muster creates.
	ManagedByLabel = "app.kubernetes.io/managed-by"
	// ManagedBy is the value of ManagedByLabel.
	ManagedBy = "muster"
)
