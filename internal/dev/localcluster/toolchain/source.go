package toolchain

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// SourceVariable is the environment variable that holds the path of Muster's source tree, for binaries that run outside
// a checkout.
const SourceVariable = "MUSTER_SRC"

// findSource returns the root of Muster's source tree: $MUSTER_SRC, the checkout that contains the working directory,
// or an unpacked copy of the embedded sources.
func findSource(ctx context.Context) (string, error) {
	if dir := os.Getenv(SourceVariable); dir != "" {
		if !isSource(dir) {
			return "", fmt.Errorf("%s=%s is not a checkout of Muster: it has no tools/cluster/runc/go.mod", SourceVariable, dir)
		}
		return filepath.Abs(dir)
	}
	out, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	if err != nil {
		return "", fmt.Errorf("find the current Go module (is Go installed and in PATH?): %w", err)
	}
	dir := filepath.Dir(strings.TrimSpace(string(out)))
	if isSource(dir) {
		return dir, nil
	}
	return unpack(ctx)
}

func isSource(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "tools", "cluster", "runc", "go.mod"))
	return err == nil
}
