package logs

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/internal/pod/logrow"
)

// storeFields are the fields that are not part of a line's text.
var storeFields = []string{
	"_msg", "_time", "_stream", "_stream_id", logrow.OutputField, logrow.IndexField, logrow.TimeField, logrow.BytesField,
	logrow.PlaceholderField,
}

// reconstruct rebuilds an approximation of a line that an earlier release stored. Its collector, vlagent, split a line
// into fields if the line was JSON, or was in the log format of Kubernetes and TensorFlow. Other lines were stored
// unchanged, and rebuilt is false for them.
func reconstruct(fields map[string]string, at time.Time) (text string, rebuilt bool) {
	message, own := fields["_msg"], map[string]string{}
	for name, value := range fields {
		if !slices.Contains(storeFields, name) && !strings.HasPrefix(name, logrow.RunPrefix) && value != "" {
			own[name] = value
		}
	}
	if message == "" || strings.HasPrefix(message, noMessage) {
		return object(own), true
	}
	if len(own) == 0 {
		return message, false
	}
	if source, thread := own["source_line"], own["thread_id"]; source != "" && thread != "" && own["level"] != "" {
		var more strings.Builder
		for _, name := range slices.Sorted(maps.Keys(own)) {
			if name != "source_line" && name != "thread_id" && name != "level" {
				fmt.Fprintf(&more, " %s=%s", name, strconv.Quote(own[name]))
			}
		}
		stamp := at.UTC().Format("0102 15:04:05.000000")
		return fmt.Sprintf("%c%s %s %s] %s%s", own["level"][0], stamp, thread, source, message, &more), true
	}
	// A collector with the default -kubernetesCollector.msgField does not record the name of the message field.
	if own["msg"] == "" {
		own["msg"] = message
	} else {
		own["message"] = cmp.Or(own["message"], message)
	}
	return object(own), true
}

// object encodes fields as JSON. Their types are lost, so a value that looks like a number, a boolean or an array is
// encoded as such. The collector omits null and flattens objects, so a value that looks like these was a string.
func object(fields map[string]string) string {
	values := map[string]any{}
	for name, value := range fields {
		values[name] = value
		if !strings.ContainsAny(value[:1], `"{n`) && value == strings.TrimSpace(value) && json.Valid([]byte(value)) {
			values[name] = json.RawMessage(value)
		}
	}
	var text strings.Builder
	to := json.NewEncoder(&text)
	to.SetEscapeHTML(false)
	if err := to.Encode(values); err != nil {
		panic(err) // Each value is a string or valid JSON.
	}
	return strings.TrimSpace(text.String())
}

// noMessage is the prefix of the collector's placeholder for JSON lines without a message.
const noMessage = "missing _msg field; see https://docs.victoriametrics.com/"
