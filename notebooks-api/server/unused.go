package server

import (
	"net"
	"net/http"
	"sync"
)

// unusedConnections tracks the connections that have not sent a request. Browsers and Go's HTTP client open such
// connections in advance. http.Server.Shutdown waits 5 seconds for them, although it serves no further request.
type unusedConnections struct {
	mu     sync.Mutex
	open   map[net.Conn]bool
	closed bool
}

// track is the ConnState hook of an http.Server.
func (u *unusedConnections) track(c net.Conn, state http.ConnState) {
	u.mu.Lock()
	defer u.mu.Unlock()
	switch {
	case state != http.StateNew:
		delete(u.open, c)
	case u.closed:
		_ = c.Close() // The connection has no request to lose.
	default:
		u.open[c] = true
	}
}

// close closes the unused connections, and any that the server accepts later.
func (u *unusedConnections) close() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.closed = true
	for c := range u.open {
		_ = c.Close() // The connection has no request to lose.
	}
}
