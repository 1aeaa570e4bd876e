package artifacts

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	_ "gocloud.dev/blob/s3blob"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/slowtest"
)

// The test uses an S3-compatible server that stores buckets in directories.
func TestFilesAreKeptInS3(t *testing.T) {
	slowtest.Skip(t)
	tools, err := toolchain.Build(t.Context(), nil, toolchain.VersityGW)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "files"), 0o700); err != nil {
		t.Fatal(err)
	}
	on, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := on.Addr().String()
	if err := on.Close(); err != nil { // The store takes the port.
		t.Fatal(err)
	}
	ctx, end := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(end)
	store := exec.CommandContext(ctx, tools.Program(toolchain.VersityGW, "versitygw"), "--port", address, "posix", dir)
	store.Env = append(os.Environ(), "ROOT_ACCESS_KEY=tests", "ROOT_SECRET_KEY=of-files")
	store.Stdout, store.Stderr = t.Output(), t.Output()
	if err := store.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		end()
		_ = store.Wait() // It was killed.
	})
	for {
		connection, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		if err == nil {
			_ = connection.Close()
			break
		}
		if ctx.Err() != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Millisecond)
	}
	for name, value := range map[string]string{"AWS_ACCESS_KEY_ID": "tests", "AWS_SECRET_ACCESS_KEY": "of-files", "AWS_EC2_METADATA_DISABLED": "true"} {
		t.Setenv(name, value)
	}
	bucket := "s3://files?region=us-east-1&use_path_style=true&endpoint=http://" + address
	keepNamesAndContent(t, bucket)
	keepFilesInUse(t, bucket)
}

// This package does not import the S3 driver, because the local cluster compiles faster without it.
func TestServerImportsS3Driver(t *testing.T) {
	imports, err := exec.CommandContext(t.Context(), "go", "list", "-f", `{{join .Imports "\n"}}`, "../../cmd/muster-api").CombinedOutput()
	if err != nil || !strings.Contains(string(imports), "gocloud.dev/blob/s3blob") {
		t.Errorf("muster-api imports %s (%v)", imports, err)
	}
}
