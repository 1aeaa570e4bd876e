// Package metricstore runs VictoriaMetrics, vmalert and Alertmanager without a cluster, for tests and benchmarks. Each
// is built from source on first use, which takes minutes.
package metricstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Server is a process that listens on the loopback interface.
type Server struct {
	URL string
	// Log is the path of the file with the process's output.
	Log string

	command []string
	process *exec.Cmd
}

// StartStore starts VictoriaMetrics with its files in dir. Queries see the newest samples without a delay or a cache.
// The flags are added last, for example -promscrape.config=FILE.
func StartStore(ctx context.Context, dir string, flags ...string) (*Server, error) {
	return start(ctx, dir, toolchain.VictoriaMetrics, "victoria-metrics", "-httpListenAddr=", append([]string{
		"-storageDataPath=" + filepath.Join(dir, "victoria-metrics"), "-search.latencyOffset=1ms", "-search.disableCache",
	}, flags...))
}

// StartVMAlert starts vmalert with its log in dir. It evaluates the rules at a path or URL, keeps their state in the
// store, and sends alerts to Alertmanager.
func StartVMAlert(ctx context.Context, dir, rules, storeURL, alertmanagerURL string, flags ...string) (*Server, error) {
	return start(ctx, dir, toolchain.VictoriaMetrics, "vmalert", "-httpListenAddr=", append([]string{
		"-rule=" + rules, "-configCheckInterval=1s", "-rule.evalDelay=0s", "-notifier.url=" + alertmanagerURL,
		"-datasource.url=" + storeURL, "-remoteRead.url=" + storeURL, "-remoteWrite.url=" + storeURL,
	}, flags...))
}

// StartAlertmanager starts Alertmanager with its files in dir. The argument config is the content of its configuration.
func StartAlertmanager(ctx context.Context, dir, config string, flags ...string) (*Server, error) {
	file := filepath.Join(dir, "alertmanager.yaml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		return nil, err
	}
	return start(ctx, dir, toolchain.Alertmanager, "alertmanager", "--web.listen-address=", append([]string{
		"--config.file=" + file, "--storage.path=" + filepath.Join(dir, "alertmanager"), "--cluster.listen-address=",
	}, flags...))
}

func start(ctx context.Context, dir, tool, program, addressFlag string, flags []string) (*Server, error) {
	tools, err := toolchain.Build(ctx, nil, tool)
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
	s := &Server{
		URL: "http://" + address, Log: filepath.Join(dir, program+".log"),
		command: append([]string{tools.Program(tool, program), addressFlag + address}, flags...),
	}
	return s, s.Restart(ctx)
}

// Restart stops the process if it runs, and starts it with the same URL and data. It returns when the server is ready.
// The process is killed when ctx is canceled.
func (s *Server) Restart(ctx context.Context) error {
	s.Stop()
	log, err := os.OpenFile(s.Log, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	process := exec.CommandContext(ctx, s.command[0], s.command[1:]...)
	process.Stdout, process.Stderr = log, log
	if err := errors.Join(process.Start(), log.Close()); err != nil {
		return err
	}
	s.process = process
	if err := wait.PollUntilContextTimeout(ctx, 50*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		return s.request(ctx, http.MethodGet, "/-/ready", http.NoBody) == nil, nil
	}); err != nil {
		s.Stop()
		output, _ := os.ReadFile(s.Log) // The output only adds detail to the error.
		return fmt.Errorf("wait for %s: %w\n%s", s.command[0], err, output)
	}
	return nil
}

// Stop ends the process with SIGTERM, so that it saves its data. It does nothing if the process is stopped.
func (s *Server) Stop() {
	if s.process != nil {
		_ = s.process.Process.Signal(syscall.SIGTERM) // The process may have ended.
		_ = s.process.Wait()
		s.process = nil
	}
}

// PID returns the ID of the running process.
func (s *Server) PID() int { return s.process.Process.Pid }

// Insert stores samples in VictoriaMetrics, and returns when they are searchable. The samples are in Prometheus's text
// format, with optional timestamps in milliseconds.
func (s *Server) Insert(ctx context.Context, samples io.Reader) error {
	if err := s.request(ctx, http.MethodPost, "/api/v1/import/prometheus", samples); err != nil {
		return err
	}
	return s.request(ctx, http.MethodPost, "/internal/force_flush", http.NoBody)
}

func (s *Server) request(ctx context.Context, method, path string, body io.Reader) error {
	request, err := http.NewRequestWithContext(ctx, method, s.URL+path, body)
	if err != nil {
		return err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }() // Only the status is needed.
	if response.StatusCode >= http.StatusMultipleChoices {
		return fmt.Errorf("%s %s%s returned %s", method, s.URL, path, response.Status)
	}
	return nil
}
