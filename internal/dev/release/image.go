package release

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/sync/errgroup"
)

const (
	// nonRootUID is the user that the binaries run as. The user is numeric because Kubernetes cannot verify
	// runAsNonRoot for a user name.
	nonRootUID   = "65532"
	programsPath = "/usr/local/bin"
)

// Image builds an image from static binaries, without a shell or a package manager. The same binaries and source always
// produce the same image.
func (s Source) Image(ctx context.Context, platform v1.Platform, programs []string) (v1.Image, error) {
	layers := make([]v1.Layer, 1+len(programs))
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() (err error) {
		layers[0], err = s.userland(ctx, programs)
		return err
	})
	for i, program := range programs {
		group.Go(func() (err error) {
			layers[1+i], err = s.programLayer(program)
			return err
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	image := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.Append(image, s.history(layers, programs)...)
	if err != nil {
		return nil, fmt.Errorf("assemble the image: %w", err)
	}
	config, err := image.ConfigFile()
	if err != nil {
		return nil, err
	}
	config = config.DeepCopy()
	config.OS, config.Architecture, config.Variant = platform.OS, platform.Architecture, platform.Variant
	config.Created = v1.Time{Time: s.Time}
	config.Config = v1.Config{
		User:       nonRootUID + ":" + nonRootUID,
		Env:        []string{"PATH=" + programsPath, "SSL_CERT_FILE=/" + authoritiesPath},
		Cmd:        []string{"muster"},
		WorkingDir: "/",
		Labels:     s.labels(),
	}
	return mutate.ConfigFile(image, config)
}

func (s Source) history(layers []v1.Layer, programs []string) []mutate.Addendum {
	parts := make([]mutate.Addendum, len(layers))
	for i, layer := range layers {
		comment := "certificates of authorities, licences, a user"
		if i > 0 {
			comment = filepath.Base(programs[i-1])
		}
		parts[i] = mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: s.Time}, CreatedBy: "make image", Comment: comment}}
	}
	return parts
}

// labels returns the OCI labels that registries and scanners display.
func (s Source) labels() map[string]string {
	labels := map[string]string{
		"org.opencontainers.image.title":         "Muster",
		"org.opencontainers.image.description":   "A batch platform for Kubernetes: scheduler, operators and command line",
		"org.opencontainers.image.url":           "https://muster.sh",
		"org.opencontainers.image.source":        "https://muster.sh/muster",
		"org.opencontainers.image.documentation": "https://muster.sh/muster",
		"org.opencontainers.image.licenses":      "Apache-2.0",
		"org.opencontainers.image.version":       s.Version,
		"org.opencontainers.image.created":       s.Time.Format(time.RFC3339),
	}
	if s.Commit != "" {
		labels["org.opencontainers.image.revision"] = s.Commit
	}
	return labels
}

// Index combines the images of several platforms into an image index.
func Index(images []v1.Image) (v1.ImageIndex, error) {
	var parts []mutate.IndexAddendum
	for _, image := range images {
		config, err := image.ConfigFile()
		if err != nil {
			return nil, err
		}
		parts = append(parts, mutate.IndexAddendum{Add: plainImage{image}, Descriptor: v1.Descriptor{Platform: config.Platform()}})
	}
	return mutate.AppendManifests(mutate.IndexMediaType(empty.Index, types.OCIImageIndex), parts...), nil
}

// plainImage omits artifactType from the descriptor of an image. skopeo 1.9 drops that field, which changes the digest of the index.
type plainImage struct{ v1.Image }

// Descriptor returns the descriptor for an index.
func (i plainImage) Descriptor() (*v1.Descriptor, error) {
	d, err := partial.Descriptor(i.Image)
	if err == nil {
		d.ArtifactType = ""
	}
	return d, err
}
