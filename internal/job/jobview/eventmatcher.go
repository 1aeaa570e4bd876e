package jobview

import (
	"cmp"
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// generated matches the random part of a name that Kubernetes generates.
const generated = `[bcdfghjklmnpqrstvwxz2456789]`

// childNames matches, for each kind, the kinds and name suffixes of the objects that a workload creates.
var childNames = map[*Kind]*regexp.Regexp{
	BatchJob:   regexp.MustCompile(`^Pod/(-\d+)?-` + generated + `{5}$`),
	Spark:      regexp.MustCompile(`^Pod/-(driver|[0-9a-f]{16}-exec-\d+)$`),
	TensorFlow: regexp.MustCompile(`^Pod/-(chief|master|worker|ps|evaluator)-\d+$`),
	PyTorch:    regexp.MustCompile(`^Pod/-(master|worker)-\d+$`),
	Notebook:   regexp.MustCompile(`^Pod/-notebook$`),
	LightVM:    regexp.MustCompile(`^Pod/-vm$`),
	Microservice: regexp.MustCompile(
		`^(Deployment/|HorizontalPodAutoscaler/|ReplicaSet/-` + generated + `{6,10}|Pod/-` + generated + `{6,10}-` + generated + `{5})$`),
}

// EventMatcher decides which events of a namespace belong to a workload.
//
// The workload, its existing pods and their controllers are known by UID. Events do not record the owner of their
// object, so other objects, such as deleted pods, are recognized by name. Such an object belongs to the workload only
// if its first event falls within the workload's lifetime, because workloads reuse names.
type EventMatcher struct {
	kind             *Kind
	name             string
	created, deleted time.Time
	known            map[types.UID]bool
	named            map[types.UID]namedObject
	// siblings holds the names of Jobs such as sweep-1, whose pods are named like the pods of the array job sweep.
	siblings map[string]bool
}

type namedObject struct {
	name       string
	firstEvent time.Time
}

// EventMatcher returns a matcher for the events of the workload. deleted is zero if the workload still exists.
func (j *Job) EventMatcher(deleted time.Time) *EventMatcher {
	return &EventMatcher{
		kind: j.Kind, name: j.Object.GetName(), created: j.Object.GetCreationTimestamp().Time, deleted: deleted,
		known: map[types.UID]bool{j.Object.GetUID(): true}, named: map[types.UID]namedObject{}, siblings: map[string]bool{},
	}
}

// AddPod records an existing pod with the workload's labels, unless the pod is left over from an earlier workload.
func (m *EventMatcher) AddPod(pod *corev1.Pod) {
	isOwn := !pod.CreationTimestamp.Time.Before(m.created)
	for _, owner := range pod.OwnerReferences {
		if owner.Kind == m.kind.API && owner.Name == m.name {
			isOwn = m.known[owner.UID]
		} else if isOwn {
			m.known[owner.UID] = true
		}
	}
	m.known[pod.UID] = isOwn
}

// Observe records an event, and reports whether the event may belong to the workload. Call Belongs to decide after all
// events have been observed.
func (m *EventMatcher) Observe(e *corev1.Event) bool {
	o := &e.InvolvedObject
	if isOwn, decided := m.known[o.UID]; decided {
		return isOwn
	}
	suffix, hasPrefix := strings.CutPrefix(o.Name, m.name)
	if hasPrefix && suffix != "" && o.Kind == m.kind.API {
		m.siblings[o.Name] = true
	}
	if pattern := childNames[m.kind]; !hasPrefix || pattern == nil || !pattern.MatchString(o.Kind+"/"+suffix) {
		return false
	}
	at := cmp.Or(e.FirstTimestamp.Time, e.EventTime.Time, e.CreationTimestamp.Time)
	if seen, found := m.named[o.UID]; !found || at.Before(seen.firstEvent) {
		m.named[o.UID] = namedObject{o.Name, at}
	}
	return true
}

// Belongs reports whether an object is the workload or one of its parts.
func (m *EventMatcher) Belongs(uid types.UID) bool {
	o, found := m.named[uid]
	if !found {
		return m.known[uid]
	}
	stem := o.name[:max(0, strings.LastIndexByte(o.name, '-'))]
	return !m.siblings[stem] && !o.firstEvent.Before(m.created) && (m.deleted.IsZero() || o.firstEvent.Before(m.deleted))
}
