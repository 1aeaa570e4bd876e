// Package jobs implements the HTTP endpoints that submit, watch, change and delete jobs.
//
// A job's Kubernetes object is the source of truth. An Index caches the data that lists and lookups by ID need.
// Changes, and reads of a single job, go to the API server with the caller's own permissions.
package jobs

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/report"
)

// Job is the API representation of a job of any kind.
type Job struct {
	ID        string    `json:"id,omitempty" doc:"The UID of the job's object. Omitted for a dry run."`
	Kind      string    `json:"kind" example:"SparkApplication" doc:"The kind of the job's object."`
	Namespace string    `json:"namespace"`
	Name      string    `json:"name"`
	Queue     string    `json:"queue,omitempty" doc:"The queue that the job specifies. See also effectiveQueue."`
	User      string    `json:"user,omitempty" doc:"The user who submitted the job, if that is recorded. A run has its schedule's user."`
	State     State     `json:"state"`
	Reason    Reason    `json:"reason,omitempty"`
	Message   string    `json:"message,omitempty" doc:"A human-readable explanation of the job's state."`
	Progress  string    `json:"progress,omitempty" example:"jobs 1/2, stages 3/8, tasks 120/400" doc:"A human-readable summary of the job's progress, if known."`
	Pods      int       `json:"pods,omitempty" doc:"The number of pods that the job has when all of them are running."`
	Indexes   *Indexes  `json:"indexes,omitempty" doc:"The status of the indexes of an array job."`
	Created   time.Time `json:"created,omitzero"`
	Started   time.Time `json:"started,omitzero" doc:"The time at which the job's first pod started to run, after any wait in the queue. Omitted if no pod is known to have run. It is reset when the job is resumed."`
	Finished  time.Time `json:"finished,omitzero" doc:"The time at which the job succeeded, failed or was cancelled, if known."`
	Deleted   time.Time `json:"deleted,omitzero" doc:"The time at which the job's object was deleted. Deleted jobs are returned only with gone=true."`
	RetryOf   string    `json:"retryOf,omitempty" doc:"The ID of the job that this job retries."`

	RequeuedSeconds int `json:"requeuedSeconds,omitempty" doc:"How long the job was queued again after it had started, as after an eviction or between the tasks of an array. It omits the current wait, and waits before this server started."`
	EvictedSeconds  int `json:"evictedSeconds,omitempty" doc:"How long the job ran in attempts that an eviction ended before any of its pods had succeeded. It omits attempts that ended before this server started."`
	// requeuedAt is the beginning of the current wait after a start, and restartedAt the end of the last such wait. Both can be zero.
	requeuedAt, restartedAt time.Time

	Eligible time.Time `json:"eligible,omitzero" doc:"The time at which the job was last resumed, or stopped waiting for other jobs. Omitted if that was before this server started."`
	// isHeld is true while the job is suspended, or waits for other jobs.
	isHeld bool

	Schedule *jobview.Timing `json:"schedule,omitempty" doc:"The times of a schedule."`
	LastRun  *LastRun        `json:"lastRun,omitempty" doc:"The newest run of a schedule that has not been deleted. Set only in lists."`
	RunOf    *jobview.RunOf  `json:"runOf,omitempty" doc:"The schedule that the job is a run of."`

	Application string   `json:"application,omitempty" doc:"The name that the job shares with its earlier runs, from the annotation muster.sh/application or from spark-submit."`
	OOMKilled   []string `json:"oomKilled,omitempty" example:"executor-3" doc:"The roles of up to 10 pods that were killed because they ran out of memory, including pods that no longer exist."`

	Cause          string            `json:"cause,omitempty" example:"ImagePullFailed" doc:"A more specific code than reason. It is also set for a running job that has a problem. Later releases can add codes."`
	NeedsAction    bool              `json:"needsAction,omitempty" doc:"True if the job has failed, or has a problem that persists until a person fixes it."`
	EffectiveQueue string            `json:"effectiveQueue,omitempty" doc:"The queue that the job is charged to: the queue that the job specifies, or else the namespace's queue."`
	Requests       map[string]string `json:"requests,omitempty" doc:"The sum of the resource requests of the job's pods. For Spark, it covers only the pods that exist. muster.sh/gpu-memory is the total memory of GPU shares."`
	PeakRequests   map[string]string `json:"peakRequests,omitempty" doc:"For Spark, the highest values of requests that this server has seen."`
	Actions        []string          `json:"actions,omitempty" doc:"The actions that the job supports: any of suspend, retry, run, changeQueue, changePriority and reshape."`

	PodStatuses []jobview.PodStatus `json:"podStatuses,omitempty" doc:"The statuses of up to 200 of the job's pods. Pods with a problem come first. Omitted in lists."`

	Report *report.SparkRun `json:"report,omitempty" doc:"The report of a SparkApplication's latest run. Lists include it only for deleted jobs."`

	History []Phase     `json:"history,omitempty" doc:"The job's past and current states, oldest first. Omitted in lists."`
	Waits   []JobWait   `json:"waits,omitempty" doc:"The reasons for which the job's pods waited during the last day, oldest first. Omitted in lists."`
	Changes []JobChange `json:"changes,omitempty" doc:"The changes that users made to the job through this API. Omitted in lists."`

	LikelyStart   *explainv1.Likely `json:"likelyStart,omitempty" doc:"The likely start of a queued job. Set only in lists with starts=true, if the scheduler has an estimate and responds in time."`
	WhyNoEstimate string            `json:"whyNoEstimate,omitempty" doc:"The reason why likelyStart is not set, if it is known."`

	Forecast *Forecast `json:"forecast,omitempty" doc:"The scheduler's start forecast at the time of the submission or dry run."`
	Replaced string    `json:"replaced,omitempty" doc:"The ID of the finished job that this job replaced, or the ID of this schedule if it was updated. Set only in the response to a submission."`
	Template []string  `json:"fromTemplate,omitempty" doc:"The fields that were taken from the template. Set only in the response to a submission."`
	Warnings []string  `json:"warnings,omitempty" doc:"Warnings about manifest fields that were corrected or have no effect, and about data that is currently unavailable."`
}

