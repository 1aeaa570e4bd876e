package logs

import (
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// JSONLines is the media type of a log that consists of one joblog.Batch per line.
const JSONLines = "application/x-ndjson"

// incomplete is the header or trailer that describes the first lost part of a log.
const incomplete = "Muster-Incomplete"

// rebuilt is the trailer that reports lines that were rebuilt from stored fields.
const rebuilt = "Muster-Rebuilt"

// Format selects how a log is sent.
type Format struct {
	JSON bool
	// File, if not empty, is the name under which a browser saves the log.
	File string
}

// Stream returns a response that streams the log that reader was opened for with q.
func Stream(reader *joblog.Reader, q *joblog.Query, format Format) *huma.StreamResponse {
	return &huma.StreamResponse{Body: func(c huma.Context) {
		setHeaders(c, reader, q, format)
		c.SetStatus(http.StatusOK)
		out := server.Flushing(c)
		encoder := json.NewEncoder(out)
		encoder.SetEscapeHTML(false)
		var text []byte
		var lost, changed string
		err := reader.Read(c.Context(), func(b *joblog.Batch) error {
			if format.JSON {
				return encoder.Encode(b)
			}
			text = q.AppendText(text[:0], b.Lines)
			for _, m := range b.Lost {
				if lost == "" {
					lost = m.Text
				}
				if format.File != "" { // A browser does not show trailers.
					text = fmt.Appendf(text, "[muster: %s]\n", m.Text)
				}
			}
			for _, m := range b.Notices {
				if m.Code == joblog.Rebuilt {
					changed = m.Text
				}
			}
			_, err := out.Write(text)
			return err
		})
		if err != nil {
			panic(http.ErrAbortHandler) // A response that ends normally would look like a complete log.
		}
		if lost != "" {
			c.SetHeader(http.TrailerPrefix+incomplete, lost)
		}
		if changed != "" {
			c.SetHeader(http.TrailerPrefix+rebuilt, changed)
		}
	}}
}

func setHeaders(c huma.Context, reader *joblog.Reader, q *joblog.Query, format Format) {
	c.SetHeader("Content-Type", "text/plain; charset=utf-8")
	if format.JSON {
		c.SetHeader("Content-Type", JSONLines)
	}
	c.SetHeader("Cache-Control", "no-store")
	c.SetHeader("X-Accel-Buffering", "no") // Otherwise nginx would buffer the lines.
	if format.File != "" {
		c.SetHeader("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": format.File}))
	}
	if name, count := reader.Pod(); q.All {
		c.SetHeader("Muster-Pods", fmt.Sprintf("%d/%d", count, count))
	} else if name != "" {
		c.SetHeader("Muster-Pod", name)
	}
	if lost := reader.Lost(); len(lost) > 0 {
		c.SetHeader(incomplete, lost[0].Text)
	}
}

// Problem converts an error of joblog.Open to a problem.
func Problem(err error) error {
	var m *joblog.Message
	if !errors.As(err, &m) {
		return problem.Of(err)
	}
	status, fix := http.StatusConflict, ""
	switch m.Code {
	case joblog.NotFound:
		status = http.StatusNotFound
	case joblog.InvalidQuery:
		status = http.StatusBadRequest
	}
	if m.Fix != "" {
		fix = strings.ToUpper(m.Fix[:1]) + m.Fix[1:] + "."
	}
	return problem.New(status, m.Text, fix).WithCode(string(m.Code))
}
