package folder

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/tarfile"
)

// Size returns the total size of the files.
func (f *Folder) Size() (size int64) {
	for i := range f.Entries {
		size += sizeOf(&f.Entries[i])
	}
	return size
}

func sizeOf(e *tarfile.Entry) int64 {
	if e.Info.Mode().IsRegular() {
		return e.Info.Size()
	}
	return 0
}

// checkSize returns an error that names the largest parts of a folder if its files exceed a limit.
func (f *Folder) checkSize(limit int64) error {
	if f.Size() <= limit {
		return nil
	}
	sizes := map[string]int64{}
	for i := range f.Entries {
		top, _, _ := strings.Cut(f.Entries[i].Name, "/")
		sizes[top] += sizeOf(&f.Entries[i])
	}
	largest := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int { return cmp.Or(cmp.Compare(sizes[b], sizes[a]), cmp.Compare(a, b)) })
	largest = largest[:min(len(largest), 3)]
	for i, name := range largest {
		largest[i] = fmt.Sprintf("%s (%s)", output.Sanitize(name), Bytes(sizes[name]))
	}
	return fmt.Errorf("the folder has %s, and the limit is %s. Its largest parts are %s. "+
		"List them in .gitignore or %s, and put data on a volume", Bytes(f.Size()), Bytes(limit), strings.Join(largest, ", "), IgnoreFile)
}

// Bytes formats a size.
func Bytes(size int64) string { return humanize.IBytes(uint64(max(0, size))) }

// Pack writes a compressed archive. The same files give the same bytes. It reports the size of the files that it has written.
func (f *Folder) Pack(ctx context.Context, to io.Writer, progress func(done int64)) error {
	compressed, err := gzip.NewWriterLevel(to, gzip.BestSpeed)
	if err != nil {
		return err
	}
	archive, done := tar.NewWriter(compressed), int64(0)
	for i := range f.Entries {
		if err := cmp.Or(ctx.Err(), tarfile.Add(archive, &f.Entries[i])); err != nil {
			return err
		}
		done += sizeOf(&f.Entries[i])
		progress(done)
	}
	return errors.Join(archive.Close(), compressed.Close())
}

// DescribeSkipped returns a line for each reason to leave out paths.
func (f *Folder) DescribeSkipped() (lines []string) {
	const maxShown = 8
	for _, reason := range slices.Sorted(maps.Keys(f.Skipped)) {
		paths := f.Skipped[reason]
		line := "skipped (" + reason + "): " + strings.Join(paths[:min(len(paths), maxShown)], ", ")
		if more := len(paths) - maxShown; more > 0 {
			line += fmt.Sprintf(" and %d more", more)
		}
		lines = append(lines, line)
	}
	return lines
}
