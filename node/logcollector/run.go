package logcollector

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"time"

	"muster.sh/muster/internal/pod/logrow"
)

const (
	// shareBytes is the size of the rows that one run adds before the other runs are read.
	shareBytes = 1 << 20
	// maxFiles limits the open files of a run, which occupy the disk even after the kubelet has deleted them.
	maxFiles = 10
	// settleTime is the time for which the runtime may still write to a file that has been rotated or deleted.
	settleTime = time.Second
)

// run reads the log files of one run of a container. Its exported fields are its saved position.
type run struct {
	logrow.Encoder
	// File is the ID of the file that is being read, and Offset is the end of the last record that has been read.
	File   string `json:"file"`
	Offset int64  `json:"offset"`
	// Line is the beginning of a line whose end has not been read.
	Line *record `json:"line,omitempty"`
	// Rest describes the part of Line that is in a later file than the beginning of Line.
	Rest *lineRest `json:"rest,omitempty"`

	// files holds the file that is being read and all later files. They are opened early, so that they can be read after
	// the kubelet has deleted them.
	files []*logFile
	// empty describes the current log file if that file was empty when it was last opened.
	empty os.FileInfo
	// missing is the time since which the current log file does not exist, or zero.
	missing time.Time
	// ended reports whether the container has stopped.
	ended     bool
	allowance *allowance
	// limited reports whether the last line exceeded the allowance.
	limited bool
}

// record is a line of a CRI log file, which holds a line of the container or a part of such a line.
type record struct {
	Time   time.Time `json:"time"`
	Output string    `json:"output"`
	// Text includes the line end, unless the record is a part that another record continues.
	Text []byte `json:"text"`
}

// lineRest is the end of a line, with which a log file begins.
type lineRest struct {
	Time time.Time `json:"time"`
	Size int       `json:"size"`
}

// parseRecord parses a line such as "2030-01-31T14:00:00.123456789Z stdout F text\n".
func parseRecord(line []byte) (r record, ok bool) {
	parts := bytes.SplitN(line, []byte(" "), 4)
	if len(parts) < 4 {
		return r, false
	}
	at, err := time.Parse(time.RFC3339Nano, string(parts[0]))
	if r = (record{at, string(parts[1]), parts[3]}); bytes.HasPrefix(parts[2], []byte("P")) {
		r.Text = r.Text[:len(r.Text)-1]
	}
	return r, err == nil && (r.Output == "stdout" || r.Output == "stderr")
}

// progress is the state of a run after a read.
type progress int

const (
	waiting progress = iota
	behind
	finished
)

// read appends the next rows of the log whose current file is at path.
func (r *run) read(path string, rows []byte) ([]byte, progress) {
	r.openFiles(path)
	for limit := len(rows) + shareBytes; len(r.files) > 0; {
		if len(rows) >= limit {
			return rows, behind
		}
		f := r.files[0]
		if r.File != f.id {
			r.File, r.Offset = f.id, 0
		}
		line, err := f.next()
		if err == nil {
			if f.offset > r.Offset { // Earlier records were read before the collector restarted.
				rows = r.add(rows, line, r.Offset == 0)
				r.Offset = f.offset
			}
			continue
		}
		if len(r.files) == 1 {
			break
		}
		if time.Since(r.files[1].opened) < settleTime {
			return rows, waiting
		}
		if !errors.Is(err, io.EOF) {
			slog.Warn("cannot read the rest of a log file", "path", path, "error", err)
		}
		f.close()
		r.files = r.files[1:]
	}
	gone := !r.missing.IsZero() && time.Since(r.missing) > settleTime
	if r.ended || gone {
		rows = r.endLine(rows)
	}
	if !gone {
		return rows, waiting
	}
	if names := listFiles(path); len(names) > 0 { // A rotation is in progress.
		return rows, waiting
	}
	for _, f := range r.files {
		f.close()
	}
	return rows, finished
}

// openFiles opens the files that have appeared since the last call.
func (r *run) openFiles(path string) {
	info, err := os.Stat(path)
	if !errors.Is(err, fs.ErrNotExist) {
		r.missing = time.Time{}
	} else if r.missing.IsZero() {
		r.missing = time.Now()
	}
	var last *logFile
	if len(r.files) > 0 {
		last = r.files[len(r.files)-1]
	}
	if err != nil || len(r.files) >= maxFiles || last != nil && os.SameFile(info, last.info) {
		return
	}
	if info.Size() == 0 {
		if r.empty != nil && os.SameFile(info, r.empty) {
			return
		}
		r.empty = info
	}
	found := openAll(path)
	// The kubelet deletes the oldest file first. If the known file is gone, all files are newer.
	from := max(0, slices.IndexFunc(found, func(f *logFile) bool { return f.id == r.File }))
	if last != nil {
		from = slices.IndexFunc(found, func(f *logFile) bool { return f.id == last.id }) + 1
	}
	for _, f := range found[:from] {
		f.close()
	}
	r.files = append(r.files, found[from:]...)
}

// add appends the rows that a record completes. It skips an invalid record, as the kubelet does.
func (r *run) add(rows, line []byte, startsFile bool) []byte {
	next, ok := parseRecord(line)
	if !ok {
		return rows
	}
	if r.Line != nil && r.Line.Output != next.Output {
		r.Rest = nil // The node joins this record to the rest, so readers must not skip the rest.
		rows = r.endLine(rows)
	}
	if r.Line == nil {
		r.Line = &next
	} else {
		r.Line.Text = append(r.Line.Text, next.Text...)
		if startsFile {
			r.Rest = &lineRest{Time: next.Time}
		}
		if r.Rest != nil {
			r.Rest.Size += len(next.Text)
		}
	}
	l, complete := r.Line, bytes.HasSuffix(next.Text, []byte("\n"))
	for len(l.Text) > logrow.MaxText {
		rows, l.Text = r.appendRow(rows, l, l.Text[:logrow.MaxText]), l.Text[logrow.MaxText:]
	}
	if complete {
		return r.endLine(rows)
	}
	return rows
}

// endLine appends the row of the current line, even if the line has no line end.
func (r *run) endLine(rows []byte) []byte {
	if l := r.Line; l != nil && len(l.Text) > 0 {
		rows = r.appendRow(rows, l, l.Text)
	}
	if r.Line != nil && r.Rest != nil {
		rows = r.AppendPlaceholders(rows, r.Rest.Time, r.Line.Output, r.Rest.Size)
	}
	r.Line, r.Rest = nil, nil
	return rows
}
