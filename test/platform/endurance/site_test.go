package endurance

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/cert"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/network"
)

const (
	admin = "admin"
	// patience ends a wait that would never end. The test only reports times.
	patience = 10 * time.Minute
)

const values = `
teams:
  - {name: nlp, groups: ["oidc:nlp"], queue: {deserved: {cpu: 4, nvidia.com/gpu: 2}}}
  - {name: vision, groups: ["oidc:vision"], namespaceLabels: {pod-security.kubernetes.io/enforce: privileged}, queue: {deserved: {cpu: 4, nvidia.com/gpu: 2}}}
  - {name: backlog, groups: ["oidc:backlog"], queue: {deserved: {cpu: 1}}}
alerts: {channels: [{name: hook, default: true, webhook: {urlSecret: {name: hook, key: url}}}]}
registry: {extraArgs: [--gc-interval=1m], keepUntagged: 3m}
`

// prerequisites has the channel's URL, a namespace that exists before its team, and a small volume that the kubelet measures.
const prerequisites = `
{apiVersion: v1, kind: Namespace, metadata: {name: muster}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: vision}}
---
{apiVersion: v1, kind: Secret, metadata: {namespace: muster, name: hook}, stringData: {url: %q}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: history}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: standard
  claimRef: {namespace: muster, name: muster-api-history}
  local: {path: %q}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/os, operator: Exists}]}]}}
`

// witness receives the requests of jobs and the notifications of alerts, outside the cluster.
type witness struct {
	port     int
	mu       sync.Mutex
	received strings.Builder
}

func newWitness(t *testing.T) *witness {
	w := &witness{}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.mu.Lock()
		defer w.mu.Unlock()
		fmt.Fprintf(&w.received, "%s %s\n", r.URL.Path, body)
	}))
	t.Cleanup(server.Close)
	w.port = server.Listener.Addr().(*net.TCPAddr).Port
	return w
}

func (w *witness) url() string { return fmt.Sprintf("http://%s:%d", network.HubIP(), w.port) }

func (w *witness) count(text string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return strings.Count(w.received.String(), text)
}

// site is a reference installation.
type site struct {
	*testing.T
	*witness
	cluster   *localcluster.Cluster
	transport *http.Transport
	// host is the name of the console and the registry, and history is the directory of muster-api's volume.
	host, history string
}

// newSite starts a cluster. If host is not empty, the Gateway gets that name again.
func newSite(t *testing.T, w *witness, host string) *site {
	s, dir := &site{T: t, witness: w, history: t.TempDir()}, t.TempDir()
	if missing := localcluster.MissingForNodes(t.Context(), dir); len(missing) > 0 {
		t.Skip(missing)
	}
	s.must(unix.Mount("tmpfs", s.history, "tmpfs", 0, "size=256m"))
	t.Cleanup(func() { s.must(unix.Unmount(s.history, unix.MNT_DETACH)) })
	if _, port, found := strings.Cut(host, ":"); found {
		s.must(os.WriteFile(filepath.Join(dir, "cluster.json"), []byte(`{"ports": {"gateway/https": `+port+`}}`), 0o600))
	}
	machine, err := localcluster.MachineImage(t.Context())
	s.must(err)
	s.cluster, err = localcluster.Up(t.Context(), localcluster.Spec{
		Dir: dir, Nodes: 3, NodeCPUs: 12, DefaultStorageClass: true, SharedFolders: []string{s.history}, Disposable: true, Progress: t.Output(),
		Manifests: []string{s.file("---" + fmt.Sprintf(prerequisites, w.url()+"/alerts", s.history))},
		Platform:  &localcluster.PlatformSpec{Values: []string{s.file(values)}},
	})
	s.must(err)
	t.Cleanup(func() { s.must(s.cluster.Close()) })
	_, err = s.cluster.AddRegistry(w.port) // This forwards the port.
	roots, rootsErr := cert.NewPool(s.cluster.Gateway().CA)
	s.must(errors.Join(err, rootsErr, s.cluster.LoadImage(t.Context(), machine)))
	s.host = strings.TrimPrefix(s.cluster.Gateway().HTTPS, "https://")
	s.transport = &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true, TLSHandshakeTimeout: 10 * time.Second, ResponseHeaderTimeout: time.Minute,
		DialContext: func(context.Context, string, string) (net.Conn, error) { return net.Dial("tcp4", s.host) },
	}
	return s
}

func (s *site) must(err error) {
	if s.Helper(); err != nil {
		s.Fatal(err)
	}
}

func (s *site) file(content string) string {
	path := filepath.Join(s.TempDir(), "file.yaml")
	s.must(os.WriteFile(path, []byte(content), 0o600))
	return path
}

// try runs muster or kubectl as a user. The arguments are the words of the command, and then more.
func (s *site) try(user, command string, more ...string) (string, error) {
	args, program := append(strings.Fields(command), more...), os.Getenv("MUSTER_LOCAL")
	if args[0] == "muster" {
		args, program = args[1:], filepath.Join(filepath.Dir(program), "muster")
	}
	cmd, kubeconfig := exec.CommandContext(s.Context(), program, args...), localcluster.TeamKubeconfig(s.cluster.Dir(), user)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+kubeconfig, "MUSTER_CONFIG="+kubeconfig+".login")
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", command, err, out)
	}
	return string(out), err
}

func (s *site) run(user, command string, more ...string) string {
	s.Helper()
	out, err := s.try(user, command, more...)
	s.must(err)
	return out
}

// retry calls attempt until it succeeds.
func (s *site) retry(attempt func() error) (last error) {
	_ = wait.PollUntilContextTimeout(s.Context(), 2*time.Second, patience, true, func(context.Context) (bool, error) {
		last = attempt()
		return last == nil, nil
	})
	return last
}

// await waits until a source has a text.
func (s *site) await(text string, source func() (string, error)) {
	s.Helper()
	s.must(s.retry(func() error {
		if out, err := source(); !strings.Contains(out, text) {
			return errors.Join(fmt.Errorf("%q is missing in %.3000q", text, out), err)
		}
		return nil
	}))
}

// awaitReceived waits until the witness has received a text more than some times.
func (s *site) awaitReceived(text string, times int) {
	s.Helper()
	s.await("true", func() (string, error) { return fmt.Sprint(text, " received: ", s.count(text) > times), nil })
}
