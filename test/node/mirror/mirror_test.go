// Package mirror tests the image mirror with real kubelets and containerd.
package mirror

import (
	"context"
	"crypto/tls"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/cert"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/testregistry"
	"muster.sh/muster/node/mirror/blobcache"
	"muster.sh/muster/test/testcluster"
)

const layerSize = 16 << 20

type fixture struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
}

// registry is a registry with its name in image references.
type registry struct {
	*testregistry.Registry
	name string
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) await(what string, holds func() bool) {
	f.Helper()
	if wait.PollUntilContextCancel(f.ctx, 200*time.Millisecond, true, func(context.Context) (bool, error) { return holds(), nil }) != nil {
		f.Fatal("timed out waiting until", what)
	}
}

func TestNodesPullThroughTheMirror(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 12*time.Minute)
	f := &fixture{t, testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 2, Mirror: true, WithoutMuster: true}), ctx}
	nodes := f.RealNodes()
	var plain registry
	plain.Registry, plain.name = f.StartRegistry(t)
	private := f.startRegistryWithOwnAuthority()
	f.await("the mirror covers both registries", func() bool {
		return strings.Count(fmt.Sprint(f.registryConfig(nodes[0]), f.registryConfig(nodes[1])), "# BEGIN muster-node mirror") == 6
	})

	for i, r := range []registry{plain, private} {
		f.run(r, fmt.Sprint("shared-", i), nodes...)
		if sent := r.BlobBytes.Load(); sent < layerSize || sent >= 2*layerSize {
			t.Errorf("%s sent %d bytes for two nodes and a layer of %d bytes", r.name, sent, layerSize)
		}
	}

	forged := f.push(plain, "forged")
	f.start("forged", forged, nodes[0])
	f.awaitRunning("forged", 1, false)
	f.forgeLayers(nodes[0])
	f.start("forged", forged, nodes[1])
	f.awaitRunning("forged", 2, true)

	f.must(syscall.Kill(f.mirrorPID(nodes[0]), syscall.SIGSTOP))
	frozen := time.Now()
	f.run(plain, "frozen", nodes[0])
	t.Logf("with a frozen mirror, a pod started after %s", time.Since(frozen).Round(time.Second))
	f.await("the kubelet has restarted the frozen mirror", func() bool {
		pods, err := f.Client().CoreV1().Pods(localcluster.MusterNamespace).List(ctx,
			metav1.ListOptions{LabelSelector: "app.kubernetes.io/component=mirror", FieldSelector: "spec.nodeName=" + nodes[0]})
		f.must(err)
		status := pods.Items[0].Status.ContainerStatuses[0]
		return status.RestartCount > 0 && status.Ready
	})

	f.must(f.Client().AppsV1().DaemonSets(localcluster.MusterNamespace).Delete(ctx, localcluster.MirrorName, metav1.DeleteOptions{}))
	for _, node := range nodes {
		f.await(node+" has its original configuration", func() bool {
			return maps.Equal(f.registryConfig(node), map[string]string{
				plain.name + "/hosts.toml":   fmt.Sprintf("server = 'http://%s'\n", hubAddress(plain.name)),
				private.name + "/hosts.toml": privateConfig(private.name),
			})
		})
	}
	f.run(plain, "uninstalled-0", nodes[0])
	f.run(private, "uninstalled-1", nodes[0])
}

func hubAddress(registry string) string {
	return strings.Replace(registry, "localhost", network.HubIP().String(), 1)
}

func privateConfig(registry string) string {
	return fmt.Sprintf("[host.'https://%s']\n  ca = 'ca.crt'\n", hubAddress(registry))
}

func (f *fixture) startRegistryWithOwnAuthority() registry {
	certificates, key, err := cert.GenerateSelfSignedCertKey(network.HubIP().String(), nil, nil)
	f.must(err)
	pair, err := tls.X509KeyPair(certificates, key)
	f.must(err)
	r := registry{Registry: &testregistry.Registry{}}
	server := httptest.NewUnstartedServer(r.Registry)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	f.Cleanup(server.Close)
	r.name, err = f.AddRegistry(server.Listener.Addr().(*net.TCPAddr).Port)
	f.must(err)
	for _, node := range f.RealNodes() {
		dir := filepath.Join(f.RegistryConfigDir(node), r.name)
		f.must(os.WriteFile(filepath.Join(dir, "ca.crt"), certificates, 0o644))
		f.must(os.WriteFile(filepath.Join(dir, "hosts.toml"), []byte(privateConfig(r.name)), 0o644))
	}
	return r
}

