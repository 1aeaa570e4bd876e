package jobview_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/jobview/jobviewtest"
	"muster.sh/muster/internal/job/refusal"
)

func stored(t *testing.T, k *jobview.Kind, fields string) jobview.Job {
	t.Helper()
	o := k.Object()
	if err := yaml.Unmarshal([]byte("{metadata: {name: preemption-study}, "+fields+"}"), &o.Object); err != nil {
		t.Fatal(err)
	}
	text, _ := json.Marshal(o.Object)
	_ = o.UnmarshalJSON([]byte(`{"apiVersion": "` + k.Version.String() + `", "kind": "` + k.API + `", ` + string(text[1:])))
	return k.Stored(o)
}

func condition(kind, more string) string {
	return `status: {conditions: [{type: ` + kind + `, status: "True", ` + more + `}]}`
}

// own holds, for each kind, the status of an object while its pod runs and after its pod has failed. Kinds without a
// failed status have operators that record the cause themselves.
var own = map[*jobview.Kind]map[jobview.Phase]string{
	jobview.BatchJob:     {jobview.Failed: condition("Failed", "reason: BackoffLimitExceeded")},
	jobview.TensorFlow:   {jobview.PhaseRunning: condition("Running", "")},
	jobview.PyTorch:      {jobview.PhaseRunning: condition("Running", ""), jobview.Failed: condition("Failed", "message: 1 Worker failed")},
	jobview.JobSet:       {jobview.Failed: condition("Failed", "reason: FailedJobs")},
	jobview.TrainJob:     {jobview.Failed: condition("Failed", "reason: FailedJobs")},
	jobview.Ray:          {jobview.PhaseRunning: "status: {jobDeploymentStatus: Running}", jobview.Failed: "status: {jobDeploymentStatus: Failed, reason: SubmissionFailed}"},
	jobview.Spark:        {jobview.PhaseRunning: "status: {applicationState: {state: RUNNING}}"},
	jobview.Submitted:    {jobview.PhaseRunning: "status: {phase: Running}"},
	jobview.SparkConnect: {jobview.PhaseRunning: "status: {state: Ready}", jobview.Failed: "status: {state: Failed}"},
	jobview.Notebook:     {jobview.PhaseRunning: "status: {phase: Running}"},
	jobview.LightVM:      {jobview.PhaseRunning: "status: {phase: Running}"},
	jobview.Microservice: {},
}

