package run

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	config "muster.sh/muster/api/config/v1alpha1"
)

// occupyPort listens on a free loopback port until the test ends or closes the listener.
func occupyPort(t *testing.T) (net.Listener, uint16) {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	return listener, listener.Addr().(*net.TCPAddr).AddrPort().Port()
}

func TestBothPortsServeWithTheSameCertificate(t *testing.T) {
	const name = "muster-scheduler.muster.svc"
	first, servingPort := occupyPort(t)
	second, visibilityPort := occupyPort(t)
	serving := &config.Serving{BindAddress: "127.0.0.1", Port: new(int32(servingPort))}
	_ = first.Close()
	if _, err := listen(t.Context(), serving, name, visibilityPort); err == nil || !strings.Contains(err.Error(), "visibility.port") {
		t.Fatalf("the visibility port is in use, and the error is %v", err)
	}
	_ = second.Close()
	info, err := listen(t.Context(), serving, name, visibilityPort)
	if err != nil {
		t.Fatal(err)
	}
	handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) })
	if _, _, err := info.Serve(handler, time.Second, t.Context().Done()); err != nil {
		t.Fatal(err)
	}
	certificate, _ := info.Cert.CurrentCertKeyContent()
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(certificate)
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: name}}}
	defer client.CloseIdleConnections()
	for _, port := range []uint16{servingPort, visibilityPort} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("https://127.0.0.1:%d/", port), nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_ = response.Body.Close()
		if response.StatusCode != http.StatusNoContent {
			t.Errorf("port %d responds with %s", port, response.Status)
		}
	}
}
