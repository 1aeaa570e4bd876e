package logcollector

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fakeStore imitates VictoriaLogs, which has a batch only in memory for its first 11 seconds.
type fakeStore struct {
	sync.Mutex
	// started is in the future while the store is down.
	started    time.Time
	insertOnly bool
	// replicas is the number of further start times that the store reports in turn. It always rejects the batch rejected.
	replicas, checks int
	rejected         string
	copies           map[string][]time.Time
}

func (s *fakeStore) RoundTrip(r *http.Request) (*http.Response, error) {
	s.Lock()
	defer s.Unlock()
	w := httptest.NewRecorder()
	switch {
	case time.Now().Before(s.started):
		w.WriteHeader(http.StatusBadGateway)
	case r.URL.Path == "/metrics" && s.insertOnly:
		w.WriteHeader(http.StatusForbidden)
	case r.URL.Path == "/metrics":
		s.checks++
		must(fmt.Fprintf(w, "a 1\nvm_app_start_timestamp %d\n", s.started.Unix()-int64(s.checks%(s.replicas+1))))
	case r.ContentLength > 0:
		if batch := string(unpack(must(io.ReadAll(r.Body)))); batch == s.rejected {
			w.WriteHeader(http.StatusBadRequest)
		} else {
			s.copies[batch] = append(s.copies[batch], time.Now())
		}
	}
	return w.Result(), nil
}

func (s *fakeStore) kill(downtime time.Duration) {
	s.Lock()
	defer s.Unlock()
	s.started = time.Now().Add(downtime)
	for batch, times := range s.copies {
		if time.Since(times[0]) < 11*time.Second {
			delete(s.copies, batch)
		}
	}
}

func TestBatchesSurviveACrashOfTheStore(t *testing.T) {
	const batches = 60
	for name, c := range map[string]struct {
		store *fakeStore
		// The store is killed after each of the batches in kills.
		kills     map[int]bool
		downtime  time.Duration
		maxCopies int
	}{
		"no crash":                {&fakeStore{}, nil, 0, 1},
		"no crash, only inserts":  {&fakeStore{insertOnly: true}, nil, 0, 1},
		"two replicas":            {&fakeStore{replicas: 1}, nil, 0, 2},
		"a rejected batch":        {&fakeStore{rejected: fmt.Sprint(batches)}, nil, 0, 1 + maxRewinds},
		"no request fails":        {&fakeStore{}, map[int]bool{45: true}, 0, 2},
		"two crashes":             {&fakeStore{}, map[int]bool{20: true, 33: true}, 0, 3},
		"idle node":               {&fakeStore{}, map[int]bool{batches: true}, 0, 2},
		"long outage":             {&fakeStore{}, map[int]bool{45: true}, time.Minute, 2},
		"idle node, only inserts": {&fakeStore{insertOnly: true}, map[int]bool{batches: true}, 2 * time.Second, 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			q, store := must(openQueue(t.TempDir(), 0)), c.store
			store.started, store.copies = time.Now(), map[string][]time.Time{}
			ctx, cancel := context.WithCancel(t.Context())
			go newSender(q, &http.Client{Transport: store}, "http://store/").run(ctx)
			for i := 1; i <= batches; i++ {
				if err := q.add(fmt.Append(nil, i)); err != nil {
					t.Error(err)
				}
				if time.Sleep(time.Second); c.kills[i] {
					store.kill(c.downtime)
				}
			}
			time.Sleep(3 * time.Minute)
			cancel()
			synctest.Wait()
			for i := 1; i <= batches; i++ {
				if n := len(store.copies[fmt.Sprint(i)]); n == 0 && fmt.Sprint(i) != store.rejected || n > c.maxCopies {
					t.Errorf("%s: the store has %d copies of batch %d", name, n, i)
				}
			}
			if files := must(os.ReadDir(q.dir)); len(files) > 0 && store.rejected == "" {
				t.Errorf("%s: the queue still has %d files", name, len(files))
			}
		})
	}
}
