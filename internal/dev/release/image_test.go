package release

import (
	"archive/tar"
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

var linux = v1.Platform{OS: "linux", Architecture: "amd64"}

var source = Source{Dir: "../../..", Version: "0.1.0", Commit: "514ff63", Time: time.Unix(1e9, 0).UTC()}

// shared is the image that all read-only tests share.
var shared v1.Image

func built(t *testing.T) v1.Image {
	t.Helper()
	if shared == nil {
		shared = build(t)
	}
	return shared
}

// build builds an image in a new directory, with the test binary as its only program.
func build(t *testing.T) v1.Image {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(self)
	if err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(t.TempDir(), "muster")
	if err := os.WriteFile(program, content, 0o600); err != nil {
		t.Fatal(err)
	}
	image, err := source.Image(t.Context(), linux, []string{program})
	if err != nil {
		t.Fatal(err)
	}
	return image
}

func digest(t *testing.T, of interface{ Digest() (v1.Hash, error) }) string {
	t.Helper()
	digest, err := of.Digest()
	if err != nil {
		t.Fatal(err)
	}
	return digest.String()
}

func TestTheSameProgramsMakeTheSameImage(t *testing.T) {
	if one, other := digest(t, built(t)), digest(t, build(t)); one != other {
		t.Errorf("images built in two directories are %s and %s", one, other)
	}
}

func TestImageMeetsKubernetesAndScannerRequirements(t *testing.T) {
	image := built(t)
	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	if config.Config.User != "65532:65532" {
		t.Errorf("the user is %q; runAsNonRoot needs a number", config.Config.User)
	}
	if got := config.Config.Labels["org.opencontainers.image.revision"]; got != source.Commit {
		t.Errorf("the revision is %q", got)
	}
	content := mutate.Extract(image)
	defer content.Close()
	var files []string
	for reader := tar.NewReader(content); ; {
		header, err := reader.Next()
		if err == io.EOF {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if !header.FileInfo().IsDir() {
			files = append(files, header.Name)
		}
	}
	slices.Sort(files)
	want := []string{
		"etc/group", "etc/passwd", "etc/ssl/certs/ca-certificates.crt", "usr/local/bin/muster",
		"usr/share/doc/muster/LICENSE", "usr/share/doc/muster/LICENSES-THIRD-PARTY", "usr/share/doc/muster/muster.cdx.json",
	}
	if !slices.Equal(files, want) {
		t.Errorf("the files are %q, want %q", files, want)
	}
}

func TestAnArchiveIsReadAsDockerWritesIt(t *testing.T) {
	amd64 := built(t)
	config, err := amd64.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	config = config.DeepCopy()
	config.Architecture = "arm64"
	arm64, err := mutate.ConfigFile(amd64, config)
	if err != nil {
		t.Fatal(err)
	}
	index, err := Index([]v1.Image{amd64, arm64})
	if err != nil {
		t.Fatal(err)
	}
	if raw, err := index.RawManifest(); err != nil || bytes.Contains(raw, []byte("artifactType")) {
		t.Errorf("skopeo 1.9 would change the index %s (%v)", raw, err)
	}
	named, err := source.Name("registry.example.com/muster")
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "image.tar")
	if err := source.WriteArchive(path, named, index); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]v1.Image{"registry.example.com/muster:0.1.0": amd64, "registry.example.com/muster:0.1.0-arm64": arm64} {
		tag, err := name.NewTag(text)
		if err != nil {
			t.Fatal(err)
		}
		read, err := tarball.ImageFromPath(path, &tag)
		if err != nil {
			t.Fatal(err)
		}
		if err := validate.Image(read); err != nil {
			t.Errorf("%s: %v", text, err)
		}
		got, err := read.ConfigName()
		if err != nil {
			t.Fatal(err)
		}
		if expected, err := want.ConfigName(); err != nil || got != expected {
			t.Errorf("%s is %s, want %s (%v)", text, got, expected, err)
		}
	}
}
