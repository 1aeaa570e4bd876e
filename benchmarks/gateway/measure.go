package gateway

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/util/wait"
)

const requestTimeout = 30 * time.Second

// target is a URL, and the function that connects to its server.
type target struct {
	url  string
	dial func(ctx context.Context, network, address string) (net.Conn, error)
}

type result struct {
	perSecond float64
	p50, p99  time.Duration
}

// measure opens the connections, and then sends requests on all of them for the duration. It fails if a request fails.
func measure(ctx context.Context, to target, connections int, duration time.Duration) (result, error) {
	clients := make([]*http.Client, connections)
	for i := range clients {
		clients[i] = &http.Client{Timeout: requestTimeout, Transport: &http.Transport{
			DialContext: to.dial, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, //nolint:gosec // the benchmark's own server
		}}
		defer clients[i].CloseIdleConnections()
		var last error
		if err := wait.PollUntilContextTimeout(ctx, time.Second, startTimeout, true, func(ctx context.Context) (bool, error) {
			last = get(ctx, clients[i], to.url)
			return last == nil, nil
		}); err != nil {
			return result{}, errors.Join(err, last)
		}
	}
	latencies := make([][]time.Duration, connections)
	group, ctx := errgroup.WithContext(ctx)
	start := time.Now()
	for i, client := range clients {
		group.Go(func() error {
			for sent := time.Now(); len(latencies[i]) == 0 || sent.Sub(start) < duration; sent = time.Now() {
				if err := get(ctx, client, to.url); err != nil {
					return err
				}
				latencies[i] = append(latencies[i], time.Since(sent))
			}
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return result{}, err
	}
	took, all := time.Since(start), slices.Concat(latencies...)
	slices.Sort(all)
	return result{perSecond: float64(len(all)) / took.Seconds(), p50: all[len(all)/2], p99: all[len(all)*99/100]}, nil
}

func get(ctx context.Context, client *http.Client, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s returned %s", url, response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}
