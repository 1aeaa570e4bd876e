// Package longlog measures how fast muster-api's log reader serves a long log from a real log store.
package longlog

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/metrics"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/logstore"
	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/logrow"
	"muster.sh/muster/notebooks-api/logs"
)

// page is the number of lines that a client requests at once.
const page = 2000

// NewCommand returns the command that runs the benchmark.
func NewCommand() *cobra.Command {
	lines := 1_000_000
	c := &cobra.Command{
		Use:   "logs",
		Short: "Measure paging, searching and downloading a long log",
		Long: `Start VictoriaLogs, store the log of a finished job whose pod is gone, and read the log with the
code of muster-api. The table shows the time of each request, and the most memory that it kept in use.
The first run builds VictoriaLogs.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if lines < 2*page {
				return fmt.Errorf("--lines=%d must be %d or more", lines, 2*page)
			}
			return run(c.Context(), c.OutOrStdout(), lines)
		},
	}
	c.Flags().IntVar(&lines, "lines", lines, "number of lines in the log")
	return c
}

func run(ctx context.Context, out io.Writer, lines int) error {
	dir, err := os.MkdirTemp("", "muster-bench-logs")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	server, err := logstore.Start(ctx, dir)
	if err != nil {
		return err
	}
	defer server.Stop()
	start := time.Now().Add(-2 * time.Hour)
	rows, writer := io.Pipe()
	go func() { _ = writer.CloseWithError(writeLog(writer, start, lines)) }() // CloseWithError always returns nil.
	if err := server.Insert(ctx, rows); err != nil {
		return err
	}
	store, err := logs.NewStore(server.URL)
	if err != nil {
		return err
	}
	from := joblog.Sources{Store: store, Observe: func(context.Context) (*joblog.Workload, error) {
		job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "long", UID: "1", CreationTimestamp: metav1.NewTime(start)}}
		return &joblog.Workload{Job: jobview.BatchJob.Of(job), Deleted: start.Add(time.Hour)}, nil
	}}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "REQUEST\tLINES\tTIME\tMEMORY")
	for _, request := range []struct {
		name  string
		query joblog.Query
		want  int
	}{
		{"last page", joblog.Query{Tail: page}, page},
		{"page in the middle", joblog.Query{Tail: page, Until: start.Add(time.Hour / 2)}, page},
		{"search for one line", joblog.Query{Text: "error order=zx81-0000123 "}, 1},
		{"last page of a search for one line", joblog.Query{Text: "error order=zx81-0000123 ", Tail: page}, 1},
		{"last page of a search for every line", joblog.Query{Text: "parquet", Tail: page}, page},
		{"download", joblog.Query{}, lines},
	} {
		got, took, memory, err := measure(ctx, from, request.query)
		if err != nil {
			return fmt.Errorf("%s: %w", request.name, err)
		}
		if got != request.want {
			return fmt.Errorf("%s: got %d lines, want %d", request.name, got, request.want)
		}
		fmt.Fprintf(table, "%s\t%d\t%s\t%.1f MiB\n", request.name, got, took.Round(10*time.Millisecond), float64(memory)/(1<<20))
	}
	return table.Flush()
}

// writeLog writes the collector's rows for colored lines that are spread over an hour.
func writeLog(to io.Writer, start time.Time, lines int) error {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "a", Name: "long-x", UID: "2", CreationTimestamp: metav1.NewTime(start),
		Labels: map[string]string{batchv1.JobNameLabel: "long", batchv1.ControllerUidLabel: "1"},
	}}
	out, rows := bufio.NewWriter(to), logrow.Encoder{Fields: logrow.RunFields(pod, "main", 0)}
	for i := range lines {
		text := fmt.Appendf(nil, "\x1b[31mERROR\x1b[0m order=ZX81-%07d (2 parts) is not in /data/part-%05d.parquet\n", i, i%977)
		at := start.Add(time.Hour / time.Duration(lines) * time.Duration(i))
		if _, err := out.Write(rows.Append(out.AvailableBuffer(), at, "stdout", text)); err != nil {
			return err
		}
	}
	return out.Flush()
}

// measure reads a log. memory is the largest growth of the live heap that a garbage collection found.
func measure(ctx context.Context, from joblog.Sources, q joblog.Query) (lines int, took time.Duration, memory int64, err error) {
	live := func() int64 {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		return int64(sample[0].Value.Uint64())
	}
	runtime.GC()
	before, began := live(), time.Now()
	reader, err := joblog.Open(ctx, from, q)
	if err != nil {
		return 0, 0, 0, err
	}
	var text []byte
	err = reader.Read(ctx, func(b *joblog.Batch) error {
		if lines == 0 { // A short request may end before the next collection.
			runtime.GC()
		}
		text, lines, memory = q.AppendText(text[:0], b.Lines), lines+len(b.Lines), max(memory, live()-before)
		return nil
	})
	return lines, time.Since(began), memory, err
}