// Indexes summarizes the indexes of an array job.
type Indexes struct {
	Total     int    `json:"total"`
	Succeeded int    `json:"succeeded"`
	Failed    int    `json:"failed" doc:"The number of indexes that have failed and will not be retried."`
	Running   int    `json:"running"`
	Waiting   int    `json:"waiting"`
	Done      string `json:"succeededIndexes,omitempty" example:"0-3,5" doc:"The indexes that have succeeded, as a list of ranges."`
	Lost      string `json:"failedIndexes,omitempty" example:"4" doc:"The indexes that have failed, as a list of ranges."`
}

// Forecast predicts whether a job would start now, or explains why no prediction is available.
type Forecast struct {
	Starts   bool               `json:"starts" doc:"True if the job would start immediately."`
	Queue    string             `json:"queue,omitempty" doc:"The queue that the job would be charged to."`
	Place    int                `json:"place,omitempty" doc:"The job's position among the waiting jobs of the queue, starting at 1."`
	Nodes    int                `json:"nodes,omitempty" doc:"The number of nodes on which the job would start."`
	Flavor   string             `json:"flavor,omitempty" doc:"The flavor in which all pods would start, if there is one."`
	Start    string             `json:"start" example:"now" doc:"When the job would start: now, never (unless the job or the cluster changes), or unknown."`
	Verdict  *explainv1.Verdict `json:"verdict,omitempty" doc:"The reason why the job would wait, including the missing resources."`
	Evicted  string             `json:"evicted,omitempty" doc:"The pods that would be preempted so that the job can start, in words."`
	Warnings []string           `json:"warnings,omitempty" doc:"Probable mistakes in a job that would start."`
	Unknown  string             `json:"unknown,omitempty" doc:"The reason why no forecast is available."`

	Estimate *explainv1.Start `json:"estimate,omitempty" doc:"The estimated start of a job that would wait, in likely, supposed or by. Omitted if the runtimes of other jobs allow no estimate."`

	WhyNoEstimate string `json:"whyNoEstimate,omitempty" doc:"The reason why there is no estimate, if it is known."`
}

