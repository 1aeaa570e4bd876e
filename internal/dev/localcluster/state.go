package localcluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// State is the content of a cluster's state file. Only the process that owns the cluster writes it.
type State struct {
	// Spec is the spec with which the cluster was last started.
	Spec Spec `json:"spec"`
	// Owner is the process that runs the cluster, or ran it last.
	Owner Owner `json:"owner"`
	// Ports holds the assigned ports, which persist across restarts.
	Ports map[string]int `json:"ports"`
	// Server is the API server's URL.
	Server string `json:"server"`
	// Kubeconfig is the path of the administrator's kubeconfig.
	Kubeconfig string `json:"kubeconfig"`
	// API is the URL of the HTTP API, or empty if muster-api is disabled.
	API string `json:"api,omitempty"`
	// ImageRegistry is the name of the image registry, or empty if the cluster has none.
	ImageRegistry string `json:"imageRegistry,omitempty"`
	// Gateway holds the URLs of the Gateway, or is nil if the cluster has none.
	Gateway *GatewayURLs `json:"gateway,omitempty"`
	// Metrics holds the URLs of the servers for metrics and alerts, or is nil if the cluster has none.
	Metrics *MetricsURLs `json:"metrics,omitempty"`
	// Notes lists the features that are unavailable to real nodes on this host, and how to enable each feature.
	Notes []string `json:"notes,omitempty"`
	// Components lists the components in start order.
	Components []ComponentState `json:"components"`
}

// ComponentState records a component's PID and log file.
type ComponentState struct {
	Name string `json:"name"`
	// PID is zero when the component is down.
	PID int    `json:"pid"`
	Log string `json:"log"`
}

var (
	// ErrNoCluster means that a directory contains no cluster.
	ErrNoCluster = errors.New("no local cluster here; start one with: muster-local up")
	// ErrNotRunning means that the cluster in a directory is stopped.
	ErrNotRunning = errors.New("the local cluster is not running; start it with: muster-local up")
)

// ReadState reads the state in a cluster's directory. It returns ErrNoCluster if there is none.
func ReadState(dir string) (State, error) {
	state, err := readState(layout{dir: dir})
	if err == nil && state.Server == "" {
		return State{}, fmt.Errorf("%s: %w", dir, ErrNoCluster)
	}
	return state, err
}

func readState(paths layout) (State, error) {
	state := State{Ports: map[string]int{}}
	data, err := os.ReadFile(paths.state())
	if errors.Is(err, fs.ErrNotExist) {
		return state, nil
	}
	if err != nil {
		return State{}, fmt.Errorf("read cluster state: %w", err)
	}
	if err := json.Unmarshal(data, &state); err != nil {
		return State{}, fmt.Errorf("read cluster state %s: %w; remove the directory to start over", paths.state(), err)
	}
	return state, nil
}

// saveState writes the state file atomically.
func (c *Cluster) saveState() error {
	c.stateMu.Lock()
	defer c.stateMu.Unlock()
	if c.plan != nil {
		c.state.Server = c.plan.outsideURL()
		c.state.Kubeconfig = c.Kubeconfig()
		c.state.API = c.plan.apiURL()
		c.state.Gateway = c.Gateway()
		c.state.ImageRegistry = c.ImageRegistry()
		c.state.Metrics = c.Metrics()
	}
	c.state.Components = nil
	for _, u := range c.units {
		c.state.Components = append(c.state.Components, ComponentState{Name: u.name, PID: u.pid(), Log: u.logFile})
	}
	data, err := json.MarshalIndent(c.state, "", "  ")
	if err != nil {
		return fmt.Errorf("encode cluster state: %w", err)
	}
	temporary, err := os.CreateTemp(filepath.Dir(c.paths.state()), ".cluster-*")
	if err != nil {
		return fmt.Errorf("write cluster state: %w", err)
	}
	_, err = temporary.Write(data)
	if err := errors.Join(err, temporary.Close()); err != nil {
		return errors.Join(fmt.Errorf("write cluster state: %w", err), os.Remove(temporary.Name()))
	}
	if err := os.Rename(temporary.Name(), c.paths.state()); err != nil {
		return fmt.Errorf("write cluster state: %w", err)
	}
	return nil
}

// takeLock locks a cluster's directory until the returned file is closed or the process exits.
func takeLock(path string) (*os.File, error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, fmt.Errorf("lock cluster directory: %w", err)
	}
	err = unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, errors.Join(fmt.Errorf("a cluster is already running in %s; stop it with: muster-local down --dir %s",
			filepath.Dir(path), filepath.Dir(path)), file.Close())
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("lock cluster directory: %w", err), file.Close())
	}
	return file, nil
}
