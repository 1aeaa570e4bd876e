package mirror

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster/network"
)

// The default addresses of a mirror and of the tracker.
var (
	mirrorAddress  = "127.0.0.1:10271"
	trackerAddress = netip.AddrPortFrom(network.HubIP(), 10273).String()
)

// mirrors are the processes of one measurement. The first process is the tracker.
type mirrors struct {
	dir       string
	processes []*exec.Cmd
	// certificates holds the certificate of each node's mirror.
	certificates [][]byte
}

// startMirrors starts a tracker, and mirrors with empty caches on the first nodes. Stop the result also after an error.
func (s *site) startMirrors(ctx context.Context, nodes int) (m *mirrors, err error) {
	m = &mirrors{}
	if m.dir, err = os.MkdirTemp("", "muster-bench-mirror"); err != nil {
		return m, err
	}
	secret := filepath.Join(m.dir, "key")
	if err := os.WriteFile(secret, []byte(rand.Text()+rand.Text()), 0o600); err != nil {
		return m, err
	}
	if err := m.start(ctx, s.hub.Start, exec.Command(s.binary, "mirror", "tracker", "--secret-file", secret), func() bool {
		conn, err := s.hub.Dial(trackerAddress)
		return err == nil && conn.Close() == nil
	}); err != nil {
		return m, err
	}
	for i, node := range s.nodes[:nodes] {
		config, cache := filepath.Join(m.dir, strconv.Itoa(i), "certs.d"), filepath.Join(m.dir, strconv.Itoa(i), "cache")
		dir := filepath.Join(config, registryAddress.String())
		if err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "ca.crt"), s.certificates, 0o600),
			os.WriteFile(filepath.Join(dir, "hosts.toml"), []byte("ca = 'ca.crt'\n"), 0o600)); err != nil {
			return m, err
		}
		var certificate []byte
		if err := m.start(ctx, node.Start, exec.Command(s.binary, "mirror", "--secret-file", secret, "--tracker", trackerAddress,
			"--node-ip", network.NodeIP(i).String(), "--registry-config", config, "--cache-dir", cache, "--min-free-percent", "0"), func() bool {
			certificate, _ = os.ReadFile(filepath.Join(config, ".muster-mirror.pem")) // The mirror writes the file when it is ready.
			return len(certificate) > 0
		}); err != nil {
			return m, err
		}
		m.certificates = append(m.certificates, certificate)
	}
	return m, nil
}

// start starts a process in a namespace, and waits until it is ready.
func (m *mirrors) start(ctx context.Context, inNamespace func(*exec.Cmd) error, cmd *exec.Cmd, isReady func() bool) error {
	log, err := os.CreateTemp(m.dir, "log")
	if err != nil {
		return err
	}
	defer log.Close()
	cmd.Env, cmd.Stderr = []string{}, log // The environment could name a proxy, or tune the garbage collector.
	if err := inNamespace(cmd); err != nil {
		return err
	}
	m.processes = append(m.processes, cmd)
	condition := func(context.Context) (bool, error) { return isReady(), nil }
	if err := wait.PollUntilContextTimeout(ctx, 20*time.Millisecond, time.Minute, true, condition); err != nil {
		output, _ := os.ReadFile(log.Name()) // The output is optional.
		return fmt.Errorf("start %s: %w: %s", cmd, err, output)
	}
	return nil
}

func (m *mirrors) stop() error {
	for _, cmd := range m.processes {
		_, _ = cmd.Process.Kill(), cmd.Wait() // The process ends with the signal, unless it has already failed.
	}
	return os.RemoveAll(m.dir)
}
