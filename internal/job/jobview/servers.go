package jobview

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/kube/lenient"
)

// SubmitPath returns the HTTP API route that accepts a manifest of the kind.
func (k *Kind) SubmitPath() string {
	if k.Class == ServerClass {
		return "/v1/" + k.Name + "s:submit"
	}
	return "/v1/jobs"
}

// Notebook is the kind of Notebooks.
var Notebook = &Kind{
	Name: "notebook", API: "Notebook", Aliases: []string{"nb"}, Class: ServerClass,
	Title:     "notebook",
	Version:   v1alpha1.GroupVersion,
	Label:     v1alpha1.NotebookLabel,
	Role:      func(*corev1.Pod) string { return "server" },
	Container: defaultContainer,
	typed:     lenient.Reader[v1alpha1.Notebook](),
	read: func(o client.Object) Job {
		nb := o.(*v1alpha1.Notebook)
		return readOnePod(ownQueue(nb, nb.Spec.Queue), nb.Spec.Stopped,
			string(nb.Status.Phase), nb.Status.Reason, nb.Status.Message, nb.Status.StartedAt)
	},
}

// LightVM is the kind of LightVMs.
var LightVM = &Kind{
	Name: "vm", API: "LightVM", Class: ServerClass,
	Title: "VM", Caption: "Light VM",
	Version:   v1alpha1.GroupVersion,
	Label:     v1alpha1.LightVMLabel,
	Role:      func(*corev1.Pod) string { return "machine" },
	Container: defaultContainer,
	typed:     lenient.Reader[v1alpha1.LightVM](),
	podSets: func(o client.Object) []PodSet {
		return oneContainer("machine", 1, o.(*v1alpha1.LightVM).Spec.Resources)
	},
	read: func(o client.Object) Job {
		vm := o.(*v1alpha1.LightVM)
		return readOnePod(ownQueue(vm, vm.Spec.Queue), vm.Spec.Stopped,
			string(vm.Status.Phase), vm.Status.Reason, vm.Status.Message, vm.Status.StartedAt)
	},
}

// ownQueue returns the queue in the spec of one of Muster's own kinds, or else the queue in its label.
func ownQueue(o client.Object, inSpec string) string {
	return cmp.Or(inSpec, o.GetLabels()[v1alpha1.QueueLabel])
}

// readOnePod reads the status of a Notebook or a LightVM. Both can be restarted after a failure, so they never count as
// ended.
func readOnePod(queue string, stopped bool, phase, reason, message string, started *metav1.Time) Job {
	code := cause.Of(Reason(reason))
	if Reason(reason) == NotStartedInTime { // Only jobs have muster.sh/max-wait.
		code = cause.StartTimeout
	}
	return Job{
		State: cmp.Or(phase, "New"), Cause: code, Message: message, Queue: queue,
		Paused: stopped, Failed: phase == "Failed", Started: timeOf(started), Wanted: 1,
	}
}

// Microservice is the kind of Microservices.
var Microservice = &Kind{
	Name: "service", API: "Microservice", Aliases: []string{"svc", "ms"}, Class: ServerClass,
	Title: "service", Caption: "Service",
	GangOwner:    Owner{Kind: "Deployment", Name: "%s"},
	Version:      v1alpha1.GroupVersion,
	Label:        v1alpha1.MicroserviceLabel,
	Role:         func(p *corev1.Pod) string { return "pod-" + nameSuffix(p) },
	Container:    defaultContainer,
	typed:        lenient.Reader[v1alpha1.Microservice](),
	runsWithPods: true,
	podSets: func(o client.Object) []PodSet {
		ms := o.(*v1alpha1.Microservice)
		return oneContainer("", int(ptr.Deref(ms.Spec.Replicas, 1)), ms.Spec.Resources)
	},
	read: func(o client.Object) Job { return readMicroservice(o.(*v1alpha1.Microservice)) },
}

// serviceCauses maps condition reasons of a Microservice to cause codes. It lists only the condition reasons that are
// not values of the type Reason.
var serviceCauses = map[string]cause.Code{
	"Invalid": cause.InvalidSetting, "Taken": cause.InvalidSetting, "Waiting": cause.Waiting, "TakenBack": cause.RolledBack, "Trying": "",
	"RollingBack": "",
}

func readMicroservice(ms *v1alpha1.Microservice) Job {
	j := Job{State: "Pending", Queue: ownQueue(ms, ms.Spec.Queue), Message: ms.Status.Message}
	j.Wanted = int(ptr.Deref(ms.Spec.Replicas, 1))
	switch {
	case j.Wanted == 0:
		j.State, j.Paused = "Stopped", true
	case meta.IsStatusConditionTrue(ms.Status.Conditions, v1alpha1.MicroserviceAvailable):
		j.State = "Running"
	}
	for _, kind := range []string{v1alpha1.MicroserviceAccepted, v1alpha1.MicroserviceAvailable, v1alpha1.MicroserviceUpToDate} {
		if c := meta.FindStatusCondition(ms.Status.Conditions, kind); c != nil && c.Status == metav1.ConditionFalse {
			code, special := serviceCauses[c.Reason]
			if j.Cause = code; !special {
				j.Cause = cause.Of(Reason(c.Reason))
			}
			break
		}
	}
	if c := meta.FindStatusCondition(ms.Status.Conditions, string(appsv1.DeploymentReplicaFailure)); c != nil {
		if code := cause.Code(c.Reason); code.IsKnown() && j.Cause == cause.Of(code.QueuedReason()) {
			j.Cause = code // This code is more specific than the reason of the other conditions.
		}
	}
	return j
}

// WithoutSuperseded leaves out the pods of a service's earlier versions while a pod of the newest version is not ready.
// A Deployment keeps a broken old pod until the new pod is ready, so the old pod's problem would hide the problem of
// the new version.
func WithoutSuperseded(pods []PodStatus) []PodStatus {
	var newest *PodStatus
	for i := range pods {
		if p := &pods[i]; p.template != "" && p.Phase != Terminating && (newest == nil || p.created.After(newest.created)) {
			newest = p
		}
	}
	if newest == nil || !slices.ContainsFunc(pods, func(p PodStatus) bool {
		return p.template == newest.template && (p.unready || p.Phase == corev1.PodPending)
	}) {
		return pods
	}
	return slices.DeleteFunc(slices.Clone(pods), func(p PodStatus) bool { return p.template != newest.template })
}
