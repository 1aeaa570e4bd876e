package submit

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/folder"
	"muster.sh/muster/cli/internal/output"
)

// folderUpload is the name of each uploaded folder. The digest tells them apart.
const folderUpload = "workdir.tar.gz"

// readFolder selects the files of --workdir, and names the paths that it leaves out. It also returns the server's uploads.
func readFolder(ctx context.Context, conn *apiclient.Cluster, dir string) (*folder.Folder, *apiclient.Uploads, error) {
	if conn.Server == nil {
		return nil, nil, errors.New(`an upload needs Muster's server: run "muster login URL", or put the files into the image or on a volume`)
	}
	stored, err := conn.Server.Uploads(ctx, conn.Namespace)
	if err != nil {
		return nil, nil, err
	}
	files, err := folder.Read(dir, stored.MaxSize)
	if err != nil {
		return nil, nil, err
	}
	for _, line := range files.DescribeSkipped() {
		conn.Note.Printf("%s", line)
	}
	return files, stored, nil
}

// uploadFolder uploads a folder unless the server has the same content, and returns its URL.
func uploadFolder(cmd *cobra.Command, conn *apiclient.Cluster, files *folder.Folder, stored *apiclient.Uploads) (string, error) {
	ctx, notes := cmd.Context(), cmd.ErrOrStderr()
	archive, err := os.CreateTemp("", "muster-")
	if err != nil {
		return "", err
	}
	defer func() { _ = errors.Join(archive.Close(), os.Remove(archive.Name())) }() // The file is only a buffer.
	sum := sha256.New()
	if err := files.Pack(ctx, io.MultiWriter(archive, sum), output.Progress(notes, "packing  ", files.Size())); err != nil {
		return "", err
	}
	for _, upload := range stored.Items {
		// The upload must last until the job exists and keeps it.
		if upload.SHA256 == hex.EncodeToString(sum.Sum(nil)) && time.Until(upload.Expires) > 10*time.Minute {
			fmt.Fprintln(notes, "the folder is unchanged since an earlier upload")
			return upload.URL, nil
		}
	}
	size, err := archive.Seek(0, io.SeekCurrent)
	if err != nil {
		return "", err
	}
	content := &counted{Reader: io.NewSectionReader(archive, 0, size), report: output.Progress(notes, "uploading", size)}
	address, err := conn.Server.Upload(ctx, conn.Namespace, folderUpload, content, size)
	if err == nil {
		fmt.Fprintf(notes, "uploaded the folder (%s)\n", folder.Bytes(files.Size()))
	}
	return address, err
}

// counted reports how much has been read.
type counted struct {
	io.Reader
	done   int64
	report func(done int64)
}

func (c *counted) Read(into []byte) (int, error) {
	n, err := c.Reader.Read(into)
	c.done += int64(n)
	c.report(c.done)
	return n, err
}
