package usage

import (
	"bytes"
	"encoding/csv"
	"slices"
	"strconv"
	"strings"
	"time"
)

// asCSV returns a report as plain CSV. Programs read it, so it has no byte order mark.
func asCSV(r *Report) ([]byte, error) {
	var out bytes.Buffer
	err := csv.NewWriter(&out).WriteAll(table(r, safe))
	return out.Bytes(), err
}

// asExcelCSV returns a report as CSV that Excel opens correctly. Without the byte order mark, Excel reads UTF-8 as the
// system's legacy code page.
func asExcelCSV(r *Report) ([]byte, error) {
	out := bytes.NewBufferString("\uFEFF")
	w := csv.NewWriter(out)
	w.UseCRLF = true
	err := w.WriteAll(table(r, excelText))
	return out.Bytes(), err
}

// excelText returns a formula whose value is the name as text. Excel converts even a quoted CSV field such as 00123,
// 1e5 or mar1 to a number or a date, and which fields it converts depends on the locale, so every name is wrapped.
func excelText(name string) string {
	// A string literal in a formula holds 255 UTF-16 code units. A rune takes up to two, and so does a doubled quote.
	const maxLiteral = 127
	var literals []string
	for part := range slices.Chunk([]rune(name), maxLiteral) {
		literals = append(literals, `"`+strings.ReplaceAll(string(part), `"`, `""`)+`"`)
	}
	if literals == nil {
		return ""
	}
	return "=" + strings.Join(literals, "&")
}

// table returns the header and the rows of a report. The function cell encodes names.
func table(r *Report, cell func(string) string) [][]string {
	lines := [][]string{{r.By, "since", "until", "pods", "cpuHours", "memoryGiBHours", "gpuHours"}}
	byQueue := r.By == "queue"
	if byQueue {
		lines[0] = append(lines[0], "deservedCpuHours", "deservedMemoryGiBHours", "deservedGpuHours")
	}
	hasLent := slices.ContainsFunc(r.Items, func(item Item) bool { return item.LentCPUHours > 0 || item.LentMemoryGiBHours > 0 })
	// The lent columns never take the position of the idle column.
	hasIdle := hasLent || slices.ContainsFunc(r.Items, func(item Item) bool { return item.IdleGPUHours != nil })
	if hasIdle {
		lines[0] = append(lines[0], "idleGpuHours")
	}
	if hasLent {
		lines[0] = append(lines[0], "lentCpuHours", "lentMemoryGiBHours")
	}
	for i := range r.Items {
		item := &r.Items[i]
		line := []string{cell(item.Name), item.Since.Format(time.RFC3339), item.Until.Format(time.RFC3339), strconv.FormatInt(item.Pods, 10)}
		for _, hours := range []float64{item.CPUHours, item.MemoryGiBHours, item.GPUHours} {
			line = append(line, number(hours))
		}
		switch {
		case item.Deserved != nil:
			line = append(line, number(item.Deserved.CPUHours), number(item.Deserved.MemoryGiBHours), number(item.Deserved.GPUHours))
		case byQueue:
			line = append(line, "", "", "")
		}
		switch {
		case item.IdleGPUHours != nil:
			line = append(line, number(*item.IdleGPUHours))
		case hasIdle:
			line = append(line, "")
		}
		if hasLent {
			line = append(line, number(item.LentCPUHours), number(item.LentMemoryGiBHours))
		}
		lines = append(lines, line)
	}
	return lines
}

func number(hours float64) string { return strconv.FormatFloat(hours, 'f', -1, 64) }

// safe escapes a user-chosen name so that spreadsheets do not treat it as a formula.
func safe(text string) string {
	if strings.HasPrefix(text, "'") || strings.IndexAny(text, "=+-@\t\r\n＝＋－＠") == 0 {
		return "'" + text
	}
	return text
}
