// Package echo is the server behind the gateway in tests and benchmarks. It reports the client's address over HTTP, TCP
// and UDP, and returns the messages of WebSockets and gRPC streams.
package echo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/coder/websocket"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// The ports of the server.
const (
	HTTPPort = "8080"
	TCPPort  = "7000"
	UDPPort  = "7001"
)

// Serve runs the server until SIGTERM. Each response is "VERSION CLIENT", where VERSION is an environment variable.
// An HTTP response adds the size of the request's body.
func Serve(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, syscall.SIGTERM)
	defer stop()
	version := os.Getenv("VERSION")
	var config net.ListenConfig
	tcp, tcpErr := config.Listen(ctx, "tcp", ":"+TCPPort)
	udp, udpErr := config.ListenPacket(ctx, "udp", ":"+UDPPort)
	if err := errors.Join(tcpErr, udpErr); err != nil {
		return err
	}
	server := &http.Server{Addr: ":" + HTTPPort, Handler: handler(version), Protocols: &http.Protocols{}} //nolint:gosec // tests upload slowly
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	failed := make(chan error, 3)
	go func() { failed <- server.ListenAndServe() }()
	go func() { failed <- serveTCP(tcp, version) }()
	go func() { failed <- serveUDP(udp, version) }()
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		return server.Shutdown(context.WithoutCancel(ctx))
	}
}

func handler(version string) http.HandlerFunc {
	streams := grpc.NewServer(grpc.UnknownServiceHandler(echoStream))
	return func(w http.ResponseWriter, r *http.Request) {
		switch {
		case strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc"):
			streams.ServeHTTP(w, r)
		case r.Header.Get("Upgrade") != "":
			if socket, err := websocket.Accept(w, r, nil); err == nil {
				conn := websocket.NetConn(r.Context(), socket, websocket.MessageText)
				defer conn.Close()
				_, _ = io.Copy(conn, conn) // until the client leaves
			}
		default:
			size, _ := io.Copy(io.Discard, r.Body) // The size shows whether the body was complete.
			fmt.Fprint(w, version, " ", r.Header.Get("X-Forwarded-For"), " ", size)
		}
	}
}

func echoStream(_ any, stream grpc.ServerStream) error {
	for {
		var message wrapperspb.StringValue
		if err := stream.RecvMsg(&message); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := stream.SendMsg(&message); err != nil {
			return err
		}
	}
}

func serveTCP(listener net.Listener, version string) error {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		fmt.Fprint(conn, version, " ", conn.RemoteAddr().(*net.TCPAddr).IP)
		_ = conn.Close() // The client reports a missing response.
	}
}

func serveUDP(conn net.PacketConn, version string) error {
	for request := make([]byte, 64); ; {
		_, from, err := conn.ReadFrom(request)
		if err != nil {
			return err
		}
		_, _ = conn.WriteTo(fmt.Append(nil, version, " ", from.(*net.UDPAddr).IP), from) // The client reports a missing response.
	}
}
