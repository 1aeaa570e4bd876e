package jobview

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/internal/spark/sparkconf"
)

const (
	volcanoQueue      = "scheduling.volcano.sh/queue-name"
	coschedulingGroup = "scheduling.x-k8s.io/pod-group"
)

// QueueOf returns the queue name that is set on a namespace or another object, or "".
func QueueOf(o metav1.Object) string {
	return cmp.Or(o.GetLabels()[v1alpha1.QueueLabel], o.GetAnnotations()[volcanoQueue])
}

// PodQueue returns the queue that the scheduler has published for a pod, or else the queue that it will read from the pod. It
// returns "" if the pod names no queue, or if the scheduler reads the queue from the pod's PodGroup or driver instead.
func PodQueue(pod *corev1.Pod) string {
	if charged := podcharge.Of(pod); charged != "" {
		return charged
	}
	if kept := conditionOf(pod, v1alpha1.QueuePodCondition); kept != nil {
		return kept.Message
	}
	isBoundByAnother := pod.Spec.NodeName != "" && pod.Spec.SchedulerName == corev1.DefaultSchedulerName // A new label changes no bill.
	if isBoundByAnother || PodGroupName(pod) != "" || pod.Labels[sparkconf.LabelRole] == sparkconf.RoleExecutor {
		return ""
	}
	return QueueOf(pod)
}

// PodGroupName returns the name of the Volcano or coscheduling PodGroup of a pod, or "".
func PodGroupName(pod *corev1.Pod) string {
	return cmp.Or(pod.Annotations["scheduling.k8s.io/group-name"],
		pod.Annotations["scheduling.volcano.sh/group-name"], pod.Labels[coschedulingGroup])
}

// chargedQueue returns the queue that the workload is charged to, or "". A queue that is set on the pods takes
// precedence, because the scheduler does not read the workload's object.
func (j *Job) chargedQueue(seen *Observed) string {
	named := j.Queue
	pod := first(seen.Pods, func(p *PodStatus) bool {
		// Ignore the ended pods of an active job, because the job's next pods can name another queue.
		return (j.Ended || !p.hasEnded() && p.Phase != Terminating) && (p.queue != "" || p.coscheduled && j.Kind == PyTorch)
	})
	if pod != nil {
		named = cmp.Or(pod.queue, j.groupQueue)
	}
	if j.Kind == Microservice && named == "" { // Its pods belong to no gang, so only a bound namespace gives them a queue.
		if seen.BindsNamespaces {
			return seen.NamespaceQueue
		}
		return ""
	}
	return cmp.Or(named, seen.NamespaceQueue, "default")
}

// queueOfSets returns the first queue that a pod template names, or "".
func queueOfSets(sets []PodSet) (queue string) {
	for i := range sets {
		queue = cmp.Or(queue, QueueOf(&sets[i].Template))
	}
	return queue
}

// noteIgnoredQueue records a note if an object names a queue, but its pod templates do not.
func (j *Job) noteIgnoredQueue(o metav1.Object) {
	if queue := QueueOf(o); queue != "" && j.Queue == "" {
		j.note = fmt.Sprintf("Queue %.63q is not charged: set the label %s in the pod template", queue, v1alpha1.QueueLabel)
	}
}
