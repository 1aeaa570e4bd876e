// Package logstore runs VictoriaLogs without a cluster, for tests and benchmarks.
package logstore

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os/exec"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/pod/logrow"
)

// Server is a running VictoriaLogs process that listens on the loopback interface.
type Server struct {
	URL     string
	process *exec.Cmd
}

// Start builds VictoriaLogs if necessary, and starts it with its data in dir.
func Start(ctx context.Context, dir string) (*Server, error) {
	tools, err := toolchain.Build(ctx, nil, toolchain.VictoriaLogs)
	if err != nil {
		return nil, err
	}
	free, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	address := free.Addr().String()
	if err := free.Close(); err != nil {
		return nil, err
	}
	s := &Server{"http://" + address, exec.CommandContext(ctx, tools.Program(toolchain.VictoriaLogs, "victoria-logs"),
		"-storageDataPath="+dir, "-httpListenAddr="+address)}
	if err := s.process.Start(); err != nil {
		return nil, err
	}
	if err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		return s.post(ctx, "/health", http.NoBody) == nil, nil
	}); err != nil {
		s.Stop()
		return nil, fmt.Errorf("wait for VictoriaLogs: %w", err)
	}
	return s, nil
}

// Stop ends the process.
func (s *Server) Stop() {
	_ = s.process.Process.Kill() // The process may have ended.
	_ = s.process.Wait()
}

// Insert stores rows as the collector does, and returns when the rows are searchable.
func (s *Server) Insert(ctx context.Context, rows io.Reader) error {
	if err := s.post(ctx, logrow.InsertPath, rows); err != nil {
		return err
	}
	return s.post(ctx, "/internal/force_flush", http.NoBody)
}

func (s *Server) post(ctx context.Context, path string, body io.Reader) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL+path, body)
	if err != nil {
		return err
	}
	resp, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }() // Only the status is needed.
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("POST %s: VictoriaLogs returned %s", path, resp.Status)
	}
	return nil
}