// The recordings come from a real kubelet: go test ./test/jobs/status -record.
func TestEveryKindReportsEveryMishap(t *testing.T) {
	var recordings map[string]jobviewtest.Recording
	text, err := os.ReadFile("testdata/mishaps.json")
	if err == nil {
		err = json.Unmarshal(text, &recordings)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range jobview.All {
		statuses, listed := own[k]
		if k.IsSchedule() {
			continue
		} else if !listed {
			t.Fatalf("the test lacks the kind %s", k.API)
		}
		for _, m := range jobviewtest.All {
			r := recordings[m.Name]
			j := stored(t, k, statuses[m.State])
			if m.State == jobview.Failed && statuses[m.State] == "" {
				if f := k.FailureOf(&r.Pod); f.Cause != m.Cause || !strings.Contains(f.Message, m.MessagePart) {
					t.Errorf("%s, %s: the failure is %+v", k.API, m.Name, f)
				}
				continue
			}
			seen := jobview.Observed{Pods: k.InspectAll([]corev1.Pod{r.Pod}), Warnings: jobview.Warnings{}, NamespaceQueue: "home", BindsNamespaces: true}
			for i := range r.Events {
				seen.Warnings.Note(&r.Events[i])
			}
			for _, j := range []jobview.Job{j, j.Compact()} {
				s := j.Status(seen)
				if s.State != m.State || s.Reason != m.Reason || s.Cause != m.Cause || s.NeedsAction != m.NeedsAction || s.Queue != "home" ||
					!strings.Contains(s.Message, m.MessagePart) {
					t.Errorf("%s, %s: the status is %+v", k.API, m.Name, s)
				}
			}
		}
	}
}

func TestOnlyMessagesOfEarlierReleasesAreReadAsText(t *testing.T) {
	const failure = "driver exited with code 1: DeadlineExceeded, evicted, OOMKilled. See muster logs preemption-study"
	failed := func(message, annotation string) cause.Code {
		status, _ := json.Marshal(message)
		j := stored(t, jobview.Spark, "status: {applicationState: {state: FAILED, errorMessage: "+string(status)+"}}")
		j.Object.SetAnnotations(map[string]string{v1alpha1.CauseAnnotation: annotation})
		j = jobview.Spark.Of(j.Object)
		return j.Status(jobview.Observed{}).Cause
	}
	for _, c := range []struct {
		message, annotation string
		want                cause.Code
	}{
		{failure, "", cause.ProgramFailed},
		{"driver exited with code 137 (OOMKilled). Raise spec.driver.memory", "", cause.OOMKilled},
		{"driver was ended by the cluster: PreemptionByScheduler", "", cause.Evicted},
		{`spec.driver.memory: Invalid value: "much"`, "", cause.InvalidSetting},
		{"any wording", jobview.CauseAnnotation(cause.Evicted, "any wording"), cause.Evicted},
		{failure, jobview.CauseAnnotation(cause.Evicted, "an earlier failure"), cause.ProgramFailed},
	} {
		if got := failed(c.message, c.annotation); got != c.want {
			t.Errorf("%q with the annotation %q has the cause %s, want %s", c.message, c.annotation, got, c.want)
		}
	}
}

func TestRequestsIncludeLimitsWithoutARequest(t *testing.T) {
	j := stored(t, jobview.JobSet, `spec: {replicatedJobs: [{name: w, replicas: 2, template: {spec: {parallelism: 3, template: {spec: {
  containers: [{resources: {requests: {cpu: 500m}, limits: {cpu: 2, nvidia.com/gpu: 1}}}]}}}}}]}`)
	requests := j.Status(jobview.Observed{}).Requests
	if gpus := requests["nvidia.com/gpu"]; j.Wanted != 6 || requests.Cpu().String() != "3" || gpus.String() != "6" {
		t.Errorf("%d pods request %v", j.Wanted, requests)
	}
}

func TestKindNamesAreUnique(t *testing.T) {
	for _, k := range jobview.All {
		for _, name := range slices.Concat(k.Aliases, []string{k.Name, k.API, k.Resource().GroupResource().String()}) {
			if got := jobview.Named(name); got != k {
				t.Errorf("%s means %v, want %s", name, got, k.API)
			}
		}
	}
}

func TestQueuedSparkApplicationHasRequestsFromSpec(t *testing.T) {
	j := stored(t, jobview.Spark, `spec: {type: Scala, sparkVersion: 4.0.0, image: spark, mainClass: Pi, mainApplicationFile: "local:///pi.jar",
  driver: {cores: 1, memory: 1g}, executor: {instances: 3, cores: 2, memory: 4g, memoryOverhead: 1g, gpu: {name: nvidia.com/gpu, quantity: 1}}}`)
	requests := j.Status(jobview.Observed{}).Requests
	if gpus := requests["nvidia.com/gpu"]; requests.Cpu().String() != "7" || requests.Memory().String() != "16768Mi" || gpus.String() != "3" {
		t.Errorf("it requests %s CPUs, %s of memory and %s GPUs", requests.Cpu(), requests.Memory(), &gpus)
	}
}

func TestARecordedLossExplainsAFailureWithoutPods(t *testing.T) {
	const ignore = `podFailurePolicy: {rules: [{action: Ignore, onPodConditions: [{type: DisruptionTarget, status: "True"}]}]}`
	for _, c := range []struct {
		spec, failed string
		want         cause.Code
	}{
		{"", "00:00:02", cause.Evicted},
		{"", "00:10:00", cause.PodsFailed},
		{"template: {spec: {terminationGracePeriodSeconds: 600}}", "00:10:00", cause.Evicted},
		{ignore, "00:00:02", cause.PodsFailed},
	} {
		j := stored(t, jobview.BatchJob, "spec: {"+c.spec+"}, "+condition("Failed", `reason: BackoffLimitExceeded, lastTransitionTime: "2026-01-01T`+c.failed+`Z"`))
		j.Object.SetAnnotations(map[string]string{bookkeeping.Losses: `{"times": [1767225600]}`}) // 00:00:00
		j = jobview.BatchJob.Of(j.Object)
		if got := j.Status(jobview.Observed{}).Cause; got != c.want {
			t.Errorf("a Job with {%s} that failed at %s has the cause %s, want %s", c.spec, c.failed, got, c.want)
		}
	}
}

func TestARecordedLossExplainsAQueuedJobWithoutPods(t *testing.T) {
	failedAt := func(clock string) string {
		return `{status: {phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 1, finishedAt: "2026-01-01T` + clock + `Z"}}}]}}`
	}
	lost := time.Date(2026, 1, 1, 1, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		status, pods string
		later        time.Duration
		want         cause.Code
	}{
		"no pods":            {want: cause.Evicted},
		"an earlier failure": {pods: failedAt("00:59:00"), want: cause.Evicted},
		"a later failure":    {pods: failedAt("01:02:00"), later: 2 * time.Minute, want: cause.ProgramFailed},
		"new pods":           {status: "active: 2", want: cause.Starting},
		"resumed since":      {status: `startTime: "2026-01-01T01:01:00Z"`, later: time.Minute, want: cause.Starting},
		"long ago":           {later: time.Hour, want: cause.Starting},
	} {
		j := stored(t, jobview.BatchJob, "status: {"+c.status+"}")
		j.Object.SetAnnotations(map[string]string{bookkeeping.Losses: fmt.Sprintf(`{"times": [%d]}`, lost.Unix())})
		j = jobview.BatchJob.Of(j.Object)
		s := j.Status(jobview.Observed{Now: lost.Add(c.later), Pods: podsOf(t, jobview.BatchJob, c.pods)})
		if s.State != jobview.Queued || s.Cause != c.want || strings.Contains(s.Message, "2026-01-01T01:00:00Z") != (c.want == cause.Evicted) {
			t.Errorf("%s: got %s, %s, %q; want the cause %s", name, s.State, s.Cause, s.Message, c.want)
		}
	}
}

// manifest returns an object of a kind with its own metadata.
func manifest(t *testing.T, k *jobview.Kind, text string) *unstructured.Unstructured {
	t.Helper()
	data, err := yaml.YAMLToJSON([]byte("{apiVersion: " + k.Version.String() + ", kind: " + k.API + ", " + text + "}"))
	o := k.Object()
	if err == nil {
		err = o.UnmarshalJSON(data)
	}
	if err != nil {
		t.Fatal(err)
	}
	return o
}

func podsOf(t *testing.T, k *jobview.Kind, text string) []jobview.PodStatus {
	t.Helper()
	var pods []corev1.Pod
	if err := yaml.Unmarshal([]byte("["+text+"]"), &pods); err != nil {
		t.Fatal(err)
	}
	return k.InspectAll(pods)
}

func TestTheQueueIsTheOneThatIsCharged(t *testing.T) {
	const (
		label      = "metadata: {labels: {muster.sh/queue: q}}"
		annotation = "metadata: {annotations: {scheduling.volcano.sh/queue-name: q}}"
		field      = "spec: {runPolicy: {schedulingPolicy: {queue: field}}}"
		grouped    = "{metadata: {labels: {scheduling.x-k8s.io/pod-group: g}}}"
	)
	for _, c := range []struct {
		kind               *jobview.Kind
		object, pods, want string
	}{
		{jobview.TensorFlow, "spec: {tfReplicaSpecs: {Worker: {template: {" + label + "}}}}", "", "q"},
		{jobview.TensorFlow, "spec: {tfReplicaSpecs: {Worker: {template: {" + annotation + "}}}}", "", "q"},
		{jobview.TensorFlow, label + ", " + field, "", "field"},
		{jobview.Spark, "spec: {driver: {annotations: {scheduling.volcano.sh/queue-name: q}}}", "", "q"},
		{jobview.Spark, "spec: {}", "{metadata: {labels: {spark-role: executor, muster.sh/queue: q}}}", "home"},
		{jobview.SparkSchedule, label, "", "q"},
		{jobview.Submitted, annotation, "", "q"},
		{jobview.Schedule, "spec: {jobTemplate: {spec: {template: {" + annotation + "}}}}", "", "q"},
		{jobview.Notebook, "spec: {profile: large}", "{" + label + "}", "q"},
		{jobview.BatchJob, "spec: {}", "{" + label + ", status: {conditions: [{type: " + string(v1alpha1.QueuePodCondition) + ", message: kept}]}}", "kept"},
		{jobview.BatchJob, "spec: {}", "{" + label + ", status: {phase: Failed}}", "home"},
		{jobview.BatchJob, condition("Failed", ""), "{" + label + ", status: {phase: Failed}}", "q"},
		{jobview.PyTorch, field, grouped, "home"},
		{jobview.PyTorch, annotation + ", " + field, grouped, "q"},
		{jobview.PyTorch, field, "{metadata: {labels: {muster.sh/queue: q}, annotations: {scheduling.k8s.io/group-name: g}}}", "field"},
	} {
		j := c.kind.Stored(manifest(t, c.kind, c.object))
		j = j.Compact()
		if got := j.Status(jobview.Observed{Pods: podsOf(t, c.kind, c.pods), NamespaceQueue: "home"}).Queue; got != c.want {
			t.Errorf("%s {%s} with the pods [%s] has the queue %s, want %s", c.kind.API, c.object, c.pods, got, c.want)
		}
	}
}

func TestSubmissionPassesOnTheQueueAndChecksTheStartTimeout(t *testing.T) {
	for k, spec := range map[*jobview.Kind]string{
		jobview.BatchJob: "{template: {metadata: {labels: null}}}",
		jobview.Schedule: "{jobTemplate: {spec: {template: {}}}}",
		jobview.JobSet:   "{replicatedJobs: [{name: w, template: {spec: {template: {}}}}]}",
	} {
		o := manifest(t, k, "metadata: {labels: {muster.sh/queue: q}}, spec: "+spec)
		j := k.Stored(o)
		if s := j.Status(jobview.Observed{}); s.Queue != "default" || !strings.Contains(s.Message, `Queue "q" is not charged`) {
			t.Errorf("a %s from kubectl has the status %+v", k.API, s)
		}
		err := k.Complete(o, "muster")
		j = k.Stored(o)
		if s := j.Status(jobview.Observed{}); err != nil || s.Queue != "q" || s.Message != "" {
			t.Errorf("a submitted %s has the status %+v, error %v", k.API, s, err)
		}
	}
	for _, k := range jobview.All {
		err := k.Complete(manifest(t, k, "metadata: {annotations: {muster.sh/start-timeout: soon}}"), "muster")
		if err == nil || !strings.Contains(err.Error(), v1alpha1.StartTimeoutAnnotation) {
			t.Errorf("%s with an invalid start timeout: error %v", k.API, err)
		}
	}
}

func TestEventsExplainRefusedPods(t *testing.T) {
	const waiting = "{status: {conditions: [{type: " + string(v1alpha1.VerdictPodCondition) + ", reason: WaitingForPods}]}}"
	for response, want := range map[string]cause.Code{
		"exceeded quota: team, requested: pods=1, used: pods=3, limited: pods=3":   cause.ResourceQuotaExceeded,
		"exceeded quota: team, requested: pods=1, used: pods=0, limited: pods=0":   cause.ResourceQuotaExceeded,
		`error looking up service account a/team: serviceaccount "team" not found`: cause.PodRefused,
	} {
		message := `Error creating: pods "x-0" is forbidden: ` + response
		if got := refusal.Of(errors.New(message)).Cause; got != want { // Muster's operators use this.
			t.Errorf("%s: the operators report %s, want %s", response, got, want)
		}
		for _, c := range []struct {
			kind           *jobview.Kind
			fields, reason string
			about          corev1.ObjectReference
		}{
			{jobview.BatchJob, "spec: {}", "FailedCreate", corev1.ObjectReference{UID: "u"}},
			{jobview.PyTorch, "spec: {}", "FailedCreatePod", corev1.ObjectReference{UID: "u"}},
			{jobview.JobSet, "spec: {replicatedJobs: [{name: w, replicas: 2}]}", "FailedCreate", corev1.ObjectReference{Kind: "Job", Name: "x-w-1"}},
			{jobview.Ray, "status: {rayClusterName: x-1}", "FailedToCreateWorkerPod", corev1.ObjectReference{Kind: "RayCluster", Name: "x-1"}},
		} {
			j, warnings := c.kind.Stored(manifest(t, c.kind, "metadata: {name: x, uid: u}, "+c.fields)), jobview.Warnings{}
			warnings.Note(&corev1.Event{InvolvedObject: c.about, Type: corev1.EventTypeWarning, Reason: c.reason, Message: message, LastTimestamp: metav1.Now()})
			for _, pods := range []string{"", waiting} {
				if s := j.Status(jobview.Observed{Pods: podsOf(t, c.kind, pods), Warnings: warnings}); s.Cause != want || !strings.Contains(s.Message, "team") {
					t.Errorf("%s, %s: the status is %+v", c.kind.API, response, s)
				}
			}
		}
	}
}

func TestTrainersErrorExplainsOnlyATrainJobWithoutPods(t *testing.T) {
	j, warnings := jobview.TrainJob.Stored(manifest(t, jobview.TrainJob, "metadata: {name: x, uid: u}, spec: {}")), jobview.Warnings{}
	warnings.Note(&corev1.Event{
		InvolvedObject: corev1.ObjectReference{UID: "u"}, Type: corev1.EventTypeWarning, Reason: "TrainJobResourcesCreationFailed",
		Message: `ClusterTrainingRuntime "torhc" not found`, LastTimestamp: metav1.Now(),
	})
	for pods, want := range map[string]bool{"": true, "{spec: {nodeName: a}}": false} {
		s := j.Status(jobview.Observed{Pods: podsOf(t, jobview.TrainJob, pods), Warnings: warnings})
		if s.NeedsAction != want || strings.Contains(s.Message, "torhc") != want {
			t.Errorf("with the pods %q, the status is %+v", pods, s)
		}
	}
}

func TestTooManyLossesExplainEveryFailureOfAJob(t *testing.T) {
	const metadata = `metadata: {uid: j, annotations: {muster.sh/infrastructure-retries: "0", muster.sh/losses: '{"job": "j", "times": [1]}'}}, `
	pods := podsOf(t, jobview.BatchJob, "{status: {phase: Failed, containerStatuses: [{name: main, state: {terminated: {exitCode: 143}}}]}}")
	for _, reason := range []string{"DeadlineExceeded", "BackoffLimitExceeded", "PodFailurePolicy"} {
		j := jobview.BatchJob.Stored(manifest(t, jobview.BatchJob, metadata+condition("Failed", "reason: "+reason)))
		if s := j.Status(jobview.Observed{Pods: pods}); s.Reason != jobview.EndedByCluster || !strings.Contains(s.Message, "nodes once") {
			t.Errorf("%s: got %s: %s", reason, s.Reason, s.Message)
		}
	}
}

func TestMessagesNameTheCause(t *testing.T) {
	deadline := "spec: {activeDeadlineSeconds: 95}, " + condition("Failed", "reason: DeadlineExceeded")
	warnings := jobview.Warnings{}
	warnings.Note(&corev1.Event{
		InvolvedObject: corev1.ObjectReference{UID: "p"}, Type: corev1.EventTypeWarning, Reason: "FailedCreatePodSandBox",
		Message: strings.Repeat("failed to create the sandbox: ", 30) + "no addresses left",
	})
	for _, c := range []struct{ job, pods, want string }{
		{deadline, "", "time limit of 95s"},
		{"metadata: {annotations: {muster.sh/time-limit: 1m, " + v1alpha1.TimeLimitStateAnnotation + ": '{}'}}, " + deadline, "", "time limit of 1m"},
		{"spec: {}", "{metadata: {namespace: a}, spec: {volumes: [{persistentVolumeClaim: {claimName: lab-home}}]}, status: {conditions: [{type: " +
			string(v1alpha1.VerdictPodCondition) + ", reason: VolumeUnavailable}]}}", "pvc lab-home -n a"},
		{"spec: {template: {metadata: {annotations: {muster.sh/gang-members: '2'}}}}, " + condition("Failed", "reason: BackoffLimitExceeded"),
			`{metadata: {name: a}, status: {phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 1}}}]}},
			{metadata: {name: b}, status: {phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 137, reason: OOMKilled}}}]}}`,
			"pod b ran out of memory"},
		{"spec: {}", "{metadata: {uid: p}, spec: {nodeName: node}}", "no addresses left"},
		{"spec: {}", `{spec: {schedulingGates: [{name: example.com/gate}]},
  status: {conditions: [{type: PodScheduled, status: "False", reason: SchedulingGated, message: blocked}]}}`, "example.com/gate"},
	} {
		j := jobview.BatchJob.Stored(manifest(t, jobview.BatchJob, c.job))
		if s := j.Status(jobview.Observed{Pods: podsOf(t, jobview.BatchJob, c.pods), Warnings: warnings}); !strings.Contains(s.Message, c.want) {
			t.Errorf("got the message %q, want %q in it", s.Message, c.want)
		}
	}
}

func TestEveryKindReportsInvalidAnnotations(t *testing.T) {
	for _, k := range jobview.All {
		for _, key := range []string{
			v1alpha1.TimeLimitAnnotation, v1alpha1.MaxWaitAnnotation, v1alpha1.StartTimeoutAnnotation, v1alpha1.IdleTimeoutAnnotation,
			v1alpha1.NotifyURLAnnotation, v1alpha1.InfrastructureRetriesAnnotation, v1alpha1.AfterAnnotation,
		} {
			metadata := "metadata: {annotations: {" + key + ": 'very soon'}}"
			objects := []string{metadata, metadata + ", " + cmp.Or(own[k][jobview.PhaseRunning], "status: {}")}
			if k == jobview.Schedule {
				objects = append(objects, "spec: {jobTemplate: {"+metadata+"}}")
			}
			for _, object := range objects {
				j := k.Stored(manifest(t, k, object))
				j = j.Compact()
				s := j.Status(jobview.Observed{})
				if s.Cause != cause.InvalidSetting || !s.NeedsAction || !strings.Contains(s.Message, key) || !strings.Contains(s.Message, `"very soon"`) ||
					!strings.Contains(s.Message, "such as") {
					t.Errorf("%s {%s} has the status %+v", k.API, object, s)
				}
			}
		}
	}
}

func TestMoreUrgentCausesAndDependencies(t *testing.T) {
	const invalid = "metadata: {annotations: {muster.sh/time-limit: soon}}"
	for _, c := range []struct {
		object, pods string
		reason       jobview.Reason
		cause        cause.Code
	}{
		{invalid, "{spec: {nodeName: node}, status: {containerStatuses: [{state: {waiting: {reason: ErrImagePull}}}]}}", jobview.ImageUnavailable, cause.ImagePullFailed},
		{invalid, "{status: {conditions: [{type: " + string(v1alpha1.VerdictPodCondition) + ", reason: OverQuota}]}}", jobview.WaitingForQuota, cause.InvalidSetting},
		{invalid + ", " + condition("Complete", ""), "", "", ""},
		{`metadata: {annotations: {muster.sh/after: a, muster.sh/after-state: '{"invalid": true}'}}`, "", jobview.CannotStart, cause.InvalidSetting},
		{"spec: {suspend: true}, metadata: {annotations: {muster.sh/cancelled-by: x, muster.sh/cause: '" + jobview.CauseAnnotation(cause.StartTimeout, "x") + "'}}",
			"", jobview.NotStartedInTime, cause.StartTimeout},
	} {
		j := jobview.BatchJob.Stored(manifest(t, jobview.BatchJob, c.object))
		if s := j.Status(jobview.Observed{Pods: podsOf(t, jobview.BatchJob, c.pods)}); s.Reason != c.reason || s.Cause != c.cause || s.NeedsAction != (c.cause != "") {
			t.Errorf("{%s} with the pods [%s] has the status %+v", c.object, c.pods, s)
		}
	}
}

func TestOnlyAnInteractiveJobIsAbandoned(t *testing.T) {
	const status = "status: {phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 124}}}]}}"
	for labels, want := range map[string]cause.Code{"muster.sh/interactive: 'true'": cause.Abandoned, "": cause.ProgramFailed} {
		if got := podsOf(t, jobview.BatchJob, "{metadata: {labels: {"+labels+"}}, "+status)[0].Cause; got != want {
			t.Errorf("with the labels %q, the cause is %s, want %s", labels, got, want)
		}
	}
}

func TestEveryKindClassifiesExitsAlike(t *testing.T) {
	for _, k := range jobview.All {
		if k.IsSchedule() {
			continue
		}
		outOfHeap := cause.ProgramFailed
		if k == jobview.Spark || k == jobview.Submitted || k == jobview.SparkConnect {
			outOfHeap = cause.OOMKilled
		}
		for exit, want := range map[string]cause.Code{"exitCode: 128, reason: StartError": cause.ContainerCannotStart, "exitCode: 52": outOfHeap} {
			if got := podsOf(t, k, "{status: {phase: Failed, containerStatuses: [{state: {terminated: {"+exit+"}}}]}}")[0].Cause; got != want {
				t.Errorf("%s, %s: the cause is %s, want %s", k.API, exit, got, want)
			}
		}
	}
}

func TestRecentRestartsAreMentioned(t *testing.T) {
	j := stored(t, jobview.BatchJob, "spec: {}")
	pods := podsOf(t, jobview.BatchJob, `{metadata: {name: p}, spec: {nodeName: node}, status: {phase: Running, containerStatuses: [
  {restartCount: 4, state: {running: {}}, lastState: {terminated: {exitCode: 3, finishedAt: "2026-01-01T00:00:00Z"}}}]}}`)
	for minute, want := range map[int]string{1: "running. Pod p restarted recently after exit code 3 (restarts: 4)", 11: ""} {
		if s := j.Status(jobview.Observed{Pods: pods, Now: time.Date(2026, 1, 1, 0, minute, 0, 0, time.UTC)}); s.Message != want || s.NeedsAction {
			t.Errorf("after %d minutes, the status is %+v", minute, s)
		}
	}
}

func TestARestartLoopOfWholeJobsNeedsAction(t *testing.T) {
	now := time.Now()
	running := corev1.Pod{Spec: corev1.PodSpec{NodeName: "n"}, Status: corev1.PodStatus{Phase: corev1.PodRunning}}
	for k, status := range map[*jobview.Kind]string{
		jobview.JobSet: "status: {restarts: %d}", jobview.Ray: "status: {jobDeploymentStatus: Running, failed: %d}",
	} {
		for name, tc := range map[string]struct {
			restarts       int
			jobAge, podAge time.Duration
			cause          cause.Code
			mentioned      bool
		}{
			"no restart":    {0, time.Minute, time.Minute, "", false},
			"one restart":   {1, 2 * time.Minute, time.Minute, "", true},
			"a loop":        {5, 6 * time.Minute, time.Minute, cause.CrashLoop, true},
			"rare restarts": {5, 100 * time.Hour, time.Minute, "", true},
			"recovered":     {5, time.Hour, 55 * time.Minute, "", false},
		} {
			j := stored(t, k, fmt.Sprintf(status, tc.restarts))
			j.Object.SetCreationTimestamp(metav1.NewTime(now.Add(-tc.jobAge)))
			running.CreationTimestamp = metav1.NewTime(now.Add(-tc.podAge))
			s := j.Status(jobview.Observed{Pods: k.InspectAll([]corev1.Pod{running}), Now: now})
			if s.Cause != tc.cause || s.NeedsAction != (tc.cause != "") || strings.Contains(s.Message, "restarts: ") != tc.mentioned {
				t.Errorf("%s, %s: got %+v", k.Name, name, s)
			}
		}
	}
}

func TestATinyMemoryLimitIsNamed(t *testing.T) {
	limits := corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("512m")}
	pod := corev1.Pod{Spec: corev1.PodSpec{NodeName: "n", Containers: []corev1.Container{{Name: "main", Resources: corev1.ResourceRequirements{Limits: limits}}}}}
	if f := jobview.BatchJob.Obstacle(time.Now(), pod); f.Cause != cause.ContainerConfigInvalid || !strings.Contains(f.Message, `"512m"`) {
		t.Errorf("got %+v", f)
	}
}

