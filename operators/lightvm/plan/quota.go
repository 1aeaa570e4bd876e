package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	podresource "k8s.io/component-helpers/resource"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

// Growth returns the amounts by which a resize increases a pod's resource requests, and therefore its queue's usage.
// The result is empty if no request increases.
func Growth(pod, resized *corev1.Pod) corev1.ResourceList {
	charged := podresource.PodRequests(pod, podresource.PodResourcesOptions{UseStatusResources: true})
	wanted := podresource.PodRequests(resized, podresource.PodResourcesOptions{})
	growth := corev1.ResourceList{}
	for _, name := range resizable {
		more := wanted[name].DeepCopy()
		if more.Sub(charged[name]); more.Sign() > 0 {
			growth[name] = more
		}
	}
	return growth
}

// ResizeWithout is like [Resize], but does not change the resources that are listed in the growth argument.
func ResizeWithout(vm *v1alpha1.LightVM, pod *corev1.Pod, growth corev1.ResourceList) *corev1.Pod {
	vm = vm.DeepCopy()
	for name := range growth {
		delete(vm.Spec.Resources.Limits, name)
		delete(vm.Spec.Resources.Requests, name)
	}
	return Resize(vm, pod)
}

// Wait explains why a pod cannot grow yet.
type Wait struct {
	Reason  jobview.Reason
	Message string
}

// WaitOf returns why a pod's requests cannot increase by growth, or nil. forecast is the scheduler's forecast for a new pod on the
// same node that requests only the increase.
func WaitOf(forecast *explainv1.Prediction, node string, growth corev1.ResourceList) *Wait {
	verdict := forecast.Verdict
	if verdict == nil {
		return nil
	}
	var amounts []string
	isFull := false
	for _, name := range resizable {
		if more, grows := growth[name]; grows {
			amounts = append(amounts, fmt.Sprintf("%s=%s", name, &more))
			isFull = isFull || slices.ContainsFunc(verdict.RuledOut, func(r explainv1.RuledOut) bool {
				return r.Constraint == "resource/"+string(name)
			})
		}
	}
	reason, cause := jobview.WaitingForQuota, cmp.Or(verdict.Summary, verdict.Message)
	switch verdict.Code {
	case "NoRoom", "TooBig", "InWindow":
		if !isFull { // A constraint such as a cordon applies only to new pods.
			return nil
		}
		// The kubelet would defer the resize, and then take freed capacity that is booked for other jobs.
		reason, cause = jobview.WaitingForCapacity, "node "+node+" does not have enough free capacity; "+fullNodeFix
	case "OverQuota", "AtLimit":
		cause += "; free quota, " + quotaFix
	case "NeverInQueue": // The scheduler's summary reports that a job cannot start, but the VM is running.
		cause = "waiting for quota, because the increase is more than queue " + forecast.Queue + " can get; " + quotaFix
	case "Behind":
		cause = "the free capacity or quota is reserved for jobs that have waited longer"
	}
	return &Wait{reason, fmt.Sprintf("cannot add %s yet: %s", strings.Join(amounts, " and "), cause)}
}

const (
	fullNodeFix = "wait, choose a smaller size, or stop and start the VM to move it to another node"
	quotaFix    = `choose a smaller size, or ask an administrator ` +
		`("muster queues" shows the limits, the usage, and the guarantees that withhold capacity)`
)
