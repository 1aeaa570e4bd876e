package mirror

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster.sh/muster/internal/dev/testregistry"
	"muster.sh/muster/node/mirror/blobcache"
	"muster.sh/muster/node/mirror/hostsconfig"
	"muster.sh/muster/node/mirror/tracker"
)

const (
	registryName = "registry.example.com"
	layerSize    = 5*blobcache.PieceSize + 123
)

// rig is a registry with a private authority and one layer in the repository ann/app, and a tracker.
type rig struct {
	*testing.T
	registry *testregistry.Registry
	server   *httptest.Server
	// intercept, if it is set, handles the requests to the registry.
	intercept           atomic.Pointer[http.HandlerFunc]
	secretFile, tracker string
	content             []byte
	digest              string
	log                 lockedBuffer
}

type lockedBuffer struct {
	sync.Mutex
	bytes.Buffer
}

func (b *lockedBuffer) Write(data []byte) (int, error) {
	b.Lock()
	defer b.Unlock()
	return b.Buffer.Write(data)
}

func newRig(t *testing.T) *rig {
	g := &rig{T: t, registry: &testregistry.Registry{}, secretFile: filepath.Join(t.TempDir(), "key"), content: make([]byte, layerSize)}
	_, _ = rand.Read(g.content)
	g.digest = g.registry.PushBlob("ann/app", g.content)
	g.server = httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if handler := g.intercept.Load(); handler != nil {
			(*handler)(w, r)
			return
		}
		g.registry.ServeHTTP(w, r)
	}))
	t.Cleanup(func() {
		g.server.CloseClientConnections()
		g.server.Close()
	})
	g.must(os.WriteFile(g.secretFile, []byte(rand.Text()+rand.Text()+"\n"), 0o600))
	g.tracker = g.serveAsPeer(tracker.New(func(string) string { return "" }))
	return g
}

func (g *rig) must(err error) {
	g.Helper()
	if err != nil {
		g.Fatal(err)
	}
}

// serveAsPeer starts a server that has the nodes' key, and returns its address.
func (g *rig) serveAsPeer(handler http.Handler) string {
	config, err := peerTLS(g.secretFile)
	g.must(err)
	s, err := listen("127.0.0.1:0", config, slog.New(slog.DiscardHandler))
	g.must(err)
	go func() { _ = s.serve(g.Context(), handler) }()
	return s.listener.Addr().String()
}

// node is a running mirror.
type node struct {
	*mirror
	rig    *rig
	client *http.Client
	stop   func()
}

func (g *rig) startNode(changes ...func(*Options)) *node {
	o := Options{
		NodeIP: "127.0.0.1", Tracker: g.tracker, SecretFile: g.secretFile, Hosts: hostsconfig.Directory{Path: g.TempDir()},
		CacheDir: g.TempDir(), Limits: blobcache.Limits{MaxBytes: 1 << 30}, PeerTimeout: 5 * time.Minute,
		Log: slog.New(slog.NewTextHandler(&g.log, &slog.HandlerOptions{Level: slog.LevelDebug})),
	}
	dir := filepath.Join(o.Hosts.Path, registryName)
	g.must(errors.Join(os.Mkdir(dir, 0o755),
		os.WriteFile(filepath.Join(dir, "ca.crt"), pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: g.server.Certificate().Raw}), 0o600),
		os.WriteFile(filepath.Join(dir, "hosts.toml"), fmt.Appendf(nil, "server = %q\nca = 'ca.crt'\n", g.server.URL), 0o600)))
	for _, change := range changes {
		change(&o)
	}
	m, err := newMirror(o)
	g.must(err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(m.certificate)
	n := &node{mirror: m, rig: g, client: &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: trusted}}}}
	ctx, cancel := context.WithCancel(g.Context())
	ended := make(chan error)
	go func() { ended <- m.run(ctx) }()
	n.stop = sync.OnceFunc(func() {
		cancel()
		g.must(<-ended)
	})
	g.Cleanup(n.stop)
	return n
}

