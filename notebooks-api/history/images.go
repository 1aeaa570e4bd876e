package history

import (
	"cmp"
	"context"
	"database/sql"
	"strings"
	"time"

	"github.com/google/uuid"

	"muster.sh/muster/internal/registryapi"
)

// The audit events of the image registry are rows of the table "changes". These prefixes separate them from the rows
// of API requests.
const (
	// imageProjectPrefix precedes the project in the column "job".
	imageProjectPrefix = "images/"
	// imageActionPrefix precedes the action in the column "operation". The column "job" is not enough to identify an
	// event, because the row of a refused request has whatever ID the caller put in the path.
	imageActionPrefix = "registry/"
)

// WriteImageEvents writes all events or none. It ignores an event whose ID is already stored.
func (s *Store) WriteImageEvents(ctx context.Context, events []registryapi.ImageAuditEvent) error {
	entries := make([]Entry, len(events))
	for i, e := range events {
		if e.Time.IsZero() { // A row without a time would never expire.
			e.Time = time.Now()
		}
		entries[i] = &Change{ID: e.ID, At: e.Time, Caller: e.User, Operation: imageActionPrefix + e.Action,
			Job: imageProjectPrefix + e.Project, Object: e.Image, Status: e.Status}
	}
	return s.Write(ctx, entries...)
}

// ImageEventFilter selects audit events of one project. Project and Limit are required.
type ImageEventFilter struct {
	Project, User string
	// Image is a part of the image's name.
	Image string
	// Before selects earlier events. BeforeID also selects the events at that time that have a lower ID.
	Before   time.Time
	BeforeID string
	Limit    int
}

// ImageEvents returns audit events of the image registry, newest first.
func (s *Store) ImageEvents(ctx context.Context, f ImageEventFilter) ([]registryapi.ImageAuditEvent, error) {
	var w where
	w.is("job", imageProjectPrefix+f.Project)
	w.and("operation LIKE", imageActionPrefix+"%")
	w.is("caller", f.User)
	if f.Image != "" {
		w.contains("object", f.Image)
	}
	if !f.Before.IsZero() {
		id, err := canonicalID(cmp.Or(f.BeforeID, uuid.Nil.String()))
		if err != nil {
			return nil, err
		}
		w.and("(at, id) <", toMillis(f.Before), id)
	}
	query := `SELECT id, at, caller, operation, object, status FROM changes` + w.String() +
		` ORDER BY at DESC, id DESC LIMIT ` + w.arg(f.Limit)
	return rows(ctx, s, query, w.args, func(row *sql.Rows, e *registryapi.ImageAuditEvent) error {
		var at int64
		err := row.Scan(&e.ID, &at, &e.User, &e.Action, &e.Image, &e.Status)
		e.Time, e.Project, e.Action = fromMillis(at), f.Project, strings.TrimPrefix(e.Action, imageActionPrefix)
		return err
	})
}
