package registry

import (
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/crane"
	"github.com/google/go-containerregistry/pkg/registry"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/s3test"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
)

func TestTheRegistryOnAVolume(t *testing.T) {
	upstream := httptest.NewServer(registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	defer upstream.Close()
	r := newFixture(t).newReplica("--cache=up.test="+upstream.URL, "--cache-size=3Mi", "--gc-interval=100ms")
	r.separatesTenants()
	r.enforcesLimits()
	r.renewsTokensDuringAPush()
	r.keepsTheImagesOfWorkloadsWithoutPods()
	r.notesAPodBetweenTwoCollections()
	r.survivesKills()
	r.caches(upstream)
}

func TestTwoReplicasInS3(t *testing.T) {
	slowtest.Skip(t)
	args := []string{"--storage=s3://images/muster?endpoint=" + s3test.Start(t, "images"), "--gc-interval=100ms"}
	f := newFixture(t)
	leader, ann, large := f.newReplica(args...), f.robot("ann"), f.image(1, 25<<20)
	f.must(leader.push(large, "ann/large:1", ann))
	follower := f.newReplica(args...)
	f.must(follower.pull("ann/large:1", ann))
	follower.separatesTenants()
	follower.enforcesLimits()
	follower.delete("ann", "large:1")
	layers, _ := large.Layers()
	digest, _ := layers[0].Digest()
	f.await("the layer is collected", func() bool {
		layer, err := crane.PullLayer(follower.name("ann/large@"+digest.String()), ann)
		f.must(err)
		_, err = layer.Size()
		return err != nil
	})
	leader.stop(syscall.SIGTERM)
	f.must(follower.push(large, "ann/large:1", ann))
	leader.start()
	for _, r := range []*replica{leader, follower} {
		f.must(r.pull("ann/large:1", ann))
		f.must(r.pull("ann/tools/app:1", ann))
	}
}

func (r *replica) delete(namespace, image string) {
	r.t.Helper()
	reference, err := registryapi.ParseReference(image)
	r.must(err)
	_, err = r.api(namespace).Delete(r.ctx, namespace, reference, false)
	r.must(err)
}

// pods returns the credentials in a namespace's pull secret, once they can pull an image.
func (r *replica) pods(namespace, image string) (credentials crane.Option) {
	r.await("the pull secret works", func() bool {
		var config struct{ Auths map[string]authn.AuthConfig }
		secret, err := r.Client().CoreV1().Secrets(namespace).Get(r.ctx, registryapi.PullSecret, metav1.GetOptions{})
		if err != nil || json.Unmarshal(secret.Data[corev1.DockerConfigJsonKey], &config) != nil {
			return false
		}
		credentials = crane.WithAuth(authn.FromConfig(config.Auths[host]))
		return r.pull(image, credentials) == nil
	})
	return credentials
}

func (r *replica) separatesTenants() {
	const name = "ann/tools/app:1"
	login, err := r.api("ann").Login(r.ctx)
	r.must(err)
	ann, bob, image := basic(login.Username, login.Password), r.robot("bob"), r.image(2, 1000)
	r.must(r.push(image, name, ann))
	r.must(crane.Copy(r.name(name), r.name("ann/mounted:1"), ann))
	r.must(r.pull("ann/mounted:1", basic("any", r.token("ann"))))
	r.refused(r.pull(name, bob), http.StatusForbidden, "get repositories.registry.muster.sh in namespace ann")
	r.refused(r.push(image, "ann/app:2", bob), http.StatusForbidden, "create repositories.registry.muster.sh in namespace ann")
	r.refused(crane.Delete(r.name(name), bob), http.StatusForbidden, "delete repositories")
	r.refused(r.push(image, "app:1", ann), http.StatusNotFound, "registry.test/NAMESPACE/REPOSITORY")
	for _, stranger := range []crane.Option{crane.WithAuth(authn.Anonymous), basic("pods.none", " "), basic("x", r.token("ann", "other"))} {
		r.refused(r.pull(name, stranger), http.StatusUnauthorized, "muster registry login")
	}
	if _, err := r.api("bob").Project(r.ctx, "ann"); !apierrors.IsForbidden(err) {
		r.t.Errorf("listing another namespace returns %v", err)
	}

	pods := r.pods("ann", name)
	r.refused(r.push(image, "ann/app:2", pods), http.StatusForbidden, "create")
	r.refused(r.pull("bob/app:1", pods), http.StatusForbidden, "in namespace bob")
	r.must(r.Client().CoreV1().Secrets("ann").Delete(r.ctx, registryapi.PullSecret, metav1.DeleteOptions{}))
	r.pods("ann", name)
	r.refused(r.pull(name, pods), http.StatusUnauthorized, "invalid")
}

func (r *replica) enforcesLimits() {
	bob := r.robot("bob")
	for layers, size := range map[int64]int64{1: 30 << 20, 3: 2 << 20, 20: 1 << 20} {
		r.refused(r.push(r.image(layers, size), "bob/app:large", bob), http.StatusRequestEntityTooLarge, "project bob uses 0 B of 4.0 MiB")
	}
	r.must(r.push(r.image(1, 1000), "bob/app:v1", bob))
	r.refused(r.push(r.image(1, 1000), "bob/app:v1", bob), http.StatusConflict, "immutable")
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// renewsTokensDuringAPush lets the token expire between the transfer of a layer and the request that completes the upload.
func (r *replica) renewsTokensDuringAPush() {
	key, err := os.ReadFile(r.dir + "/key")
	r.must(err)
	expired, err := access.NewSigner(key, time.Now).Sign(&access.Caller{}, access.Bearer, -time.Minute)
	r.must(err)
	var once sync.Once
	transfers := make(chan bool, 100)
	r.must(r.push(r.image(1, 1000), "ann/slow:1", r.robot("ann"), crane.WithTransport(roundTripper(func(q *http.Request) (*http.Response, error) {
		switch q.Method {
		case http.MethodPatch:
			transfers <- true
		case http.MethodPut:
			once.Do(func() { q.Header.Set("Authorization", "Bearer "+expired) })
		}
		return http.DefaultTransport.RoundTrip(q)
	}))))
	if len(transfers) != 2 {
		r.t.Errorf("a layer and a configuration needed %d transfers", len(transfers))
	}
}

// killer kills and restarts the registry when a body reaches it, once the first part of the body is on disk.
type killer struct{ *replica }

func (k killer) Read([]byte) (int, error) {
	k.await("a part of the layer is stored", func() bool {
		files, _ := filepath.Glob(k.dir + "/data/projects/ann/docker/registry/v2/repositories/ann/killed/_uploads/*/data")
		for _, name := range files {
			if file, err := os.Stat(name); err == nil && file.Size() > 1<<19 {
				return true
			}
		}
		return false
	})
	k.stop(os.Kill)
	k.start()
	return 0, io.ErrUnexpectedEOF
}

func (r *replica) survivesKills() {
	ann, image, process := r.robot("ann"), r.image(1, 2<<20), r.process
	layers, _ := image.Layers()
	var once sync.Once
	// The client may or may not recover by itself.
	_ = crane.Upload(layers[0], r.name("ann/killed"), ann, crane.WithTransport(roundTripper(func(q *http.Request) (*http.Response, error) {
		if q.Method == http.MethodPatch {
			once.Do(func() { q.Body = io.NopCloser(io.MultiReader(io.LimitReader(q.Body, 1<<20), killer{r})) })
		}
		return http.DefaultTransport.RoundTrip(q)
	})))
	if r.process == process {
		r.t.Fatal("the registry was not killed")
	}
	r.must(r.push(image, "ann/killed:1", ann))

	garbage := r.image(100, 10)
	r.must(r.push(garbage, "ann/garbage:1", ann))
	before := len(r.blobs("projects/ann"))
	r.delete("ann", "garbage:1")
	r.await("garbage collection has started", func() bool { return len(r.blobs("projects/ann")) < before })
	r.stop(os.Kill)
	r.t.Logf("killed after %d of 102 blobs were deleted", before-len(r.blobs("projects/ann")))
	r.start()
	r.must(r.push(garbage, "ann/garbage:1", ann))
	for _, name := range []string{"ann/garbage:1", "ann/killed:1", "ann/tools/app:1", "ann/mounted:1"} {
		r.must(r.pull(name, ann))
	}
}

func (r *replica) caches(upstream *httptest.Server) {
	ann := r.robot("ann")
	for _, name := range []string{"/app:old", "/app:new"} {
		r.must(crane.Push(r.image(1, 2<<20), strings.TrimPrefix(upstream.URL, "http://")+name))
		r.must(r.pull("up.test"+name, ann))
	}
	r.must(r.pull("up.test/app:old", ann))
	r.must(r.pull("up.test/app:old", ann))
	size := int64(0)
	for _, name := range r.blobs("caches/up.test") {
		if file, err := os.Stat(name); err == nil {
			size += file.Size()
		}
	}
	if size > 3<<20 {
		r.t.Errorf("the cache has %d bytes", size)
	}
	r.refused(r.push(r.image(1, 1), "up.test/app:1", ann), http.StatusForbidden, "read-only cache")
	upstream.Close()
	r.must(r.pull("up.test/app:old", ann))
	r.stop(syscall.SIGTERM)
	r.start()
	r.must(r.pull("up.test/app:old", ann))
}
