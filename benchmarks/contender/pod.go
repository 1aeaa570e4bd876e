package contender

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/benchmarks/scenario"
)

// GangLabel is set on every pod, so that the analysis of the audit log can identify a pod's gang with any scheduler.
const GangLabel = "muster.sh/benchmark-gang"

// NewPod returns pod i of a gang, with the standard requests and the gang's GPUs. Call Join to add the pod to the gang.
func (c Contender) NewPod(g Gang, i int) *corev1.Pod {
	none := false
	requests := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse(scenario.PodCPU), corev1.ResourceMemory: resource.MustParse(scenario.PodMemory),
	}
	if g.GPUs > 0 {
		requests[scenario.GPU] = *resource.NewQuantity(int64(g.GPUs), resource.DecimalSI)
	}
	var selector map[string]string
	if g.Pool != "" {
		selector = map[string]string{scenario.PoolLabel: g.Pool}
	}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: g.Namespace, Name: fmt.Sprintf("%s-%05d", g.Name, i), Labels: map[string]string{GangLabel: g.Name},
		},
		Spec: corev1.PodSpec{
			SchedulerName: c.SchedulerName, PriorityClassName: g.Priority, AutomountServiceAccountToken: &none, NodeSelector: selector,
			Containers: []corev1.Container{{
				Name: "main", Image: "simulated", Resources: corev1.ResourceRequirements{Requests: requests, Limits: requests},
			}},
		},
	}
}