func TestAJobSetWithoutPodsNeedsActionAfterAMinute(t *testing.T) {
	const inOrder = ", startupPolicy: {startupPolicyOrder: InOrder}"
	created := time.Unix(1_900_000_000, 0)
	for name, c := range map[string]struct{ policy, roles, missing string }{
		"no pods":                 {"", "", "for a."},
		"one role":                {"", "{name: a, active: 1}, {name: b}", "for b."},
		"both roles":              {"", "{name: a, active: 1}, {name: b, active: 1}", ""},
		"first role still starts": {inOrder, "{name: a, active: 1}, {name: b}", ""},
		"first role runs":         {inOrder, "{name: a, active: 1, ready: 1}, {name: b}", "for b."},
	} {
		o := stored(t, jobview.JobSet, "spec: {replicatedJobs: [{name: a}, {name: b}]"+c.policy+"}, status: {replicatedJobsStatus: ["+c.roles+"]}").Object
		o.SetCreationTimestamp(metav1.NewTime(created))
		j := jobview.JobSet.Of(o)
		early, late := j.Status(jobview.Observed{Now: created.Add(time.Second)}), j.Status(jobview.Observed{Now: created.Add(time.Hour)})
		if early.NeedsAction || (late.Cause == cause.Blocked) != (c.missing != "") || !strings.Contains(late.Message, c.missing) {
			t.Errorf("%s: the status is %+v and then %+v", name, early, late)
		}
	}
}

