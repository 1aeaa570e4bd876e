package trace

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // A machine may have no time zones.

	"github.com/spf13/pflag"
)

// Options holds the facts that a file can leave open.
type Options struct {
	// DateOrder is dmy, mdy or empty.
	DateOrder string
	// TimeZone applies to the times without one. Defaults to UTC.
	TimeZone string
}

// AddFlags adds a flag for each option.
func (o *Options) AddFlags(f *pflag.FlagSet) {
	f.StringVar(&o.DateOrder, "date-order", "", "order of day and month in dates such as 01/02/2030: dmy or mdy (default: detected)")
	f.StringVar(&o.TimeZone, "time-zone", "", "time zone of the times in the file that have none, such as Europe/Paris (default UTC)")
}

// record is a job with absolute times. Each of them is zero if it is unknown.
type record struct {
	Job
	submit, start, end time.Time
	// place names the row. key is equal for the rows of one job, or empty.
	place, key string
}

// reader converts the rows of one table.
type reader struct {
	header
	clock   clock
	history History
	// cells is the current row, and problem is the reason why it is skipped.
	cells   []string
	problem Count
	// guessedMinutes is true if the row has a duration such as 1:30, which only sacct writes without ambiguity.
	guessedMinutes bool
}

// Read parses the output of sacct, responses of Muster's GET /v1/jobs, or a CSV file with named columns. It skips and counts the
// rows that it cannot use.
func Read(text []byte, o Options) (*History, error) {
	h, rows, err := readTable(text)
	if err != nil {
		return nil, err
	}
	r := &reader{header: h, history: History{HasWaits: h.has(start), Unused: h.unused()}}
	if r.clock.zone, err = time.LoadLocation(o.TimeZone); err != nil {
		return nil, fmt.Errorf("invalid --time-zone %.64q: use a name such as Europe/Paris", o.TimeZone)
	}
	if h.isUTC {
		r.clock.zone = time.UTC
	}
	if r.clock.dayFirst, err = r.isDayFirst(rows, o.DateOrder); err != nil {
		return nil, err
	}
	records, err := r.readAll(rows)
	if err != nil {
		return nil, err
	}
	if len(records) == 0 {
		notes := append([]string{"the file has no jobs that can be replayed"}, r.history.Notes()...)
		if len(r.history.Skipped) > 0 {
			notes = append(notes, "if a column has another meaning, rename it")
		}
		return nil, errors.New(strings.Join(notes, "; "))
	}
	return &r.history, r.finish(records)
}

// readAll converts the rows. If overlapping exports have a job twice, the row with the later end counts.
func (r *reader) readAll(rows iter.Seq2[row, error]) (records []record, err error) {
	known := map[string]int{}
	for row, err := range rows {
		if err != nil {
			return nil, err
		}
		if row.isCutOff {
			r.history.IsCutOff = true
			continue
		}
		next, ok := r.read(row)
		switch i, isRepeated := known[next.key]; {
		case !ok:
		case isRepeated && next.key != "":
			r.history.Redundant++
			if r.history.Skipped.Add("another row has the same job", row.place); next.end.After(records[i].end) {
				records[i] = next
			}
		default:
			known[next.key], records = len(records), append(records, next)
		}
	}
	return records, nil
}

// isDayFirst finds the order of day and month. It returns an error if the order matters, and no date shows it.
func (r *reader) isDayFirst(rows iter.Seq2[row, error], order string) (bool, error) {
	if order != "" && order != "dmy" && order != "mdy" {
		return false, fmt.Errorf("invalid --date-order %.20q: use dmy or mdy", order)
	} else if order != "" {
		return order == "dmy", nil
	}
	var ambiguous error
	for row, err := range rows {
		if err != nil {
			continue // The pass that reads the jobs reports it.
		}
		r.cells = row.cells
		for _, c := range timeColumns {
			parts := numericDate.FindStringSubmatch(r.text(c))
			if parts == nil || parts[2] == "." {
				continue
			}
			const months = 12
			first, _ := strconv.Atoi(parts[1])
			second, _ := strconv.Atoi(parts[3])
			if first > months != (second > months) {
				return first > months, nil
			}
			if ambiguous == nil && first != second {
				ambiguous = fmt.Errorf("%s: the date %.40q can begin with the day or the month: add --date-order dmy or mdy", row.place, parts[0])
			}
		}
	}
	return false, ambiguous
}

var timeOfDay = regexp.MustCompile(`^\d\d?:\d\d`)

