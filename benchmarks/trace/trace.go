// Package trace provides job traces of real clusters, and compresses weeks of a trace into minutes.
package trace

import (
	"embed"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Job is a training job.
type Job struct {
	// At is the arrival time, relative to the first job.
	At   time.Duration
	GPUs int
	// Runs is how long the job runs after its GPUs are allocated.
	Runs time.Duration
	// Model is the model that the job trains.
	Model string
}

//go:embed philly/*.csv
var philly embed.FS

// Clusters returns the virtual clusters of Microsoft's Philly trace that are embedded.
func Clusters() []string { return []string{"e13805", "2869ce"} }

// Of returns the jobs of a cluster in arrival order.
func Of(cluster string) ([]Job, error) {
	file, err := philly.Open("philly/" + cluster + ".csv")
	if err != nil {
		return nil, fmt.Errorf("unknown trace %q: use one of %v", cluster, Clusters())
	}
	defer file.Close()
	return Read(file)
}

// maxGPUs limits the size of a job, because a replay needs a cluster that fits the job.
const maxGPUs = 16_384

var columns = []string{"arrival_s", "gpus", "duration_s", "model"}

// Read parses jobs from CSV with a header line.
func Read(from io.Reader) ([]Job, error) {
	r := csv.NewReader(transform.NewReader(from, unicode.BOMOverride(transform.Nop)))
	r.FieldsPerRecord = -1 // read checks the number, after empty rows are skipped
	head, err := r.Read()
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err // the error includes the line number
	}
	if !slices.EqualFunc(head, columns, func(a, b string) bool { return strings.EqualFold(strings.TrimSpace(a), b) }) {
		return nil, fmt.Errorf("the first line is %q; it must be %q, with commas between the columns",
			strings.Join(head, ","), strings.Join(columns, ","))
	}
	var jobs []Job
	for {
		row, err := r.Read()
		if errors.Is(err, io.EOF) {
			return jobs, nil
		}
		if err != nil {
			return nil, err // the error includes the line number
		}
		if strings.TrimSpace(strings.Join(row, "")) == "" { // spreadsheets save empty rows
			continue
		}
		job, err := read(row)
		if n := len(jobs); err == nil && n > 0 && job.At < jobs[n-1].At {
			err = fmt.Errorf("the job arrived before the previous job; sort the lines by %s", columns[0])
		}
		if err != nil {
			line, _ := r.FieldPos(0)
			return nil, fmt.Errorf("line %d: %w", line, err)
		}
		jobs = append(jobs, job)
	}
}

// read parses one CSV record.
func read(row []string) (Job, error) {
	if len(row) != len(columns) {
		return Job{}, fmt.Errorf("%d values do not match the columns %s", len(row), strings.Join(columns, ","))
	}
	var numbers [3]int64
	for i, least := range []int64{0, 1, 1} {
		n, err := strconv.ParseInt(strings.TrimSpace(row[i]), 10, 32)
		if err != nil || n < least {
			return Job{}, fmt.Errorf("%s is %q; it must be an integer from %d to %d", columns[i], row[i], least, math.MaxInt32)
		}
		numbers[i] = n
	}
	job := Job{
		At: time.Duration(numbers[0]) * time.Second, GPUs: int(numbers[1]), Runs: time.Duration(numbers[2]) * time.Second, Model: row[3],
	}
	if job.GPUs > maxGPUs {
		return Job{}, fmt.Errorf("gpus is %d; it must be at most %d", job.GPUs, maxGPUs)
	}
	return job, nil
}