func TestAJobSetKeepsItsCrashLoopBetweenAttempts(t *testing.T) {
	j, now := stored(t, jobview.JobSet, "status: {restarts: 14}"), time.Unix(1_900_000_000, 0)
	j.Object.SetCreationTimestamp(metav1.NewTime(now.Add(-time.Minute)))
	if s := j.Status(jobview.Observed{Now: now}); s.Cause != cause.CrashLoop {
		t.Errorf("got %+v", s)
	}
}

func TestARestartingJobSetIsNotCalledRunning(t *testing.T) {
	j, now := stored(t, jobview.JobSet, "status: {restarts: 1}"), time.Unix(1_900_000_000, 0)
	j.Object.SetCreationTimestamp(metav1.NewTime(now.Add(-time.Second)))
	if s := j.Status(jobview.Observed{Now: now}); s.State != jobview.Queued || !strings.HasPrefix(s.Message, "starting again") {
		t.Errorf("got %+v", s)
	}
}

func TestAJobWithoutParallelismNeedsAction(t *testing.T) {
	j := stored(t, jobview.BatchJob, "spec: {parallelism: 0}")
	if s := j.Status(jobview.Observed{}); !s.NeedsAction || !strings.Contains(s.Message, "spec.parallelism") {
		t.Errorf("got %+v", s)
	}
}

