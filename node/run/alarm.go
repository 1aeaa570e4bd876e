package run

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/kubelet"
	"muster.sh/muster/internal/kube/eventnote"
)

// healthReporter records events on the node and on the affected pods when a GPU's health changes.
type healthReporter struct {
	node   string
	server kubernetes.Interface
	known  map[string]gpuhealth.Health // last reported health of each GPU and MIG device
}

// healthEvent is an event about a change in a GPU's health.
type healthEvent struct {
	reason, kind string
	text         string
	// If pods is true, the event is also recorded on the pods that use the GPU. If onlyPods is true, it is recorded on
	// the node only if no pod uses the GPU.
	pods, onlyPods bool
}

// change returns the event for a health transition, and whether the transition needs an event.
func change(before, now gpuhealth.Health) (healthEvent, bool) {
	switch {
	case before.Usable() && !now.Usable():
		return healthEvent{reason: "GPUUnhealthy", kind: corev1.EventTypeWarning, text: "gets no new pods: " + now.Reason, pods: true}, true
	case before.State == gpuhealth.Unhealthy && now.State == gpuhealth.Recovering:
		return healthEvent{
			reason: "GPURecovering", kind: corev1.EventTypeNormal,
			text: "passed a health check and gets pods again after further checks; the earlier problem was: " + now.Reason,
		}, true
	case !before.Usable() && now.Usable():
		return healthEvent{reason: "GPURecovered", kind: corev1.EventTypeNormal, text: "gets pods again"}, true
	case now.Usable() && count(now) > count(before):
		text, _ := gpuhealth.Explain(now.XID)
		return healthEvent{reason: "GPUError", kind: corev1.EventTypeWarning, text: "reports " + text, pods: true, onlyPods: true}, true
	}
	return healthEvent{}, false
}

func count(h gpuhealth.Health) int {
	sum := 0
	for _, n := range h.Errors {
		sum += n
	}
	return sum
}

// report records events for the GPUs whose health has changed. If the API server is unreachable, the next call retries.
func (a *healthReporter) report(ctx context.Context, gpus []devices.GPU, held kubelet.Holdings) error {
	var failed error
	compare := func(name, id string, now gpuhealth.Health, ids []string) {
		before, seen := a.known[id]
		if !seen {
			before = gpuhealth.Health{Errors: now.Errors} // earlier errors were already reported
		}
		if event, changed := change(before, now); changed {
			event.text = fmt.Sprintf("%s (%s) %s", name, id, event.text)
			err := a.recordEvents(ctx, event, podsOf(held, ids))
			failed = errors.Join(failed, err)
			if err != nil && apierrors.ReasonForError(err) == metav1.StatusReasonUnknown {
				return // the API server did not respond
			}
		}
		a.known[id] = now
	}
	for _, g := range gpus {
		compare(fmt.Sprint("GPU ", g.Index), g.UUID, g.Health, deviceIDs(g))
		for _, part := range g.Parts {
			if g.Health.Usable() { // otherwise the GPU's event covers its MIG devices
				compare(fmt.Sprintf("%s of GPU %d", part.Profile, g.Index), part.UUID, part.Health, []string{part.UUID})
			}
		}
	}
	return failed
}

func (a *healthReporter) recordEvents(ctx context.Context, event healthEvent, pods []types.NamespacedName) error {
	var all error
	if !event.onlyPods || len(pods) == 0 {
		// Kubelets also use the node name as the UID in node events.
		all = a.write(ctx, event, corev1.ObjectReference{APIVersion: "v1", Kind: "Node", Name: a.node, UID: types.UID(a.node)})
	}
	if !event.pods {
		return all
	}
	for _, name := range pods {
		pod, err := a.server.CoreV1().Pods(name.Namespace).Get(ctx, name.Name, metav1.GetOptions{})
		if apierrors.IsNotFound(err) {
			continue
		}
		if err != nil {
			all = errors.Join(all, fmt.Errorf("get the pod for a GPU event: %w", err))
			continue
		}
		all = errors.Join(all, a.write(ctx, event, corev1.ObjectReference{
			APIVersion: "v1", Kind: "Pod", Namespace: name.Namespace, Name: name.Name, UID: pod.UID,
		}))
	}
	return all
}

// controller is the reporting controller of the events.
const controller = "muster-node"

func (a *healthReporter) write(ctx context.Context, health healthEvent, about corev1.ObjectReference) error {
	now := time.Now()
	namespace := about.Namespace
	if namespace == "" {
		namespace = metav1.NamespaceDefault
	}
	event := &eventsv1.Event{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: fmt.Sprintf("%s.%x", about.Name, now.UnixNano())},
		EventTime:  metav1.NewMicroTime(now), ReportingController: controller, ReportingInstance: a.node,
		Action: "Watch", Reason: health.reason, Type: health.kind, Regarding: about, Note: eventnote.Fit(health.text),
	}
	if _, err := a.server.EventsV1().Events(namespace).Create(ctx, event, metav1.CreateOptions{}); err != nil {
		return fmt.Errorf("write the event %s: %w", health.reason, err)
	}
	return nil
}
