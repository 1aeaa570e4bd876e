// Package joblog reads the log of a workload. The HTTP API and the CLI both use it.
//
// A log consists of streams. A stream is the output of one container name in one pod name, across restarts. Its lines
// come from the node, which serves only the newest file of the last two runs. An optional Store supplies the lines that
// the node no longer has. A Cursor holds the position in each stream, so that a later request can continue.
package joblog

import (
	"context"
	"io"
	"iter"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// maxOpen is the maximum number of streams that are read at the same time.
	maxOpen = 50
	// maxStreams is the maximum number of streams that one request reads.
	maxStreams = 5000
	// pollInterval is the delay before a Reader looks at the pods again, or repeats a request that failed.
	pollInterval = time.Second
)

// Query selects a part of a log.
type Query struct {
	// Role selects the first pod with a role, which may omit its index. All selects every pod, or every pod with that
	// role. By default, the main pod is selected.
	Role string
	All  bool
	// Container selects a container by its name. Source selects stdout, stderr or a declared log source. By default,
	// the main container is selected.
	Container, Source string
	// Follow waits for new lines and new pods until the workload ends.
	Follow bool
	// Previous selects only the container's run before its last restart.
	Previous bool
	// Since and Until bound the time of the lines. Until is exclusive.
	Since, Until time.Time
	// Text selects the lines that contain it. See Matcher.
	Text string
	// Level selects the lines with that level or a more severe level.
	Level Level
	// Tail, if not zero, selects the last lines among the lines that the other fields select.
	Tail int64
	// Cursor continues an earlier request with the same query. It replaces Since and Tail.
	Cursor string
}

// Batch is a part of a log. A client that has processed a batch continues with the batch's cursor.
type Batch struct {
	Lines   []Line    `json:"lines,omitempty"`
	Lost    []Message `json:"lost,omitempty" doc:"Parts of the log that are missing, or may be missing, after these lines."`
	Notices []Message `json:"notices,omitempty" doc:"Information for the user, such as the reason why the log has not started."`
	Cursor  string    `json:"cursor,omitempty" doc:"Continues the log after this batch. Omitted if the log has too many running pods."`
	End     bool      `json:"end,omitempty" doc:"True in the last batch. A response that ends without it was interrupted."`
}

// Line is a line of a log.
type Line struct {
	Time    time.Time `json:"time"`
	Pod     string    `json:"pod"`
	Role    string    `json:"role"`
	Text    string    `json:"text" doc:"The line, without its line end."`
	Level   Level     `json:"level,omitempty" enum:"warning,error" doc:"The level that the text names, if it is one of these."`
	Bytes   []byte    `json:"bytes,omitempty" doc:"The exact line, if it is not valid UTF-8."`
	Partial bool      `json:"partial,omitempty" doc:"True if no line end follows. Lines of more than 64 KiB can arrive in parts."`

	AfterPartial bool `json:"afterPartial,omitempty" doc:"True if the previous line of the role is partial, and this line is not its next part."`
}

// Code identifies the cause of a Message.
type Code string

// The codes of lost lines.
const (
	Rotated          Code = "Rotated"
	PodDeleted       Code = "PodDeleted"
	NodeUnavailable  Code = "NodeUnavailable"
	StoreUnavailable Code = "StoreUnavailable"
	TooManyPods      Code = "TooManyPods"
	SourceUnknown    Code = "SourceUnknown"
)

// The codes of notices.
const (
	Waiting   Code = "Waiting"
	LateStart Code = "LateStart"
	Rebuilt   Code = "Rebuilt"
)

// The codes of the errors that Open returns.
const (
	NotStarted   Code = "NotStarted"
	NotFound     Code = "NotFound"
	InvalidQuery Code = "InvalidQuery"
)

// Message describes lost lines, a notice or an error.
type Message struct {
	Code Code   `json:"code" example:"Rotated"`
	Pod  string `json:"pod,omitempty"`
	Text string `json:"message"`
	Fix  string `json:"fix,omitempty"`
}

// Error returns the problem and the fix.
func (m *Message) Error() string {
	if m.Fix == "" {
		return m.Text
	}
	return m.Text + ". " + strings.ToUpper(m.Fix[:1]) + m.Fix[1:]
}

const enableStore = "for complete logs, use \"muster login\" on a cluster with the chart value logs.enabled"

// Node opens the log of a container through the API server.
type Node interface {
	Open(ctx context.Context, namespace, pod string, options *corev1.PodLogOptions) (io.ReadCloser, error)
}

// Store holds the logs of existing and deleted pods.
type Store interface {
	// Runs returns the container runs in a namespace whose pods have a label, and that have lines after a time.
	Runs(ctx context.Context, namespace, label, value string, since time.Time) ([]StoredRun, error)
	// Newest returns the anchor of the last line that q selects, or zero. It ignores q.Text, q.Level and q.Output.
	Newest(ctx context.Context, q Search) (time.Time, error)
	// Lines yields each line that q selects once, sorted by anchor and index. It may also yield lines that do not contain
	// q.Text, or do not have q.Level.
	Lines(ctx context.Context, q Search) iter.Seq2[StoredLine, error]
}

// StoredLine is a line in a Store. Of the Line, only Time, Text and Partial are set.
type StoredLine struct {
	Line
	// Anchor is the highest time of this line and all earlier lines. Index is the number of earlier lines with that anchor.
	Anchor time.Time
	Index  int64
	// Rebuilt reports whether an earlier release stored the line as fields, so that the text can differ from the original.
	Rebuilt bool
	// Placeholder reports whether the entry only stands for the rest of the previous line, with which a file on the node
	// begins. A placeholder has a position, but no text.
	Placeholder bool
}

// StoredRun describes the stored lines of one run of a container.
type StoredRun struct {
	Pod, Container string
	Labels         map[string]string
	First, Last    time.Time
	Lines          int64
	// Restarts is the restart count of the container during the run.
	Restarts int64
	// Created is the pod's creation time, or else the time of the first line.
	Created time.Time
	// LastLegacy is the time of the last line that an earlier release stored, or zero. Such lines do not record their
	// output, and a klog line has the time in its text.
	LastLegacy time.Time
}

// Search selects stored lines of one stream.
type Search struct {
	Namespace, Pod, Container string
	// Since and Until bound the anchors of the lines. Both are required, and Until is exclusive.
	Since, Until time.Time
	Text         string
	Level        Level
	// Output is corev1.LogStreamStdout or corev1.LogStreamStderr. Run is the restart count of a run. Both may be nil.
	Output      *string
	Run         *int64
	NewestFirst bool
	// Interval estimates the time between two lines. It is zero if it is unknown.
	Interval time.Duration
	// PageBytes limits the memory for buffered lines.
	PageBytes int
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// earlier returns the earlier of two upper bounds. A zero time is unbounded.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
