package api

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// process is muster-api running as a separate process.
type process struct {
	t   *testing.T
	pid int
	// ready is the time that the process took to become ready.
	ready time.Duration
}

// servesAlone starts muster-api as a separate process, and returns its replica index and the process.
func (s *fixture) servesAlone(t *testing.T, flags ...string) (replica int, started *process) {
	t.Helper()
	program := filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-api")
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	address := free.Addr().String()
	if err := free.Close(); err != nil {
		t.Fatal(err)
	}
	args := append([]string{"--kubeconfig=" + s.Kubeconfig(), "--address=" + address, "--linger=0s", "--patience=1s"}, flags...)
	for key, value := range s.sparkConf {
		args = append(args, "--spark-conf="+key+"="+value)
	}
	server := exec.Command(program, args...)
	server.Stderr = s.Output()
	began := time.Now()
	if err := server.Start(); err != nil {
		t.Skip("run make build first:", err)
	}
	t.Cleanup(func() {
		if err := errors.Join(server.Process.Signal(syscall.SIGTERM), server.Wait()); err != nil {
			t.Error(err)
		}
	})
	s.replicas = append(s.replicas, "http://"+address)
	replica = len(s.replicas) - 1
	t.Cleanup(func() { s.replicas = s.replicas[:replica] }) // Later subtests send requests to all replicas.
	err = wait.PollUntilContextCancel(s.ctx, 10*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.replicas[replica]+"/readyz", http.NoBody)
		if err != nil {
			return false, err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return false, nil //nolint:nilerr // It doesn't listen yet.
		}
		return response.StatusCode == http.StatusOK, response.Body.Close()
	})
	if err != nil {
		t.Fatal(err)
	}
	return replica, &process{t, server.Process.Pid, time.Since(began)}
}

// memory returns a field of the process's status: VmRSS for the current memory use, or VmHWM for the peak.
func (p *process) memory(which string) string {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.pid))
	if err != nil {
		p.t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(status), which+":")
	line, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(line)
}

// cpu returns the CPU time that the process has used.
func (p *process) cpu() time.Duration {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", p.pid))
	if err != nil {
		p.t.Fatal(err)
	}
	const tick = 10 * time.Millisecond // Linux's clock tick on all architectures that Go supports
	_, fields, _ := strings.Cut(string(stat), ") ")
	var ticks, sum int
	for _, field := range strings.Fields(fields)[11:13] { // user and system time
		if ticks, err = strconv.Atoi(field); err != nil {
			p.t.Fatal(err)
		}
		sum += ticks
	}
	return time.Duration(sum) * tick
}
