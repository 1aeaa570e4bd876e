// Package mirror serves image layers to a node's containerd, and shares them with other nodes while it downloads them.
//
// The registry authorizes every pull with the caller's credentials. The layer then comes from the node's cache, from the
// parent that the tracker assigns, or from the registry. The mirror is never required: whenever it fails, containerd
// continues with the registry.
package mirror

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"muster.sh/muster/node/mirror/blobcache"
	"muster.sh/muster/node/mirror/hostsconfig"
)

// maintenanceInterval is how often the mirror checks containerd's configuration and the free disk space.
const maintenanceInterval = 5 * time.Second

// Options configure the mirror of one node.
type Options struct {
	// Node is the name of the node, and NodeIP is the address at which other nodes reach it.
	Node, NodeIP string
	// Port is the port for containerd on 127.0.0.1, and PeerPort is the port for other nodes. Zero selects a free port.
	Port, PeerPort int
	// Tracker is the host and the port of the tracker.
	Tracker string
	// SecretFile holds the secret that the nodes and the tracker share.
	SecretFile string
	Hosts      hostsconfig.Directory
	CacheDir   string
	Limits     blobcache.Limits
	// PeerTimeout is the time after which a node that sends nothing counts as failed.
	PeerTimeout time.Duration
	Log         *slog.Logger
}

type frameBuffer [blobcache.FrameSize]byte

type mirror struct {
	Options
	// address is the host and the port at which other nodes reach this node.
	address     string
	pullServer  server
	peerServer  server
	certificate []byte

	cache      *blobcache.Cache
	peers      *http.Client
	registries registryClients
	buffers    sync.Pool
	// pulls has one element for each response to containerd.
	pulls chan struct{}

	mu sync.Mutex
	// refused holds the times at which downloads have failed.
	refused map[blobcache.Key]time.Time
}

// Run runs a mirror until ctx ends, and then removes it from containerd's configuration.
func Run(ctx context.Context, o Options) error {
	m, err := newMirror(o)
	if err != nil {
		return err
	}
	return m.run(ctx)
}

func newMirror(o Options) (*mirror, error) {
	m := &mirror{Options: o, pulls: make(chan struct{}, maxPulls), refused: map[blobcache.Key]time.Time{}}
	m.buffers.New = func() any { return new(frameBuffer) }
	peerConfig, err := peerTLS(o.SecretFile)
	if err != nil {
		return nil, err
	}
	m.peers = &http.Client{Transport: &http.Transport{
		TLSClientConfig: peerConfig, DialContext: (&net.Dialer{Timeout: o.PeerTimeout / 4}).DialContext,
		MaxIdleConnsPerHost: 8, IdleConnTimeout: idleTimeout / 2,
	}}
	var pullConfig *tls.Config
	if pullConfig, m.certificate, err = loopbackTLS(); err != nil {
		return nil, err
	}
	// The ports come before the cache, so that a second process on the node fails before it deletes the first one's downloads.
	if m.pullServer, err = listen(net.JoinHostPort("127.0.0.1", strconv.Itoa(o.Port)), pullConfig, o.Log); err != nil {
		return nil, fmt.Errorf("--port: %w", err)
	}
	if m.peerServer, err = listen(net.JoinHostPort(o.NodeIP, strconv.Itoa(o.PeerPort)), peerConfig, o.Log); err != nil {
		return nil, errors.Join(fmt.Errorf("--peer-port: %w", err), m.pullServer.listener.Close())
	}
	m.address, m.peerServer.WriteTimeout = m.peerServer.listener.Addr().String(), (framesPerResponse+1)*o.PeerTimeout
	if m.cache, err = blobcache.Open(o.CacheDir, o.Limits); err != nil {
		return nil, errors.Join(fmt.Errorf("--cache-dir: %w", err), m.pullServer.listener.Close(), m.peerServer.listener.Close())
	}
	return m, nil
}

func (m *mirror) run(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	pulls := http.NewServeMux()
	pulls.HandleFunc("/healthz", func(http.ResponseWriter, *http.Request) {})
	pulls.HandleFunc("/v2/", func(w http.ResponseWriter, r *http.Request) { m.servePull(ctx, w, r) })
	group.Go(func() error { return m.pullServer.serve(ctx, pulls) })
	group.Go(func() error { return m.peerServer.serve(ctx, http.HandlerFunc(m.servePeer)) })
	group.Go(func() error { return m.maintain(ctx) })
	defer m.peers.CloseIdleConnections()
	return group.Wait()
}

// maintain keeps the mirror in containerd's configuration, and the cache within its limits.
func (m *mirror) maintain(ctx context.Context) error {
	entry := hostsconfig.Mirror{Address: m.pullServer.listener.Addr().String(), Certificate: m.certificate, NodeIP: m.NodeIP}
	m.Log.Info("serving layers", "containerd", entry.Address, "nodes", m.address)
	var logged []string
	for ticks := time.Tick(maintenanceInterval); ; m.cache.Trim() {
		skipped, err := m.Hosts.Apply(entry)
		if err != nil {
			return errors.Join(fmt.Errorf("change containerd's configuration: %w", err), m.Hosts.Restore())
		}
		for _, reason := range skipped {
			if !slices.Contains(logged, reason) {
				m.Log.Warn("containerd does not use the mirror for some registries", "reason", reason)
			}
		}
		logged = skipped
		select {
		case <-ticks:
		case <-ctx.Done():
			return m.Hosts.Restore()
		}
	}
}
