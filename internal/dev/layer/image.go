package layer

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// WriteImage assembles the layer files into an image archive in "docker save" format, which every container runtime can
// import. The image has the host's architecture. WriteImage calls done with the number of bytes written so far.
func WriteImage(dest, ref string, config v1.Config, layers []string, done func(int64)) error {
	tag, err := name.NewTag(ref)
	if err != nil {
		return fmt.Errorf("image name %q: %w", ref, err)
	}
	parts := make([]v1.Layer, len(layers))
	for i, path := range layers {
		if parts[i], err = newPlainLayer(path); err != nil {
			return err
		}
	}
	img, err := mutate.AppendLayers(empty.Image, parts...)
	if err != nil {
		return fmt.Errorf("assemble %s: %w", ref, err)
	}
	file, err := img.ConfigFile()
	if err != nil {
		return err
	}
	file = file.DeepCopy()
	file.OS, file.Architecture, file.Config = "linux", runtime.GOARCH, config
	if img, err = mutate.ConfigFile(img, file); err != nil {
		return fmt.Errorf("configure %s: %w", ref, err)
	}
	out, err := os.Create(dest)
	if err != nil {
		return err
	}
	err = tarball.Write(tag, img, &countingWriter{w: out, done: done})
	if err = errors.Join(err, out.Close()); err != nil {
		return fmt.Errorf("write %s: %w", ref, err)
	}
	return nil
}

// plainLayer is an uncompressed layer. The image is only copied from the local cache to nodes on the same host, so
// compression would take longer than all other steps.
type plainLayer struct {
	path string
	hash v1.Hash
	size int64
}

func newPlainLayer(path string) (*plainLayer, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	h := sha256.New()
	n, err := io.Copy(h, f)
	if err != nil {
		return nil, fmt.Errorf("read layer: %w", err)
	}
	return &plainLayer{path, v1.Hash{Algorithm: "sha256", Hex: hex.EncodeToString(h.Sum(nil))}, n}, nil
}

// Digest implements v1.Layer.
func (l *plainLayer) Digest() (v1.Hash, error) { return l.hash, nil }

// DiffID implements v1.Layer.
func (l *plainLayer) DiffID() (v1.Hash, error) { return l.hash, nil }

// Compressed implements v1.Layer. It returns the content that is written to images.
func (l *plainLayer) Compressed() (io.ReadCloser, error) { return os.Open(l.path) }

// Uncompressed implements v1.Layer.
func (l *plainLayer) Uncompressed() (io.ReadCloser, error) { return os.Open(l.path) }

// Size implements v1.Layer.
func (l *plainLayer) Size() (int64, error) { return l.size, nil }

// MediaType implements v1.Layer.
func (l *plainLayer) MediaType() (types.MediaType, error) { return types.DockerUncompressedLayer, nil }

// countingWriter calls done every few megabytes with the number of bytes written.
type countingWriter struct {
	w        io.Writer
	done     func(int64)
	n, shown int64
}

func (c *countingWriter) Write(p []byte) (int, error) {
	n, err := c.w.Write(p)
	if c.n += int64(n); c.n-c.shown > 4<<20 {
		c.shown = c.n
		c.done(c.n)
	}
	return n, err
}

// MusterPrograms lists the commands in Muster's image. All components share one image, so there is only one image to build,
// mirror and scan. Each binary is a separate layer.
var MusterPrograms = []string{
	"muster-scheduler", "muster-operators", "muster-api", "muster-node", "muster-cni", "muster-notebook", "muster-vm", "muster-registry",
	"muster-nvml", "muster",
}
