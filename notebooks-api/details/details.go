package details

import (
	"cmp"
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/vm/vmspec"
	"muster.sh/muster/notebooks-api/jobs"
)

// WorkloadDetails holds the facts of a workload of any kind.
type WorkloadDetails struct {
	UID       string `json:"uid"`
	Kind      string `json:"kind" example:"Job"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	User      string `json:"user,omitempty" doc:"The user who created the workload, if that is recorded."`
	Queue     string `json:"queue,omitempty" doc:"The queue that the workload is charged to."`

	Created  time.Time `json:"created,omitzero"`
	Started  time.Time `json:"started,omitzero"`
	Finished time.Time `json:"finished,omitzero"`
	Deleted  time.Time `json:"deleted,omitzero" doc:"The time at which a job was deleted. A deleted job has no containers, pods or manifest."`

	Requests   map[string]string   `json:"requests,omitempty" doc:"The sum of the resource requests of the workload's pods."`
	Containers []WorkloadContainer `json:"containers" nullable:"false" doc:"The containers of each role."`
	Pods       []WorkloadPod       `json:"pods" nullable:"false" doc:"The existing pods. Pods with a problem come first."`
	MorePods   bool                `json:"morePods,omitempty" doc:"True if the list of pods is cut off, which happens after about 5000 pods."`
	Manifest   string              `json:"manifest,omitempty" doc:"The workload as YAML that can be submitted again, without the fields that the cluster has set."`
	Omissions
}

// WorkloadPod is a pod of a workload.
type WorkloadPod struct {
	jobview.PodStatus
	Created    time.Time `json:"created,omitzero"`
	Ready      bool      `json:"ready,omitempty"`
	Containers []string  `json:"containers" nullable:"false" doc:"The names of the pod's containers. The main container is first, and init containers are last."`
}

func (a *API) details(ctx context.Context, w *workload) (*WorkloadDetails, error) {
	o := w.Object
	d := &WorkloadDetails{
		UID: string(o.GetUID()), Kind: w.Kind.API, Namespace: o.GetNamespace(), Name: o.GetName(), Created: o.GetCreationTimestamp().UTC(),
		User: o.GetAnnotations()[v1alpha1.SubmittedByAnnotation], Started: w.Started.UTC(), Pods: []WorkloadPod{},
	}
	var observed podSamples
	var err error
	d.MorePods, err = a.eachPod(ctx, w, func(pod *corev1.Pod) {
		d.Pods = append(d.Pods, podOf(w.Kind, pod))
		observed.add(w.Kind.RoleName(pod), &pod.Spec)
	})
	if err := d.tolerate("pods", err); err != nil {
		return nil, err
	}
	slices.SortFunc(d.Pods, func(a, b WorkloadPod) int {
		return cmp.Or(min(len(b.Cause), 1)-min(len(a.Cause), 1), jobview.CompareRoles(a.Role, b.Role), b.Created.Compare(a.Created))
	})
	d.Containers = containersOf(w, observed)
	if job := w.view; job != nil {
		d.User, d.Queue, d.Requests = job.User, job.EffectiveQueue, job.Requests
		d.Started, d.Finished, d.Deleted = job.Started, job.Finished, job.Deleted
		if job.State == jobs.Queued { // A job that has lost its pods can be queued again.
			d.Started = time.Time{}
		}
	} else {
		status := a.serverStatus(ctx, w, d.Pods)
		if vm, isVM := o.(*v1alpha1.LightVM); isVM { // Like the container, the sum ignores a pending resize.
			current := *vm
			current.Spec.Resources = vmspec.CurrentResources(vm)
			status.Requests = new(w.Kind.Of(&current)).Status(jobview.Observed{}).Requests
		}
		d.Queue, d.Requests = status.Queue, amounts(status.Requests)
	}
	d.Manifest, err = manifestOf(w)
	return d, err
}

// serverStatus returns the status of a workload that is not a job.
func (a *API) serverStatus(ctx context.Context, w *workload, pods []WorkloadPod) jobview.Status {
	seen := jobview.Observed{Now: time.Now(), BindsNamespaces: a.BindNamespaces}
	for i := range pods {
		seen.Pods = append(seen.Pods, pods[i].PodStatus)
	}
	if namespace, err := a.cluster.CoreV1().Namespaces().Get(ctx, w.Object.GetNamespace(), metav1.GetOptions{}); err == nil {
		seen.NamespaceQueue = jobview.QueueOf(namespace)
	}
	return w.Status(seen)
}

func podOf(kind *jobview.Kind, pod *corev1.Pod) WorkloadPod {
	p := WorkloadPod{PodStatus: kind.Inspect(pod), Created: pod.CreationTimestamp.UTC(), Containers: []string{}}
	p.Ready = slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
	for _, containers := range [][]corev1.Container{pod.Spec.Containers, pod.Spec.InitContainers} {
		for i := range containers {
			p.Containers = append(p.Containers, containers[i].Name)
		}
	}
	if i := slices.Index(p.Containers, kind.Container(pod)); i > 0 {
		p.Containers[0], p.Containers[i] = p.Containers[i], p.Containers[0]
	}
	return p
}

func amounts(resources corev1.ResourceList) map[string]string {
	texts := map[string]string{}
	for name, amount := range resources {
		texts[string(name)] = amount.String()
	}
	return texts
}
