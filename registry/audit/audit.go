// Package audit writes the registry's audit events to the log, and sends them to muster-api.
package audit

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/uuid"

	"muster.sh/muster/internal/registryapi"
)

const (
	// maxQueued is the number of events that wait in memory while muster-api is unavailable.
	maxQueued = 50_000
	// maxBatch keeps a request within the limits of muster-api, even if JSON escapes every character.
	maxBatch = 100
	timeout  = 4 * time.Second
)

// Log records events.
type Log struct {
	log        *slog.Logger
	url        string
	client     *http.Client
	queue      chan *registryapi.ImageAuditEvent
	retryDelay time.Duration
}

// New returns a Log. If the URL of muster-api is empty, the events are only logged.
func New(log *slog.Logger, url string, client *http.Client) *Log {
	return &Log{log, strings.TrimSuffix(url, "/"), client, make(chan *registryapi.ImageAuditEvent, maxQueued), 2 * time.Second}
}

// Record adds an event, and sets its ID and time. It does not block.
func (l *Log) Record(e registryapi.ImageAuditEvent) {
	e.ID, e.Time = string(uuid.NewUUID()), time.Now().UTC()
	e.User, e.Project, e.Image = fmt.Sprintf("%.1024s", e.User), fmt.Sprintf("%.253s", e.Project), fmt.Sprintf("%.1024s", e.Image)
	l.log.Info("audit", "id", e.ID, "user", e.User, "action", e.Action, "project", e.Project, "image", e.Image, "status", e.Status)
	if l.url == "" {
		return
	}
	select {
	case l.queue <- &e:
	default:
		l.log.Error("too many audit events are waiting for muster-api, so this event is only in the log", "id", e.ID)
	}
}

// Run sends the events. After ctx has ended, it returns when no event is left or a request fails.
func (l *Log) Run(ctx context.Context) {
	var batch []registryapi.ImageAuditEvent
	for {
		if len(batch) == 0 {
			select {
			case e := <-l.queue:
				batch = append(batch, *e)
			case <-ctx.Done():
			}
		}
		for len(batch) < maxBatch && len(l.queue) > 0 {
			batch = append(batch, *<-l.queue)
		}
		if len(batch) == 0 {
			return
		}
		err := l.send(batch)
		if err == nil {
			batch = nil
			continue
		}
		l.log.Warn("cannot send audit events to muster-api", "waiting", len(batch)+len(l.queue), "error", err)
		select {
		case <-ctx.Done():
			return
		case <-time.After(l.retryDelay):
		}
	}
}

func (l *Log) send(batch []registryapi.ImageAuditEvent) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	body, err := json.Marshal(registryapi.ImageAuditLog{Items: batch})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, l.url+registryapi.AuditPath, bytes.NewReader(body))
	if err != nil {
		return err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := l.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("the response is %s", response.Status)
	}
	return nil
}
