// Package logrow defines how the log collector stores a line in VictoriaLogs. Stored rows must stay readable.
//
// The field _msg holds the line with its line end. VictoriaLogs would otherwise drop empty lines, and normalize lines
// that look like numbers.
//
// A runtime stamps stdout and stderr separately, so the times in a log file are not strictly ascending. The field _time
// is therefore the highest time so far, and IndexField counts the rows with that time. Together they give the order of
// the file, and identify a row that was sent twice.
package logrow

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	corev1 "k8s.io/api/core/v1"
)

// MaxText is the length at which a line is split into parts, both in the store and when the line is read from a node.
const MaxText = 64 << 10

// The fields that describe the run of a container.
const (
	RunPrefix      = "kubernetes."
	LabelPrefix    = RunPrefix + "pod_labels."
	NamespaceField = RunPrefix + "pod_namespace"
	PodField       = RunPrefix + "pod_name"
	ContainerField = RunPrefix + "container_name"
	NodeField      = RunPrefix + "pod_node_name"
	UIDField       = RunPrefix + "pod_uid"
	CreatedField   = RunPrefix + "pod_created"
	RestartsField  = RunPrefix + "restart_count"
)

// The fields that describe a line.
const (
	// OutputField is stdout or stderr.
	OutputField = "muster.output"
	// IndexField is the number of earlier rows with the same _time.
	IndexField = "muster.index"
	// TimeField is the runtime's timestamp, if the timestamp differs from _time.
	TimeField = "muster.time"
	// BytesField replaces _msg with its base64 encoding, if the line is not valid UTF-8 or is too long as a JSON string.
	BytesField = "muster.bytes"
	// PlaceholderField marks a row without text. See Encoder.AppendPlaceholders.
	PlaceholderField = "muster.placeholder"
)

// InsertPath is the path and the query of a request that stores rows.
const InsertPath = "/insert/jsonline?_stream_fields=" + ContainerField + "," + PodField + "," + NamespaceField

// RunFields returns the JSON object with the fields that all rows of a container's run share.
func RunFields(pod *corev1.Pod, container string, restarts int) json.RawMessage {
	fields := map[string]string{
		NamespaceField: pod.Namespace, PodField: pod.Name, ContainerField: container, NodeField: pod.Spec.NodeName,
		UIDField: string(pod.UID), CreatedField: pod.CreationTimestamp.UTC().Format(time.RFC3339), RestartsField: strconv.Itoa(restarts),
	}
	// VictoriaLogs drops a row that has a long field name or too many fields.
	const maxName, maxFields = 128, 500
	for _, label := range slices.Sorted(maps.Keys(pod.Labels)) {
		if name := LabelPrefix + label; len(name) <= maxName && len(fields) < maxFields {
			fields[name] = pod.Labels[label]
		}
	}
	object, _ := json.Marshal(fields) // Strings can always be encoded.
	return object
}

// Encoder encodes the lines of one run, in the order of the log file. It can be saved as JSON.
type Encoder struct {
	// Fields is the result of RunFields.
	Fields json.RawMessage `json:"fields"`
	// Time is the _time of the last row, and Count is the number of rows with that time.
	Time  time.Time `json:"time"`
	Count int64     `json:"count"`
}

// appendHeader appends a row up to its text.
func (e *Encoder) appendHeader(to []byte, at time.Time, output string) []byte {
	if at.After(e.Time) || e.Time.Sub(at) > time.Second { // A larger step back means that the clock was set.
		e.Time, e.Count = at, 0
	}
	to = append(to, e.Fields[:len(e.Fields)-1]...)
	to = e.Time.UTC().AppendFormat(append(to, `,"_time":"`...), time.RFC3339Nano)
	if !at.Equal(e.Time) {
		to = at.UTC().AppendFormat(append(to, `","`+TimeField+`":"`...), time.RFC3339Nano)
	}
	to = strconv.AppendInt(append(to, `","`+IndexField+`":"`...), e.Count, 10)
	to = strconv.AppendQuote(append(to, `","`+OutputField+`":`...), output)
	e.Count++
	return to
}

// AppendPlaceholders appends the rows that follow a line that spans a rotation. The node serves the rest of that line,
// which has size bytes, as a separate line with the time at. Each placeholder makes readers skip one part of that rest.
func (e *Encoder) AppendPlaceholders(to []byte, at time.Time, output string, size int) []byte {
	for ; size > 0; size -= MaxText {
		to = append(e.appendHeader(to, at, output), `,"`+PlaceholderField+`":"true"}`+"\n"...)
	}
	return to
}

// Append appends the row of a line, or of a part of a line. The text includes the line end, if there is one.
func (e *Encoder) Append(to []byte, at time.Time, output string, text []byte) []byte {
	to = e.appendHeader(to, at, output)
	// By default, VictoriaLogs drops a row of more than 256 KiB.
	if quoted, err := json.Marshal(string(text)); err == nil && utf8.Valid(text) && len(quoted) <= 2*MaxText {
		return append(append(append(to, `,"_msg":`...), quoted...), "}\n"...)
	}
	return append(base64.StdEncoding.AppendEncode(append(to, `,"`+BytesField+`":"`...), text), "\"}\n"...)
}

// Notices returns the first of the rows of each run, with an ASCII notice as its text.
func Notices(rows []byte, notice string) (to []byte) {
	seen := map[string]bool{}
	for row := range bytes.Lines(rows) {
		run, _, _ := bytes.Cut(row, []byte(`,"_time":"`))
		if position, _, found := bytes.Cut(row, []byte(`,"`+OutputField+`":`)); found && !seen[string(run)] {
			seen[string(run)] = true
			to = fmt.Appendf(to, "%s,%q:\"stderr\",\"_msg\":%q}\n", position, OutputField, notice)
		}
	}
	return to
}

// Line is the content of a row.
type Line struct {
	// Text includes the line end, if there is one.
	Text string
	// Time is the runtime's timestamp.
	Time  time.Time
	Index int64
	// Placeholder reports whether the row has no text. See Encoder.AppendPlaceholders.
	Placeholder bool
}

// Decode returns the line in a row whose _time is at. It reports false if an Encoder did not write the row.
func Decode(row map[string]string, at time.Time) (l Line, ok bool) {
	index, err := strconv.ParseUint(row[IndexField], 10, 31)
	if err != nil {
		return l, false
	}
	l = Line{Text: row["_msg"], Time: at, Index: int64(index)}
	if stamp := row[TimeField]; stamp != "" {
		if l.Time, err = time.Parse(time.RFC3339Nano, stamp); err != nil {
			return l, false
		}
	}
	if row[PlaceholderField] != "" {
		l.Text, l.Placeholder = "", true
	}
	if encoded := row[BytesField]; encoded != "" {
		text, err := base64.StdEncoding.DecodeString(encoded)
		l.Text = string(text)
		return l, err == nil
	}
	return l, true
}
