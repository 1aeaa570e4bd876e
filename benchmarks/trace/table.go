package trace

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/internal/resource"
)

// row is a line of a table, or a job of a JSON list. place names it for messages.
type row struct {
	place string
	cells []string
	// isCutOff marks the end of a list whose later pages are missing. Such a row has no content.
	isCutOff bool
	// wasEvicted is true if the start was postponed by the time of evicted attempts.
	wasEvicted bool
}

// maxTitleLines limits the lines above the header.
const maxTitleLines = 50

const separators = ",;\t|"

// readTable returns the header of a text and its other rows.
func readTable(text []byte) (header, iter.Seq2[row, error], error) {
	if bytes.HasPrefix(bytes.TrimSpace(text), []byte("{")) {
		return headerOf(apiColumns), apiRows(text), nil
	}
	var best header
	for number, rest := 1, text; number <= maxTitleLines && len(rest) > 0; number++ {
		var line []byte
		line, rest, _ = bytes.Cut(rest, []byte("\n"))
		if next, below, _ := bytes.Cut(rest, []byte("\n")); ruler.Match(next) {
			cut := cutterOf(string(next))
			h := headerOf(cut(string(line)))
			return h, alignedRows(below, number+2, cut), h.check()
		}
		for _, comma := range separators {
			names, _ := newCSV(line, comma).Read() // A line that is invalid with this separator has no names.
			h := headerOf(names)
			if h.hasDecimalComma = comma == ';'; h.check() == nil && !beginsWithHeader(rest) {
				return h, csvRows(rest, number, comma, &h), nil
			}
			if len(h.index) > len(best.index) {
				best = h
			}
		}
	}
	return best, nil, best.check()
}

// beginsWithHeader reports whether the first line that is not blank names the columns. The line above it is then a title, such as
// the command that lists the same columns.
func beginsWithHeader(text []byte) bool {
	line, _, _ := bytes.Cut(bytes.TrimSpace(text), []byte("\n"))
	h := headerOf(strings.FieldsFunc(string(line), func(r rune) bool { return strings.ContainsRune(separators+" ", r) }))
	return h.check() == nil
}

func newCSV(text []byte, comma rune) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.TrimLeadingSpace = comma, -1, comma != '\t'
	return r
}

// csvRows reads the rows below the line of the header.
func csvRows(text []byte, above int, comma rune, h *header) iter.Seq2[row, error] {
	if comma == '|' && !bytes.HasPrefix(text, []byte(`"`)) { // sacct quotes nothing, so a job's name can have any quotes.
		return alignedRows(text, above+1, h.cutAtBars)
	}
	return func(yield func(row, error) bool) {
		rest, above := text, above
		for r := newCSV(rest, comma); ; {
			cells, err := r.Read()
			if errors.Is(err, io.EOF) {
				return
			}
			if invalid := (*csv.ParseError)(nil); errors.As(err, &invalid) { // An open quote can swallow rows, so begin again below it.
				for range invalid.StartLine {
					_, rest, _ = bytes.Cut(rest, []byte("\n"))
				}
				if r, above = newCSV(rest, comma), above+invalid.StartLine; !yield(row{place: "line " + strconv.Itoa(above)}, nil) {
					return
				}
				continue
			}
			if line, _ := r.FieldPos(0); !yield(row{place: "line " + strconv.Itoa(above+line), cells: cells}, nil) {
				return
			}
		}
	}
}

// cutAtBars cuts a line of sacct into cells. Additional bars are part of the job's name.
func (h *header) cutAtBars(line string) []string {
	cells := strings.Split(line, "|")
	name, hasName := h.index[application]
	extra := len(cells) - len(h.names)
	if isPadded := cells[len(cells)-1] == "" && h.names[len(h.names)-1] != ""; !hasName || extra <= 0 || isPadded {
		return cells
	}
	return slices.Replace(cells, name, name+extra+1, strings.Join(cells[name:name+extra+1], "|"))
}

// ruler matches the line below the header in the default format of sacct. Its dashes mark the columns.
var ruler, dashes = regexp.MustCompile(`^ *--+( +--+)+ *$`), regexp.MustCompile(`-+`)

// cutterOf returns a function that cuts a line into the columns of a ruler.
func cutterOf(ruler string) func(line string) []string {
	columns := dashes.FindAllStringIndex(ruler, -1)
	return func(line string) (cells []string) {
		for _, c := range columns {
			cells = append(cells, line[min(c[0], len(line)):min(c[1], len(line))])
		}
		return cells
	}
}

// alignedRows reads one row from each line.
func alignedRows(text []byte, number int, cut func(line string) []string) iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		for i, line := range strings.Split(string(text), "\n") {
			if !ruler.MatchString(line) && !yield(row{place: "line " + strconv.Itoa(number+i), cells: cut(line)}, nil) {
				return
			}
		}
	}
}

var apiColumns = []string{"JobID", "submit", "eligible", "start", "end", "queue", "user", "application", "pods", "gpus", "cpus", "memory"}

// apiRows reads consecutive responses of GET /v1/jobs.
func apiRows(text []byte) iter.Seq2[row, error] {
	return func(yield func(row, error) bool) {
		for d := json.NewDecoder(bytes.NewReader(text)); d.More(); {
			var page struct {
				Items []apiJob
				Next  string
			}
			if err := d.Decode(&page); err != nil {
				yield(row{}, fmt.Errorf("invalid JSON: use the responses of GET /v1/jobs: %w", err))
				return
			}
			for i := range page.Items {
				j := &page.Items[i]
				if j.Created == "" {
					yield(row{}, errors.New(`a job lacks the field "created": use the responses of GET /v1/jobs`))
					return
				}
				place := fmt.Sprintf("%.63s/%.63s", j.Namespace, j.Name)
				if !yield(row{place: place, cells: j.cells(), wasEvicted: j.EvictedSeconds > 0}, nil) {
					return
				}
			}
			if page.Next != "" && !d.More() {
				yield(row{isCutOff: true}, nil)
			}
		}
	}
}

// apiJob holds the fields of the HTTP API's Job that a replay needs.
type apiJob struct {
	ID, Namespace, Name, User, Application, EffectiveQueue, State string
	Created, Eligible, Started, Finished, Deleted                 string
	Pods, RequeuedSeconds, EvictedSeconds                         int
	Requests, PeakRequests                                        map[string]string
}

func (j *apiJob) cells() []string {
	start, end, gpus := j.Started, cmp.Or(j.Finished, j.Deleted), ""
	if at, err := time.Parse(time.RFC3339, start); j.State == "Queued" {
		start = "" // After an eviction, its wait and its runtime are still unknown.
	} else if err == nil {
		// A replay evicts jobs itself, and counts their lost attempts as waiting.
		start = at.Add(time.Duration(j.RequeuedSeconds+j.EvictedSeconds) * time.Second).UTC().Format(time.RFC3339)
	}
	if len(j.PeakRequests) > 0 { // The number of pods at the peak is unknown.
		j.Requests, j.Pods = j.PeakRequests, 0
	}
	for name, amount := range j.Requests {
		if resource.IsGPU(name) {
			gpus = amount
		}
	}
	return []string{
		j.ID, j.Created, j.Eligible, start, end, j.EffectiveQueue, j.User, j.Application,
		strconv.Itoa(j.Pods), gpus, j.Requests["cpu"], j.Requests["memory"],
	}
}
