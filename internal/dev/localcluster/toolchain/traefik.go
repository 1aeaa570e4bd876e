package toolchain

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"time"

	"github.com/klauspost/compress/zstd"

	"muster.sh/muster/internal/dev/buildonce"
)

// TraefikVariable is the environment variable that holds the path of a Traefik binary to use instead of the download.
const TraefikVariable = "MUSTER_TRAEFIK"

// Traefik's Go module cannot be built as a dependency, because it replaces modules with local directories.
const (
	traefikPackage = "traefik-3.7.1-h1266ff2_0"
	traefikURL     = "https://conda.anaconda.org/conda-forge/linux-64/" + traefikPackage + ".conda"
	traefikSHA256  = "3b807f754028a8c3df7e3f3abc88c441b33dc6d85601ec14faaca91b106a448a"

	downloadTimeout = 20 * time.Minute
)

// Traefik returns the path of a Traefik binary. On first use, it downloads conda-forge's package into the cache.
func Traefik(ctx context.Context) (string, error) {
	if own := os.Getenv(TraefikVariable); own != "" {
		return own, nil
	}
	cache, err := cacheDir()
	if err != nil {
		return "", err
	}
	binary := filepath.Join(cache, traefikPackage)
	if err := buildonce.Ensure(ctx, binary, func(result string) error { return downloadTraefik(ctx, result) }); err != nil {
		return "", fmt.Errorf("download Traefik: %w; alternatively, set %s to the path of a Traefik 3.7 binary", err, TraefikVariable)
	}
	return binary, nil
}

func downloadTraefik(ctx context.Context, binary string) error {
	if runtime.GOARCH != "amd64" {
		return fmt.Errorf("no package for %s", runtime.GOARCH)
	}
	data, err := download(ctx, traefikURL, traefikSHA256)
	if err != nil {
		return err
	}
	file, err := os.Create(binary)
	if err != nil {
		return err
	}
	return errors.Join(extractConda(file, data, traefikPackage, "bin/traefik"), file.Chmod(0o755), file.Close())
}

// download returns the content at a URL, if the content has the given checksum.
func download(ctx context.Context, url, checksum string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, downloadTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s returned %s", url, response.Status)
	}
	data, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if got := fmt.Sprintf("%x", sha256.Sum256(data)); got != checksum {
		return nil, fmt.Errorf("%s has the SHA-256 checksum %s instead of %s", url, got, checksum)
	}
	return data, nil
}

// extractConda copies one file from a conda package, which is a zip archive that contains a compressed tar archive.
func extractConda(to io.Writer, data []byte, pkg, name string) error {
	outer, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return err
	}
	compressed, err := outer.Open("pkg-" + pkg + ".tar.zst")
	if err != nil {
		return err
	}
	defer compressed.Close()
	plain, err := zstd.NewReader(compressed)
	if err != nil {
		return err
	}
	defer plain.Close()
	for files := tar.NewReader(plain); ; {
		header, err := files.Next()
		if err != nil {
			return fmt.Errorf("find %s in %s: %w", name, pkg, err)
		}
		if header.Name == name {
			_, err = io.CopyN(to, files, header.Size)
			return err
		}
	}
}
