// Package s3test runs an S3-compatible server for tests.
package s3test

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Start starts a server with one bucket, puts its credentials into the environment, and returns its URL.
func Start(t *testing.T, bucket string) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	tools, err := toolchain.Build(t.Context(), nil, toolchain.VersityGW)
	must(err)
	dir := t.TempDir()
	must(os.Mkdir(filepath.Join(dir, bucket), 0o700))
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	address := listener.Addr().String()
	must(listener.Close()) // The server takes the port.
	server := exec.CommandContext(t.Context(), tools.Program(toolchain.VersityGW, "versitygw"), "--quiet", "--port", address, "posix", dir)
	server.Env, server.Stderr = append(os.Environ(), "ROOT_ACCESS_KEY=tests", "ROOT_SECRET_KEY=of-files"), t.Output()
	must(server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // It was killed.
	must(wait.PollUntilContextTimeout(t.Context(), 10*time.Millisecond, time.Minute, true, func(context.Context) (bool, error) {
		connection, err := net.Dial("tcp", address)
		return err == nil && connection.Close() == nil, nil
	}))
	t.Setenv("AWS_ACCESS_KEY_ID", "tests")
	t.Setenv("AWS_SECRET_ACCESS_KEY", "of-files")
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	return "http://" + address
}
