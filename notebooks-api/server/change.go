package server

import (
	"net/http"
	"path"
	"strings"
	"time"

	"muster.sh/muster/notebooks-api/auth"
)

// Change describes a mutating request, for the audit trail.
type Change struct {
	// ID is the request ID, which also appears in the log.
	ID string
	At time.Time
	// Caller is the user name, and Operation is the OpenAPI operation ID. For a dry run, Operation ends with -dry-run.
	Caller, Operation string
	// Quota is the name under which the caller's requests are limited.
	Quota string
	// Subject is the ID of the changed or created object, and Name is its name in the log.
	Subject, Name string
	Status        int
}

const dryRunSuffix = "-dry-run"

// maxNoted is the size limit in bytes for caller-supplied values that are stored after the request ends. The limit is
// large enough for a kind, a namespace and a name.
const maxNoted = 384

// clip returns at most maxNoted bytes of a value. The result does not keep the memory of a longer value alive.
func clip(value string) string {
	return strings.Clone(strings.ToValidUTF8(value[:min(len(value), maxNoted)], ""))
}

// reportChange passes a mutating request to Options.Changed.
func (s *Server) reportChange(r *http.Request, resp *recorder, caller *auth.Caller, started time.Time) {
	info := requestNotes(r.Context())
	if s.options.Changed == nil || info.operation == nil || info.skipAudit {
		return
	}
	change := &Change{ID: info.id, At: started, Caller: caller.Name, Quota: caller.Quota(), Operation: info.operation.OperationID,
		Subject: info.subject, Status: resp.status}
	if info.dryRun {
		change.Operation += dryRunSuffix
	}
	if location := resp.Header().Get("Location"); location != "" {
		change.Subject = path.Base(location)
	}
	if values := info.all(); len(values) > 0 { // Alternating keys and values. The last value names the created object, if any.
		change.Name, _ = values[len(values)-1].(string)
	}
	change.Subject, change.Name = clip(change.Subject), clip(change.Name)
	s.options.Changed(change)
}