// request requests the layer as containerd does. It returns when the headers have arrived.
func (n *node) request(repository, token string, offset int) *http.Response {
	url := fmt.Sprintf("https://%s/v2/%s/blobs/%s?ns=%s", n.pullServer.listener.Addr(), repository, n.rig.digest, registryName)
	r, err := http.NewRequestWithContext(n.rig.Context(), http.MethodGet, url, http.NoBody)
	n.rig.must(err)
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	if offset > 0 {
		r.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	response, err := n.client.Do(r)
	n.rig.must(err)
	n.rig.Cleanup(func() { _ = response.Body.Close() })
	return response
}

// pull is a response with the layer that may be in progress.
type pull struct {
	rig    *rig
	status int
	header http.Header
	body   io.Reader
	read   []byte
}

func (n *node) pullAs(repository, token string, offset int) *pull {
	response := n.request(repository, token, offset) //nolint:bodyclose // The test's cleanup closes the body.
	return &pull{n.rig, response.StatusCode, response.Header, response.Body, bytes.Clone(n.rig.content[:offset])}
}

func (n *node) pull() *pull { return n.pullAs("ann/app", n.rig.registry.Token("ann"), 0) }

// awaitPiece waits for the next piece, which shows that the node has its place in the tree.
func (p *pull) awaitPiece() *pull {
	p.rig.Helper()
	piece := make([]byte, blobcache.PieceSize)
	_, err := io.ReadFull(p.body, piece)
	p.rig.must(err)
	p.read = append(p.read, piece...)
	return p
}

func (p *pull) requireLayer() {
	p.rig.Helper()
	rest, err := io.ReadAll(p.body)
	if err != nil || !bytes.Equal(append(p.read, rest...), p.rig.content) {
		p.rig.Fatalf("got status %d and %d bytes that differ from the layer: %v", p.status, len(p.read)+len(rest), err)
	}
}

// requireFallback requires that the response ends early and that the node then refuses the layer, which makes containerd
// use the registry.
func (p *pull) requireFallback(n *node) {
	p.rig.Helper()
	if _, err := io.ReadAll(p.body); !errors.Is(err, io.ErrUnexpectedEOF) {
		p.rig.Fatalf("the response with status %d ended with %v", p.status, err)
	}
	if again := n.pull(); again.status != http.StatusServiceUnavailable {
		p.rig.Fatalf("the next request got status %d", again.status)
	}
}

func (g *rig) requireRegistrySent(want int64) {
	g.Helper()
	if sent := g.registry.BlobBytes.Load(); sent != want {
		g.Errorf("the registry sent %d bytes, want %d", sent, want)
	}
}

// pauseRegistry makes the registry's next download send two pieces, and wait for the returned function. If its argument is
// true, the connection then breaks.
func (g *rig) pauseRegistry() (resume func(breaks bool)) {
	resumed := make(chan bool, 1)
	g.intercept.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodHead {
			g.registry.ServeHTTP(w, r)
			return
		}
		g.intercept.Store(nil)
		w.Header().Set("Content-Length", fmt.Sprint(layerSize))
		_, _ = w.Write(g.content[:2*blobcache.PieceSize])
		_ = http.NewResponseController(w).Flush()
		select {
		case breaks := <-resumed:
			if !breaks {
				_, _ = w.Write(g.content[2*blobcache.PieceSize:])
			}
		case <-r.Context().Done():
		}
	})))
	return func(breaks bool) { resumed <- breaks }
}

func TestColdNodesShareALayerWhileItIsDownloaded(t *testing.T) {
	g := newRig(t)
	resume := g.pauseRegistry()
	var pulls []*pull
	for range 8 {
		pulls = append(pulls, g.startNode().pull().awaitPiece())
	}
	resume(false)
	for _, p := range pulls {
		p.requireLayer()
	}
	g.requireRegistrySent(0) // The paused response is not counted.
}

func TestTheRegistryAuthorizesEveryPull(t *testing.T) {
	g := newRig(t)
	warm, cold := g.startNode(), g.startNode()
	warm.pull().requireLayer()
	bob, expired := g.registry.Token("bob"), "expired-token"
	for _, n := range []*node{warm, cold} {
		for _, c := range []struct {
			repository, token string
			want              int
		}{
			{"ann/app", "", http.StatusUnauthorized}, {"ann/app", expired, http.StatusUnauthorized},
			{"ann/app", bob, http.StatusForbidden}, {"bob/app", bob, http.StatusNotFound},
		} {
			p := n.pullAs(c.repository, c.token, 0)
			if hasChallenge := strings.Contains(p.header.Get("WWW-Authenticate"), g.server.URL+"/token"); p.status != c.want ||
				hasChallenge != (c.want == http.StatusUnauthorized) {
				t.Errorf("%+v: got status %d and the headers %v", c, p.status, p.header)
			}
		}
	}
	cold.pull().requireLayer()
	cold.pullAs("ann/app", g.registry.Token("ann"), blobcache.PieceSize+7).requireLayer()
	g.requireRegistrySent(layerSize)
}

