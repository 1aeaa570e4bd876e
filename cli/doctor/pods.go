package doctor

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	config "muster.sh/muster/api/config/v1alpha1"
)

// pods creates, as a dry run, a pod that uses Muster's scheduler. It checks whether webhooks of other schedulers or
// queueing systems modify the pod.
func (e *examination) pods(ctx context.Context) ([]Finding, error) {
	name := config.NewSchedulerConfiguration().SchedulerName
	if all, err := e.schedulers(); err == nil && len(all) > 0 {
		if c, err := config.ParseScheduler([]byte(all[0].settings)); err == nil {
			name = c.SchedulerName
		}
	}
	pod, err := e.Kube.CoreV1().Pods(e.Namespace).Create(ctx, probePod(name), metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
	if err != nil {
		return nil, fmt.Errorf("create a pod in namespace %s as a dry run: %w", e.Namespace, err)
	}
	const fix = "Exclude the namespaces of Muster's jobs from the webhook. To find it: kubectl get mutatingwebhookconfigurations"
	var found []Finding
	if actual := pod.Spec.SchedulerName; actual != name {
		found = append(found, Finding{
			Level:   Fault,
			Problem: fmt.Sprintf("A webhook changes the schedulerName of pods in namespace %s from %s to %s.", e.Namespace, name, actual),
			Fix:     fix,
		})
	}
	for _, gate := range pod.Spec.SchedulingGates {
		found = append(found, Finding{Level: Warning, Problem: fmt.Sprintf("A webhook holds pods in namespace %s with the scheduling gate %s. "+
			"Muster ignores the pods until the gate is removed.", e.Namespace, gate.Name), Fix: fix})
	}
	return found, nil
}

// probePod returns a pod that meets the restricted Pod Security level.
func probePod(scheduler string) *corev1.Pod {
	minimal := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("1m"), corev1.ResourceMemory: resource.MustParse("1Mi")}
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{GenerateName: "muster-doctor-"},
		Spec: corev1.PodSpec{
			SchedulerName: scheduler,
			SecurityContext: &corev1.PodSecurityContext{
				RunAsNonRoot: new(true), RunAsUser: ptr.To[int64](65532),
				SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
			},
			Containers: []corev1.Container{{
				Name: "main", Image: "muster-doctor", Resources: corev1.ResourceRequirements{Requests: minimal, Limits: minimal},
				SecurityContext: &corev1.SecurityContext{
					AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
				},
			}},
		},
	}
}
