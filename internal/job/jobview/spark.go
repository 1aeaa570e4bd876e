package jobview

import (
	"cmp"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/internal/spark/sparkspec"
)

// Spark is the kind of SparkApplications.
var Spark = &Kind{
	Name: "spark", API: "SparkApplication",
	Title: "Spark application", Caption: "Spark",
	GangOwner: Owner{Name: "%s-driver"},
	Aliases:   []string{"sparkapp"},
	Version:   sparkv1beta2.SchemeGroupVersion,
	typed:     sparkspec.Read, Templates: sparkspec.Templates,
	read:    func(o client.Object) Job { return readSpark(o.(*sparkv1beta2.SparkApplication)) },
	run:     func(o client.Object) Run { return sparkRun(o.(*sparkv1beta2.SparkApplication)) },
	suspend: []string{"spec", "suspend"},
	Label:   "sparkoperator.k8s.io/app-name",
	Role: func(p *corev1.Pod) string {
		if id := p.Labels["spark-exec-id"]; id != "" {
			return "executor-" + id
		}
		return p.Labels[sparkconf.LabelRole]
	},
	Container: sparkconf.ContainerName,
	lead:      []string{"driver"},
	HasUI:     true,
	runsSpark: true,
	planned:   func(o client.Object) corev1.ResourceList { return plannedRequests(o.(*sparkv1beta2.SparkApplication)) },
	queueFields: func(client.Object) (queue, priority [][]string) {
		return [][]string{{"spec", "batchSchedulerOptions", "queue"}},
			[][]string{{"spec", "driver", "priorityClassName"}, {"spec", "executor", "priorityClassName"}}
	},
}

func readSpark(app *sparkv1beta2.SparkApplication) Job {
	state := app.Status.AppState
	j := Job{
		State: cmp.Or(string(sparkspec.State(&app.Status)), "NEW"), Message: state.ErrorMessage,
		Queue: sparkQueue(app), Wanted: 1 + sparkspec.FirstExecutors(&app.Spec),
	}
	j.Failed = state.State == sparkv1beta2.ApplicationStateFailed
	if state.State == sparkv1beta2.ApplicationStateRunning {
		j.Progress = app.Annotations[v1alpha1.ProgressAnnotation]
	}
	j.Paused = ptr.Deref(app.Spec.Suspend, false)
	if run := sparkRun(app); run.Begun {
		j.Started = run.Since
	}
	j.Finished = app.Status.TerminationTime.Time
	j.Ended = j.Failed || state.State == sparkv1beta2.ApplicationStateCompleted
	return j
}

// sparkQueue returns the queue that will be set on the application's driver pod, in Muster's label or in Volcano's
// annotation.
func sparkQueue(app *sparkv1beta2.SparkApplication) string {
	driver := &app.Spec.Driver
	queue := cmp.Or(sparkspec.Queue(app), driver.Annotations[volcanoQueue],
		app.Spec.SparkConf["spark.kubernetes.driver.annotation."+volcanoQueue])
	if queue == "" && driver.Template != nil {
		return QueueOf(driver.Template)
	}
	return queue
}

func plannedRequests(app *sparkv1beta2.SparkApplication) corev1.ResourceList {
	if recorded := report.Read(app).Requests; recorded != nil {
		return recorded
	}
	return SparkRequests(app)
}

// SparkRequests returns the resource requests of the driver and of the executors that an application needs to start,
// computed as in the Spark operator. It returns nil if the spec is invalid.
func SparkRequests(app *sparkv1beta2.SparkApplication) corev1.ResourceList {
	planned, err := plan.Make(app, plan.NewSubmission(app), plan.Options{})
	if err != nil {
		return nil
	}
	return PlannedRequests(&planned)
}

// PlannedRequests is like SparkRequests, for a plan that can include defaults.
func PlannedRequests(planned *plan.Plan) corev1.ResourceList {
	gang, err := admission.GangOf(planned.Objects)
	if err != nil {
		return nil
	}
	return requestsOf([]PodSet{
		{Count: 1, Template: corev1.PodTemplateSpec{Spec: gang.Driver.Spec}},
		{Count: gang.Executors, Template: corev1.PodTemplateSpec{ObjectMeta: gang.Executor.ObjectMeta, Spec: gang.Executor.Spec}},
	})
}

func sparkRun(app *sparkv1beta2.SparkApplication) Run {
	s := &app.Status
	return Run{
		Suspended: ptr.Deref(app.Spec.Suspend, false), Taken: s.SubmissionAttempts+s.ExecutionAttempts > 0,
		Since: s.LastSubmissionAttemptTime.Time,
		Begun: s.ExecutionAttempts > 1 || s.ExecutionAttempts == 1 && s.AppState.State != sparkv1beta2.ApplicationStateSubmitted,
	}
}

// inspectSparkExit refines the cause of a failed driver or executor.
func (s *PodStatus) inspectSparkExit() {
	switch {
	case s.Cause != cause.ProgramFailed || s.ExitCode == nil:
	// An OutOfMemoryError in the main thread ends the JVM with exit code 1.
	case *s.ExitCode == report.ExitOutOfMemory || strings.Contains(s.LastError, "OutOfMemoryError"):
		s.Cause, s.Message = cause.OOMKilled, joinSentences(s.Message, "The JVM ran out of memory")
	case *s.ExitCode == report.ExitTimeout:
		s.Cause, s.Message = cause.DeadlineExceeded, joinSentences(s.Message, "It ran longer than spark.driver.timeout")
	}
}

// Report returns the run report of a SparkApplication, or nil.
func (j *Job) Report(now time.Time) *report.SparkRun {
	if app, ok := j.Object.(*sparkv1beta2.SparkApplication); ok {
		return report.Of(app, now)
	}
	return nil
}
