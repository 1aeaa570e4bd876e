package jobview

import (
	"cmp"
	"slices"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"k8s.io/apimachinery/pkg/labels"

	"muster.sh/muster/internal/job/cause"
)

const (
	rayCluster = "ray.io/cluster"
	rayQueue   = "volcano.sh/queue-name"
)

// Ray is the kind of RayJobs, which KubeRay runs. The pods of a RayJob belong either to its RayCluster, or to the
// Kubernetes Job that submits the program and prints the program's output.
var Ray = &Kind{
	Name: "ray", API: "RayJob", External: true,
	Title: "Ray job", Caption: "Ray",
	GangOwner:   Owner{Kind: "podgroup", Name: "ray-%s-pg"},
	Version:     schema.GroupVersion{Group: "ray.io", Version: "v1"},
	Label:       batchv1.JobNameLabel,
	secondLabel: rayCluster,
	secondGroup: func(o client.Object) string { return stringAt(o, "status", "rayClusterName") },
	claims: func(p *corev1.Pod) bool {
		return p.Labels[rayCluster] != "" || len(p.Spec.Containers) > 0 &&
			slices.ContainsFunc(p.Spec.Containers[0].Env, func(v corev1.EnvVar) bool { return v.Name == "RAY_JOB_SUBMISSION_ID" })
	},
	Role: func(p *corev1.Pod) string {
		switch p.Labels["ray.io/node-type"] {
		case "":
			return "submitter-" + nameSuffix(p)
		case "head":
			return "head"
		}
		return p.Labels["ray.io/group"] + "-" + nameSuffix(p)
	},
	Container: defaultContainer,
	Fields:    rayJob{},
	Deadline:  []string{"spec", "activeDeadlineSeconds"},
	suspend:   []string{"spec", "suspend"},
	// KubeRay marks a suspended RayJob as failed unless shutdownAfterJobFinishes is true.
	suspendAlso: []string{"spec", "shutdownAfterJobFinishes"},
	// If a RayJob that uses an existing Ray cluster is suspended, KubeRay marks the RayJob as failed and leaves the
	// program running.
	suspendable: func(o client.Object) bool { return stringAt(o, "spec", "clusterSelector", rayCluster) == "" },
	// The kind has no queueFields, because KubeRay never updates the queue or the priority of its PodGroup.
	complete: completeRay, flavorsInPods: true,
	lead:    []string{"submitter", "head"},
	podSets: func(o client.Object) []PodSet { return decode[rayJob](o).podSets() },
	run:     func(o client.Object) Run { return decode[rayJob](o).run() },
	read: func(o client.Object) Job {
		j := decode[rayJob](o).read()
		j.Queue = cmp.Or(o.GetLabels()[rayQueue], j.Queue)
		j.creators = []types.UID{
			nameKey("RayCluster", o.GetNamespace(), stringAt(o, "status", "rayClusterName")), nameKey("Job", o.GetNamespace(), o.GetName()),
		}
		return j
	},
}

// completeRay copies the queue and the flavors of a RayJob to its pod templates, and its queue to the label from which KubeRay
// fills a PodGroup.
func completeRay(o *unstructured.Unstructured, _ string) (err error) {
	queue := QueueOf(o)
	if queue != "" && o.GetLabels()[rayQueue] == "" {
		o.SetLabels(labels.Merge(o.GetLabels(), labels.Set{rayQueue: queue}))
	}
	head, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "rayClusterSpec", "headGroupSpec")
	workers, _, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "rayClusterSpec", "workerGroupSpecs")
	groups, _ := workers.([]any)
	for _, group := range append(slices.Clip(groups), head) {
		spec, _ := group.(map[string]any)
		err = cmp.Or(err, passOnQueue(spec, queue), passOnFlavors(spec, o))
	}
	return err
}

func stringAt(o client.Object, path ...string) string {
	stored, ok := o.(*unstructured.Unstructured)
	if !ok {
		return ""
	}
	text, _, _ := unstructured.NestedString(stored.Object, path...)
	return text
}

