package gateway

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coder/websocket"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"muster.sh/muster/internal/dev/localcluster/network"
)

const requestTimeout = 30 * time.Second

// outside is a client outside the cluster whose DNS resolves every host to one address.
type outside struct {
	*network.Client
	address string
	tls     *tls.Config
}

func (o outside) dial(ctx context.Context, protocol, hostPort string) (net.Conn, error) {
	_, port, _ := net.SplitHostPort(hostPort)
	return o.Dial(ctx, protocol, net.JoinHostPort(o.address, port))
}

func (o outside) http(keepAlive bool) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: o.dial, TLSClientConfig: o.tls, DisableKeepAlives: !keepAlive}}
}

// send sends a request, and returns the body of a successful response.
func send(ctx context.Context, client *http.Client, url string, body io.Reader) (string, error) {
	method := http.MethodGet
	if body != nil {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(ctx, method, url, body)
	if err != nil {
		return "", err
	}
	request.Header.Set("X-Forwarded-For", "203.0.113.9") // The gateway must not trust this header.
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", response.Status, text)
	}
	return string(text), err
}

// get sends one request on a new connection.
func (o outside) get(url string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) { return send(ctx, o.http(false), url, nil) }
}

// exchange reads one TCP or UDP response.
func (o outside) exchange(protocol, port string) func(context.Context) (string, error) {
	return func(ctx context.Context) (string, error) {
		conn, err := o.dial(ctx, protocol, ":"+port)
		if err != nil {
			return "", err
		}
		defer conn.Close()
		defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
		if protocol == "udp" {
			fmt.Fprint(conn, "hello") // If this fails, so does the read.
		}
		response := make([]byte, 100)
		n, err := conn.Read(response)
		return string(response[:n]), err
	}
}

// converse sends one message per second, and checks each response before it sends the next message.
func converse(seconds int, roundTrip func(string) (string, error)) error {
	ticks := time.NewTicker(time.Second)
	defer ticks.Stop()
	for i := range seconds {
		if got, err := roundTrip(fmt.Sprint(i)); err != nil || got != fmt.Sprint(i) {
			return fmt.Errorf("the response to message %d is %q: %w", i, got, err)
		}
		<-ticks.C
	}
	return nil
}

func (o outside) webSocket(ctx context.Context, url string, seconds int) error {
	socket, _, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: o.http(true)}) //nolint:bodyclose // Dial closes it
	if err != nil {
		return err
	}
	defer func() { _ = socket.CloseNow() }()
	return converse(seconds, func(text string) (string, error) {
		if err := socket.Write(ctx, websocket.MessageText, []byte(text)); err != nil {
			return "", err
		}
		_, response, err := socket.Read(ctx)
		return string(response), err
	})
}

func (o outside) grpcStream(ctx context.Context, host string, seconds int) error {
	conn, err := grpc.NewClient("passthrough:///"+host+":443", grpc.WithTransportCredentials(credentials.NewTLS(o.tls)),
		grpc.WithContextDialer(func(ctx context.Context, to string) (net.Conn, error) { return o.dial(ctx, "tcp", to) }))
	if err != nil {
		return err
	}
	defer conn.Close()
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/echo.Echo/Stream")
	if err != nil {
		return err
	}
	return converse(seconds, func(text string) (string, error) {
		_ = stream.SendMsg(wrapperspb.String(text)) // RecvMsg returns the cause of a failure.
		var response wrapperspb.StringValue
		err := stream.RecvMsg(&response)
		return response.GetValue(), err
	})
}

// upload sends one byte per second.
func (o outside) upload(ctx context.Context, url string, seconds int) error {
	body, writer := io.Pipe()
	go func() {
		_ = writer.CloseWithError(converse(seconds, func(text string) (string, error) {
			_, err := writer.Write([]byte{'x'})
			return text, err
		}))
	}()
	if got, err := send(ctx, o.http(false), url, body); err != nil || !strings.HasSuffix(got, fmt.Sprint(" ", seconds)) {
		return fmt.Errorf("the response is %q: %w", got, err)
	}
	return nil
}

// load sends GET and POST requests, on new and on reused connections, until the returned function is called. That
// function returns the number of responses from each version, and the number of each error.
func (o outside) load(ctx context.Context, url string) func() (versions, errs map[string]int) {
	running, stop := context.WithCancel(ctx)
	var workers sync.WaitGroup
	var mu sync.Mutex
	versions, errs := map[string]int{}, map[string]int{}
	for worker := range 4 {
		workers.Go(func() {
			client := o.http(worker%2 == 0)
			defer client.CloseIdleConnections()
			for ticks := time.Tick(20 * time.Millisecond); running.Err() == nil; <-ticks {
				var body io.Reader
				if worker >= 2 {
					body = strings.NewReader("order")
				}
				ctx, cancel := context.WithTimeout(ctx, requestTimeout)
				text, err := send(ctx, client, url, body)
				cancel()
				mu.Lock()
				if version, _, _ := strings.Cut(text, " "); err == nil {
					versions[version]++
				} else {
					errs[err.Error()]++
				}
				mu.Unlock()
			}
		})
	}
	return func() (map[string]int, map[string]int) {
		stop()
		workers.Wait()
		return versions, errs
	}
}

// firstResponse starts a request every 200 ms until one succeeds, and returns its response. A request that waits for a
// lost node does not delay the next request.
func firstResponse(ctx context.Context, request func(context.Context) (string, error)) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Minute)
	defer cancel()
	type result struct {
		text string
		err  error
	}
	results := make(chan result)
	var last error
	for ticks := time.Tick(200 * time.Millisecond); ; {
		select {
		case <-ticks:
			go func() {
				limited, cancel := context.WithTimeout(ctx, 10*time.Second)
				defer cancel()
				text, err := request(limited)
				select {
				case results <- result{text, err}:
				case <-ctx.Done():
				}
			}()
		case r := <-results:
			if r.err == nil {
				return r.text, nil
			}
			last = r.err
		case <-ctx.Done():
			return "", fmt.Errorf("no request succeeded: %w", last)
		}
	}
}