// State is the lifecycle state of a job. The set of states is fixed.
type State string

// The states.
const (
	Queued    = State(jobview.Queued)
	Running   = State(jobview.PhaseRunning)
	Suspended = State(jobview.Suspended)
	Succeeded = State(jobview.Succeeded)
	Failed    = State(jobview.Failed)
	Cancelled = State(jobview.Cancelled)
	Scheduled = State(jobview.Scheduled)
)

var states = []described[State]{
	{Queued, "the job is waiting, or its pods are starting"},
	{Running, "the job's driver, chief or first pod is running"},
	{Suspended, "the job's pods are stopped until it is resumed"},
	{Succeeded, "the job has completed successfully"},
	{Failed, "the job has failed, or its manifest cannot run"},
	{Cancelled, "the job was cancelled through this API, was deleted before it ended, or could not start under its start conditions"},
	{Scheduled, "the object creates jobs on a schedule"},
}

// described is an enum value with its description.
type described[T ~string] struct {
	value   T
	meaning string
}

func enumSchema[T ~string](about string, list []described[T]) *huma.Schema {
	s := &huma.Schema{Type: huma.TypeString}
	meanings := make([]string, len(list))
	for i, d := range list {
		s.Enum = append(s.Enum, string(d.value))
		meanings[i] = string(d.value) + ": " + d.meaning
	}
	s.Description = about + " " + strings.Join(meanings, "; ") + "."
	return s
}

// Schema returns the OpenAPI schema, which lists all states.
func (State) Schema(huma.Registry) *huma.Schema {
	return enumSchema("The lifecycle state of the job.", states)
}

func stateOf(j *jobview.Job) State { return State(j.Phase()) }

// newJobView returns the API representation of a job, based only on its object.
func newJobView(j *jobview.Job) Job {
	o := j.Object
	annotations := o.GetAnnotations()
	view := Job{
		ID: string(o.GetUID()), Kind: j.Kind.API, Namespace: o.GetNamespace(), Name: cmp.Or(o.GetName(), o.GetGenerateName()),
		Queue: j.Queue, User: annotations[v1alpha1.SubmittedByAnnotation], Actions: supportedActions(j), Progress: j.Progress,
		Pods: j.Wanted, Created: utc(o.GetCreationTimestamp().Time), Finished: utc(j.EndTime()),
		RetryOf: annotations[v1alpha1.RetryOfAnnotation], RunOf: j.RunOf, Application: fmt.Sprintf("%.253s", j.Application()),
	}
	if x := j.Indexes; x != nil {
		view.Indexes = &Indexes{x.Total, x.Succeeded, x.Failed, x.Running, x.Waiting(), x.SucceededOnes, x.FailedOnes}
	}
	status := j.Status(jobview.Observed{})
	view.show(&status)
	return view
}

// supportedActions returns the actions that a job supports.
func supportedActions(j *jobview.Job) []string {
	queue, priority := j.QueueFields()
	sets := j.PodSets()
	var actions []string
	for name, supported := range map[string]bool{
		"suspend": j.CanSuspend(), "retry": j.Kind.CanSubmit() && !j.Kind.IsSchedule(), "run": j.Kind.IsSchedule(),
		"changeQueue": len(queue) > 0, "changePriority": len(priority) > 0, "reshape": len(sets) > 0 && sets[0].SetCount != nil,
	} {
		if supported {
			actions = append(actions, name)
		}
	}
	slices.Sort(actions)
	return actions
}

func utc(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	return t.UTC()
}

// etag returns the ETag of a job, which is its quoted resource version.
func etag(o client.Object) string { return `"` + o.GetResourceVersion() + `"` }