// text returns a cell of the current row, or "". A time of day gets the date from its other column.
func (r *reader) text(c column) string {
	cell := func(positions map[column]int) string {
		if i, has := positions[c]; has && i < len(r.cells) {
			return strings.TrimSpace(r.cells[i])
		}
		return ""
	}
	text := cell(r.index)
	if r.hasDate(c) && timeOfDay.MatchString(text) {
		return cell(r.dates) + " " + text
	}
	return text
}

func (r *reader) skip(reason, example string) {
	r.problem = cmp.Or(r.problem, Count{Reason: reason, Example: example})
}

// value parses a cell of the current row. It returns the zero value for an empty or invalid cell.
func value[T any](r *reader, c column, expected string, parse func(string) (T, error)) (v T) {
	text := r.text(c)
	if isAbsent(text) {
		return v
	}
	unit := r.units[c]
	if unit == hoursAndMinutes {
		if unit = "h"; strings.Count(text, ":") == 1 {
			text += ":00"
		}
	}
	if unit != "" {
		if n, err := r.parseNumber(text, math.MaxFloat64); err == nil {
			text = strconv.FormatFloat(n, 'f', -1, 64) + unit
		}
	}
	v, err := parse(text)
	if name := r.names[r.index[c]]; strings.HasSuffix(text, "+") {
		r.skip(name+" is cut off; run sacct with --parsable2", fmt.Sprintf(": %.40q", text))
	} else if err != nil && dottedNumber.MatchString(text) {
		r.skip(name+" has a dot that can also separate thousands; export it without that separator", fmt.Sprintf(": %.40q", text))
	} else if err != nil {
		r.skip(name+" is not "+expected, fmt.Sprintf(": %.40q", text))
	}
	return v
}

// read converts a row. It returns false for a row without content, and for one that it has counted as skipped.
func (r *reader) read(from row) (record, bool) {
	r.cells, r.problem, r.guessedMinutes = from.cells, Count{}, false
	isBlank := func(cells []string) bool { return strings.TrimSpace(strings.Join(cells, "")) == "" }
	isHeader := slices.EqualFunc(from.cells, r.names, func(a, b string) bool { return strings.TrimSpace(a) == b })
	switch {
	case from.cells == nil:
		r.skip("a quote is misplaced", "")
	case isBlank(from.cells):
		return record{}, false
	case isHeader:
		r.skip("the row repeats the header", "")
	case len(from.cells) > len(r.names) && !isBlank(from.cells[len(r.names):]):
		r.skip("the row has more values than the header: quote values that contain the separator, or use another, such as |", "")
	case strings.Contains(r.text(jobID), ".") && r.has(tres):
		r.history.Redundant++
		r.skip("the row is a step of a job", "")
	}
	next := record{Job: Job{Queue: r.text(queue), User: r.text(user), Model: r.text(application)}}
	next.Partition = strings.ToLower(r.text(partition))
	r.readTimes(&next)
	r.readSize(&next.Job)
	if next.place = from.place; r.text(jobID) != "" {
		next.key = r.text(jobID) + " " + r.text(submit) // Slurm reuses IDs.
	}
	switch {
	case r.problem.Reason != "":
		r.history.Skipped.Add(r.problem.Reason, from.place+r.problem.Example)
	case from.wasEvicted:
		r.history.Adjusted.Add("evicted attempts count as waiting, even if the job resumed from a checkpoint", from.place)
	case r.guessedMinutes:
		r.history.Adjusted.Add("a duration such as 1:30 counts as minutes and seconds; for hours, write 1:30:00", from.place)
	}
	return next, r.problem.Reason == ""
}

// firstYear separates dates from relative times.
const firstYear = 2000

var (
	finalState = regexp.MustCompile(`(?i)complete|succe|finish|done|fail|cancel|kill|timeout`)
	zoneName   = regexp.MustCompile(`:\d\d [A-Za-z]{3,5}\b`)
)

