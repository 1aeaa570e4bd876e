package release

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/distribution/reference"
	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/layer"
)

// Package describes a complete release and its output directory.
type Package struct {
	Build
	Out       string
	Image     reference.NamedTagged
	Platforms []v1.Platform // platforms of the CLI; images are built for the Linux platforms
	URL       string        // download location of the files, for Krew
}

// Make builds all release files and returns the image index.
func (p Package) Make(ctx context.Context) (v1.ImageIndex, error) {
	if !slices.ContainsFunc(p.Platforms, func(platform v1.Platform) bool { return platform.OS == "linux" }) {
		return nil, errors.New("images are for Linux: name a platform such as linux/amd64")
	}
	// Remove the files of earlier releases.
	if err := errors.Join(os.RemoveAll(p.Out), os.MkdirAll(p.Out, 0o755)); err != nil {
		return nil, err
	}
	var images []v1.Image
	var clients []client
	for _, platform := range p.Platforms {
		p.Tell("building for %s", platform)
		image, packed, err := p.platform(ctx, platform)
		if err != nil {
			return nil, err
		}
		clients = append(clients, packed)
		if image != nil {
			images = append(images, image)
		}
	}
	index, err := Index(images)
	if err != nil {
		return nil, err
	}
	if err := p.cluster(ctx, index); err != nil {
		return nil, err
	}
	return index, errors.Join(p.writeKrew(p.Out, p.URL, clients), writeSums(p.Out))
}

// platform builds the artifacts for one platform. The image is nil unless the platform is Linux.
func (p Package) platform(ctx context.Context, platform v1.Platform) (v1.Image, client, error) {
	commands := []string{"muster"}
	if platform.OS == "linux" {
		commands = layer.MusterPrograms
	}
	programs, err := p.Programs(ctx, platform, commands...)
	if err != nil {
		return nil, client{}, err
	}
	packed, err := p.packClient(ctx, p.Out, platform, programs[slices.Index(commands, "muster")])
	if err != nil || platform.OS != "linux" {
		return nil, packed, err
	}
	if err := p.packLocal(ctx, platform); err != nil {
		return nil, packed, err
	}
	image, err := p.Source.Image(ctx, platform, programs)
	return image, packed, err
}

// cluster writes the artifacts that are installed in a cluster: the image archive, the image list and the chart.
func (p Package) cluster(ctx context.Context, index v1.ImageIndex) error {
	digest, err := index.Digest()
	if err != nil {
		return err
	}
	others, err := os.ReadFile(filepath.Join(p.Dir, "charts", "muster", "images.txt"))
	return errors.Join(
		err,
		p.WriteArchive(filepath.Join(p.Out, "muster-"+p.Version+"-image.tar"), p.Image, index),
		os.WriteFile(filepath.Join(p.Out, "images.txt"), fmt.Appendf(nil, "%s@%s\n%s", p.Image, digest, others), 0o644),
		p.packChart(ctx, p.Out, p.Image, digest),
	)
}

// writeSums writes the digest of each file, as sha256sum does.
func writeSums(dir string) error {
	files, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	var sums bytes.Buffer
	for _, file := range files {
		sum, err := sha256File(filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		fmt.Fprintf(&sums, "%s  %s\n", sum, file.Name())
	}
	return os.WriteFile(filepath.Join(dir, "SHA256SUMS"), sums.Bytes(), 0o644)
}

func sha256File(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	sum := sha256.New()
	_, err = io.Copy(sum, file)
	return hex.EncodeToString(sum.Sum(nil)), err
}
