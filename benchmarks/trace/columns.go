package trace

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// column is the meaning of a column.
type column int

const (
	eligible column = iota
	submit
	start
	end
	duration
	timeLimit
	gpus
	cpus
	memory
	tres
	pods
	queue
	user
	partition
	application
	jobID
	state
)

var timeColumns = []column{eligible, submit, start, end}

// columnNames lists the names of each column, in order of preference. Letter case, spaces and punctuation do not matter.
var columnNames = map[column][]string{
	eligible:    {"eligible"},
	submit:      {"submit", "submit_time", "submitted", "submitted_at", "submission", "created", "created_at", "arrival", "arrival_s"},
	start:       {"start", "start_time", "started", "started_at", "start_s"},
	end:         {"end", "end_time", "ended", "ended_at", "finished", "finished_at", "finish", "finish_time", "end_s"},
	duration:    {"duration", "duration_s", "ElapsedRaw", "elapsed", "runtime"},
	timeLimit:   {"time_limit", "time_limit_s", "declared_runtime", "TimelimitRaw"},
	gpus:        {"gpus", "gpu", "num_gpus", "gpu_num", "gpu_count", "ngpus", "nvidia.com/gpu"},
	cpus:        {"cpus", "cpu", "AllocCPUS", "NCPUS", "ReqCPUS", "num_cpus", "cpu_num", "cpu_count"},
	memory:      {"memory", "mem"},
	tres:        {"AllocTRES", "ReqTRES"},
	pods:        {"pods", "nodes", "NNodes", "AllocNodes", "num_nodes", "node_num"},
	queue:       {"queue", "queue_name", "account", "account_name", "team", "project", "namespace"},
	user:        {"user", "user_name"},
	partition:   {"partition", "partition_name"},
	application: {"application", "model", "JobName"},
	jobID:       {"JobID", "JobIDRaw"},
	state:       {"state", "status"},
}

// unitsInNames maps the suffixes of names, as in "Runtime (min)", to units.
var unitsInNames = map[column]map[string]string{
	duration: timeUnits, timeLimit: timeUnits, memory: {"gb": "Gi", "gib": "Gi", "mb": "Mi", "mib": "Mi"},
}

var timeUnits = map[string]string{
	"ms": "ms", "s": "s", "sec": "s", "seconds": "s", "min": "m", "minutes": "m", "h": "h", "hours": "h",
	"hhmmss": "s", "hmmss": "s", "hhmm": hoursAndMinutes, "hmm": hoursAndMinutes,
}

// hoursAndMinutes is the unit of a column in which 1:30 is an hour and a half.
const hoursAndMinutes = "hh:mm"

// header holds the position of each column of a table.
type header struct {
	names []string
	index map[column]int
	// dates holds the position of the date of each column that has only the time of day.
	dates map[column]int
	// units holds the unit that the name of a column gives to its plain numbers.
	units map[column]string
	// isUTC is true if a name such as "Start (UTC)" gives the time zone.
	isUTC bool
	// hasDecimalComma is true if the table comes from a locale that writes 1,5 for 1.5.
	hasDecimalComma bool
}

func normalize(name string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, name)
}

func headerOf(names []string) header {
	h := header{index: map[column]int{}, dates: map[column]int{}, units: map[column]string{}}
	normalized := make([]string, len(names))
	for i, name := range names {
		h.names, normalized[i] = append(h.names, strings.TrimSpace(name)), normalize(name)
		if plain, isUTC := strings.CutSuffix(normalized[i], "utc"); isUTC {
			normalized[i], h.isUTC = plain, true
		}
	}
	for c, choices := range columnNames {
		for _, choice := range slices.Backward(choices) {
			if i := slices.Index(normalized, normalize(choice)); i >= 0 {
				h.index[c] = i
			}
		}
	}
	for _, c := range timeColumns {
		isDate := func(name string) bool {
			return slices.ContainsFunc(columnNames[c], func(choice string) bool { return name == normalize(choice)+"date" })
		}
		if i := slices.IndexFunc(normalized, isDate); i >= 0 && h.has(c) {
			h.dates[c] = i
		} else if i >= 0 {
			h.index[c] = i
		}
	}
	if h.has(timeLimit) && normalized[h.index[timeLimit]] == "timelimitraw" { // Unlike ElapsedRaw, it counts minutes.
		h.units[timeLimit] = "m"
	}
	for c, units := range unitsInNames {
		for i := 0; i < len(names) && !h.has(c); i++ {
			for _, choice := range columnNames[c] {
				if suffix, has := strings.CutPrefix(normalized[i], normalize(choice)); has && units[suffix] != "" {
					h.index[c], h.units[c] = i, units[suffix]
				}
			}
		}
	}
	return h
}

func (h *header) has(columns ...column) bool {
	return slices.ContainsFunc(columns, func(c column) bool { _, found := h.index[c]; return found })
}

func (h *header) hasDate(c column) bool { _, found := h.dates[c]; return found }

var gpuWord = regexp.MustCompile(`(?i)gpu|gres$`)

// check returns an error if a necessary column is missing.
func (h *header) check() error {
	var missing string
	unused := h.unused()
	ofGPUs := slices.IndexFunc(unused, gpuWord.MatchString)
	switch hasInterval := h.has(start) && h.has(end); {
	case len(h.index) < 2: // A value such as gpu can look like a name.
		return errors.New("no line names the columns: the file needs a header such as submit,start,end,gpus,queue")
	case !h.has(gpus, tres) && ofGPUs >= 0:
		return fmt.Errorf("the column %.40q is not read, so no job would have GPUs: name it gpus if it holds each job's total as a number, "+
			"export AllocTRES instead, or remove it if no job uses GPUs", unused[ofGPUs])
	case !h.has(submit, eligible):
		missing = "a column submit"
	case !hasInterval && !h.has(duration):
		missing = "the columns start and end, or a column duration"
	case !h.has(gpus, cpus, tres):
		missing = "a column gpus, cpus or AllocTRES"
	default:
		return nil
	}
	return fmt.Errorf("the header %.200q lacks %s", strings.Join(h.names, ","), missing)
}

// unused returns the names of the columns that have no meaning.
func (h *header) unused() (names []string) {
	isUsed := map[int]bool{}
	for c, i := range h.index {
		if isUsed[i] = true; h.hasDate(c) {
			isUsed[h.dates[c]] = true
		}
	}
	for i, name := range h.names {
		if name != "" && !isUsed[i] {
			names = append(names, name)
		}
	}
	return names
}
