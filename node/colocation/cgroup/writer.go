package cgroup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"

	"muster.sh/muster/internal/atomicfile"
)

// Setting is the desired value of a cgroup file.
type Setting struct {
	Path string
	// Key selects one line, in a file that has a line for each device. Unset is the value of a missing line.
	Key, Unset string
	// Value has the format in which the kernel prints it.
	Value string
	// AtLeast keeps a higher number that another program has written.
	AtLeast bool
	// AlsoPath and AlsoValue are a second write that restoring the setting requires.
	AlsoPath, AlsoValue string
}

func (s Setting) id() string { return s.Path + " " + s.Key }

func (s Setting) read() (string, error) {
	value, err := read(s.Path, s.Key)
	return cmp.Or(value, s.Unset), err
}

// write writes a value and reads it back.
func (s Setting) write(value string) error {
	file, err := os.OpenFile(s.Path, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = file.WriteString(strings.TrimSpace(s.Key + " " + value))
	if err := errors.Join(err, file.Close()); err != nil {
		return err
	}
	stored, err := s.read()
	if err == nil && stored != value {
		return fmt.Errorf("the kernel stored %q instead of %q", stored, value)
	}
	return err
}

// change is a setting that the Writer has applied.
type change struct {
	Setting
	// Original is the last value that another program wrote. Previous is the value that Value replaced.
	Original, Previous string
}

func (c change) wrote(value string) bool { return value == c.Value || value == c.Previous }

// restore undoes a change, unless another program has replaced the value since.
func (c change) restore() error {
	current, err := c.read()
	if err != nil || !c.wrote(current) {
		return err
	}
	if err := c.write(c.Original); err != nil || c.AlsoPath == "" {
		return err
	}
	return Setting{Path: c.AlsoPath}.write(c.AlsoValue)
}

// Writer applies settings and restores the original values. It records each change in a journal before the write, so that
// it can also restore the values after a crash. A Writer is not safe for concurrent use.
type Writer struct {
	journal string
	changes map[string]change
}

// NewWriter returns a Writer that continues a journal. Like cgroups, the journal must not outlast a reboot.
func NewWriter(journal string) (*Writer, error) {
	w := &Writer{journal, map[string]change{}}
	content, err := os.ReadFile(journal)
	if err == nil {
		err = json.Unmarshal(content, &w.changes)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", journal, err)
	}
	return w, nil
}

// Apply writes the settings that differ, and restores all earlier settings that are not listed. It returns the errors by
// file name. A cgroup that has been removed causes no error.
func (w *Writer) Apply(settings []Setting) map[string]error {
	errs := map[string]error{}
	failed := func(s Setting, err error) bool {
		if err == nil {
			return false
		}
		_, gone := os.Stat(filepath.Dir(s.Path))
		if gone == nil {
			errs[filepath.Base(s.Path)] = err
		}
		return gone == nil
	}
	changes, wanted := maps.Clone(w.changes), map[string]bool{}
	for _, s := range settings {
		wanted[s.id()] = true
	}
	maps.DeleteFunc(changes, func(id string, c change) bool { return !wanted[id] && !failed(c.Setting, c.restore()) })
	var writes []Setting
	for _, s := range settings {
		current, err := s.read()
		c, known := changes[s.id()]
		if failed(s, err); err != nil || !known && current == s.Value {
			continue
		}
		if !known || !c.wrote(current) {
			c.Original = current
		}
		if s.AtLeast && isHigher(c.Original, s.Value) {
			s.Value = c.Original
		}
		if changes[s.id()] = (change{s, c.Original, current}); current != s.Value {
			writes = append(writes, s)
		}
	}
	if err := w.save(changes); err != nil {
		return map[string]error{"journal": err}
	}
	for _, s := range writes {
		failed(s, s.write(s.Value))
	}
	return errs
}

// isHigher compares two values, each of which is "max" or a decimal number.
func isHigher(a, b string) bool {
	return a == "max" || cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) > 0
}

func (w *Writer) save(changes map[string]change) error {
	if maps.Equal(changes, w.changes) {
		return nil
	}
	content, err := json.Marshal(changes)
	if err == nil {
		err = atomicfile.Write(w.journal, content, 0o600)
	}
	if err == nil {
		w.changes = changes
	}
	return err
}
