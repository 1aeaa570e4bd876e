// Package trace reads the job histories of real clusters, and compresses weeks of a history into minutes.
package trace

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/encoding/charmap"

	"muster.sh/muster/internal/input/userfile"
)

// Job is a job of a history.
type Job struct {
	// At is the arrival time, relative to the first job.
	At time.Duration
	// GPUs, MilliCPU and Memory are the totals of all pods. Pods is zero if it is unknown.
	GPUs, Pods       int
	MilliCPU, Memory int64
	// Runs is how long the job runs after its start. Declared is the runtime or time limit that its user gave, or zero.
	Runs, Declared time.Duration
	// Waited is the observed wait, if History.HasWaits is true.
	Waited time.Duration
	// Model is the name that the job shares with its earlier runs, such as the model that it trains.
	Model                  string
	Queue, User, Partition string
}

// QueueKey is equal for all spellings of a queue's name. An account can have capitals and underscores, but a Queue cannot.
func QueueKey(name string) string { return strings.ReplaceAll(strings.ToLower(name), "_", "-") }

// History is the content of a file.
type History struct {
	// Jobs is sorted by arrival, and is not empty.
	Jobs []Job
	// Began is the arrival of the first job, or zero if the file has only relative times.
	Began    time.Time
	HasWaits bool
	// IsCutOff is true if the file lacks the last pages of a list.
	IsCutOff bool
	// Skipped counts the rows that gave no job, and Adjusted the jobs that differ from their rows.
	Skipped, Adjusted Tally
	// Redundant counts the skipped rows whose job is read from another row, such as the steps of a job in sacct.
	Redundant int
	// Unused lists the columns that were not read.
	Unused []string
}

// Count is the number of rows or jobs with the same reason.
type Count struct {
	Reason string
	N      int
	// Example describes the first of them, and can be empty.
	Example string
}

// Tally counts rows or jobs by reason.
type Tally []Count

// Add counts one row or job.
func (t *Tally) Add(reason, example string) {
	if i := slices.IndexFunc(*t, func(c Count) bool { return c.Reason == reason }); i >= 0 {
		(*t)[i].N++
	} else {
		*t = append(*t, Count{reason, 1, example})
	}
}

// Lines describes each count. The text must have a verb for a noun such as "2 rows".
func (t Tally) Lines(format, noun string) (lines []string) {
	for _, c := range t {
		counted := fmt.Sprint(c.N, " ", noun)
		if c.N > 1 {
			counted += "s"
		}
		line := fmt.Sprintf(format, counted) + ": " + c.Reason
		if c.Example != "" {
			line += " (" + c.Example + ")"
		}
		lines = append(lines, line)
	}
	return lines
}

// Notes describes the skipped rows and the adjusted jobs.
func (h *History) Notes() []string {
	var notes []string
	if h.IsCutOff {
		notes = []string{`the history is incomplete, so simulated waits are too short: its last page has a cursor in "next"; append all pages`}
	}
	return slices.Concat(notes, h.Skipped.Lines("skipped %s", "row"), h.Adjusted.Lines("adjusted %s", "job"))
}

//go:embed philly/*.csv
var philly embed.FS

// Clusters returns the virtual clusters of Microsoft's Philly trace that are embedded.
func Clusters() []string { return []string{"e13805", "2869ce"} }

// Of returns the jobs of an embedded cluster in arrival order.
func Of(cluster string) ([]Job, error) {
	text, err := philly.ReadFile("philly/" + cluster + ".csv")
	if err != nil {
		return nil, fmt.Errorf("unknown trace %q: use one of %v", cluster, Clusters())
	}
	h, err := Read(text, Options{})
	if err != nil {
		return nil, err
	}
	return h.Jobs, nil
}

// ReadFile reads a history from a file.
func ReadFile(path string, o Options) (*History, error) {
	data, err := userfile.ReadContent(path)
	if err != nil {
		return nil, err
	}
	var h *History
	text, err := textOf(data)
	if err == nil {
		h, err = Read(text, o)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return h, nil
}

// textOf is like userfile.Text, but also accepts Excel's default encoding in western locales. A wrong guess only changes names.
func textOf(data []byte) ([]byte, error) {
	if bytes.HasPrefix(data, []byte("\x1f\x8b")) || bytes.HasPrefix(data, []byte("PK\x03\x04")) {
		return nil, errors.New("the file is compressed, or is a workbook: unpack it, or save it as CSV")
	}
	text, err := userfile.Text(data)
	if err == nil || bytes.IndexByte(data, 0) >= 0 {
		return text, err
	}
	if data, err = charmap.Windows1252.NewDecoder().Bytes(data); err != nil {
		return nil, err
	}
	return userfile.Text(data)
}

// maxGPUs limits the size of a job, because a replay needs a cluster that fits the job.
const maxGPUs = 16_384

// Load returns the GPU jobs of an embedded trace, a generated workload or a file.
func Load(name string, o Options) (*History, error) {
	if m, isGenerated := generators[name]; isGenerated {
		return &History{Jobs: m.generate()}, nil
	}
	if slices.Contains(Clusters(), name) {
		jobs, err := Of(name)
		return &History{Jobs: jobs}, err
	}
	if !strings.ContainsAny(name, "./"+string(filepath.Separator)) {
		return nil, fmt.Errorf("unknown trace %q: use %s, or the path of a file", name, strings.Join(Names(), ", "))
	}
	h, err := ReadFile(name, o)
	if err != nil {
		return nil, err
	}
	h.Jobs = slices.DeleteFunc(h.Jobs, func(j Job) bool {
		switch {
		case j.GPUs == 0:
			h.Skipped.Add("the job has no GPUs", "")
		case j.GPUs > maxGPUs:
			h.Skipped.Add(fmt.Sprintf("the job has more than %d GPUs", maxGPUs), "")
		}
		return j.GPUs == 0 || j.GPUs > maxGPUs
	})
	if len(h.Jobs) == 0 {
		return nil, fmt.Errorf("%s has no jobs with GPUs: %s", name, strings.Join(h.Notes(), "; "))
	}
	return h, nil
}