func TestAServiceReportsTheProblemOfItsNewestVersion(t *testing.T) {
	pod := func(name, minute, status string) string {
		return fmt.Sprintf(`{metadata: {name: %s, creationTimestamp: "2026-01-01T00:%s:00Z", labels: {pod-template-hash: %[1]s}},
			spec: {nodeName: node}, status: {%[3]s}},`, name, minute, status)
	}
	old := pod("old", "00", "phase: Pending, containerStatuses: [{state: {waiting: {reason: ImagePullBackOff}}}]")
	crashes := `phase: Running, conditions: [{type: Ready, status: "False"}], containerStatuses: [{restartCount: 4,
		state: {waiting: {reason: CrashLoopBackOff}}, lastState: {terminated: {exitCode: 3, finishedAt: "2026-01-01T00:02:00Z"}}}]`
	for pods, want := range map[string]cause.Code{old: cause.ImagePullFailed, old + pod("new", "01", crashes): cause.CrashLoop} {
		j, seen := stored(t, jobview.Microservice, "spec: {}"), jobview.Observed{Pods: podsOf(t, jobview.Microservice, pods)}
		if s := j.Status(seen); s.Cause != want || len(s.Pods) != len(seen.Pods) {
			t.Errorf("got %+v, want the cause %s and all pods", s, want)
		}
	}
}