// rayJob holds the fields of a RayJob that this package reads.
type rayJob struct {
	Spec struct {
		Suspend        bool `json:"suspend"`
		RayClusterSpec *struct {
			HeadGroupSpec    rayGroup   `json:"headGroupSpec"`
			WorkerGroupSpecs []rayGroup `json:"workerGroupSpecs"`
		} `json:"rayClusterSpec"`
	} `json:"spec"`
	Status struct {
		JobStatus           string       `json:"jobStatus"`
		Failed              int          `json:"failed"`
		JobDeploymentStatus string       `json:"jobDeploymentStatus"`
		Reason              string       `json:"reason"`
		Message             string       `json:"message"`
		StartTime           *metav1.Time `json:"startTime"`
		EndTime             *metav1.Time `json:"endTime"`
	} `json:"status"`
}

type rayGroup struct {
	GroupName   string                 `json:"groupName"`
	Replicas    *int32                 `json:"replicas"`
	MinReplicas *int32                 `json:"minReplicas"`
	MaxReplicas *int32                 `json:"maxReplicas"`
	Suspend     bool                   `json:"suspend"`
	NumOfHosts  int32                  `json:"numOfHosts"`
	Template    corev1.PodTemplateSpec `json:"template"`
}

func (r *rayJob) podSets() []PodSet {
	cluster := r.Spec.RayClusterSpec
	if cluster == nil { // The RayJob uses an existing Ray cluster.
		return nil
	}
	sets := []PodSet{{Role: "head", Count: 1, Template: cluster.HeadGroupSpec.Template}}
	for i := range cluster.WorkerGroupSpecs {
		g := &cluster.WorkerGroupSpecs[i]
		replicas := ptr.Deref(g.Replicas, 0)
		replicas = max(min(replicas, ptr.Deref(g.MaxReplicas, replicas)), ptr.Deref(g.MinReplicas, 0))
		if count := int(replicas) * int(max(g.NumOfHosts, 1)); count > 0 && !g.Suspend {
			sets = append(sets, PodSet{Role: g.GroupName, Count: count, Template: g.Template})
		}
	}
	return sets
}

// rayFailures maps the reasons of a failed RayJob to causes. For other reasons, the cause comes from the pods.
var rayFailures = map[string]cause.Code{
	"DeadlineExceeded": cause.DeadlineExceeded, "ValidationFailed": cause.InvalidSetting, "AppFailed": cause.ProgramFailed,
	"PreRunningDeadlineExceeded": cause.DeadlineExceeded,
}

func (r *rayJob) read() Job {
	sets, s := r.podSets(), &r.Status
	j := Job{
		restarts: Restarts{Count: s.Failed},
		State:    cmp.Or(s.JobDeploymentStatus, "New"), Paused: r.Spec.Suspend, Wanted: countPods(sets),
		Started: timeOf(s.StartTime), Finished: timeOf(s.EndTime),
	}
	if len(sets) > 0 {
		j.Queue = QueueOf(&sets[0].Template)
	}
	switch j.State {
	case "Complete":
		j.Ended, j.Failed = true, s.JobStatus == "FAILED" || s.JobStatus == "STOPPED"
	case "Failed", "ValidationFailed":
		j.Ended, j.Failed = true, true
	}
	if j.Failed {
		j.Cause, j.Message = cmp.Or(rayFailures[s.Reason], cause.PodsFailed), cmp.Or(s.Message, s.Reason, "the Ray job is "+s.JobStatus)
	}
	return j
}

func (r *rayJob) run() Run {
	run := Run{Suspended: r.Spec.Suspend, Since: timeOf(r.Status.StartTime), InQueue: true}
	switch r.Status.JobDeploymentStatus {
	case "": // The start time is from the previous run, if there was one.
		run.Begun, run.Since = !run.Since.IsZero(), time.Time{}
	case "Running":
		run.Begun, run.Taken = true, true
		fallthrough
	case "Initializing":
		run.Starting = r.Spec.RayClusterSpec != nil // The pods of an existing cluster are shared with other jobs.
	}
	return run
}
