package install

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/release"
)

// repository is the name of the test images, which exist only on the nodes.
const repository = "muster.local/muster"

// programs returns the paths of the binaries in Muster's image.
func programs(dir string) []string {
	var all []string
	for _, name := range []string{"muster-scheduler", "muster-operators", "muster-node", "muster-nvml", "muster-cni"} {
		all = append(all, filepath.Join(dir, name))
	}
	return all
}

// load builds an image from the given binaries and the test workload, and loads it onto all nodes.
func (u *user) load(ctx context.Context, tag string, programs []string) (pinned string) {
	u.t.Helper()
	source := release.Source{Dir: "../../..", Version: tag, Uncompressed: true}
	name, err := source.Name(repository + ":" + tag)
	if err != nil {
		u.t.Fatal(err)
	}
	dir := u.t.TempDir()
	image, err := source.Image(ctx, v1.Platform{OS: "linux", Architecture: runtime.GOARCH}, append(programs, member(ctx, u.t, dir)))
	if err != nil {
		u.t.Fatal(err)
	}
	index, err := release.Index([]v1.Image{image})
	if err != nil {
		u.t.Fatal(err)
	}
	archive := filepath.Join(dir, "image.tar")
	if err := source.WriteArchive(archive, name, index); err != nil {
		u.t.Fatal(err)
	}
	if err := u.cluster.LoadImage(ctx, archive); err != nil {
		u.t.Fatal(err)
	}
	digest, err := index.Digest()
	if err != nil {
		u.t.Fatal(err)
	}
	return tag + "@" + digest.String()
}

// member builds the binary that the test pods run.
func member(ctx context.Context, t *testing.T, dir string) string {
	t.Helper()
	program := filepath.Join(dir, "member")
	build := exec.CommandContext(ctx, "go", "build", "-ldflags=-s -w", "-o", program, "./testdata/member")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the test workload: %v\n%s", err, out)
	}
	return program
}
