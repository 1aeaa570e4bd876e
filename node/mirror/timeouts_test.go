package mirror

import (
	"crypto/sha256"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"muster.sh/muster/node/mirror/blobcache"
	"muster.sh/muster/node/mirror/hostsconfig"
)

// These tests use a fake clock, which cannot run beside real sockets.

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

const smallLayer = "layer"

var smallDigest = fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(smallLayer)))

func TestACacheMayStoreALayerBeforeItSendsTheFirstPiece(t *testing.T) {
	for delay, succeeds := range map[time.Duration]bool{3 * time.Minute: true, 5 * time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			l := &layer{url: "https://" + registryName, client: &http.Client{Transport: roundTrip(func(r *http.Request) (*http.Response, error) {
				body, sender := io.Pipe()
				go func() {
					select {
					case <-time.After(delay):
						fmt.Fprint(sender, smallLayer)
					case <-r.Context().Done():
						sender.CloseWithError(r.Context().Err())
					}
				}()
				return &http.Response{StatusCode: http.StatusOK, Body: body}, nil
			})}}
			cache, err := blobcache.Open(t.TempDir(), blobcache.Limits{MaxBytes: 1 << 30})
			if err != nil {
				t.Fatal(err)
			}
			blob, w, err := cache.GetOrCreate(blobcache.KeyOf(registryName, smallDigest), smallDigest, blobcache.Size(len(smallLayer)))
			if err != nil {
				t.Fatal(err)
			}
			defer blob.Close()
			err = l.download(t.Context(), w, new(frameBuffer)[:])
			if w.Close(err); (err == nil) != succeeds {
				t.Errorf("after %s: got %v", delay, err)
			}
		})
	}
}

func TestASilentRegistryDelaysOnlyOneLayer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &mirror{
			Options: Options{Hosts: hostsconfig.Directory{Path: t.TempDir()}, Log: slog.New(slog.DiscardHandler)},
			pulls:   make(chan struct{}, 1), refused: map[blobcache.Key]time.Time{},
		}
		requests := 0
		m.registries.clients.Store(hostsconfig.Upstream{}, &http.Client{Transport: roundTrip(func(r *http.Request) (*http.Response, error) {
			requests++
			<-r.Context().Done()
			return nil, r.Context().Err()
		})})
		for i, step := range []struct {
			pause    time.Duration
			requests int
		}{{0, 1}, {0, 1}, {2 * refusalTime, 2}} {
			<-time.After(step.pause)
			response := httptest.NewRecorder()
			m.servePull(t.Context(), response, httptest.NewRequest(http.MethodGet, fmt.Sprintf("/v2/app/blobs/sha256:%064d?ns=%s", i, registryName), nil))
			if response.Code != http.StatusServiceUnavailable || requests != step.requests {
				t.Errorf("layer %d: got the status %d after %d requests", i, response.Code, requests)
			}
		}
	})
}
