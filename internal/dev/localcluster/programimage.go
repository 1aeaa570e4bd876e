package localcluster

import (
	"bytes"
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/layer"
)

// LoadProgram loads an image on the real nodes whose entrypoint is a binary that needs no shared library. A position-independent
// binary also gets the host's dynamic loader.
func (c *Cluster) LoadProgram(ctx context.Context, image, program string) error {
	binary, err := elf.Open(program)
	if err != nil {
		return err
	}
	defer binary.Close()
	files := map[string]string{"program": program}
	for _, segment := range binary.Progs {
		if segment.Type == elf.PT_INTERP {
			name, err := io.ReadAll(segment.Open())
			if err != nil {
				return err
			}
			loader := string(bytes.TrimRight(name, "\x00"))
			files[strings.TrimPrefix(loader, "/")] = loader
		}
	}
	return c.loadFiles(ctx, image, v1.Config{Entrypoint: []string{"/program"}}, files)
}

// loadFiles loads an image with executable files. files maps each path in the image to a path on the host.
func (c *Cluster) loadFiles(ctx context.Context, image string, config v1.Config, files map[string]string) error {
	name, _, _ := strings.Cut(filepath.Base(image), ":")
	archive := filepath.Join(c.paths.dir, name+".tar")
	packed := archive + ".layer"
	defer func() { _, _ = os.Remove(archive), os.Remove(packed) }() // best-effort cleanup
	err := writeLayer(packed, files)
	if err == nil {
		err = layer.WriteImage(archive, image, config, []string{packed}, func(int64) {})
	}
	if err != nil {
		return fmt.Errorf("build the image %s: %w", image, err)
	}
	return c.LoadImage(ctx, archive)
}

func writeLayer(packed string, files map[string]string) error {
	file, err := os.Create(packed)
	if err != nil {
		return err
	}
	w := layer.NewWriter(file, time.Time{})
	for _, name := range slices.Sorted(maps.Keys(files)) {
		content, readErr := os.ReadFile(files[name])
		err = errors.Join(err, readErr, w.File(name, content, 0o755))
	}
	return errors.Join(err, w.Close(), file.Close())
}