func TestAnotherRegistryCannotClaimACachedLayer(t *testing.T) {
	g := newRig(t)
	n := g.startNode()
	n.pull().requireLayer()
	own := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(make([]byte, layerSize)))
	}))
	defer own.Close()
	dir := filepath.Join(n.Hosts.Path, "bob.example.com")
	g.must(errors.Join(os.Mkdir(dir, 0o755), os.WriteFile(filepath.Join(dir, "hosts.toml"), fmt.Appendf(nil, "server = %q\n", own.URL), 0o600)))
	response, err := n.client.Get(fmt.Sprintf("https://%s/v2/x/blobs/%s?ns=bob.example.com", n.pullServer.listener.Addr(), g.digest))
	g.must(err)
	defer response.Body.Close()
	if got, err := io.ReadAll(response.Body); err == nil || bytes.Contains(got, g.content[:32]) {
		t.Errorf("got %d bytes and the error %v", len(got), err)
	}
}

func TestCredentialsReachOnlyTheRegistry(t *testing.T) {
	g := newRig(t)
	var leaked atomic.Bool
	check := func(r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if strings.Contains(fmt.Sprint(r.Header, r.URL, string(body)), "Bearer") {
			leaked.Store(true)
		}
	}
	storage := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if check(r); r.Method == http.MethodHead { // The URL is signed for GET.
			w.WriteHeader(http.StatusForbidden)
			return
		}
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(g.content))
	}))
	g.intercept.Store(new(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, storage.URL+"/layer?signature=signed-url", http.StatusTemporaryRedirect)
	})))
	g.addParent(func(w http.ResponseWriter, r *http.Request) {
		check(r)
		http.NotFound(w, r)
	})
	n, token := g.startNode(), g.registry.Token("ann")
	n.pullAs("ann/app", token, 0).requireLayer()
	storage.Close()
	if p := n.pullAs("ann/app", token, 0); p.status != http.StatusServiceUnavailable {
		t.Errorf("a pull that could not be authorized got status %d", p.status)
	}
	g.log.Lock()
	defer g.log.Unlock()
	if log := g.log.String(); leaked.Load() || strings.Contains(log, token) || strings.Contains(log, "signed-url") {
		t.Errorf("credentials were sent to another server (%t), or logged:\n%s", leaked.Load(), log)
	}
}

// addParent adds a server to the tree that claims to have the layer.
func (g *rig) addParent(handler http.HandlerFunc) {
	config, err := peerTLS(g.secretFile)
	g.must(err)
	_, err = tracker.Send(g.Context(), &http.Client{Transport: &http.Transport{TLSClientConfig: config}}, g.tracker,
		&tracker.Report{Key: string(blobcache.KeyOf(registryName, g.digest)), Address: g.serveAsPeer(handler), State: tracker.Complete})
	g.must(err)
}

func framesOf(content []byte) (frames []byte) {
	for i := int64(0); len(content) > 0; i++ {
		size := min(len(content), blobcache.PieceSize)
		frames, content = append(frames, blobcache.Seal(i, bytes.Clone(content[:size]))...), content[size:]
	}
	return frames
}

func TestADownloadContinuesAfterItsParentFails(t *testing.T) {
	for name, send := range map[string]func(w http.ResponseWriter, r *http.Request, frames []byte){
		"dies": func(w http.ResponseWriter, _ *http.Request, frames []byte) {
			_, _ = w.Write(frames[:2*blobcache.FrameSize+9])
		},
		"stalls": func(w http.ResponseWriter, r *http.Request, frames []byte) {
			_, _ = w.Write(frames[:2*blobcache.FrameSize+9])
			<-r.Context().Done()
		},
		"sends wrong bytes": func(w http.ResponseWriter, _ *http.Request, frames []byte) {
			frames[2*blobcache.FrameSize+9]++
			_, _ = w.Write(frames)
		},
		"sends the wrong piece": func(w http.ResponseWriter, _ *http.Request, frames []byte) {
			copy(frames[2*blobcache.FrameSize:], frames[:blobcache.FrameSize])
			_, _ = w.Write(frames)
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newRig(t)
			g.addParent(func(w http.ResponseWriter, r *http.Request) {
				frames := framesOf(g.content)
				setRange(w, 0, int64(len(frames)), int64(len(frames)))
				send(w, r, frames)
			})
			if name == "stalls" { // The timeout can also end the requests before the stall, so the registry's bytes vary.
				g.startNode(func(o *Options) { o.PeerTimeout = time.Second }).pull().requireLayer()
				return
			}
			g.startNode().pull().requireLayer()
			g.requireRegistrySent(layerSize - 2*blobcache.PieceSize)
		})
	}
}

