package logs

import (
	"context"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"time"

	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/notebooks-api/budget"
)

// lineBytes estimates the memory of a line without its text.
const lineBytes = 150

// Lines implements joblog.Store. It reads a page completely before it yields the lines, because the store runs only a few
// queries at once, and a slow client must not occupy one of them.
func (s *Store) Lines(ctx context.Context, q joblog.Search) iter.Seq2[joblog.Line, error] {
	return func(yield func(joblog.Line, error) bool) {
		if !q.Since.Before(q.Until) {
			return
		}
		p := &pager{Store: s, Search: q, limit: q.PageBytes / (2 * lineBytes), lease: budget.From(ctx)}
		defer func() { p.lease.Release(p.held) }()
		if p.window = q.Interval * time.Duration(p.limit); p.window <= 0 {
			p.window = q.Until.Sub(q.Since)
		}
		var err error
		p.filter, err = s.textFilter(ctx, &q)
		for err == nil && p.Since.Before(p.Until) {
			var page []joblog.Line
			page, err = p.next(ctx)
			for _, line := range page {
				if !yield(line, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(joblog.Line{}, err)
		}
	}
}

// pager reads the lines of a search page by page, and shrinks the search's time range as it goes.
type pager struct {
	*Store
	joblog.Search
	filter string
	// limit is the maximum number of lines in a page. window is the time range of the next query: the store sorts all
	// lines in that range, so it should hold little more than one page.
	limit  int
	window time.Duration
	// skip is the number of lines at the beginning of the range that have been read, and last is the last line.
	skip int
	last joblog.Line

	lease *budget.Lease
	held  int64
}

func (p *pager) next(ctx context.Context) (page []joblog.Line, err error) {
	p.lease.Release(p.held)
	p.held = 0
	since, until, direction := p.Since, p.Until, ""
	if p.window = min(p.window, until.Sub(since)); p.NewestFirst {
		since, direction = until.Add(-p.window), " desc"
	} else {
		until = since.Add(p.window)
	}
	// Lines with the same time are sorted by their text or their JSON message, so that pages do not overlap.
	order := strings.Join([]string{"_time", "_msg", `"message"`, `"msg"`, `"log"`}, direction+", ") + direction
	query := fmt.Sprintf("%s%s | delete %s*, _stream, _stream_id | sort by (%s) offset %d limit %d",
		streamFilter(&p.Search), p.filter, kubernetesPrefix, order, p.skip, p.limit)
	var end time.Time
	rows, ties := 0, p.skip
	err = p.query(ctx, p.Namespace, query, since, until, func(row map[string]string) error {
		at, err := time.Parse(time.RFC3339Nano, row["_time"])
		if err != nil {
			return err
		}
		if !at.Equal(p.last.Time) {
			ties = 0
		}
		rows, ties, end = rows+1, ties+1, at
		text, rebuilt := reconstruct(row, at)
		line := joblog.Line{Time: at, Text: strings.ReplaceAll(text, "\n", " "), Rebuilt: rebuilt}
		if at.Equal(p.last.Time) && line.Text == p.last.Text { // The collector repeats a request that may have failed.
			return nil
		}
		size := int64(len(line.Text) + lineBytes)
		if err := p.lease.Take(size); err != nil {
			return err
		}
		if page, p.last, p.held = append(page, line), line, p.held+size; p.held >= int64(p.PageBytes) {
			return errEnough
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	full := rows == p.limit || p.held >= int64(p.PageBytes)
	switch {
	case full && p.NewestFirst:
		p.Until, p.skip, p.window = end.Add(1), ties, until.Sub(end)*3/2+1
	case full:
		p.Since, p.skip, p.window = end, ties, end.Sub(since)*3/2+1
	case p.NewestFirst:
		p.Until, p.skip, p.window = since, 0, 4*p.window
	default:
		p.Since, p.skip, p.window = until, 0, 4*p.window
	}
	return page, nil
}

// maxFields is the number of fields up to which a search runs in the store. The length of a query is limited.
const maxFields = 60

var words = regexp.MustCompile(`[\pL\pN_]{1,40}`)

// textFilter returns the LogsQL pipes that omit most lines without the search's text, and keep all lines with it.
func (s *Store) textFilter(ctx context.Context, q *joblog.Search) (string, error) {
	text := joblog.Fold(q.Text)
	if text == "" {
		return "", nil
	}
	// A structured line is stored as separate fields, so only a single word of the text is certain to be in one field.
	word := slices.MaxFunc(append(words.FindAllString(text, -1), ""), func(a, b string) int { return len(a) - len(b) })
	var fields []string
	size := 0
	query := fmt.Sprintf("%s | field_names | filter !name:=%q* !name:in(%s) | limit %d",
		streamFilter(q), kubernetesPrefix, strings.Join(storeFields, ","), maxFields+1)
	err := s.query(ctx, q.Namespace, query, q.Since, q.Until, func(row map[string]string) error {
		fields, size = append(fields, row["name"]), size+len(row["name"])
		return nil
	})
	if err != nil || len(fields) > maxFields || size > 2<<10 {
		return "", err
	}
	const folded = `"kubernetes.folded"`
	if len(fields) > 0 {
		text = word
	}
	// The pipe decolorize removes only the most common escapes.
	filter := fmt.Sprintf(` | format "<lc:_msg>" as %[1]s | decolorize %[1]s | filter %[1]s:~%[2]q or %[1]s:~"\x1b"`,
		folded, regexp.QuoteMeta(text))
	if emptyObject := "{}"; strings.Contains(emptyObject, text) { // An empty JSON object has no fields.
		filter += fmt.Sprintf(" or _msg:=%q*", noMessage)
	}
	for _, name := range fields {
		isTime := name == "source_line" && strings.Trim(word, "iwef0123456789") == "" // The time in the header is not a field.
		if isTime || strings.Contains(strings.ToLower(name)+" msg", word) {
			filter += fmt.Sprintf(" or %q:*", name)
		} else {
			filter += fmt.Sprintf(" or %q:~%q", name, "(?i)"+word)
		}
	}
	return filter, nil
}
