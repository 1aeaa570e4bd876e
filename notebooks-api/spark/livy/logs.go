package livy

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/jobs"
)

const (
	// logLines is the number of lines at the end of a log that are available here. Clients read in pages, so a full log
	// would be read again for each page. /v1/jobs serves the full log.
	logLines = 1000
	// maxLog limits the total size in bytes of the log lines that are read.
	maxLog = 4 << 20
)

// LogRequest selects a part of a log.
type LogRequest struct {
	One
	From int `query:"from" minimum:"-1" default:"-1" doc:"The number of lines to skip. By default, the last lines are returned."`
	Size int `query:"size" doc:"The maximum number of lines in the response. A negative number returns all lines. Defaults to all lines if from is set, and to 100 otherwise."`
}

// Resolve sets the default size. sparkmagic requests from=0 without a size, and must get the end of the log, which
// explains a failure.
func (r *LogRequest) Resolve(c huma.Context) []error {
	const lastLines = 100
	switch {
	case c.Query("size") != "":
	case r.From < 0:
		r.Size = lastLines
	default:
		r.Size = -1
	}
	return nil
}

// LogLines is a response that contains a part of a log.
type LogLines struct {
	Body struct {
		ID    int32    `json:"id"`
		From  int      `json:"from"`
		Total int      `json:"total"`
		Log   []string `json:"log"`
	} `nameHint:"LivyLog"`
}

func (a *API) log(ctx context.Context, label string, r *LogRequest) (*LogLines, error) {
	match, err := a.find(ctx, label, r.ID)
	if err != nil {
		return nil, err
	}
	lines, err := a.lines(ctx, match.job)
	if err != nil {
		return nil, err
	}
	if r.Size < 0 || r.Size > len(lines) {
		r.Size = len(lines)
	}
	if r.From < 0 {
		r.From = max(0, len(lines)-r.Size)
	}
	l, start := &LogLines{}, min(r.From, len(lines))
	l.Body.ID, l.Body.From, l.Body.Total, l.Body.Log = r.ID, r.From, len(lines), lines[start:min(start+r.Size, len(lines))]
	return l, nil
}

// lines returns the last lines of the driver's log, followed by the reason why the job is waiting or has failed.
func (a *API) lines(ctx context.Context, job *jobs.Job) ([]string, error) {
	if job.State == jobs.Queued || job.State == jobs.Suspended {
		return statusLog(job), nil
	}
	log, err := a.jobs.Log(ctx, job.ID, logLines)
	// The log no longer exists, or does not exist yet.
	if status := statusOf(err); status == http.StatusNotFound || status == http.StatusConflict {
		return statusLog(job), nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // It was only read.
	// io.ReadAll needs two copies in memory, and the split lines are a third copy.
	text, err := io.ReadAll(budget.NewReader(ctx, io.LimitReader(log, maxLog), 3))
	if err != nil {
		return nil, fmt.Errorf("read the log of %s: %w", job.Name, err)
	}
	lines := []string{}
	if len(text) > 0 {
		lines = strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	}
	if len(lines) == logLines {
		lines = append([]string{"… GET /v1/jobs/" + job.ID + "/logs returns the earlier lines"}, lines...)
	}
	return append(lines, statusLog(job)...), nil
}
