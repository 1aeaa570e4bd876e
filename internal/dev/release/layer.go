package release

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"golang.org/x/crypto/x509roots/fallback/bundle"

	"muster.sh/muster/internal/dev/layer"
)

// authoritiesPath is the path of the CA bundle, as in Debian.
const authoritiesPath = "etc/ssl/certs/ca-certificates.crt"

// documents is the directory for licenses and the bill of materials.
const documents = "usr/share/doc/muster/"

// file is a file in a layer or an archive.
type file struct {
	name    string
	mode    int64
	content []byte
}

// userland returns the base layer: users, CA certificates, /tmp, licenses and the bill of materials.
func (s Source) userland(ctx context.Context, programs []string) (v1.Layer, error) {
	legal, err := s.legal(ctx, programs)
	if err != nil {
		return nil, err
	}
	modules, err := linked(programs)
	if err != nil {
		return nil, err
	}
	bom, err := s.bom(modules)
	if err != nil {
		return nil, err
	}
	users := "root:x:0:0:root:/:/sbin/nologin\nmuster:x:" + nonRootUID + ":" + nonRootUID + ":Muster:/tmp:/sbin/nologin\n"
	files := []file{
		{"etc/passwd", 0o644, []byte(users)},
		{"etc/group", 0o644, []byte("root:x:0:\nmuster:x:" + nonRootUID + ":\n")},
		{authoritiesPath, 0o644, authorities()},
		{documents + "muster.cdx.json", 0o644, bom},
	}
	for _, f := range legal {
		f.name = documents + f.name
		files = append(files, f)
	}
	return s.layer(files, "tmp")
}

// authorities returns Mozilla's root certificates at the version in go.mod, so that images do not depend on the build
// host. It omits root CAs that are trusted only for certificates issued before some date, because a PEM file cannot
// express that constraint.
func authorities() []byte {
	var out bytes.Buffer
	for root := range bundle.Roots() {
		if root.Constraint == nil {
			_ = pem.Encode(&out, &pem.Block{Type: "CERTIFICATE", Bytes: root.Certificate}) // writing to a buffer cannot fail
		}
	}
	return out.Bytes()
}

func (s Source) programLayer(program string) (v1.Layer, error) {
	content, err := os.ReadFile(program)
	if err != nil {
		return nil, err
	}
	return s.layer([]file{{strings.TrimPrefix(programsPath, "/") + "/" + filepath.Base(program), 0o755, content}})
}

// layer returns a layer with the files, in the given order, and with dirs as world-writable directories.
func (s Source) layer(files []file, dirs ...string) (v1.Layer, error) {
	var packed bytes.Buffer
	archive := layer.NewWriter(&packed, s.Time)
	for _, dir := range dirs {
		if err := archive.Dir(dir, 0o777|fs.ModeSticky); err != nil {
			return nil, err
		}
	}
	if err := errors.Join(pack(archive, files), archive.Close()); err != nil {
		return nil, err
	}
	open := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packed.Bytes())), nil }
	level := gzip.DefaultCompression
	if s.Uncompressed {
		level = gzip.NoCompression
	}
	return tarball.LayerFromOpener(open, tarball.WithCompressedCaching, tarball.WithMediaType(types.OCILayer),
		tarball.WithCompressionLevel(level))
}

func pack(archive *layer.Writer, files []file) error {
	for _, f := range files {
		if err := archive.File(f.name, f.content, f.mode); err != nil {
			return fmt.Errorf("pack %s: %w", f.name, err)
		}
	}
	return nil
}
