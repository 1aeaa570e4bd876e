package worker

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"time"

	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/tarfile"
)

// downloadPatience covers a restart of the server.
const downloadPatience = 5 * time.Minute

// unpack downloads a compressed archive into a directory.
func unpack(ctx context.Context, address, dir string) error {
	for deadline := time.Now().Add(downloadPatience); ; {
		isFinal, err := tryUnpack(ctx, address, dir)
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err // The URL is a credential.
		}
		if err == nil || isFinal || time.Now().After(deadline) {
			return err
		}
		fmt.Fprintln(os.Stderr, "muster: downloading the job's folder again:", err)
		if err := pause.For(ctx, 5*time.Second); err != nil {
			return err
		}
	}
}

func tryUnpack(ctx context.Context, address, dir string) (isFinal bool, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return true, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return false, err
	}
	defer response.Body.Close()
	switch status := response.StatusCode; {
	case status == http.StatusNotFound:
		return true, errors.New("the upload has expired or was deleted; submit the folder again")
	case status != http.StatusOK:
		isTransient := status >= http.StatusInternalServerError || status == http.StatusTooManyRequests
		return !isTransient, errors.New("the server returned " + response.Status)
	}
	archive, err := gzip.NewReader(response.Body)
	if err == nil {
		_, err = tarfile.Extract(archive, ".", dir)
	}
	if err == nil {
		_, err = io.Copy(io.Discard, archive) //nolint:gosec // The checksum is at the end, and the archive is the user's own.
	}
	_, isOfEntry := errors.AsType[*fs.PathError](err)
	_, isOfName := errors.AsType[*os.LinkError](err)
	return isOfEntry || isOfName || errors.Is(err, gzip.ErrHeader), err
}
