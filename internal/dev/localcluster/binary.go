package localcluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"muster.sh/muster/internal/dev/buildonce"
	"muster.sh/muster/internal/dev/localcluster/gobuild"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

const (
	binaryName    = "muster-local"
	binaryPackage = "muster.sh/muster/cmd/muster-local"
)

// findBinary returns the path of muster-local.
func (c *Cluster) findBinary(ctx context.Context) (string, error) {
	if c.spec.Binary != "" {
		return filepath.Abs(c.spec.Binary)
	}
	self, _ := os.Executable() // Without it, the binary is built.
	if filepath.Base(self) == binaryName {
		return self, nil
	}
	if path := os.Getenv("MUSTER_LOCAL"); path != "" {
		// Stat the binary so that go test invalidates its cached results when the binary changes.
		if _, err := os.Stat(path); err != nil {
			return "", fmt.Errorf("$MUSTER_LOCAL: %w; build it with make build", err)
		}
		return filepath.Abs(path)
	}
	if path := BesideSelf(binaryName); path != "" {
		return path, nil
	}
	var path string
	err := c.steps.watch(ctx, "build "+binaryName, func(ctx context.Context, g *gauge) error {
		var err error
		path, err = buildBinary(ctx, g)
		return err
	})
	return path, err
}

// BesideSelf returns the path of a binary in the directory of the running binary, or "". A release and "make build" put them there.
func BesideSelf(name string) string {
	self, err := os.Executable()
	if err != nil {
		return ""
	}
	path, _ := exec.LookPath(filepath.Join(filepath.Dir(self), name)) // The path is empty if the binary is missing.
	return path
}

// buildBinary builds muster-local into the user's cache directory, from the module that contains the working directory.
// The go command does nothing if the binary is up to date.
func buildBinary(ctx context.Context, g *gauge) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory: %w", err)
	}
	dir := filepath.Join(cache, "muster", "bin")
	unlock, err := buildonce.Lock(ctx, filepath.Join(dir, "."+binaryName+".lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	path := filepath.Join(dir, binaryName)
	build := gobuild.Build{
		Env:      []string{"CGO_ENABLED=0", gobuild.Flags},
		Args:     []string{"-ldflags", "-s -w " + strings.Join(toolchain.KubernetesLinkerFlags(kubernetesVersion), " "), "-o", path},
		Packages: []string{binaryPackage},
	}
	if g != nil {
		build.Progress = g.set
	}
	if err := build.Run(ctx); err != nil {
		return "", fmt.Errorf("build %s (outside a checkout of Muster, set $MUSTER_LOCAL to a prebuilt binary): %w", binaryName, err)
	}
	return path, nil
}
