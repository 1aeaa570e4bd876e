package kernels

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	agent "muster.sh/muster/agents/kernel"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/logtail"
	"muster.sh/muster/internal/pod/podexit"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// earlyResponseDelay is how long a start request waits before it reports success for a kernel that is not ready yet.
// This applies only if the kernel is allowed to wait in its queue.
const earlyResponseDelay = 3 * time.Second

// start starts a kernel, and returns once the kernel is ready or is expected to become ready. If the kernel cannot
// start within the client's timeout, start deletes the kernel and returns the reason, because notebooks show only this
// error to users.
func (a *API) start(ctx context.Context, o *kernelRequest) (*kernel, error) {
	text, err := a.manifest(o, auth.From(ctx))
	if err != nil {
		return nil, err
	}
	job, err := a.jobs.Submit(ctx, text, "")
	if err != nil {
		return nil, err
	}
	server.Note(ctx, "kernel", job.Namespace+"/"+job.Name)
	k := &kernel{Job: *job, spec: o.name}
	if err := a.awaitStart(ctx, o, k); err != nil {
		const timeout = 10 * time.Second
		// The client may have disconnected, and would never delete the job.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		if removeErr := a.jobs.Remove(ctx, job.ID); removeErr != nil {
			return nil, problem.Of(removeErr)
		}
		return nil, err
	}
	return k, nil
}

// isResponding reports whether a kernel has finished starting. It also returns true if the caller is denied access,
// because waiting would not help.
func (a *API) isResponding(ctx context.Context, k *kernel) bool {
	var state agent.State
	err := a.call(ctx, k, http.MethodGet, "/", &state)
	return err == nil && state.State != "starting" || isDenied(err)
}

// awaitStart returns nil if a kernel starts in time, or is allowed to wait in its queue. If the kernel is running,
// awaitStart waits until the kernel responds, because headless clients wait only one second for a response. A kernel
// whose image is still being pulled at the timeout counts as started.
func (a *API) awaitStart(ctx context.Context, o *kernelRequest, k *kernel) error {
	if f := k.Forecast; f != nil && f.Start == "never" {
		return cannotStart(f.Verdict.Message)
	}
	mayWait := o.variables[maxWaitVariable] != ""
	ctx, cancel := context.WithTimeout(ctx, o.timeout())
	defer cancel()
	early := time.After(earlyResponseDelay)
	pods, err := a.cluster.Follow(ctx, k.Namespace, k.Name)
	if err != nil {
		return err
	}
	var pod *corev1.Pod
	late := false
	for {
		var retry <-chan time.Time
		switch {
		case pod == nil:
		case isRunning(pod):
			if a.isResponding(ctx, k) {
				return nil
			}
			const pause = 50 * time.Millisecond
			retry = time.After(pause)
		case hasEnded(pod):
			return exitedOnStart(pod)
		default:
			if f := jobview.BatchJob.Obstacle(time.Now(), *pod); isPermanent(f.Cause) {
				return cannotStart(f.Message)
			}
			if late && mayWait {
				return nil
			}
		}
		select {
		case pod = <-pods:
		case <-retry:
		case <-early:
			late = true
			if mayWait && retry == nil {
				return nil
			}
		case <-ctx.Done():
			if retry != nil || pod != nil && pod.Spec.NodeName != "" {
				return nil
			}
			return problem.New(http.StatusServiceUnavailable,
				"the kernel did not start within "+o.timeout().Round(time.Second).String()+": "+a.waitReason(ctx, &k.Job, pod),
				"Try again later, or request fewer resources with "+cpusVariable+", "+memoryVariable+" or "+gpusVariable+". With "+maxWaitVariable+
					"=1h, the kernel waits in the queue.")
		}
	}
}

// waitReason returns the reason why a kernel has not started.
func (a *API) waitReason(ctx context.Context, job *jobs.Job, pod *corev1.Pod) string {
	if pod != nil {
		return cmp.Or(jobview.BatchJob.Obstacle(time.Now(), *pod).Message, "its pod is starting")
	}
	if now, _, err := a.jobs.Get(context.WithoutCancel(ctx), job.ID); err == nil && now.Message != "" {
		return now.Message
	}
	return "its pod has not been created; its namespace may have no quota left"
}

func cannotStart(reason string) error {
	return problem.New(http.StatusConflict, "the kernel can't start: "+strings.TrimPrefix(reason, "can't start: "), "")
}

// exitedOnStart returns the problem for a kernel that exited immediately.
func exitedOnStart(pod *corev1.Pod) error {
	reason := "its pod has " + string(pod.Status.Phase)
	for _, status := range pod.Status.ContainerStatuses {
		if end := status.State.Terminated; end != nil {
			if podexit.KindOf(end) == podexit.OutOfMemory {
				return cannotStart(agent.OutOfMemory(podexit.MemoryLimit(pod, container)))
			}
			reason = fmt.Sprintf("exit code %d: %s", end.ExitCode, cmp.Or(logtail.In(end.Message), end.Reason))
		}
	}
	return problem.New(http.StatusConflict, "the kernel exited during startup: "+reason, "Check that its image contains the kernel's command.")
}

// isPermanent reports whether the cause that blocks a kernel's start will persist. A missing volume or scheduler is not
// permanent: the volume may still be provisioned, and the scheduler may restart.
func isPermanent(code cause.Code) bool {
	return code.NeedsAction() && code != cause.VolumeUnavailable && code != cause.SchedulerUnavailable
}
