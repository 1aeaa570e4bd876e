package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"

	"github.com/distribution/reference"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/spf13/cobra"

	"muster.sh/muster/internal/dev/layer"
	"muster.sh/muster/internal/dev/release"
)

// destination holds the image name and the push options.
type destination struct {
	name            string
	push, plainHTTP bool
}

func (d *destination) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&d.name, "image", "", "name of the image, such as registry.example.com/muster:0.1.0")
	cmd.Flags().BoolVar(&d.push, "push", false, "push the image to its registry")
	cmd.Flags().BoolVar(&d.plainHTTP, "plain-http", false, "connect to the registry without TLS")
}

// send pushes the image index if --push is set.
func (d *destination) send(ctx context.Context, w io.Writer, name reference.NamedTagged, index v1.ImageIndex) error {
	if !d.push {
		return nil
	}
	fmt.Fprintf(w, "pushing %s\n", name)
	return release.Push(ctx, name, index, d.plainHTTP)
}

func newImage() *cobra.Command {
	var to destination
	var out string
	cmd := &cobra.Command{
		Use:   "image",
		Short: "Build an image with Muster's binaries for the host's architecture",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return image(cmd.Context(), cmd.OutOrStdout(), to, out)
		},
	}
	to.add(cmd)
	cmd.Flags().StringVar(&out, "out", "dist/muster-image.tar", "output file")
	return cmd
}

func image(ctx context.Context, w io.Writer, to destination, out string) error {
	source, err := release.ReadSource(ctx, ".")
	if err != nil {
		return err
	}
	name, err := source.Name(to.name)
	if err != nil {
		return err
	}
	platform := v1.Platform{OS: "linux", Architecture: runtime.GOARCH}
	build := release.Build{Source: source, Out: filepath.Join("bin", ".image"), Progress: printProgress(w), Tell: printLine(w)}
	programs, err := build.Programs(ctx, platform, layer.MusterPrograms...)
	if err != nil {
		return err
	}
	img, err := source.Image(ctx, platform, programs)
	if err != nil {
		return err
	}
	index, err := release.Index([]v1.Image{img})
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(out), 0o755); err != nil {
		return err
	}
	if err := source.WriteArchive(out, name, index); err != nil {
		return err
	}
	fmt.Fprintf(w, "%s is %s for %s\n", out, name, platform)
	if err := to.send(ctx, w, name, index); err != nil {
		return err
	}
	fmt.Fprintf(w, "to install it: helm install muster charts/muster --namespace muster --create-namespace "+
		"--set image.repository=%s --set image.tag=%s\n", reference.TrimNamed(name), name.Tag())
	return nil
}

// printProgress returns a callback that prints the build's progress every 200 packages.
func printProgress(w io.Writer) func(done, total int, pkg string) {
	return func(done, total int, _ string) {
		if done%200 == 0 {
			fmt.Fprintf(w, "  compiled %d of at most %d packages\n", done, total)
		}
	}
}

func printLine(w io.Writer) func(format string, args ...any) {
	return func(format string, args ...any) { fmt.Fprintf(w, format+"\n", args...) }
}
