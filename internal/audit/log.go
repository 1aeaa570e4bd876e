package audit

import (
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"
)

// Log accumulates the data that the checks need from an audit log or a watch. It does not keep the records, so its size
// grows with the number of pods and not with the number of records. Create a Log with [Open], [Read], or [New] and
// [Log.Observe]. It is not safe for concurrent use.
type Log struct {
	pods    map[types.UID]*podRecord
	named   map[podName][]namedChange
	nodes   map[string]*nodeRecord
	objects map[objectKey]*objectRecord
	writes  *writeLog
	// granted holds the RBAC permissions that Muster's components used successfully. refused maps each denied
	// permission to the arrival times of its requests.
	granted map[permission]bool
	refused map[permission][]time.Time

	outages    []Span
	start, end time.Time

	damaged   int // lines that are not valid records
	truncated int // records cut off by the end of the log or by a killed server
	bodiless  int // writes of pods or nodes whose object was not recorded
}

// New returns an empty log.
func New() *Log {
	return &Log{
		pods:    map[types.UID]*podRecord{},
		named:   map[podName][]namedChange{},
		nodes:   map[string]*nodeRecord{},
		objects: map[objectKey]*objectRecord{},
		writes:  newWriteLog(),
		granted: map[permission]bool{},
		refused: map[permission][]time.Time{},
	}
}

// request holds the relevant fields of one completed request.
type request struct {
	verb, resource, subresource, group string
	namespace, name                    string
	uid                                types.UID
	code                               int32
	at                                 Moment
	sent, response                     json.RawMessage
}

// add adds one audit event to the log.
func (l *Log) add(event *auditv1.Event) {
	if event.Stage == auditv1.StageResponseStarted && event.ObjectRef != nil {
		// This is the only record of a watch that is still open, or whose server was killed.
		l.notePermission(event, new(requestOf(event)))
	}
	if event.Stage != auditv1.StageResponseComplete && event.Stage != auditv1.StagePanic {
		return
	}
	l.sawTime(event.RequestReceivedTimestamp.Time)
	l.sawTime(event.StageTimestamp.Time)
	if event.ObjectRef == nil {
		return
	}
	r := requestOf(event)
	l.notePermission(event, &r)
	if isDryRun(event.RequestURI) {
		return
	}
	if r.isPodNotFound() {
		l.nameChange(podName{r.namespace, r.name}, namedChange{kind: podAbsent, at: r.at})
	}
	if !isWrite(r.verb) {
		return
	}
	l.writes.add(event, &r)
	if r.code == http.StatusNotFound && r.verb == "delete" && isTracked(r.resource) {
		l.addObjectWrite(&r) // An earlier request, which is missing from the log, has already deleted the object.
	}
	if r.code >= http.StatusBadRequest {
		return
	}
	switch {
	case r.group == "" && (r.resource == "pods" || r.resource == "bindings"):
		l.addPodWrite(&r)
	case r.group == "" && r.resource == "nodes":
		l.addNodeWrite(&r)
	case isTracked(r.resource) && (r.subresource == "" || r.subresource == "status"):
		// The record of a status write contains the whole object. The record therefore also reveals an object whose
		// creation was logged as failed because the client was killed during the request.
		l.addObjectWrite(&r)
	}
}

func requestOf(event *auditv1.Event) request {
	ref := event.ObjectRef
	r := request{
		verb: event.Verb, resource: ref.Resource, subresource: ref.Subresource, group: ref.APIGroup,
		namespace: ref.Namespace, name: ref.Name, uid: ref.UID,
		at:       Moment{After: event.RequestReceivedTimestamp.Time, By: event.StageTimestamp.Time},
		sent:     raw(event.RequestObject),
		response: raw(event.ResponseObject),
	}
	if event.ResponseStatus != nil {
		r.code = event.ResponseStatus.Code
	}
	return r
}

// isPodNotFound reports whether the response means that the pod does not exist. Other subresources also return 404 for
// a missing container.
func (r *request) isPodNotFound() bool {
	if r.code != http.StatusNotFound || r.group != "" || r.resource != "pods" || r.name == "" {
		return false
	}
	switch r.subresource {
	case "", "status", "binding", "eviction":
		return true
	}
	return false
}

func raw(object *runtime.Unknown) json.RawMessage {
	if object == nil {
		return nil
	}
	return object.Raw
}

func isWrite(verb string) bool {
	switch verb {
	case "create", "update", "patch", "delete", "deletecollection":
		return true
	}
	return false
}

func isDryRun(uri string) bool {
	_, query, _ := strings.Cut(uri, "?")
	return strings.Contains(query, "dryRun=All")
}

func (l *Log) sawTime(t time.Time) {
	if t.IsZero() {
		return
	}
	if l.start.IsZero() || t.Before(l.start) {
		l.start = t
	}
	l.end = later(l.end, t)
}