// registryConfig returns the content of a node's files, except for the test's certificate.
func (f *fixture) registryConfig(node string) map[string]string {
	files, dir := map[string]string{}, os.DirFS(f.RegistryConfigDir(node))
	_ = fs.WalkDir(dir, ".", func(name string, _ fs.DirEntry, _ error) error {
		if content, err := fs.ReadFile(dir, name); err == nil && filepath.Base(name) != "ca.crt" {
			files[name] = string(content)
		}
		return nil
	})
	return files
}

// run pushes a new private image, and waits until it runs on the nodes.
func (f *fixture) run(r registry, name string, nodes ...string) {
	f.Helper()
	image := f.push(r, name)
	for _, node := range nodes {
		f.start(name, image, node)
	}
	f.awaitRunning(name, len(nodes), false)
}

// push pushes a new private image, and creates a pull Secret with the given name.
func (f *fixture) push(r registry, name string) string {
	image, err := testregistry.NewImage(f.PauseProgram(), layerSize)
	f.must(err)
	f.must(r.Push("ann/"+name, "1", image))
	_, err = f.Client().CoreV1().Secrets(testcluster.Namespace).Create(f.ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: name}, Type: corev1.SecretTypeDockerConfigJson,
		Data: map[string][]byte{corev1.DockerConfigJsonKey: testregistry.DockerConfig(r.name, "ann")},
	}, metav1.CreateOptions{})
	f.must(err)
	return r.name + "/ann/" + name + ":1"
}

func (f *fixture) start(name, image, node string) {
	_, err := f.Client().CoreV1().Pods(testcluster.Namespace).Create(f.ctx, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name + "-" + node},
		Spec: corev1.PodSpec{
			NodeName: node, ImagePullSecrets: []corev1.LocalObjectReference{{Name: name}}, Containers: []corev1.Container{{Name: "main", Image: image}},
		},
	}, metav1.CreateOptions{})
	f.must(err)
}

// awaitRunning waits for the pods of an image, and checks whether a pull has failed on the way.
func (f *fixture) awaitRunning(name string, count int, wantsFailure bool) {
	f.Helper()
	failure := ""
	f.must(f.Pods.Await(f.ctx, name+" runs", func(pods []*corev1.Pod) bool {
		return count == testcluster.Count(pods, func(p *corev1.Pod) bool {
			if !strings.HasPrefix(p.Name, name) {
				return false
			}
			for _, status := range p.Status.ContainerStatuses {
				if w := status.State.Waiting; w != nil && (w.Reason == "ErrImagePull" || w.Reason == "ImagePullBackOff") {
					failure = w.Message
				}
			}
			return testcluster.Running(p)
		}) || failure != "" && !wantsFailure
	}))
	if (failure != "") != wantsFailure {
		f.Fatalf("%s has the pull error %q", name, failure)
	}
}

// forgeLayers changes the second piece of each large layer in a node's cache, and gives the piece a valid checksum.
func (f *fixture) forgeLayers(node string) {
	files, err := filepath.Glob(filepath.Join(f.RegistryConfigDir(node), "../lib/muster-mirror/*"))
	f.must(err)
	for _, name := range files {
		content, err := os.ReadFile(name)
		f.must(err)
		if len(content) > layerSize {
			copy(content[blobcache.FrameSize:], blobcache.Seal(1, make([]byte, blobcache.PieceSize)))
			f.must(os.WriteFile(name, content, 0o600))
		}
	}
}

// mirrorPID returns the mirror's process that has mounted the registry configuration of one of this cluster's nodes.
func (f *fixture) mirrorPID(node string) int {
	own, err := os.Stat(f.RegistryConfigDir(node))
	f.must(err)
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, process := range processes {
		command, _ := os.ReadFile(process + "/cmdline")
		if !strings.HasPrefix(string(command), "/muster-node\x00mirror\x00--tracker=") {
			continue
		}
		if mounted, err := os.Stat(process + "/root/etc/containerd/certs.d"); err == nil && os.SameFile(own, mounted) {
			pid, err := strconv.Atoi(filepath.Base(process))
			f.must(err)
			return pid
		}
	}
	f.Fatal("no mirror runs on", node)
	return 0
}
