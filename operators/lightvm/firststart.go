package lightvm

import (
	"context"
	"time"

	corev1 "k8s.io/api/core/v1"
	corev1client "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/operators/lightvm/plan"
	"muster.sh/muster/operators/starttimeout"
)

// The VM's owner controls the console output, so each read is limited.
const (
	consoleTimeout  = 5 * time.Second
	maxConsoleBytes = 1 << 20
)

// Console returns the last lines of the console output of a VM's pod.
type Console func(ctx context.Context, pod *corev1.Pod) (string, error)

// consoleFromLogs returns a Console that reads pod logs.
func consoleFromLogs(pods corev1client.PodsGetter) Console {
	return func(ctx context.Context, pod *corev1.Pod) (string, error) {
		ctx, cancel := context.WithTimeout(ctx, consoleTimeout)
		defer cancel()
		result := pods.Pods(pod.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{
			Container: vmpod.Container, TailLines: ptr.To[int64](plan.ConsoleLines), LimitBytes: ptr.To[int64](maxConsoleBytes),
		}).Do(ctx)
		text, _ := result.Raw()
		return string(text), result.Error()
	}
}

// syncFirstStart passes a changed first-start script to a VM's pod, and reads the result of the script.
func (r *Reconciler) syncFirstStart(ctx context.Context, vm *v1alpha1.LightVM, pod *corev1.Pod, step *plan.Step) error {
	if changed := plan.WithCurrentScript(vm, pod); changed != nil {
		if err := r.Client.Patch(ctx, changed, client.MergeFrom(pod)); err != nil {
			return client.IgnoreNotFound(err)
		}
	}
	if r.Console != nil && step.AwaitsFirstStart() {
		console, err := r.Console(ctx, pod)
		step.After = starttimeout.Sooner(step.After, step.ReadFirstStart(vm, console, err, time.Now()))
	}
	step.ShowFirstStart()
	return nil
}
