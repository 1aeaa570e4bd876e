package joblog

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// lateStart is the silence at the start of a container from which a note warns that the first lines may have been
// rotated away. The kubelet checks the size of a log file at this interval.
const lateStart = 10 * time.Second

// checkStart reports lines that may be missing before a run's file, which begins at the given time.
//
// The kubelet does not report rotation, so a rotated log looks like the log of a program that was silent at first. A
// loss is reported if the program writes fast enough to have filled a file during the silence. Otherwise, a long silence
// only causes a note, because many programs start silently.
func (s *stream) checkStart(ctx context.Context, run *run, begins time.Time, isEmpty, live bool) {
	silence := begins.Sub(run.started)
	// The start time of a container that never started is unset or the Unix epoch.
	if run.started.Unix() <= 0 || silence <= statusPrecision || !begins.After(s.query.Since) {
		return
	}
	m := &Message{Pod: s.pod, Fix: s.fix(), Text: fmt.Sprintf("the node has no lines from the first %s of pod %s",
		silence.Round(time.Second), s.pod)}
	switch {
	case !isEmpty && s.fillsFile(ctx, run, silence):
		m.Code, m.Text = Rotated, m.Text+", and has probably discarded them, because the pod writes a lot"
		s.push(entry{lost: m})
	case silence > lateStart && (!isEmpty || !live):
		m.Code, m.Text = LateStart, m.Text+"; if the pod wrote more than 10 MiB, the node has discarded them"
		s.push(entry{notice: m})
	}
}

// fillsFile reports whether the rate at the beginning of the node's file could fill a file within a duration.
func (s *stream) fillsFile(ctx context.Context, run *run, within time.Duration) bool {
	// A file has 10 MiB by default. Half of that size allows for changes in the rate.
	const sampleBytes, fileBytes = 128 << 10, 5 << 20
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	log, err := s.open(ctx, &corev1.PodLogOptions{
		Container: s.container, Timestamps: true, Previous: run.previous, LimitBytes: ptr.To[int64](4 * sampleBytes),
	})
	if err != nil {
		return false // Reading the file reports the error.
	}
	defer func() { _ = log.Close() }() // The log is only read.
	const headerBytes = len("2030-01-31T14:00:00.123456789Z stdout F \n")
	var first time.Time
	for in, size := newScanner(log), 0; in.next(); {
		if first, size = earlier(first, in.line.Time), size+headerBytes+len(in.line.Text); size >= sampleBytes {
			return in.line.Time.Sub(first) < within/(fileBytes/sampleBytes)
		}
	}
	return false
}

// checkEarlierRuns reports the runs that the node discarded before the log was opened.
func (s *stream) checkEarlierRuns(oldest *run) {
	if oldest.number > 0 && !s.query.Previous && oldest.started.After(s.query.Since) {
		s.checked = true
		s.push(entry{lost: &Message{Code: Rotated, Pod: s.pod, Fix: s.fix(),
			Text: fmt.Sprintf("the node no longer has the lines that pod %s wrote before restart %d", s.pod, oldest.number)}})
	}
}
