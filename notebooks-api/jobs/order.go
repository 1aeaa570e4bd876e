package jobs

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/notebooks-api/problem"
)

// Values of the parameter sort that need special handling.
const (
	newestFirst = "-created"
	byState     = "state"
)

// order is the sort order of a list.
type order struct {
	// sort is a field name, with a leading "-" for descending order.
	sort string
	// now is the time of the first page. All pages measure durations up to this time, so running jobs keep their places.
	now time.Time
}

// position is the sort key of a job in lists. It stays valid when other jobs are added or deleted.
type position struct {
	number  int64
	text    string
	created time.Time
	id      string
}

// The ranks of jobs in the order byState.
const (
	rankNeedsAction = iota
	rankQueued
	rankRunning
	rankSuspended
	rankScheduled
	rankFinished
)

var stateRanks = map[State]int64{
	Queued: rankQueued, Running: rankRunning, Suspended: rankSuspended, Scheduled: rankScheduled,
	Succeeded: rankFinished, Failed: rankFinished, Cancelled: rankFinished,
}

// maxSortText limits the text in a position, and therefore the length of a cursor.
const maxSortText = 256

// position returns the sort key of a job.
func (o order) position(j listed) position {
	p := position{created: j.job.Created, id: j.job.ID}
	switch strings.TrimPrefix(o.sort, "-") {
	case "name":
		p.text = j.job.Name
	case "user":
		p.text = j.job.User[:min(len(j.job.User), maxSortText)]
	case byState:
		if p.number = stateRanks[j.job.State]; j.isStuck() {
			p.number = rankNeedsAction
		}
	case "cpu":
		p.number = thousandths(j.requests["cpu"])
	case "gpu":
		p.number = gpuRank(j.requests)
	case "started":
		if j.job.State != Queued && !j.job.Started.IsZero() { // A job that has lost its pods can be queued again.
			p.number = j.job.Started.Unix()
		}
	case "duration":
		p.number = int64(j.job.duration(o.now))
	}
	return p
}

// gpuRank orders jobs by their whole GPUs, and then by the MiB of their GPU shares.
func gpuRank(requests map[string]string) int64 {
	const limit = 1 << 30
	return min(thousandths(requests[gpuclaim.GPU]), limit)*limit + min(thousandths(requests[gpuclaim.TotalMemory])/1000>>20, limit)
}

func thousandths(amount string) int64 {
	quantity, _ := resource.ParseQuantity(amount) // A missing amount counts as zero.
	return quantity.MilliValue()
}

// duration returns how long a job had run by the time now, or -1 if that is unknown.
func (j *Job) duration(now time.Time) time.Duration {
	end := cmp.Or(j.Finished, j.Deleted)
	if j.Started.IsZero() || end.IsZero() && j.State != Running {
		return -1
	}
	if end.IsZero() || end.After(now) {
		end = now
	}
	return max(0, end.Sub(j.Started))
}

// compare returns a negative number if a comes before b. Of two jobs with equal values, the newer job comes first.
func (o order) compare(a, b position) int {
	value := cmp.Or(cmp.Compare(a.number, b.number), strings.Compare(a.text, b.text))
	age := cmp.Or(a.created.Compare(b.created), strings.Compare(a.id, b.id))
	switch {
	case o.sort == "created":
		return age
	case strings.HasPrefix(o.sort, "-"):
		return cmp.Or(-value, -age)
	}
	return cmp.Or(value, -age)
}

// cursor returns the cursor of the page that follows position p. The default order has a short form, which earlier
// releases also accept.
func (o order) cursor(p position) string {
	text := fmt.Sprintf("%d %s", p.created.Unix(), p.id)
	if o.sort != newestFirst {
		text += fmt.Sprintf(" %s %d %d %s", o.sort, o.now.Unix(), p.number, p.text)
	}
	return base64.RawURLEncoding.EncodeToString([]byte(text))
}

// parseCursor returns the order of a list and the position after which a page starts. The position is nil for the
// first page.
func parseCursor(sort, cursor string) (order, *position, error) {
	o := order{cmp.Or(sort, newestFirst), time.Now().Truncate(time.Second)}
	if cursor == "" {
		return o, nil, nil
	}
	const shortForm, longForm = 2, 6
	text, err := base64.RawURLEncoding.DecodeString(cursor)
	parts := strings.SplitN(string(text), " ", longForm)
	if len(parts) == shortForm {
		parts = append(parts, newestFirst, "0", "0", "")
	}
	if err != nil || len(parts) != longForm || parts[2] != o.sort {
		return o, nil, invalidCursor()
	}
	created, badCreated := strconv.ParseInt(parts[0], 10, 64)
	now, badNow := strconv.ParseInt(parts[3], 10, 64)
	number, badNumber := strconv.ParseInt(parts[4], 10, 64)
	if cmp.Or(badCreated, badNow, badNumber) != nil {
		return o, nil, invalidCursor()
	}
	o.now = time.Unix(now, 0)
	return o, &position{number, parts[5], time.Unix(created, 0).UTC(), parts[1]}, nil
}

func invalidCursor() error {
	return problem.New(http.StatusBadRequest, "invalid cursor",
		"Send the value of next from the previous page with the same sort, or no cursor for the first page.")
}