func (r *reader) readTimes(j *record) {
	at := func(c column) time.Time {
		want := "a time such as 2030-01-31 12:00:00"
		if zoneName.MatchString(r.text(c)) {
			want += "; a zone's name also needs --time-zone"
		}
		return value(r, c, want, func(text string) (time.Time, error) { return r.clock.parse(&r.header, text) })
	}
	span := func(c column) time.Duration {
		r.guessedMinutes = r.guessedMinutes || strings.Count(r.text(c), ":") == 1 && !r.has(jobID) && r.units[c] != hoursAndMinutes
		return value(r, c, "a duration such as 90, 1:30:00 or 2h", r.parseSpan)
	}
	j.submit = at(submit)
	later := func(c column) time.Time {
		if r.text(c) == "0" && j.submit.Year() >= firstYear { // Slurm's database writes 0 for a time that has not come.
			return time.Time{}
		}
		return at(c)
	}
	j.start = notBefore(later(start), j.submit)
	j.end = notBefore(later(end), j.start)
	ready := at(eligible) // A job that is held, or depends on another, does not wait for capacity.
	if wasHeld := ready.After(j.submit) && !ready.After(j.start); wasHeld || j.submit.IsZero() {
		j.submit = ready
	}
	j.Declared = span(timeLimit)
	hasInterval := !j.start.IsZero() && !j.end.IsZero()
	switch {
	case j.submit.IsZero():
		r.skip("the time of the submission is missing", "")
	case r.has(start) && j.start.IsZero():
		r.skip("the job has not started, or waits to restart", "")
	case r.has(start) && j.start.Before(j.submit), hasInterval && j.end.Before(j.start):
		r.skip("the submission, the start and the end are out of order", "")
	case j.start.Sub(j.submit) > maxSpan, hasInterval && j.end.Sub(j.start) > maxSpan:
		r.skip("the times are more than ten years apart", "")
	case hasInterval:
		j.Runs = j.end.Sub(j.start)
	case !isAbsent(r.text(duration)):
		j.Runs = span(duration)
		j.end = cmp.Or(j.start, j.submit).Add(j.Runs)
	case !r.has(start) || !r.has(end):
		r.skip("the duration is missing", "")
	case finalState.MatchString(r.text(state)):
		r.skip("the job has ended, but its end is missing", "")
	}
}

func (r *reader) readSize(j *Job) {
	count := func(c column) float64 { return value(r, c, "a number of at least 0", r.parseCount) }
	listed := value(r, tres, "a list such as cpu=4,mem=16G,gres/gpu=1", parseTRES)
	devices := cmp.Or(count(gpus), listed[gpus])
	j.GPUs, j.Pods = int(math.Ceil(devices)), int(math.Ceil(cmp.Or(count(pods), listed[pods])))
	j.MilliCPU = int64(math.Round(cmp.Or(count(cpus), listed[cpus]) * 1000))
	j.Memory = int64(cmp.Or(value(r, memory, "a size such as 16Gi", parseMemory), listed[memory]))
	if j.GPUs == 0 && j.MilliCPU == 0 {
		r.skip("the job has neither GPUs nor CPUs", "")
	}
	if text := r.text(gpus); r.problem.Reason == "" && devices == 0 && text != "" && isAbsent(text) {
		r.history.Adjusted.Add("the number of GPUs is missing, so the job has none", fmt.Sprintf("%.40q", text))
	}
	if r.problem.Reason == "" && float64(j.GPUs) > devices {
		r.history.Adjusted.Add("a part of a GPU counts as a whole GPU", "")
	}
}

// finish sorts the jobs, and makes their times relative.
func (r *reader) finish(records []record) error {
	slices.SortStableFunc(records, func(a, b record) int { return a.submit.Compare(b.submit) })
	lastOf := func(j record) time.Time {
		return slices.MaxFunc([]time.Time{j.submit, j.start, j.end}, time.Time.Compare)
	}
	latest := slices.MaxFunc(records, func(a, b record) int { return lastOf(a).Compare(lastOf(b)) })
	first, last := records[0].submit, lastOf(latest)
	if last.Sub(first) > 2*maxSpan {
		return fmt.Errorf("the times range from %s (%s) to %s (%s): remove the rows with wrong dates",
			first.UTC().Format(time.DateOnly), records[0].place, last.UTC().Format(time.DateOnly), latest.place)
	}
	// Spreadsheets count days since 1900. Read as seconds, the years from 2009 to 2050 fall into this range.
	if isInDays := first.Unix() > 40_000 && last.Unix() < 55_000; isInDays && !strings.HasSuffix(r.names[r.index[submit]], "_s") {
		return errors.New("the times look like the day numbers of a spreadsheet: format the cells as dates, or name the column arrival_s")
	}
	if first.Year() >= firstYear {
		r.history.Began = first.In(r.clock.zone)
	}
	spellings := map[string]string{}
	for i := range records {
		j := &records[i]
		key := QueueKey(j.Queue)
		j.Queue = cmp.Or(spellings[key], j.Queue)
		spellings[key] = j.Queue
		if j.At = j.submit.Sub(first); r.history.HasWaits {
			j.Waited = j.start.Sub(j.submit)
		}
		if j.end.IsZero() {
			j.Runs = last.Sub(j.start)
			r.history.Adjusted.Add("the job was still running, and ends with the history", "")
		}
		j.Runs = cmp.Or(j.Runs, time.Second)
		r.history.Jobs = append(r.history.Jobs, j.Job)
	}
	return nil
}
