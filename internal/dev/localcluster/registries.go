package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"

	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// AddRegistry lets the real nodes pull images whose names start with localhost:PORT from the registry that serves plain
// HTTP at that port of the host's 127.0.0.1. It returns that name.
func (c *Cluster) AddRegistry(port int) (string, error) {
	if c.hub == nil {
		return "", errors.New("the cluster has no real nodes")
	}
	number := strconv.Itoa(port)
	name, inside := net.JoinHostPort("localhost", number), net.JoinHostPort(c.hub.IP().String(), number)
	if err := c.hub.ForwardToHost(inside, net.JoinHostPort(loopback, number)); err != nil {
		return "", err
	}
	return name, c.writeRegistryHosts(name, inside)
}

// writeRegistryHosts configures the real nodes to pull the images of a registry from an address, with plain HTTP.
func (c *Cluster) writeRegistryHosts(name, address string) error {
	return c.writeRegistryFiles(name, map[string]string{"hosts.toml": "server = 'http://" + address + "'\n"})
}

func (c *Cluster) writeRegistryFiles(name string, files map[string]string) error {
	for _, n := range c.RealNodes() {
		dir := filepath.Join(c.RegistryConfigDir(n), name)
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		for file, content := range files {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(content), 0o644); err != nil {
				return err
			}
		}
	}
	return nil
}

// RegistryConfigDir returns the host directory that is /etc/containerd/certs.d on a real node.
func (c *Cluster) RegistryConfigDir(nodeName string) string {
	return node.RegistryConfigDir(c.paths.nodeDir(nodeName))
}

// PauseProgram returns the path of a small binary that needs no shared library, and runs until it gets a signal.
func (c *Cluster) PauseProgram() string { return c.tools.Program(toolchain.NodeTools, "pause") }

func (c *Cluster) addRegistries(context.Context) error {
	for _, port := range c.spec.Registries {
		if _, err := c.AddRegistry(port); err != nil {
			return fmt.Errorf("add the registry at port %d: %w", port, err)
		}
	}
	return nil
}

// allowLoadedImages keeps loaded images usable after users have pushed copies of them to a registry. A prebuilt kubelet
// may be too old for the setting.
func (c *Cluster) allowLoadedImages(ctx context.Context) error {
	if len(c.spec.Registries) == 0 && !c.spec.ImageRegistry || c.prebuilt != nil {
		return nil
	}
	for _, name := range c.RealNodes() {
		if err := node.AllowLoadedImages(ctx, c.paths.nodeDir(name)); err != nil {
			return fmt.Errorf("allow the loaded images on %s: %w", name, err)
		}
	}
	return nil
}
