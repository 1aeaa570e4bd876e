package testregistry

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"

	"muster.sh/muster/internal/dev/layer"
)

// NewImage returns an image whose entrypoint is a binary that needs no shared library. For each of the sizes, the image
// has a further layer with that many random bytes. The layers are not compressed.
func NewImage(program string, sizes ...int64) (v1.Image, error) {
	binary, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	image, err := mutate.ConfigFile(mutate.MediaType(empty.Image, types.OCIManifestSchema1), &v1.ConfigFile{
		OS: "linux", Architecture: runtime.GOARCH, RootFS: v1.RootFS{Type: "layers"}, Config: v1.Config{Entrypoint: []string{"/program"}},
	})
	if err == nil {
		image, err = withFile(mutate.ConfigMediaType(image, types.OCIConfigJSON), "program", bytes.NewReader(binary), int64(len(binary)))
	}
	for i, size := range sizes {
		if err == nil {
			image, err = withFile(image, fmt.Sprintf("random-%d", i), io.LimitReader(rand.Reader, size), size)
		}
	}
	return image, err
}

// withFile adds a layer with one file to an image.
func withFile(image v1.Image, name string, content io.Reader, size int64) (v1.Image, error) {
	var archive bytes.Buffer
	w := layer.NewWriter(&archive, time.Time{})
	if err := errors.Join(w.Stream(name, content, size, 0o755), w.Close()); err != nil {
		return nil, err
	}
	return mutate.AppendLayers(image, static.NewLayer(archive.Bytes(), types.OCIUncompressedLayer))
}
