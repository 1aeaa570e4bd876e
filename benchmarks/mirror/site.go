package mirror

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/client-go/util/cert"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/testregistry"
)

const (
	repository = "ann/app"
	// concurrentLayers is containerd's default for max_concurrent_downloads.
	concurrentLayers = 3
)

var registryAddress = netip.AddrPortFrom(network.ClientIP(), 5000)

// site is a registry and nodes on one bridge.
type site struct {
	binary string
	hub    *network.Hub
	nodes  []*network.Client
	// certificates are the registry's certificates in PEM format, and digests are its layers.
	registry     testregistry.Registry
	certificates []byte
	digests      []string
	closers      []io.Closer
}

func (s *site) start(ctx context.Context, o *options) (err error) {
	if s.hub, err = network.NewHub(ctx); err != nil {
		return fmt.Errorf("%w; run the benchmark as root", err)
	}
	s.closers = append(s.closers, s.hub)
	for _, count := range o.nodes {
		for len(s.nodes) < count {
			node, err := s.addMachine(network.NodeIP(len(s.nodes)), o.nodeRate)
			if err != nil {
				return err
			}
			s.nodes = append(s.nodes, node)
		}
	}
	for range o.layers {
		layer := make([]byte, o.layerSize*mebibyte)
		_, _ = rand.Read(layer) // Read never fails.
		s.digests = append(s.digests, s.registry.PushBlob(repository, layer))
	}
	return s.startRegistry(o.registryRate)
}

func (s *site) addMachine(ip netip.Addr, rate int) (*network.Client, error) {
	machine, err := s.hub.NewClient(ip)
	if err != nil {
		return nil, err
	}
	s.closers = append(s.closers, machine)
	return machine, machine.LimitUpload(uint64(rate) * mebibyte)
}

func (s *site) startRegistry(rate int) error {
	machine, err := s.addMachine(registryAddress.Addr(), rate)
	if err != nil {
		return err
	}
	var key []byte
	if s.certificates, key, err = cert.GenerateSelfSignedCertKey(registryAddress.Addr().String(), nil, nil); err != nil {
		return err
	}
	pair, err := tls.X509KeyPair(s.certificates, key)
	if err != nil {
		return err
	}
	listener, err := machine.Listen(registryAddress)
	if err != nil {
		return err
	}
	server := &http.Server{Handler: &s.registry, ReadHeaderTimeout: time.Minute}
	s.closers = append(s.closers, server)
	config := &tls.Config{Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS13}
	go func() { _ = server.Serve(tls.NewListener(listener, config)) }() // The pulls report a failure.
	return nil
}

func (s *site) close() (err error) {
	for _, c := range s.closers {
		err = errors.Join(err, c.Close())
	}
	return err
}

// pull downloads and verifies the layers on a node as containerd does, but neither stores nor unpacks them.
func (s *site) pull(ctx context.Context, node *network.Client, server string, certificates []byte) error {
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(certificates)
	client := &http.Client{Transport: &http.Transport{
		DialContext: node.Dial, TLSClientConfig: &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS13},
	}}
	defer client.CloseIdleConnections()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentLayers)
	for _, digest := range s.digests {
		group.Go(func() error {
			url := fmt.Sprintf("https://%s/v2/%s/blobs/%s?ns=%s", server, repository, digest, registryAddress)
			request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
			if err != nil {
				return err
			}
			request.Header.Set("Authorization", "Bearer "+s.registry.Token("ann"))
			response, err := client.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			hash := sha256.New()
			if _, err := io.Copy(hash, response.Body); err != nil || fmt.Sprintf("sha256:%x", hash.Sum(nil)) != digest {
				return errors.Join(fmt.Errorf("the response with status %d does not match %s", response.StatusCode, digest), err)
			}
			return nil
		})
	}
	return group.Wait()
}
