package release

import (
	"context"
	"fmt"
	"path/filepath"

	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// localPrograms lists the binaries in the local cluster's archive: muster-local, the helper binaries that muster-local
// looks for in its own directory, the muster CLI, and muster-bench.
var localPrograms = []string{
	"muster-local", "muster-cni", "muster-notebook", "muster-vm", "muster-registry", withC, "muster", "muster-bench",
}

// packLocal builds muster-local and its helper binaries for a Linux platform, and packs them into an archive.
func (p Package) packLocal(ctx context.Context, platform v1.Platform) error {
	programs, err := p.Programs(ctx, platform, localPrograms...)
	if err != nil {
		return err
	}
	// The name uses underscores so that the pattern muster-*-linux-*.tar.gz matches only the archives of the muster
	// CLI.
	name := fmt.Sprintf("muster-local_%s_%s_%s.tar.gz", p.Version, platform.OS, platform.Architecture)
	return p.packPrograms(ctx, filepath.Join(p.Out, name), p.tarGz, programs...)
}
