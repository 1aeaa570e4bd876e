package v1alpha1

const (
	// MinExecutorsAnnotation is how many executors of a Spark application start together with its
	// driver, instead of the number that follows from the application's own settings: a whole
	// number from 1 to its maximum. It is read from the driver's pod, and in client mode from the
	// executors.
	MinExecutorsAnnotation = "muster.sh/min-executors"

	// RequiredTopologyAnnotation is the key of a node label. All members of the gang run on nodes
	// with one value of that label, or wait. Like all annotations of gangs it is read from the
	// PodGroup, from the driver pod of a Spark application
	// (spark.kubernetes.driver.annotation.muster.sh/required-topology), or from the pods of gangs
	// that have neither.
	RequiredTopologyAnnotation = "muster.sh/required-topology"
	// PreferredTopologyAnnotation is the same for members that may run elsewhere, within what is
	// required, if there is no capacity for them together.
	PreferredTopologyAnnotation = "muster.sh/preferred-topology"

	// MovableAnnotation says what consolidation may move to other nodes: "true" the whole gang,
	// "false" none of it. Without it these are members above the minimum.
	MovableAnnotation = "muster.sh/movable"
	// MovableWhole is a value of MovableAnnotation.
	MovableWhole = "true"
	// MovableNot is the other.
	MovableNot = "false"

	// BelowMinimumAnnotation says what happens to a gang that falls below its minimum while it
	// runs: "continue" keeps it running, "wait" evicts it after the timeout, "go" at once.
	BelowMinimumAnnotation = "muster.sh/below-minimum"
	// BelowMinimumTimeoutAnnotation is how long capacity stays reserved for replacements of lost
	// pods, such as 90s or 10m.
	BelowMinimumTimeoutAnnotation = "muster.sh/below-minimum-timeout"

	// RuntimeAnnotation is the maximum runtime of the gang, such as 90s or 12h, for backfill. A
	// gang that runs longer, and delays another by that, may be evicted. Without it the
	// activeDeadlineSeconds of the pods count, but not those of pods in a PodGroup.
	RuntimeAnnotation = "muster.sh/runtime"
	// NonPreemptibleAnnotation protects with "true" the minimum of the gang from eviction for
	// others. Its queue, or one above, must allow that by QueueMaxNonPreemptibleAnnotation.
	NonPreemptibleAnnotation = "muster.sh/non-preemptible"

	// LastCheckpointAnnotation is when the gang saved its work last, such as 2030-01-01T12:00:00Z. Jobs
	// write it after each checkpoint, on the object that declares the gang or on any of its pods. Of
	// gangs that could be evicted for others, those go first that lose least.
	LastCheckpointAnnotation = "muster.sh/last-checkpoint"

	// ApplicationAnnotation names work that runs again and again: earlier runs in the namespace
	// tell how long the next one takes. Without it the label spark-app-name counts.
	ApplicationAnnotation = "muster.sh/application"

	// GangMembersAnnotation makes a gang of the pods of a Job, JobSet, group of a LeaderWorkerSet,
	// or other controller. It is how many of them start together: a whole number from 1 to
	// 100,000, the same in all pod templates of the gang.
	GangMembersAnnotation = "muster.sh/gang-members"

	// QueueLabel names the queue that is charged. It is read from the driver of a Spark
	// application (spark.kubernetes.driver.label.muster.sh/queue), in client mode from the
	// executors; from a PodGroup, unless that is Volcano's, which has a field for it; and from the
	// pods of other gangs. On a Namespace it names the queue of all gangs there that name none,
	// and gives them access to it. Volcano's annotation scheduling.volcano.sh/queue-name counts if
	// there is no label.
	QueueLabel = "muster.sh/queue"
	// VerdictPodCondition is the type of a condition that the scheduler adds to one waiting pod of a gang. Its reason is
	// a code for the cause of the wait. The condition stays on the pod after the pod gets a node.
	VerdictPodCondition = "muster.sh/LastVerdict"
	// QueuePodCondition is the type of a condition that the scheduler adds to a bound pod whose queue or gang was
	// changed. Its message is the name of the queue that the pod stays charged to.
	QueuePodCondition = "muster.sh/Queue"
	// QueueNamespacesAnnotation lists the namespaces that may use the queue and those below it,
	// separated by commas. Without it the list of the queue above counts; at the top, everybody
	// has access.
	QueueNamespacesAnnotation = "muster.sh/namespaces"
	// QueueMaxPriorityAnnotation is the highest priority that counts in the queue and those below
	// it. Higher ones count as this one.
	QueueMaxPriorityAnnotation = "muster.sh/max-priority"
	// QueueMaxRuntimeAnnotation is how long gangs may run in the queue and those below it, such as
	// 12h. A gang that declares more, or nothing, is assumed to run that long. If it runs longer,
	// and delays another by that, it may be evicted.
	QueueMaxRuntimeAnnotation = "muster.sh/max-runtime"
	// QueueMaxExpectedAnnotation limits the capacity that the queue and those below it reserve for
	// pods that are not created yet, such as "cpu=10, memory=40Gi". Gangs that would need more
	// wait. A resource that is not named has no limit.
	QueueMaxExpectedAnnotation = "muster.sh/max-expected"
	// QueueMaxNonPreemptibleAnnotation is how much non-preemptible gangs of the queue and those
	// below it may have together, such as "cpu=10, memory=40Gi". No queue has more of it than its
	// fair share. Without it here or above no gang is non-preemptible.
	QueueMaxNonPreemptibleAnnotation = "muster.sh/max-non-preemptible"

	// RestartsAnnotation is on a TFJob how many of its pods were replaced because they failed, for
	// its backoffLimit.
	//
	// Deprecated: Muster keeps it for itself, and may cease to.
	RestartsAnnotation = "muster.sh/restarts"
	// SucceededAnnotation is on a TFJob the replicas that have succeeded. They don't run again,
	// although their pods may be gone.
	//
	// Deprecated: Muster keeps it for itself, and may cease to.
	SucceededAnnotation = "muster.sh/succeeded"

	// TFJobHindered is the reason of a TFJob's condition Created while something hinders that
	// all its pods are there and scheduled. The message says what.
	TFJobHindered = "TFJobHindered"

	// InfrastructureRetriesAnnotation is on a SparkApplication how many times it runs again after
	// its driver was evicted, preempted, deleted or lost with its node, without using up its own
	// retries: a whole number from 0 to 1,000. On a TFJob or a Kubernetes Job it is how many times
	// pods may be lost in this way before the job fails.
	InfrastructureRetriesAnnotation = "muster.sh/infrastructure-retries"
	// LossesAnnotation is on a SparkApplication the number of such runs, and of those that were
	// suspended. On other jobs with such a limit it is when they have lost pods.
	//
	// Deprecated: Muster keeps it for itself, and may cease to.
	LossesAnnotation = "muster.sh/losses"

	// SucceededIndexesAnnotation is on a Job which of its indexes have succeeded in an earlier one,
	// such as "0-39,41". The Job is created with suspend: true, and Muster starts it without these.
	SucceededIndexesAnnotation = "muster.sh/succeeded-indexes"

	// CauseAnnotation is written by the operators on a workload. It has the code of its last failure, obstacle or
	// cancellation, and a checksum of the message that the code belongs to. Read the cause through the CLI or the HTTP API.
	CauseAnnotation = "muster.sh/cause"
	// StartTimeoutAnnotation is on a workload how long a pod may take to start on its node, such as 10m. Running init
	// containers do not count. After the timeout, a Spark driver fails, another job is cancelled, and a Notebook or a
	// LightVM is stopped. "0" means no timeout. On a Queue, it sets the default for that queue and the queues below it.
	// Otherwise the default is one hour for the driver of a SparkApplication, and no timeout for other workloads.
	StartTimeoutAnnotation = "muster.sh/start-timeout"

	// ProgressAnnotation is on a SparkApplication how far it has come, as its driver has told
	// last, such as "jobs 1/2, stages 3/8, tasks 120/400".
	ProgressAnnotation = "muster.sh/progress"

	// ExposedGenerationAnnotation is on a SparkApplication that was edited while its driver runs
	// the generation that Services and Ingresses of the driver follow.
	//
	// Deprecated: Muster keeps it for itself, and may cease to.
	ExposedGenerationAnnotation = "muster.sh/exposed-generation"

	// UnreadableAnnotation is on an object in a controller's view what of it doesn't fit its type,
	// and was left out. It is never stored.
	//
	// Deprecated: Muster keeps it for itself, and may cease to.
	UnreadableAnnotation = "muster.sh/unreadable"
	// IgnoredFieldsAnnotation is on an object in a controller's view which of its fields have no
	// effect, because its type doesn't have them: one a line. It is stored on SparkApplications
	// that are made of another object, for the fields of that.
	//
	// Deprecated: Muster keeps it for itself, and may cease to.
	IgnoredFieldsAnnotation = "muster.sh/ignored-fields"

	// SuspendAnnotation suspends with "true" the server of a SparkConnect, which has no field for
	// it.
	SuspendAnnotation = "muster.sh/suspend"
	// ConnectGenerationAnnotation is on the SparkApplication of a SparkConnect the generation of
	// the SparkConnect that it was made of.
	//
	// Deprecated: Muster keeps it for itself, and may cease to.
	ConnectGenerationAnnotation = "muster.sh/connect-generation"

	// SubmittedByAnnotation is on a job who has submitted it over HTTP, as Kubernetes calls him.
	SubmittedByAnnotation = "muster.sh/submitted-by"
	// IdempotencyKeyAnnotation is on a job the key that it was submitted with over HTTP, and
	// RequestDigestAnnotation the digest of the request: who sends both again gets this job.
	IdempotencyKeyAnnotation = "muster.sh/idempotency-key"
	// RequestDigestAnnotation belongs to IdempotencyKeyAnnotation.
	RequestDigestAnnotation = "muster.sh/request-digest"
	// CancelledByAnnotation is on a job who has cancelled it over HTTP, and when: it is suspended
	// for good. The job goes on if it is resumed.
	CancelledByAnnotation = "muster.sh/cancelled-by"
	// RetryOfAnnotation is on a job the UID of the one that it repeats.
	RetryOfAnnotation = "muster.sh/retry-of"

	// AfterAnnotation names jobs of the same namespace, separated by commas, after whose success a
	// job starts: by their names, or as spark/load, tf/train or job/extract. Until then it is
	// suspended.
	AfterAnnotation = "muster.sh/after"
	// AfterFailureAnnotation says what becomes of such a job if one that it waits for fails or is
	// cancelled: "cancel" cancels it too, "wait" has it wait for another one of that name, "start"
	// starts it all the same. Default: cancel.
	AfterFailureAnnotation = "muster.sh/after-failure"
	// AfterStateAnnotation is on such a job what it still waits for.
	AfterStateAnnotation = "muster.sh/after-state"

	// TimeLimitAnnotation is on a job how long it may run, such as 2h, 90m, 1d, PT2H or, in
	// seconds, 7200. Its time begins with its first pod, and anew when it is resumed.
	TimeLimitAnnotation = "muster.sh/time-limit"
	// MaxWaitAnnotation is on a job how long it may wait for its start, such as 10m: after that it is
	// cancelled. Its time begins when it is created, or resumed.
	MaxWaitAnnotation = "muster.sh/max-wait"
	// TimeLimitStateAnnotation is on a job which deadline was set for TimeLimitAnnotation.
	TimeLimitStateAnnotation = "muster.sh/time-limit-state"

	// NotifyURLAnnotation is on a job a URL that is told of its end, by a POST. An administrator
	// has to allow its host.
	NotifyURLAnnotation = "muster.sh/notify-url"
	// NotifyStateAnnotation is on a job which of its ends was told, or is being told.
	NotifyStateAnnotation = "muster.sh/notify-state"

	// LockedAnnotation is on a template of the HTTP API which fields can't be changed, such as
	// "spec.template.spec.serviceAccountName, spec.ttlSecondsAfterFinished".
	LockedAnnotation = "muster.sh/locked"

	// SparkSessionLabel is with "true" on a SparkConnect that was started over HTTP as a session.
	SparkSessionLabel = "muster.sh/spark-session"
	// IdleTimeoutAnnotation is on a SparkConnect after what time without use its server ends, such as
	// 30m. What passes muster-api counts as use.
	IdleTimeoutAnnotation = "muster.sh/idle-timeout"
	// LastUsedAnnotation is on a SparkConnect when it was used last, as far as muster-api knows.
	LastUsedAnnotation = "muster.sh/last-used"

	// LivyBatchLabel is on a SparkApplication the number by which Livy's clients know it as a batch.
	LivyBatchLabel = "muster.sh/livy-batch"
	// LivySessionLabel is on a SparkApplication the number by which Livy's clients know it as a
	// session.
	LivySessionLabel = "muster.sh/livy-session"

	// KernelLabel is on the Job of a notebook's kernel which of the administrator's kernels it is.
	KernelLabel = "muster.sh/kernel"
	// KernelSessionLabel is on such a Job the id of the notebook's session, if a page has started it without a
	// notebook server, and KernelNotebookAnnotation what the notebook is called.
	KernelSessionLabel = "muster.sh/kernel-session"
	// KernelNotebookAnnotation belongs to KernelSessionLabel.
	KernelNotebookAnnotation = "muster.sh/kernel-notebook"
	// KernelHeldAnnotation is on such a Job, with an ending for each notebook, which of its cells wait in muster-api for
	// the pod.
	KernelHeldAnnotation = "muster.sh/kernel-held"

	// NotebookLabel is on a pod and on a PersistentVolumeClaim the name of their Notebook.
	NotebookLabel = "muster.sh/notebook"
	// LightVMLabel is on a pod, on Services and on a PersistentVolumeClaim the name of their LightVM.
	LightVMLabel = "muster.sh/lightvm"

	// MicroserviceLabel is on all that Muster makes for a Microservice the name of that one.
	MicroserviceLabel = "muster.sh/microservice"
	// MicroserviceVersionLabel is on the pods of a Microservice the number of their version.
	MicroserviceVersionLabel = "muster.sh/microservice-version"
	// MicroserviceTrackLabel is on them "stable", or "next" while a new version is tried beside it.
	MicroserviceTrackLabel = "muster.sh/microservice-track"

	// GangLabel is on objects that ask cluster autoscalers for a gang's capacity. As an annotation
	// it has the gang's name, as a label a digest of it.
	GangLabel = "muster.sh/gang"

	// ManagedByLabel marks the objects that Muster makes.
	ManagedByLabel = "app.kubernetes.io/managed-by"
	// ManagedBy is the value of ManagedByLabel.
	ManagedBy = "muster"
)
