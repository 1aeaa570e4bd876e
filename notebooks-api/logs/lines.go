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
	"muster.sh/muster/internal/pod/logrow"
	"muster.sh/muster/notebooks-api/budget"
)

// lineBytes estimates the memory of a line without its text.
const lineBytes = 150

// Lines implements joblog.Store. It reads a page completely before it yields the lines, because the store runs only a few
// queries at once, and a slow client must not occupy one of them.
func (s *Store) Lines(ctx context.Context, q joblog.Search) iter.Seq2[joblog.StoredLine, error] {
	return func(yield func(joblog.StoredLine, error) bool) {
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
		if q.Level != "" {
			p.filter += levelFilter
		}
		if q.Output != nil {
			p.filter = fmt.Sprintf(" | filter %q:=%q", logrow.OutputField, strings.ToLower(*q.Output)) + p.filter
		}
		for err == nil && p.Since.Before(p.Until) {
			var page []joblog.StoredLine
			page, err = p.next(ctx)
			for _, line := range page {
				if !yield(line, nil) {
					return
				}
			}
		}
		if err != nil {
			yield(joblog.StoredLine{}, err)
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
	last joblog.StoredLine

	lease *budget.Lease
	held  int64
}

func (p *pager) next(ctx context.Context) (page []joblog.StoredLine, err error) {
	p.lease.Release(p.held)
	p.held = 0
	since, until, direction := p.Since, p.Until, ""
	if p.window = min(p.window, until.Sub(since)); p.NewestFirst {
		since, direction = until.Add(-p.window), " desc"
	} else {
		until = since.Add(p.window)
	}
	// The rows of earlier releases have no index. They are sorted by their text or JSON message, so that pages do not overlap.
	order := strings.Join([]string{"_time", logrow.IndexField, "_msg", `"message"`, `"msg"`, `"log"`}, direction+", ") + direction
	query := fmt.Sprintf("%s%s | delete %s*, _stream, _stream_id | sort by (%s) offset %d limit %d",
		streamFilter(&p.Search), p.filter, logrow.RunPrefix, order, p.skip, p.limit)
	var end time.Time
	rows, ties := 0, p.skip
	err = p.query(ctx, p.Namespace, query, since, until, func(row map[string]string) error {
		at, err := time.Parse(time.RFC3339Nano, row["_time"])
		if err != nil {
			return err
		}
		if !at.Equal(p.last.Anchor) {
			ties = 0
		}
		rows, ties, end = rows+1, ties+1, at
		line, isNew := p.decode(row, at)
		if !isNew {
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

// decode returns the line in a row, and reports whether the line is new. A collector repeats a request that may have failed.
func (p *pager) decode(row map[string]string, at time.Time) (line joblog.StoredLine, isNew bool) {
	line.Anchor = at
	tied := at.Equal(p.last.Anchor)
	if stored, ok := logrow.Decode(row, at); ok {
		text, complete := strings.CutSuffix(stored.Text, "\n")
		line.Time, line.Text, line.Partial, line.Index = stored.Time, text, !complete, stored.Index
		line.Placeholder = stored.Placeholder
		return line, !tied || line.Index != p.last.Index && (line.Index < p.last.Index) == p.NewestFirst
	}
	text, rebuilt := reconstruct(row, at)
	line.Time, line.Text, line.Rebuilt = at, strings.ReplaceAll(text, "\n", " "), rebuilt
	if tied {
		line.Index = p.last.Index + 1
	}
	return line, !tied || line.Text != p.last.Text
}

// levelFilter holds the LogsQL pipes that omit most lines without a level. It keeps binary lines, and the rows of earlier
// releases, whose level can be in any field.
var levelFilter = fmt.Sprintf(` | format "<lc:_msg>" as %[1]q | filter %[1]q:~%[2]q or _msg:~%[3]q or %[4]q:* or %[5]q:""`,
	logrow.RunPrefix+"lower", joblog.LevelHint, joblog.KlogHint, logrow.BytesField, logrow.IndexField)

// maxFields is the number of fields up to which a search runs in the store. The length of a query is limited.
const maxFields = 60

var words = regexp.MustCompile(`[\pL\pN_]{1,40}`)

// textFilter returns the LogsQL pipes that omit most lines without the search's text, and keep all lines with it.
func (s *Store) textFilter(ctx context.Context, q *joblog.Search) (string, error) {
	text := joblog.Fold(q.Text)
	if text == "" {
		return "", nil
	}
	// Earlier releases stored a structured line as fields, so only a single word of the text is certain to be in one field.
	word := slices.MaxFunc(append(words.FindAllString(text, -1), ""), func(a, b string) int { return len(a) - len(b) })
	var fields []string
	size := 0
	query := fmt.Sprintf("%s | field_names | filter !name:=%q* !name:in(%s) | limit %d",
		streamFilter(q), logrow.RunPrefix, strings.Join(storeFields, ","), maxFields+1)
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
	filter := fmt.Sprintf(` | format "<lc:_msg>" as %[1]s | decolorize %[1]s | filter %[1]s:~%[2]q or %[1]s:~"\x1b" or %[3]q:*`,
		folded, regexp.QuoteMeta(text), logrow.BytesField)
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
