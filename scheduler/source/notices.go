package source

import (
	"fmt"
	"strings"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/scheduler/gang"
)

// notice is a request for a Kubernetes event that warns about ineffective settings on an object.
type notice struct {
	about gang.Object
	note  string
	// version is the object's resource version, if known. Without the version, the event recorder drops a second
	// message about the same object as a duplicate.
	version string
}

func (notice) isTask() {}

// maxNoticed is the number of objects for which reported notices are remembered.
const maxNoticed = 4096

// maxNotes is the maximum number of notes in one event. Each note is short.
const maxNotes = 4

// notice requests a warning event about the problems of an object, or of the pods that the object creates. The same
// problems are reported only once.
func (c *collector) notice(about gang.Object, version string, notes []string) {
	if len(notes) == 0 {
		return
	}
	note := strings.Join(notes[:min(len(notes), maxNotes)], "; ")
	if more := len(notes) - maxNotes; more > 0 {
		note += fmt.Sprintf("; and %d more", more)
	}
	if previous, known := c.noticed.Get(types.UID(about.UID)); known && previous == note {
		return
	}
	c.noticed.Add(types.UID(about.UID), note)
	if c.emitting {
		c.request(notice{about, note, version})
	} else {
		c.early = append(c.early, notice{about, note, version}) // reported when this replica becomes the leader
	}
}

// noticePod warns about the annotations of a pod that have no effect. The warning goes to the pod's controller, if the
// pod has a controller.
func (c *collector) noticePod(p *v1.Pod) {
	if notes := append(settingsIgnored(p.Annotations), c.colocationNotes(p)...); len(notes) > 0 {
		c.notice(workloadOf(p).owner, "", notes)
	}
}

// recordNotice creates the event for a notice.
func (s *Source) recordNotice(e notice, reason string) {
	if s.cfg.Recorder == nil {
		return
	}
	about := &v1.ObjectReference{
		APIVersion: e.about.APIVersion, Kind: e.about.Kind, Namespace: e.about.Namespace, Name: e.about.Name, UID: types.UID(e.about.UID),
		ResourceVersion: e.version,
	}
	s.cfg.Recorder.Eventf(about, nil, v1.EventTypeWarning, reason, "Reading", "%s", e.note)
}

func globalObject(u *unstructured.Unstructured) gang.Object {
	return gang.Object{APIVersion: u.GetAPIVersion(), Kind: u.GetKind(), Name: u.GetName(), UID: string(u.GetUID())}
}

// queueNotes returns warnings about Queue settings that do not work as their author probably expects. The queue is used
// anyway, so that a typo does not stop running workloads. If namespaces are bound to queues, an empty namespace list is
// intentional and means that no namespace may use the queue.
func queueNotes(annotations map[string]string, bound bool) (notes []string) {
	list, set := annotations[v1alpha1.QueueNamespacesAnnotation]
	for _, name := range namesIn(list) {
		if len(validation.IsDNS1123Label(name)) > 0 {
			notes = append(notes, fmt.Sprintf("annotation %s lists %.64q, which can't be the name of a namespace; "+
				"separate names by commas, such as a1,a2",
				v1alpha1.QueueNamespacesAnnotation, name))
		}
	}
	if set && !bound && len(namesIn(list)) == 0 {
		notes = append(notes, fmt.Sprintf("annotation %s is empty, so every namespace that may use the parent queue may use this queue; list "+
			"namespaces, remove the annotation, or set queues.bindNamespaces to admit none", v1alpha1.QueueNamespacesAnnotation))
	}
	if text, set := annotations[v1alpha1.StartTimeoutAnnotation]; set {
		if _, err := timespan.ParseOrZero(text); err != nil {
			notes = append(notes, fmt.Sprintf("annotation %s has no effect: %v", v1alpha1.StartTimeoutAnnotation, err))
		}
	}
	if path, set := annotations[volcano.KubeHierarchyAnnotationKey]; set {
		notes = append(notes, fmt.Sprintf("annotation %s=%.64q has no effect; set the parent queue in spec.parent, and the weight in "+
			"spec.weight", volcano.KubeHierarchyAnnotationKey, path))
	}
	return notes
}
