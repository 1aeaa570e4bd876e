package backup

import (
	"archive/zip"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/atomicfile"
)

// NewCommand returns the command "muster backup".
func NewCommand(c *apiclient.Caller) *cobra.Command {
	images := true
	cmd := &cobra.Command{
		Use: "backup FILE", Short: "Save Muster's objects, history, uploads and images", Args: cobra.ExactArgs(1),
		Long: `Save Muster's objects, history, uploads and images to a ZIP file, and list the volumes that it does not cover.
Muster keeps running. The file contains keys and the data of all tenants, and is not encrypted.
An existing file is replaced only by a complete backup.`,
		Example: "  muster backup muster.zip",
		RunE: func(cmd *cobra.Command, args []string) error {
			signal.Ignore(syscall.SIGPIPE) // A closed output must not leave a partial file.
			in, err := findInstallation(cmd.Context(), c, cmd.OutOrStdout())
			if err != nil {
				return err
			}
			return replaceFile(args[0], func(w io.Writer) error { return in.save(cmd.Context(), zip.NewWriter(w), images) })
		},
	}
	cmd.Flags().BoolVar(&images, "images", images, "include the images of Muster's registry")
	return cmd
}

func replaceFile(path string, write func(io.Writer) error) error {
	if info, err := os.Stat(path); path == "-" || err == nil && !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file: use a name such as muster.zip", path)
	}
	if err := atomicfile.Stream(path, 0o600, write); err != nil {
		return fmt.Errorf("no backup was written: %w", err)
	}
	return nil
}

// save reads the objects first, so that the backup has every upload and image that they name.
func (in *installation) save(ctx context.Context, archive *zip.Writer, images bool) error {
	if err := in.requireRunning(ctx, api); err != nil {
		return err
	}
	if err := in.requireRunning(ctx, registry); err != nil && images {
		return fmt.Errorf("%w, or pass --images=false", err)
	}
	saved := map[string]bool{api: in.storesData(api), registry: images && in.storesData(registry)}
	x, err := in.readCluster(ctx, saved)
	if err != nil {
		return err
	}
	entry, err := archive.CreateHeader(&zip.FileHeader{Name: indexEntry, Method: zip.Deflate, Modified: x.Time})
	if err != nil {
		return err
	}
	if err := json.NewEncoder(entry).Encode(x); err != nil {
		return err
	}
	fmt.Fprintln(in.out, "Saved", output.Count(len(x.Objects), "object"))
	for _, component := range []string{api, registry} {
		if !saved[component] {
			continue
		}
		if err := in.saveStore(ctx, archive, component); err != nil {
			return err
		}
	}
	printVolumes(in.out, x.Volumes)
	return archive.Close()
}

func (in *installation) readCluster(ctx context.Context, saved map[string]bool) (*index, error) {
	x := &index{Version: formatVersion, Time: time.Now().UTC().Truncate(time.Second)}
	for _, kind := range savedKinds {
		objects, err := kind.list(ctx, in)
		if err != nil {
			return nil, err
		}
		x.Objects = append(x.Objects, objects...)
	}
	runtimes := savedKind{apiVersion: "v1", kind: "ConfigMap", fields: "metadata.name=" + runtimesName + ",metadata.namespace=" + in.namespace}
	found, err := runtimes.list(ctx, in)
	if err != nil {
		return nil, err
	} else if len(found) > 0 {
		x.Runtimes = found[0]
	}
	if x.Serving, err = readServingSpecs(ctx, in, x.Objects); err != nil {
		return nil, err
	}
	x.Volumes, err = listVolumes(ctx, in.Cluster, saved, x.Objects)
	return x, err
}

func entryOf(component string) string { return "muster-" + component + ".tar.gz" }

// saveStore verifies the checksum at the end of a store's backup, because a broken connection can look like the end of the output.
func (in *installation) saveStore(ctx context.Context, archive *zip.Writer, component string) error {
	entry, err := archive.CreateHeader(&zip.FileHeader{Name: entryOf(component), Method: zip.Store, Modified: time.Now()})
	if err != nil {
		return err
	}
	received, stdout := io.Pipe()
	defer received.Close()
	go func() { stdout.CloseWithError(in.run(ctx, component, nil, stdout, "backup")) }()
	content, err := gzip.NewReader(io.TeeReader(in.withProgress(received), entry))
	if err == nil {
		_, err = io.Copy(io.Discard, content) //nolint:gosec // The content is discarded.
	}
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the connection to muster-%s broke: try again", component)
	}
	return err
}
