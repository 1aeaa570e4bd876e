package terminal

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
)

// collection is a group of routes. Its kind is nil for jobs, which have several kinds.
type collection struct {
	noun string
	kind *jobview.Kind
}

var collections = []collection{{"job", nil}, {"notebook", jobview.Notebook}, {"service", jobview.Microservice}, {"vm", jobview.LightVM}}

// target is a running container.
type target struct {
	namespace, pod, container string
	// isMachine reports whether the container runs the operating system of a VM.
	isMachine bool
}

// String returns the name of the container in the audit trail.
func (t *target) String() string { return "Pod/" + t.namespace + "/" + t.pod + "/" + t.container }

// find returns a workload. A workload that the caller may not see gets the same response as a missing one.
func (a *API) find(ctx context.Context, c collection, id string) (*jobview.Job, error) {
	if c.kind == nil {
		return a.Jobs.Open(ctx, id)
	}
	o, err := jobs.FindServer(ctx, a.Objects, c.kind, c.noun, id)
	if err != nil {
		return nil, err
	}
	workload := c.kind.Stored(o)
	return &workload, nil
}

// selectContainer returns the container that a request names, if it runs in a pod of the workload.
func (a *API) selectContainer(ctx context.Context, workload *jobview.Job, r *Request) (*target, error) {
	if r.Pod == "" {
		return nil, problem.New(http.StatusBadRequest, "no pod is selected", "Name one of the workload's pods in the parameter pod.")
	}
	pod, err := a.Cluster.CoreV1().Pods(workload.Object.GetNamespace()).Get(ctx, r.Pod, metav1.GetOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		return nil, problem.Of(err)
	}
	if err != nil || !belongs(pod, workload) {
		return nil, problem.New(http.StatusNotFound, fmt.Sprintf("%s has no pod %q", workload.Object.GetName(), r.Pod),
			"The pod may have been replaced. Choose a current pod.").WithCode("NoSuchPod")
	}
	name := cmp.Or(r.Container, workload.Kind.Container(pod))
	isRunning := func(s corev1.ContainerStatus) bool { return s.Name == name && s.State.Running != nil }
	if !slices.ContainsFunc(slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses), isRunning) {
		return nil, problem.New(http.StatusConflict, fmt.Sprintf("container %q of pod %s is not running", name, pod.Name),
			"Wait until it has started, or choose another container.").WithCode("NotRunning")
	}
	return &target{pod.Namespace, pod.Name, name, workload.Kind == jobview.LightVM && name == vmpod.Container}, nil
}

func belongs(pod *corev1.Pod, workload *jobview.Job) bool {
	groups := workload.PodGroups()
	return slices.ContainsFunc(jobview.GroupsOf(pod, []*jobview.Kind{workload.Kind}), func(g jobview.PodGroup) bool {
		return slices.Contains(groups, g)
	})
}
