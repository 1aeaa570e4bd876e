// Package logfollow prints log files and the systemd journal from inside a pod. It imports no Kubernetes libraries, to
// keep the binary in the pod small.
package logfollow

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"muster.sh/muster/internal/pause"
)

const (
	pollInterval = 250 * time.Millisecond
	chunkSize    = 64 << 10
	// windowSize is the number of bytes before the offset that identify the content of a file.
	windowSize = 1024
)

// position is the end of the printed part of a file.
type position struct {
	Inode  uint64 `json:"inode"`
	Offset int64  `json:"offset"`
	// Sum is the checksum of the bytes before Offset. It reveals a file that was truncated and has grown again.
	Sum uint32 `json:"sum"`
}

// File follows a log file by its name. Unlike "tail -F", it resumes after its own restart, and reads the rest of a file
// that was rotated in the meantime.
type File struct {
	// Path is the log file. State is the file that stores the position.
	Path, State string
	// Out receives the lines. Errors receives the reasons why the file cannot be read.
	Out, Errors io.Writer

	file    *os.File
	pos     position
	midLine bool
	buffer  [windowSize + chunkSize]byte
}

// Run prints the file until ctx is done, and then prints the remaining lines. It reports errors and keeps trying,
// because a sidecar that exits makes its pod unready.
func (f *File) Run(ctx context.Context) {
	report := reporter(f.Errors, f.Path)
	for ctx.Err() == nil {
		report(f.poll())
		_ = pause.For(ctx, pollInterval)
	}
	report(f.poll())
	report(f.finish())
}

// poll prints the complete lines that were written since the last call.
func (f *File) poll() error {
	if f.file == nil {
		if err := f.resume(); f.file == nil {
			return err
		}
	}
	// Until the new file has content, the application may still write to the renamed file.
	next, inode, size, openErr := open(f.Path)
	if next != nil && (inode == f.pos.Inode || size == 0) {
		_ = next.Close()
		next = nil
	}
	if next != nil {
		err := f.finish()
		f.file, f.pos = next, position{Inode: inode}
		if err != nil {
			return err
		}
	}
	err := f.print(false)
	if errors.Is(err, errTruncated) {
		current, inode := f.file, f.pos.Inode
		f.file = f.findRotated()
		err = f.finish()
		f.file, f.pos = current, position{Inode: inode}
		err = errors.Join(err, f.save(), f.print(false))
	}
	return errors.Join(openErr, err)
}

// resume opens the file that contains the stored position, or else the current file, if there is one.
func (f *File) resume() error {
	if text, err := os.ReadFile(f.State); err != nil || json.Unmarshal(text, &f.pos) != nil || f.pos.Offset < 0 {
		f.pos = position{}
	}
	file, inode, _, err := open(f.Path)
	if file != nil && inode == f.pos.Inode {
		f.file = file
		return nil
	}
	if f.file = f.findRotated(); f.file == nil {
		f.file, f.pos = file, position{Inode: inode}
	} else if file != nil {
		_ = file.Close()
	}
	return err
}

// findRotated opens the renamed file or the copy that contains the position, or returns nil.
func (f *File) findRotated() *os.File {
	if f.pos.Offset == 0 {
		return nil
	}
	dir, name := filepath.Split(f.Path)
	entries, _ := os.ReadDir(dir) // Without the directory, there is no rotated file.
	for _, entry := range entries {
		if entry.Name() == name || !entry.Type().IsRegular() || !strings.HasPrefix(entry.Name(), strings.TrimSuffix(name, filepath.Ext(name))) {
			continue
		}
		if file, inode, _, _ := open(filepath.Join(dir, entry.Name())); file != nil {
			if _, _, err := f.read(file); err == nil {
				f.pos.Inode = inode
				return file
			}
			_ = file.Close()
		}
	}
	return nil
}

var errTruncated = errors.New("the file was truncated")

// read returns the window before the position, followed by the next chunk, and the length of the window.
func (f *File) read(file *os.File) (data []byte, window int, err error) {
	window = int(min(f.pos.Offset, windowSize))
	n, err := file.ReadAt(f.buffer[:window+chunkSize], f.pos.Offset-int64(window))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, 0, err
	}
	if n < window || crc32.ChecksumIEEE(f.buffer[:window]) != f.pos.Sum {
		return nil, 0, errTruncated
	}
	return f.buffer[:n], window, nil
}

// print prints the open file from the position. It holds back an incomplete last line unless all is true.
func (f *File) print(all bool) error {
	var saveErr error // A full disk must not stop the log.
	for {
		data, window, err := f.read(f.file)
		if err != nil {
			return err
		}
		chunk := data[window:]
		if end := bytes.LastIndexByte(chunk, '\n') + 1; end > 0 || !all && len(chunk) < chunkSize {
			chunk = chunk[:end]
		}
		if len(chunk) == 0 {
			return saveErr
		}
		// After a truncation, an application that does not append leaves a hole of NUL bytes.
		if text := bytes.TrimLeft(chunk, "\x00"); len(text) > 0 {
			if _, err := f.Out.Write(text); err != nil {
				return err
			}
			f.midLine = text[len(text)-1] != '\n'
		}
		end := window + len(chunk)
		f.pos.Offset += int64(len(chunk))
		f.pos.Sum = crc32.ChecksumIEEE(data[max(0, end-windowSize):end])
		saveErr = f.save()
	}
}

// finish prints the rest of the open file, if there is one, and closes it.
func (f *File) finish() (err error) {
	if f.file != nil {
		if err = f.print(true); errors.Is(err, errTruncated) {
			err = nil
		}
		_ = f.file.Close()
		f.file = nil
	}
	if f.midLine {
		f.midLine = false
		fmt.Fprintln(f.Out)
	}
	return err
}

func (f *File) save() error {
	text, err := json.Marshal(f.pos)
	if err != nil {
		return err
	}
	return saveState(f.State, text)
}

// open opens a regular file. It returns neither a file nor an error if the file does not exist.
func open(path string) (file *os.File, inode uint64, size int64, err error) {
	file, err = os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_NOCTTY, 0) // Opening a pipe would block.
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, 0, nil
	}
	if err != nil {
		return nil, 0, 0, err
	}
	info, err := file.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = errors.New("the path is not a regular file; correct spec.logFiles")
	}
	if err != nil {
		_ = file.Close()
		return nil, 0, 0, err
	}
	return file, info.Sys().(*syscall.Stat_t).Ino, info.Size(), nil
}

// saveState replaces a file without a sync, unlike atomicfile.Write, because it runs after each batch of lines.
func saveState(path string, text []byte) error {
	if err := os.WriteFile(path+".new", text, 0o600); err != nil {
		return fmt.Errorf("save the position: %w", err)
	}
	return os.Rename(path+".new", path)
}

// reporter returns a function that prints an error, unless the error equals the last printed error.
func reporter(out io.Writer, source string) func(error) {
	var last string
	return func(err error) {
		if err != nil && err.Error() != last {
			last = err.Error()
			fmt.Fprintf(out, "muster: follow %s: %s\n", source, last)
		}
	}
}