func TestOneChildReplacesARootThatDies(t *testing.T) {
	g := newRig(t)
	g.pauseRegistry()
	root := g.startNode()
	root.pull().awaitPiece()
	var pulls []*pull
	for range 5 {
		pulls = append(pulls, g.startNode().pull().awaitPiece().awaitPiece())
	}
	root.stop()
	for _, p := range pulls {
		p.requireLayer()
	}
	g.requireRegistrySent(layerSize - 2*blobcache.PieceSize)
}

func TestAForgedLayerIsNeitherCompletedNorKept(t *testing.T) {
	g := newRig(t)
	g.addParent(func(w http.ResponseWriter, r *http.Request) {
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(framesOf(make([]byte, layerSize))))
	})
	n := g.startNode()
	n.pull().requireFallback(n)
	if files, err := os.ReadDir(n.CacheDir); err != nil || len(files) > 0 {
		t.Errorf("the cache has the files %v: %v", files, err)
	}
	g.startNode().pull().requireLayer()
}

func TestABrokenDownloadResumesUnlessItsTokenHasExpired(t *testing.T) {
	g := newRig(t)
	resume, n := g.pauseRegistry(), g.startNode()
	p := n.pull().awaitPiece().awaitPiece()
	resume(true)
	p.requireLayer()

	g = newRig(t)
	resume, n = g.pauseRegistry(), g.startNode()
	p = n.pull().awaitPiece()
	g.registry.ExpireTokens()
	resume(true)
	p.requireFallback(n)
}

func TestAFullDiskLeadsToTheRegistry(t *testing.T) {
	g := newRig(t)
	n := g.startNode()
	g.must(os.Symlink("/dev/full", filepath.Join(n.CacheDir, string(blobcache.KeyOf(registryName, g.digest))+".partial")))
	n.pull().requireFallback(n)
	small := g.startNode(func(o *Options) { o.Limits.MaxBytes = layerSize / 2 })
	if p := small.pull(); p.status != http.StatusServiceUnavailable {
		t.Errorf("a layer that exceeds the cache got status %d", p.status)
	}
}

func TestANodeWithAnotherSecretGetsNothingFromOthers(t *testing.T) {
	g := newRig(t)
	warm := g.startNode()
	warm.pull().requireLayer()
	stranger := g.startNode(func(o *Options) {
		o.SecretFile = filepath.Join(t.TempDir(), "key")
		g.must(os.WriteFile(o.SecretFile, []byte(rand.Text()+rand.Text()), 0o600))
	})
	stranger.pull().requireLayer()
	g.requireRegistrySent(2 * layerSize)
	config, err := peerTLS(stranger.SecretFile)
	g.must(err)
	for _, certificates := range [][]tls.Certificate{config.Certificates, nil} {
		client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true, Certificates: certificates}}}
		if response, err := client.Get("https://" + warm.address + peerPath + string(blobcache.KeyOf(registryName, g.digest))); err == nil {
			_ = response.Body.Close()
			t.Errorf("a stranger with %d certificates got %s", len(certificates), response.Status)
		}
	}
}

func TestTheRegistrysResponseForAManifestIsRelayed(t *testing.T) {
	g := newRig(t)
	n := g.startNode()
	for _, status := range []int{http.StatusOK, http.StatusTooManyRequests} {
		g.intercept.Store(new(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, "manifest", status) })))
		response, err := n.client.Get(fmt.Sprintf("https://%s/v2/ann/app/manifests/%s?ns=%s", n.pullServer.listener.Addr(), g.digest, registryName))
		g.must(err)
		body, err := io.ReadAll(response.Body)
		if g.must(errors.Join(err, response.Body.Close())); response.StatusCode != status || status == http.StatusOK && string(body) != "manifest\n" {
			t.Errorf("got %s: %s, want %d", response.Status, body, status)
		}
	}
}