func TestFailedProbesAndHooksAreNamed(t *testing.T) {
	const (
		liveness  = "Liveness probe failed"
		readiness = "Readiness probe failed: dial tcp 10.0.0.1:80: connect: connection refused"
		at        = `finishedAt: "2026-01-01T00:00:00Z"`
		killed    = "phase: Failed, containerStatuses: [{state: {terminated: {exitCode: 137, " + at + "}}}]"
		restarted = "phase: Running, containerStatuses: [{restartCount: 1, state: {running: {}}, lastState: {terminated: {exitCode: 137, " + at + "}}}]"
	)
	now, failed := time.Date(2026, 1, 1, 0, 0, 5, 0, time.UTC), own[jobview.BatchJob][jobview.Failed]
	for name, c := range map[string]struct {
		kind                      *jobview.Kind
		object, pod, reason, text string
		age                       time.Duration
		named                     bool
	}{
		"liveness probe": {jobview.BatchJob, failed, killed, "Unhealthy", liveness, 0, true},
		"hook":           {jobview.BatchJob, failed, killed, "FailedPostStartHook", "PostStartHook failed", 0, true},
		"TFJob":          {jobview.TensorFlow, condition("Failed", "message: 'failed: exit code 137'"), killed, "Unhealthy", liveness, 0, true},
		"restart":        {jobview.Microservice, "spec: {}", restarted, "Unhealthy", liveness, 0, true},
		"old failure":    {jobview.BatchJob, failed, killed, "Unhealthy", liveness, time.Hour, false},
		"own exit":       {jobview.BatchJob, failed, strings.Replace(killed, "137", "3", 1), "Unhealthy", liveness, 0, false},
		"OOM kill":       {jobview.BatchJob, failed, strings.Replace(killed, "137", "137, reason: OOMKilled", 1), "Unhealthy", liveness, 0, false},
		"readiness only": {jobview.BatchJob, failed, killed, "Unhealthy", readiness, 0, false},
		"closed port":    {jobview.Microservice, "spec: {}", `phase: Running, conditions: [{type: Ready, status: "False"}]`, "Unhealthy", readiness, 0, true},
		"normal start":   {jobview.Notebook, "spec: {}", `phase: Running, conditions: [{type: Ready, status: "False"}]`, "Unhealthy", readiness, 0, false},
		"ready by now":   {jobview.Microservice, "spec: {}", `phase: Running, conditions: [{type: Ready, status: "True"}]`, "Unhealthy", readiness, 0, false},
	} {
		seen := jobview.Observed{Pods: podsOf(t, c.kind, "{metadata: {uid: p}, spec: {nodeName: node}, status: {"+c.pod+"}}"), Warnings: jobview.Warnings{}, Now: now}
		seen.Warnings.Note(&corev1.Event{
			InvolvedObject: corev1.ObjectReference{UID: "p"}, Type: corev1.EventTypeWarning, Reason: c.reason, Message: c.text, LastTimestamp: metav1.NewTime(now.Add(-c.age)),
		})
		j := stored(t, c.kind, c.object)
		if s := j.Status(seen); strings.Contains(s.Message, c.text) != c.named || c.named && !seen.Pods[0].MayHaveWarnings() {
			t.Errorf("%s: the status is %+v", name, s)
		}
	}
}

