package localcluster

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	resourceapi "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster/gobuild"
	"muster.sh/muster/internal/dev/localcluster/node"

	"muster.sh/muster/internal/resource"
)

// GPUResource is the name of the extended resource for GPUs.
const GPUResource = resource.GPU

const (
	// nodeUser is the Kubernetes user name of muster-node.
	nodeUser = "muster-node"
	// maxGPUs is the number of GPUs in the largest servers.
	maxGPUs = 16

	nvmlName = "muster-nvml"
	cniName  = "muster-cni"
)

// mocksGPUs reports whether real nodes or nodes in virtual machines (guests) have mock GPUs.
func (s *Spec) mocksGPUs() bool { return (s.Nodes > 0 || s.Guests) && s.NodeGPUs > 0 }

// runsAgent reports whether muster-node runs on real nodes.
func (s *Spec) runsAgent() bool { return s.mocksGPUs() || s.Nodes > 0 && s.FixedAddresses }

// addresses returns the real nodes' settings for fixed IP addresses of light VMs, or nil if the feature is disabled.
func (c *Cluster) addresses() *node.Addresses {
	if c.spec.Nodes == 0 || !c.spec.FixedAddresses {
		return nil
	}
	return &node.Addresses{CNI: c.cni, Kubeconfig: c.paths.kubeconfig(nodeUser)}
}

// gpus returns the GPU settings of each real node, or nil if nodes have no GPUs.
func (c *Cluster) gpus() *node.GPUs {
	if !c.spec.mocksGPUs() {
		return nil
	}
	return &node.GPUs{Number: c.spec.NodeGPUs, Shares: c.spec.GPUShares, NVML: c.nvml, CNI: c.cni, Kubeconfig: c.paths.kubeconfig(nodeUser)}
}

// awaitSharedGPUs waits until a node has published its GPUs in a ResourceSlice, if GPU shares are enabled.
func (c *Cluster) awaitSharedGPUs(ctx context.Context, name, logs string) error {
	if !c.spec.GPUShares {
		return nil
	}
	selector := resourceapi.ResourceSliceSelectorDriver + "=gpu.nvidia.com," + resourceapi.ResourceSliceSelectorNodeName + "=" + name
	err := wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		list, err := c.client.ResourceV1().ResourceSlices().List(ctx, metav1.ListOptions{FieldSelector: selector})
		return err == nil && len(list.Items) > 0, err
	})
	if err != nil {
		return fmt.Errorf("node %s has not published its GPUs: %w (its logs are in %s)", name, err, logs)
	}
	return nil
}

// awaitGPUDriver waits until the kubelet has registered the DRA driver for GPUs, if GPU shares are enabled. The kubelet
// retries an earlier pod only after a minute. No API object shows the registration, so this reads the log of muster-node.
func (c *Cluster) awaitGPUDriver(ctx context.Context, name, logs string, started time.Time) error {
	if !c.spec.GPUShares {
		return nil
	}
	err := wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(context.Context) (bool, error) {
		log, err := os.ReadFile(filepath.Join(logs, "muster-node.log"))
		return registeredSince(log, started), err
	})
	if err != nil {
		return fmt.Errorf("node %s has not registered its GPU driver: %w (its logs are in %s)", name, err, logs)
	}
	return nil
}

var driverRegistration = regexp.MustCompile(`(?m)^time=(\S+) .* registered=gpu\.nvidia\.com$`)

// registeredSince reports whether the log of muster-node has a registration of the GPU driver after the given time.
func registeredSince(log []byte, since time.Time) bool {
	return slices.ContainsFunc(driverRegistration.FindAllSubmatch(log, -1), func(match [][]byte) bool {
		at, err := time.Parse(time.RFC3339, string(match[1]))
		return err == nil && at.After(since)
	})
}

// findDevicePrograms finds the additional binaries that nodes need for GPUs and fixed IP addresses.
func (c *Cluster) findDevicePrograms(ctx context.Context, binary string) (err error) {
	if !c.spec.runsAgent() {
		return nil
	}
	if c.spec.mocksGPUs() {
		if c.nvml, err = c.findProgram(ctx, binary, nvmlName, gobuild.WithC); err != nil {
			return err
		}
	}
	c.cni, err = c.findProgram(ctx, binary, cniName, []string{"CGO_ENABLED=0"})
	return err
}

// findProgram returns the path of the named binary. It first looks in the directory of muster-local, where "make build"
// puts all binaries. If the binary is missing there, findProgram builds it.
func (c *Cluster) findProgram(ctx context.Context, binary, name string, settings []string) (string, error) {
	path := filepath.Join(filepath.Dir(binary), name)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory: %w", err)
	}
	path = filepath.Join(cache, "muster", "bin", name)
	pkg := "muster.sh/muster/cmd/" + name
	return path, c.steps.watch(ctx, "build "+name, func(ctx context.Context, g *gauge) error {
		build := gobuild.Build{
			Env:  append(slices.Clone(settings), gobuild.Flags),
			Args: []string{"-ldflags", "-s -w", "-o", path}, Packages: []string{pkg},
		}
		if g != nil {
			build.Progress = g.set
		}
		if err := build.Run(ctx); err != nil {
			return fmt.Errorf("GPUs and fixed addresses need %s, which is not next to %s: run make build in a checkout of Muster, or %s go "+
				"install %s: %w",
				name, binary, settings[0], pkg, err)
		}
		return nil
	})
}
