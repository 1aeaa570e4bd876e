package testcluster

import (
	"net"
	"net/http/httptest"
	"testing"

	"muster.sh/muster/internal/dev/testregistry"
)

// StartRegistry starts a registry that the cluster's real nodes can reach. It also returns the registry's name, with which
// the names of its images start. The registry stops when the test ends.
func (c *Cluster) StartRegistry(t *testing.T) (*testregistry.Registry, string) {
	t.Helper()
	registry := &testregistry.Registry{}
	server := httptest.NewServer(registry)
	t.Cleanup(func() {
		server.CloseClientConnections()
		server.Close()
	})
	name, err := c.AddRegistry(server.Listener.Addr().(*net.TCPAddr).Port)
	if err != nil {
		t.Fatal(err)
	}
	return registry, name
}