func TestAGangThatIsLargerThanItsJobNeedsAction(t *testing.T) {
	const waiting = "{status: {conditions: [{type: " + string(v1alpha1.VerdictPodCondition) + ", reason: WaitingForPods}]}},"
	for _, c := range []struct {
		members, pods int
		want          cause.Code
	}{{3, 2, cause.InvalidSetting}, {3, 1, cause.WaitingForPods}, {2, 2, cause.WaitingForPods}} {
		spec := fmt.Sprintf("spec: {parallelism: 2, template: {metadata: {annotations: {muster.sh/gang-members: '%d'}}}}", c.members)
		for k, fields := range map[*jobview.Kind]string{jobview.BatchJob: spec, jobview.JobSet: "spec: {replicatedJobs: [{template: {" + spec + "}}]}"} {
			j := stored(t, k, fields)
			s := j.Status(jobview.Observed{Pods: podsOf(t, k, strings.Repeat(waiting, c.pods))})
			if s.Cause != c.want || s.NeedsAction != (c.want == cause.InvalidSetting) {
				t.Errorf("%s, %+v: the status is %+v", k.API, c, s)
			}
		}
	}
}

func TestTooSmallResourceQuotaDoesNotSuggestDeletingPods(t *testing.T) {
	const tooSmall, inUse = "requests.cpu: 4 needed, 3 allowed", "Delete pods"
	template := func(members string) string {
		return "template: {metadata: {annotations: {muster.sh/gang-members: '" + members + "'}}, spec: {containers: [{resources: {limits: {cpu: 1}}}]}}"
	}
	for _, c := range []struct {
		kind       *jobview.Kind
		spec, want string
	}{
		{jobview.BatchJob, "parallelism: 4, " + template("4"), tooSmall},
		{jobview.BatchJob, "parallelism: 4, " + template("3"), inUse},
		{jobview.JobSet, "replicatedJobs: [{replicas: 4, template: {spec: {" + template("4") + "}}}]", tooSmall},
		{jobview.JobSet, "replicatedJobs: [{replicas: 4, template: {spec: {" + template("") + "}}}]", inUse},
		{jobview.PyTorch, "pytorchReplicaSpecs: {Worker: {replicas: 4, " + template("") + "}}", tooSmall},
	} {
		j, warnings := c.kind.Stored(manifest(t, c.kind, "metadata: {uid: u}, spec: {"+c.spec+"}")), jobview.Warnings{}
		warnings.Note(&corev1.Event{
			InvolvedObject: corev1.ObjectReference{UID: "u"}, Type: corev1.EventTypeWarning, Reason: "FailedCreate",
			Message: `pods "x" is forbidden: exceeded quota: team, requested: requests.cpu=1, used: requests.cpu=3, limited: requests.cpu=3`,
		})
		j = j.Compact()
		if s := j.Status(jobview.Observed{Warnings: warnings}); s.Cause != cause.ResourceQuotaExceeded || !strings.Contains(s.Message, c.want) {
			t.Errorf("%s {%s}: got %+v, want %q", c.kind.API, c.spec, s, c.want)
		}
	}
}

func TestAMissingNodeIsNamed(t *testing.T) {
	created := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for status, blocked := range map[string]bool{"{}": true, `{conditions: [{type: PodScheduled, status: "True"}]}`: false} {
		pods := podsOf(t, jobview.BatchJob, `{metadata: {creationTimestamp: "2026-01-01T00:00:00Z"}, spec: {nodeName: node-9}, status: `+status+"}")
		j := stored(t, jobview.BatchJob, "spec: {}")
		early, late := j.Status(jobview.Observed{Pods: pods, Now: created}), j.Status(jobview.Observed{Pods: pods, Now: created.Add(time.Minute)})
		if early.NeedsAction || late.NeedsAction != blocked || strings.Contains(late.Message, "node-9") != blocked {
			t.Errorf("%s: the status is %+v and then %+v", status, early, late)
		}
	}
}

