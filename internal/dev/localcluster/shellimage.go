package localcluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/buildonce"
	"muster.sh/muster/internal/dev/layer"
)

// ShellImageName is the image of the examples in the documentation. Local nodes cannot pull images, so
// [ShellImage] builds an image with this name from Debian's package of the same BusyBox version.
const ShellImageName = "docker.io/library/busybox:1.37"

// shellRecipe is the command line of mmdebstrap. Debian 13 has BusyBox 1.37.
var shellRecipe = []string{
	"--variant=extract", "--format=tar", "--quiet", "--include=busybox-static",
	`--extract-hook=cd "$1" && mkdir -p bin etc root tmp && chmod 1777 tmp && ` +
		`for applet in $(usr/bin/busybox --list); do [ -e "bin/$applet" ] || ln -s /usr/bin/busybox "bin/$applet"; done && ` +
		`printf 'root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534:nobody:/:/bin/false\n' > etc/passwd`,
	"trixie",
}

// ShellImage returns the path of an archive with the image [ShellImageName]. It builds the archive on first use.
func ShellImage(ctx context.Context) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory: %w", err)
	}
	archive := filepath.Join(cache, "muster", "shell", "busybox-1.37.tar")
	return archive, buildonce.Ensure(ctx, archive, func(image string) error { return buildShellImage(ctx, image) })
}

func buildShellImage(ctx context.Context, image string) error {
	files := filepath.Join(filepath.Dir(image), "files.tar")
	build := exec.CommandContext(ctx, "mmdebstrap", shellRecipe...)
	build.Args = append(build.Args, files)
	build.WaitDelay = 10 * time.Second
	build.Cancel = func() error { return build.Process.Signal(os.Interrupt) } // lets mmdebstrap clean up
	if output, err := build.CombinedOutput(); err != nil {
		return fmt.Errorf("build %s (needs mmdebstrap, and Debian 13's keys from debian-archive-keyring): %w: %s",
			ShellImageName, err, output)
	}
	config := v1.Config{Cmd: []string{"sh"}, Env: []string{"PATH=/usr/bin:/bin"}}
	return layer.WriteImage(image, ShellImageName, config, []string{files}, func(int64) {})
}
