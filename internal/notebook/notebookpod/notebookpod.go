// Package notebookpod defines the contract between a Notebook's pod and its clients: the ports, the URL path of the web
// UI, the activity report, and the termination message.
//
// It imports no Kubernetes libraries, to keep the binary in the pod small.
package notebookpod

import (
	"encoding/json"
	"strings"
	"time"
)

const (
	// Container is the name of the server's container.
	Container = "notebook"
	// Program is the name of the Muster binary in the pod.
	Program = "muster-notebook"
	// Port is the port of the web UI. The server listens only on the pod's loopback address, so the port is reachable
	// by port forwarding but not from other pods.
	Port = 8888
	// ActivityPort is the port on which the pod reports its readiness and idle time, without authentication.
	ActivityPort = 8889
	// ReadyPath is the URL path that returns status 200 once the notebook server responds.
	ReadyPath = "/ready"
	// ActivityPath is the URL path that returns an Activity.
	ActivityPath = "/activity"
)

// Name returns the name of a Notebook's pod. The name is fixed, so that a Notebook never has two pods.
func Name(notebook string) string { return notebook + "-notebook" }

// Prefix is the URL path prefix of the web UIs of all Notebooks.
const Prefix = "/notebooks/"

// Path returns the URL path of a Notebook's web UI. All proxies use the same path.
func Path(namespace, name string) string { return Prefix + namespace + "/" + name + "/" }

// Activity reports whether a Notebook is in use, and its problems.
type Activity struct {
	// IdleSince is when the Notebook was last used. It is unset while the Notebook is in use.
	IdleSince time.Time `json:"idleSince,omitzero"`
	// StopsAt is when the Notebook will stop if it stays idle.
	StopsAt time.Time `json:"stopsAt,omitzero"`
	// HomeFull is true if the home volume has almost no free space.
	HomeFull bool `json:"homeFull,omitempty"`
	// OOMKilledAt is when a process was last killed for lack of memory.
	OOMKilledAt time.Time `json:"oomKilledAt,omitzero"`
}

// Ending explains why the server of a Notebook exited. It is stored in the pod's termination message.
type Ending struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
}

// ReadEnding parses the termination message of a Notebook's pod. A message that is not an encoded Ending is treated as
// the last lines of the server's log.
func ReadEnding(text string) Ending {
	var e Ending
	if json.Unmarshal([]byte(text), &e) != nil || e.Message == "" {
		return Ending{Message: strings.TrimSpace(text)}
	}
	return e
}
