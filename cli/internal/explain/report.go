package explain

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/report"
)

// withReport returns the lines of a job's details and of its run report.
func withReport(t output.Terminal, about *output.Details, s *jobview.Status) []string {
	describeRun(about, s)
	lines := t.Lines(&about.Table)
	if s.Report != nil && len(s.Report.Stages) > 0 {
		lines = append(append(lines, ""), t.Lines(stageTable(s.Report.Stages))...)
	}
	return lines
}

// describeRun adds the run report of a Spark application to its details.
func describeRun(about *output.Details, s *jobview.Status) {
	run := s.Report
	if run == nil {
		return
	}
	about.Add("Time", fmt.Sprintf("%s queued, %s starting, %s running",
		seconds(run.QueuedSeconds), seconds(run.StartingSeconds), seconds(run.RunningSeconds)))
	var lost []string
	for _, fault := range slices.Sorted(maps.Keys(run.LostExecutors)) {
		lost = append(lost, fmt.Sprintf("%d lost (%s)", run.LostExecutors[fault], fault))
	}
	about.Add("Executors", strings.Join(lost, ", "))
	for _, finding := range run.Findings {
		if finding.Message != s.Message {
			about.Add("Finding", finding.Message)
		}
	}
	about.Add("Note", run.Incomplete)
}

func stageTable(stages []report.SlowStage) *output.Table {
	table := &output.Table{Headings: []string{"STAGE", "TIME", "TASKS", "MEDIAN", "LONGEST", "GC", "SPILL", "NAME"}}
	for i := range stages {
		s := &stages[i]
		took, median, longest := seconds(s.Seconds), "-", "-"
		if s.Running {
			took = ">" + took
		}
		if s.LongestTaskSeconds > 0 {
			median, longest = seconds(s.MedianTaskSeconds), seconds(s.LongestTaskSeconds)
		}
		table.Rows = append(table.Rows, output.Row{Cells: []string{
			strconv.FormatInt(s.ID, 10), took, strconv.FormatInt(s.Tasks, 10), median, longest, seconds(s.GCSeconds),
			fmt.Sprintf("%dMi", s.SpilledBytes>>20), s.Name,
		}})
	}
	return table
}

func seconds[T int64 | float64](n T) string {
	d := time.Duration(float64(n) * float64(time.Second))
	if d < 10*time.Second {
		return d.Round(100 * time.Millisecond).String()
	}
	return d.Round(time.Second).String()
}
