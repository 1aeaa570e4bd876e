// Package tracker arranges the nodes that download the same layer in a relay tree.
//
// The tracker keeps its state only in memory, and does not probe nodes. It learns that a node has failed or has evicted a
// layer from the node's children. After a restart of the tracker, the registry sends each layer once more.
package tracker

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"
)

// path is the tracker's only endpoint.
const path = "/v1/reports"

// State is the relation of a node to a layer.
type State string

// The states.
const (
	// NeedsParent asks for a node from which to download. Without such a node, the asking node uses the registry.
	NeedsParent State = "NeedsParent"
	// UsesRegistry means that the node has given up on other nodes.
	UsesRegistry State = "UsesRegistry"
	Complete     State = "Complete"
	Left         State = "Left"
)

// Report is a node's message about one layer. It contains neither credentials nor the name of an image.
type Report struct {
	Key  string `json:"key"`
	Node string `json:"node"`
	// Address is the host and the port at which other nodes reach the node.
	Address string `json:"address"`
	State   State  `json:"state"`
	// Failed is the address of the node's previous parent, if that parent did not deliver the layer.
	Failed string `json:"failed,omitempty"`
}

type response struct {
	Parent string `json:"parent,omitempty"`
}

// Tracker is an http.Handler. Its server must authenticate the nodes.
type Tracker struct {
	rackOf func(node string) string

	mu     sync.Mutex
	trees  map[string]tree
	pruned time.Time
}

// New returns a tracker. The function rackOf returns the rack of a node, or "".
func New(rackOf func(node string) string) *Tracker {
	return &Tracker{rackOf: rackOf, trees: map[string]tree{}}
}

// ServeHTTP handles a report.
func (t *Tracker) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var report Report
	if r.URL.Path != path || json.NewDecoder(io.LimitReader(r.Body, 4096)).Decode(&report) != nil || report.Address == "" {
		http.Error(w, "invalid report", http.StatusBadRequest)
		return
	}
	_ = json.NewEncoder(w).Encode(response{t.update(&report, time.Now())}) // The node may have disconnected.
}

func (t *Tracker) update(r *Report, now time.Time) string {
	rack := t.rackOf(r.Node)
	t.mu.Lock()
	defer t.mu.Unlock()
	if now.Sub(t.pruned) > time.Minute {
		for key, members := range t.trees {
			if members.prune(now); len(members) == 0 {
				delete(t.trees, key)
			}
		}
		t.pruned = now
	}
	if t.trees[r.Key] == nil {
		t.trees[r.Key] = tree{}
	}
	return t.trees[r.Key].update(r, rack, now)
}

// Send sends a report to the tracker at a host and port. It returns the address of the node's parent, or "".
func Send(ctx context.Context, client *http.Client, address string, report *Report) (string, error) {
	body, err := json.Marshal(report)
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+path, bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header["Idempotency-Key"] = nil // The client then retries if the tracker has closed an idle connection.
	received, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer received.Body.Close()
	if received.StatusCode != http.StatusOK {
		return "", fmt.Errorf("the tracker responded with %s", received.Status)
	}
	var result response
	err = json.NewDecoder(io.LimitReader(received.Body, 4096)).Decode(&result)
	return result.Parent, err
}
