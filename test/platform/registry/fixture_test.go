// Package registry tests the muster-registry binary with a real control plane and unmodified clients.
package registry

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/crane"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
	"github.com/google/go-containerregistry/pkg/v1/validate"
	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/cert"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/test/testcluster"
)

const (
	host = "registry.test"
	// tenant is a namespace whose service account robot may do anything with its images.
	tenant = `
---
{apiVersion: v1, kind: Namespace, metadata: {name: %[1]s, annotations: {%[2]s}}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: %[1]s, name: robot}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: %[1]s, name: robot}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, namespace: %[1]s, name: robot}]
`
	everyone = `
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: everyone}
rules: [{apiGroups: [registry.muster.sh], resources: [logins, caches], verbs: [get, create]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: everyone}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: everyone}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:authenticated"}]
`
)

type fixture struct {
	*testcluster.Cluster
	t   *testing.T
	ctx context.Context
	dir string
}

func newFixture(t *testing.T) *fixture {
	ctx, c := testcluster.Start(t, testcluster.Spec{Manifest: []byte(everyone + fmt.Sprintf(tenant, "ann", "") +
		fmt.Sprintf(tenant, "bob", `registry.muster.sh/quota: 4Mi, registry.muster.sh/immutable-tags: "v*"`))})
	f := &fixture{c, t, ctx, t.TempDir()}
	certificate, key, err := cert.GenerateSelfSignedCertKey("localhost", []net.IP{net.IPv4(127, 0, 0, 1)}, nil)
	f.must(err)
	for name, content := range map[string][]byte{"tls.crt": certificate, "ca.crt": certificate, "tls.key": key, "key": []byte(rand.Text() + rand.Text())} {
		f.must(os.WriteFile(filepath.Join(f.dir, name), content, 0o600))
	}
	return f
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fixture) await(what string, holds func() bool) {
	f.t.Helper()
	if wait.PollUntilContextCancel(f.ctx, 5*time.Millisecond, true, func(context.Context) (bool, error) { return holds(), nil }) != nil {
		f.t.Fatalf("timed out waiting until %s", what)
	}
}

func (f *fixture) refused(err error, status int, text string) {
	f.t.Helper()
	if refusal := (*transport.Error)(nil); !errors.As(err, &refusal) || refusal.StatusCode != status || !strings.Contains(err.Error(), text) {
		f.t.Errorf("got %v, want the status %d and %q", err, status, text)
	}
}

func (f *fixture) token(namespace string, audiences ...string) string {
	token, err := f.Client().CoreV1().ServiceAccounts(namespace).CreateToken(f.ctx, "robot",
		&authenticationv1.TokenRequest{Spec: authenticationv1.TokenRequestSpec{Audiences: audiences}}, metav1.CreateOptions{})
	f.must(err)
	return token.Status.Token
}

func basic(username, password string) crane.Option {
	return crane.WithAuth(&authn.Basic{Username: username, Password: password})
}

func (f *fixture) robot(namespace string) crane.Option {
	return basic("robot", f.token(namespace, host))
}

func (f *fixture) image(layers, size int64) v1.Image {
	image, err := random.Image(size, layers)
	f.must(err)
	return image
}

// replica is one process of the registry.
type replica struct {
	*fixture
	address, apiAddress string
	args                []string
	process             *exec.Cmd
}

func (f *fixture) newReplica(args ...string) *replica {
	r := &replica{fixture: f, args: args}
	var listeners []net.Listener
	for _, address := range []*string{&r.address, &r.apiAddress} {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		f.must(err)
		*address, listeners = listener.Addr().String(), append(listeners, listener)
	}
	f.must(errors.Join(listeners[0].Close(), listeners[1].Close()))
	r.start()
	f.t.Cleanup(func() { r.stop(os.Kill) })
	return r
}

func (r *replica) start() {
	r.process = exec.Command(filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-registry"), append([]string{
		"--host=" + host, "--plain-http", "--address=" + r.address, "--api-address=" + r.apiAddress, "--advertise-ip=127.0.0.1",
		"--kubeconfig=" + r.Kubeconfig(), "--namespace=default", "--api-cert-dir=" + r.dir, "--key-file=" + r.dir + "/key",
		"--storage=" + r.dir + "/data", "--log-level=WARN", "--logging-format=text",
	}, r.args...)...)
	r.process.Stderr = r.t.Output()
	r.must(r.process.Start())
	r.await("the registry is ready", func() bool {
		response, err := http.Get("http://" + r.address + "/healthz")
		return err == nil && response.Body.Close() == nil
	})
}

func (r *replica) stop(signal os.Signal) {
	_ = r.process.Process.Signal(signal)
	_ = r.process.Wait()
}

// name returns the full name of an image. Clients refuse to get tokens from a loopback IP address.
func (r *replica) name(image string) string {
	return strings.Replace(r.address, "127.0.0.1", "localhost", 1) + "/" + image
}

func (r *replica) push(image v1.Image, name string, options ...crane.Option) error {
	return crane.Push(image, r.name(name), options...)
}

// pull downloads an image, and verifies all of its digests.
func (r *replica) pull(name string, as crane.Option) error {
	image, err := crane.Pull(r.name(name), as)
	if err != nil {
		return err
	}
	return validate.Image(image)
}

func (r *replica) api(namespace string) registryapi.Client {
	client, err := kubernetes.NewForConfig(&rest.Config{
		Host: "https://" + r.apiAddress, BearerToken: r.token(namespace), TLSClientConfig: rest.TLSClientConfig{CAFile: r.dir + "/ca.crt"},
	})
	r.must(err)
	return registryapi.Client{REST: client.Discovery().RESTClient()}
}

// blobs returns the stored layers and manifests of a project or cache.
func (f *fixture) blobs(dir string) []string {
	files, err := filepath.Glob(f.dir + "/data/" + dir + "/docker/registry/v2/blobs/*/*/*/data")
	f.must(err)
	return files
}
