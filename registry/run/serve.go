package run

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"time"

	apiserver "k8s.io/apiserver/pkg/server"
	"k8s.io/apiserver/pkg/server/dynamiccertificates"
	"k8s.io/apiserver/pkg/server/options"
	"sigs.k8s.io/controller-runtime/pkg/certwatcher"

	"muster.sh/muster/registry/server"
)

// serve opens both ports. If a server stops unexpectedly, it sends the error to failed.
func (f *flags) serve(ctx context.Context, registry *server.Server, failed chan<- error) ([]*http.Server, error) {
	api, err := f.newAPIServer(ctx, registry)
	if err != nil {
		return nil, err
	}
	images := f.newServer(f.address, registry.Handler())
	if f.certificate != "" || f.privateKey != "" {
		if images.TLSConfig, err = watchCertificate(ctx, f.certificate, f.privateKey); err != nil {
			return nil, fmt.Errorf("--tls-cert-file and --tls-private-key-file: %w", err)
		}
	}
	servers := []*http.Server{api, images}
	for _, s := range servers {
		listener, err := net.Listen("tcp", s.Addr)
		if err != nil {
			return nil, err
		}
		if s.TLSConfig != nil {
			listener = tls.NewListener(listener, s.TLSConfig)
		}
		go func() {
			if err := s.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				failed <- err
			}
		}()
	}
	return servers, nil
}

func (f *flags) newServer(address string, handler http.Handler) *http.Server {
	return &http.Server{
		Addr: address, Handler: handler, ReadHeaderTimeout: 10 * time.Second, IdleTimeout: 2 * time.Minute, MaxHeaderBytes: 64 << 10,
		ErrorLog: slog.NewLogLogger(f.Log.Handler(), slog.LevelWarn),
	}
}

// newAPIServer returns a server that authenticates callers in the same way as other aggregated API servers.
func (f *flags) newAPIServer(ctx context.Context, registry *server.Server) (s *http.Server, err error) {
	delegated := options.NewDelegatingAuthenticationOptions()
	delegated.RemoteKubeConfigFile = f.kubeconfig
	var authentication apiserver.AuthenticationInfo
	var serving apiserver.SecureServingInfo
	if err := delegated.ApplyTo(&authentication, &serving, nil); err != nil {
		return nil, err
	}
	if authorities, isWatched := serving.ClientCA.(dynamiccertificates.ControllerRunner); isWatched {
		go authorities.Run(ctx, 1)
	}
	s = f.newServer(f.apiAddress, registry.APIHandler(authentication.Authenticator))
	if s.TLSConfig, err = watchCertificate(ctx, filepath.Join(f.apiCertDir, "tls.crt"), filepath.Join(f.apiCertDir, "tls.key")); err != nil {
		return nil, fmt.Errorf("--api-cert-dir: %w", err)
	}
	s.TLSConfig.ClientAuth = tls.RequestClientCert // The authenticator verifies the certificate.
	return s, nil
}

func watchCertificate(ctx context.Context, certificate, key string) (*tls.Config, error) {
	watcher, err := certwatcher.New(certificate, key)
	if err != nil {
		return nil, err
	}
	go func() {
		if err := watcher.Start(ctx); err != nil {
			slog.Error("cannot watch a certificate, so a renewal needs a restart", "file", certificate, "error", err)
		}
	}()
	return &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: watcher.GetCertificate}, nil
}
