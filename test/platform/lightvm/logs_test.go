package lightvm

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
)

// awaitLog waits until a log source of t1 contains a text, and returns the log.
func (s *fixture) awaitLog(t *testing.T, source, text string) string {
	t.Helper()
	var log []byte
	err := wait.PollUntilContextCancel(s.ctx, 200*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		if got, err := s.logRequest(source, false); err == nil { // The kubelet may be restarting.
			log, _ = io.ReadAll(got)
			_ = got.Close()
		}
		return strings.Contains(string(log), text), nil
	})
	if err != nil {
		t.Fatalf("source %s never printed %q: %s", source, text, log)
	}
	return string(log)
}

func (s *fixture) logRequest(source string, follow bool) (io.ReadCloser, error) {
	options := &corev1.PodLogOptions{Container: "log-" + source, Follow: follow}
	return s.Cluster.Client().CoreV1().Pods("default").GetLogs("t1-vm", options).Stream(s.ctx)
}

// logAtShutdown starts a unit that writes to t1's log file when the VM shuts down.
const logAtShutdown = `systemd-run --remain-after-exit -p 'ExecStop=/bin/sh -c "echo last >> /data/app.log"' true`
