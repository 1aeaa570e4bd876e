package logcollector

import (
	"bufio"
	"compress/gzip"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// logFile is an open log file, which may be compressed.
type logFile struct {
	// id is the timestamp of the first record, which stays the same when the kubelet renames and compresses the file.
	id     string
	file   *os.File
	info   os.FileInfo
	opened time.Time
	in     *bufio.Reader
	// offset is the end of the last complete record, and rest is the beginning of the next record.
	offset int64
	rest   []byte
}

// listFiles returns the files of a log, oldest first. The kubelet renames 0.log to 0.log.TIME, and later compresses that
// file to 0.log.TIME.gz.
func listFiles(current string) []string {
	dir, name := filepath.Split(current)
	entries, _ := os.ReadDir(dir) // Without the directory, there are no files.
	var rotated, last []string
	for _, entry := range entries {
		if entry.Name() == name {
			last = []string{current}
		} else if strings.HasPrefix(entry.Name(), name+".") && !strings.HasSuffix(entry.Name(), ".tmp") {
			rotated = append(rotated, dir+entry.Name())
		}
	}
	return append(rotated, last...)
}

// openAll opens the files of a log that are not empty, oldest first. It returns nil during a rotation.
func openAll(current string) (files []*logFile) {
	paths := listFiles(current)
	for _, path := range paths {
		switch f, err := openFile(path); {
		case errors.Is(err, io.EOF), errors.Is(err, os.ErrNotExist):
		case err != nil:
			slog.Warn("cannot open a log file", "path", path, "error", err)
		case len(files) > 0 && files[len(files)-1].id == f.id: // The file and its compressed copy both exist.
			f.close()
		default:
			files = append(files, f)
		}
	}
	if slices.Equal(paths, listFiles(current)) {
		return files
	}
	for _, f := range files {
		f.close()
	}
	return nil
}

// openFile returns io.EOF if the file has no record yet.
func openFile(path string) (_ *logFile, err error) {
	f := &logFile{opened: time.Now()}
	if f.file, err = os.Open(path); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			f.close()
		}
	}()
	if f.info, err = f.file.Stat(); err != nil {
		return nil, err
	}
	var content io.Reader = f.file
	if strings.HasSuffix(path, ".gz") {
		if content, err = gzip.NewReader(f.file); err != nil {
			return nil, err
		}
	}
	f.in = bufio.NewReaderSize(content, 16<<10)
	stamp, err := f.in.Peek(len("2030-01-31T14:00:00.123456789"))
	f.id = strings.ToValidUTF8(string(stamp), "")
	return f, err
}

// next returns the next complete record with its line end, or io.EOF.
func (f *logFile) next() ([]byte, error) {
	line, err := f.in.ReadBytes('\n')
	if len(f.rest) > 0 {
		line = append(f.rest, line...)
	}
	if err != nil {
		f.rest = line
		return nil, err
	}
	f.rest, f.offset = nil, f.offset+int64(len(line))
	return line, nil
}

func (f *logFile) close() { _ = f.file.Close() } // The file is only read.