func TestACronJobReportsARefusedRun(t *testing.T) {
	const response = `Error creating job: jobs.batch "a-1" is forbidden: exceeded quota: q, ` +
		"requested: count/jobs.batch=1, used: count/jobs.batch=0, limited: count/jobs.batch=0"
	for status, want := range map[string]cause.Code{
		"{}": cause.ResourceQuotaExceeded, `{lastScheduleTime: "2026-01-01T00:00:00Z"}`: cause.ResourceQuotaExceeded,
		`{lastScheduleTime: "2026-01-01T00:02:00Z"}`: "", "{active: [{name: a-1}]}": "",
	} {
		j, seen := stored(t, jobview.Schedule, "status: "+status), jobview.Observed{Warnings: jobview.Warnings{}}
		seen.Warnings.Note(&corev1.Event{
			InvolvedObject: corev1.ObjectReference{UID: j.Object.GetUID()}, Type: corev1.EventTypeWarning, Reason: "FailedCreate",
			Message: response, LastTimestamp: metav1.Date(2026, 1, 1, 0, 1, 0, 0, time.UTC),
		})
		if s := j.Status(seen); s.State != jobview.Scheduled || s.Cause != want {
			t.Errorf("%s: got %+v, want the cause %q", status, s, want)
		}
	}
}

func TestASlowStartIsNeverSilent(t *testing.T) {
	const bound = `{metadata: {name: p}, spec: {nodeName: node}, status: {conditions: [{type: PodScheduled, status: "True"}]}}`
	created := time.Unix(1_900_000_000, 0)
	for pods, want := range map[string]string{"": "no pod is running", bound: "waiting for node node"} {
		j := stored(t, jobview.BatchJob, "spec: {}")
		j.Object.SetCreationTimestamp(metav1.NewTime(created))
		if s := j.Status(jobview.Observed{Pods: podsOf(t, jobview.BatchJob, pods), Now: created.Add(time.Hour)}); !strings.Contains(s.Message, want) {
			t.Errorf("got %+v, want the message %q", s, want)
		}
	}
}

func TestACronJobThatNeverRunsNeedsAction(t *testing.T) {
	for schedule, never := range map[string]bool{"0 0 30 2 *": true, "0 0 29 2 *": false, "@daily": false, "TZ=UTC": false} {
		j := stored(t, jobview.Schedule, `spec: {schedule: "`+schedule+`"}`)
		if s := j.Status(jobview.Observed{}); s.NeedsAction != never {
			t.Errorf("%s: got %+v", schedule, s)
		}
	}
}

func TestAServiceHasTheSameCauseDuringAnUpdate(t *testing.T) {
	const waiting = `{status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "0/1 nodes are available"}]}}`
	seen := jobview.Observed{Pods: podsOf(t, jobview.Microservice, waiting)}
	first := stored(t, jobview.Microservice, "spec: {}")
	want := first.Status(seen)
	update := stored(t, jobview.Microservice, `status: {message: "version 2 waits", conditions: [{type: Available, status: "True"},
		{type: UpToDate, status: "False", reason: `+string(want.Reason)+`}]}`)
	if got := update.Status(seen); got.State != jobview.PhaseRunning || got.Cause != want.Cause {
		t.Errorf("got %+v, want the cause %s", got, want.Cause)
	}
}

func TestAJobDoesNotWaitForARetryBeforeItsControllerHasDecided(t *testing.T) {
	failed := corev1.Pod{Spec: corev1.PodSpec{NodeName: "n"}, Status: corev1.PodStatus{
		Phase: corev1.PodFailed, ContainerStatuses: []corev1.ContainerStatus{{State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 3}}}},
	}}
	seen := jobview.Observed{Pods: jobview.BatchJob.InspectAll([]corev1.Pod{failed})}
	for status, want := range map[string]jobview.Phase{"{active: 1}": jobview.PhaseRunning, "{failed: 1}": jobview.Queued} {
		j := stored(t, jobview.BatchJob, "status: "+status)
		if got := j.Status(seen); got.State != want {
			t.Errorf("with the status %s, the job is %s (%s), want %s", status, got.State, got.Message, want)
		}
	}
}

func TestAJobNamesItsTimeLimitWhileItsPodsAreStopped(t *testing.T) {
	j := stored(t, jobview.BatchJob, "spec: {activeDeadlineSeconds: 10}, "+condition("FailureTarget", "reason: DeadlineExceeded"))
	if s := j.Status(jobview.Observed{}); s.State != jobview.PhaseRunning || !strings.Contains(s.Message, "time limit of 10s") {
		t.Errorf("the job is %s: %s", s.State, s.Message)
	}
}

func TestASuspendedJobThatIsAboutToFailIsNotRunning(t *testing.T) {
	j := stored(t, jobview.BatchJob, "spec: {suspend: true}, "+condition("FailureTarget", "reason: PodFailurePolicy"))
	if s := j.Status(jobview.Observed{}); s.State != jobview.Suspended || !strings.Contains(s.Message, "ends when you resume it") {
		t.Errorf("the job is %s: %s", s.State, s.Message)
	}
}

func TestAServiceWithoutAQueueIsChargedOnlyInABoundNamespace(t *testing.T) {
	j := stored(t, jobview.Microservice, "spec: {}")
	for binds, want := range map[bool]string{false: "", true: "home"} {
		if got := j.Status(jobview.Observed{NamespaceQueue: "home", BindsNamespaces: binds}).Queue; got != want {
			t.Errorf("with bindNamespaces=%t, the queue is %q, want %q", binds, got, want)
		}
	}
}

func TestATrainingJobThatHasLostAllItsNodesIsQueued(t *testing.T) {
	waiting := corev1.Pod{Status: corev1.PodStatus{Phase: corev1.PodPending}}
	running := corev1.Pod{Spec: corev1.PodSpec{NodeName: "n"}, Status: corev1.PodStatus{Phase: corev1.PodRunning}}
	for _, k := range []*jobview.Kind{jobview.TensorFlow, jobview.PyTorch} {
		j := stored(t, k, condition("Running", ""))
		for want, pods := range map[jobview.Phase][]corev1.Pod{jobview.Queued: {waiting, waiting}, jobview.PhaseRunning: {waiting, running}} {
			if got := j.Status(jobview.Observed{Pods: k.InspectAll(pods)}).State; got != want {
				t.Errorf("%s: got %s, want %s", k.API, got, want)
			}
		}
	}
}
