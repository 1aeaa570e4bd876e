// Package jobviewtest lists common mistakes in workloads, each with its expected status. It is for tests: test/jobs/status
// reproduces the mistakes on a real node, and the tests of package jobview replay the recordings.
package jobviewtest

import (
	"cmp"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
)

// Mishap is a mistake and its expected status.
type Mishap struct {
	Name string
	// Image and Script configure the container. The other fields are manifest entries in YAML flow style.
	Image, Script, Container, Volume, Labels, Annotations string
	// Restarts reports whether the container is restarted when it fails.
	Restarts bool

	State       jobview.Phase
	Reason      jobview.Reason
	Cause       cause.Code
	NeedsAction bool
	// MessagePart is a substring of the expected message.
	MessagePart string
}

const mount = "volumeMounts: [{name: data, mountPath: /data}]"

// All lists the mishaps.
var All = []Mishap{
	{
		Name: "image", Image: "example.com/typo:1",
		State: jobview.Queued, Reason: jobview.ImageUnavailable, Cause: cause.ImagePullFailed, NeedsAction: true,
		MessagePart: "example.com/typo:1",
	},
	{
		Name: "secret", Container: "envFrom: [{secretRef: {name: db}}]",
		State: jobview.Queued, Reason: jobview.CannotStart, Cause: cause.ContainerConfigInvalid, NeedsAction: true,
		MessagePart: `secret "db" not found`,
	},
	{
		Name: "key", Container: "env: [{name: A, valueFrom: {configMapKeyRef: {name: settings, key: level}}}]",
		State: jobview.Queued, Reason: jobview.CannotStart, Cause: cause.ContainerConfigInvalid, NeedsAction: true, MessagePart: "key level",
	},
	{
		Name: "secret-volume", Container: mount, Volume: "{name: data, secret: {secretName: tls}}",
		State: jobview.Queued, Reason: jobview.CannotStart, Cause: cause.VolumeUnavailable, NeedsAction: true,
		MessagePart: `secret "tls" not found`,
	},
	{
		Name: "claim", Container: mount, Volume: "{name: data, persistentVolumeClaim: {claimName: data}}",
		State: jobview.Queued, Reason: jobview.CannotStart, Cause: cause.VolumeUnavailable,
		NeedsAction: true, MessagePart: `persistentvolumeclaim "data"`,
	},
	{
		Name: "crash-loop", Script: "exit 2", Restarts: true,
		State: jobview.PhaseRunning, Cause: cause.CrashLoop, NeedsAction: true, MessagePart: "exit code 2",
	},
	{
		Name: "memory", Script: "x=a; while true; do x=$x$x; done", Container: "resources: {limits: {memory: 64Mi}}",
		State: jobview.Failed, Reason: jobview.OutOfMemory, Cause: cause.OOMKilled, NeedsAction: true, MessagePart: "64Mi",
	},
	{
		Name: "preemption-study", Script: "echo ValueError: DeadlineExceeded; exit 3",
		State: jobview.Failed, Reason: jobview.ProgramFailed, Cause: cause.ProgramFailed, NeedsAction: true,
		MessagePart: "exit code 3: ValueError",
	},
	{
		Name: "over-quota", Labels: "muster.sh/queue: full", Container: "resources: {requests: {cpu: 10m}}",
		State: jobview.Queued, Reason: jobview.WaitingForQuota, Cause: cause.OverQuota, MessagePart: "in queue full",
	},
	{
		Name: "too-big", Container: "resources: {requests: {cpu: 400}}",
		State: jobview.Queued, Reason: jobview.CannotStart, Cause: cause.NeverFits, NeedsAction: true, MessagePart: "400 CPUs",
	},
	{
		Name: "annotation", Annotations: "muster.sh/runtime: soon",
		State: jobview.Queued, Reason: jobview.CannotStart, Cause: cause.InvalidSetting, NeedsAction: true, MessagePart: "muster.sh/runtime",
	},
	{Name: "healthy", Script: "sleep 3600", State: jobview.PhaseRunning},
	{
		Name: "eviction", Script: "head -c 3000000 /dev/zero > /data/x; sleep 3600",
		Container: mount, Volume: "{name: data, emptyDir: {sizeLimit: 1Mi}}",
		State: jobview.Failed, Reason: jobview.EndedByCluster, Cause: cause.Evicted, NeedsAction: true, MessagePart: "exceeds the limit",
	},
}

// ImageOr returns the image of the mishap, or a default.
func (m *Mishap) ImageOr(image string) string { return cmp.Or(m.Image, image) }

// QueueOr returns the queue that the mishap names, or a default.
func (m *Mishap) QueueOr(queue string) string {
	_, named, _ := strings.Cut(m.Labels, "muster.sh/queue: ")
	return cmp.Or(named, queue)
}

// Recording is a pod and its warnings, as a kubelet and the scheduler reported them.
type Recording struct {
	Pod    corev1.Pod
	Events []corev1.Event `json:",omitempty"`
}

// Record keeps the parts of a pod and its events that a status depends on.
func Record(pod *corev1.Pod, events []corev1.Event) Recording {
	main := &pod.Spec.Containers[0]
	r := Recording{Pod: corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: pod.Name, UID: pod.UID, CreationTimestamp: pod.CreationTimestamp},
		Spec: corev1.PodSpec{
			NodeName: pod.Spec.NodeName, SchedulerName: pod.Spec.SchedulerName, RestartPolicy: pod.Spec.RestartPolicy,
			Containers: []corev1.Container{{Name: main.Name, Resources: main.Resources}},
		},
		Status: corev1.PodStatus{Phase: pod.Status.Phase, Reason: pod.Status.Reason,
			Message: pod.Status.Message, Conditions: pod.Status.Conditions},
	}}
	for i := range pod.Status.ContainerStatuses {
		c := &pod.Status.ContainerStatuses[i]
		r.Pod.Status.ContainerStatuses = append(r.Pod.Status.ContainerStatuses, corev1.ContainerStatus{
			Name: c.Name, State: c.State, LastTerminationState: c.LastTerminationState, Ready: c.Ready, RestartCount: c.RestartCount,
		})
	}
	for i := range events {
		e := &events[i]
		r.Events = append(r.Events, corev1.Event{
			InvolvedObject: corev1.ObjectReference{Name: pod.Name, UID: pod.UID}, Type: e.Type,
			Reason: e.Reason, Message: e.Message, LastTimestamp: e.LastTimestamp,
		})
	}
	return r
}
