package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/machineimage"
	"muster.sh/muster/internal/dev/sparkdist"
)

// PlatformSpec describes the reference installation: Helm installs the chart with examples/platform.yaml, in a cluster that is as strict
// as a managed one. The last node has the GPUs.
type PlatformSpec struct {
	// Values lists additional values files.
	Values []string `json:"values,omitempty"`
	// Port, if not 0, is the HTTPS port of the console and the registry. It is part of each image's name.
	Port int `json:"port,omitempty"`
}

// referenceValues replaces the example's hosts, addresses and images. The console and the registry share the host localhost,
// because only browsers and curl resolve its subdomains. No name reaches an OIDC issuer from both pods and the host.
const referenceValues = gatewayValues + `
image: {repository: ` + chartrender.Repository + `, tag: %[1]q}
caConfigMapName: private-ca
api:
  publicURL: https://localhost:%[2]d
  notebookOrigins: https://*.notebooks.localhost:%[2]d
  oidc: {issuerURL: "", impersonateGroups: []}
  sparkConf: {spark.kubernetes.container.image: %[3]q}
  kernels: {python3: {image: ` + sparkdist.NotebookImage + `}}
registry: {host: "localhost:%[2]d"}
mirror: {` + mirrorDisk + `}
node: {mockGPUs: 4, nodeSelector: {nvidia.com/gpu.present: "true"}}
notebooks: {profiles: {small: {image: ` + sparkdist.NotebookImage + `}}}
lightVMs: {machineImage: ` + machineimage.Local + `}
logs: {image: muster.local/victoria-logs:local}
metrics: {store: {image: muster.local/victoria-metrics:local}}
alerts:
  channels: []
  vmalert: {image: muster.local/vmalert:local}
  alertmanager: {image: muster.local/alertmanager:local}
`

// referenceManifest has the objects that an administrator creates before the installation, in addition to the Gateway's certificate.
const referenceManifest = `
---
apiVersion: v1
kind: Namespace
metadata: {name: ` + MusterNamespace + `, labels: {pod-security.kubernetes.io/enforce: privileged}}
---
apiVersion: v1
kind: ConfigMap
metadata: {namespace: ` + MusterNamespace + `, name: private-ca}
data: {ca.crt: %q}
`

const gpuNodePatch = `{"metadata": {"labels": {"nvidia.com/gpu.present": "true"}},
	"spec": {"taints": [{"key": "` + GPUResource + `", "value": "present", "effect": "NoSchedule"}]}}`

func (s *Spec) validatePlatform() error {
	switch {
	case s.Platform == nil:
	case s.Nodes < 2 || !s.DefaultStorageClass || s.SimNodes > 0:
		return errors.New("platform: use at least two real nodes, the default StorageClass, and no simulated nodes")
	case s.RunsMusterInPods() || s.Gateway || s.Metrics != nil || s.Operators != nil || s.API != nil || s.visible() != nil:
		return errors.New("platform: the chart installs all components, so configure them with --values instead of their flags")
	}
	return nil
}

// preparePlatform runs before the nodes start. It makes the Gateway reachable at the same loopback ports of the host and the nodes.
func (c *Cluster) preparePlatform(ctx context.Context) error {
	if c.spec.Platform == nil {
		return nil
	}
	if !present(filepath.Join(c.chartDir(), "Chart.yaml")) {
		return fmt.Errorf("platform: %s has no chart: run the muster-local that make build creates in a checkout", c.chartDir())
	}
	c.hub.ForwardFromNodes(c.plan.ports[portGatewayHTTPS], net.JoinHostPort(GatewayAddress, "443"))
	return c.forwardGateway(ctx)
}

func (c *Cluster) chartDir() string {
	return filepath.Join(filepath.Dir(c.plan.binary), "..", "charts", "muster")
}

func (c *Cluster) installPlatform(ctx context.Context) error {
	if c.spec.Platform == nil {
		return nil
	}
	tag, err := c.loadPlatformImages(ctx)
	if err != nil {
		return err
	}
	values := fmt.Appendf(nil, referenceValues, tag, c.plan.ports[portGatewayHTTPS], sparkdist.Spark430.ImageName())
	if err := errors.Join(os.WriteFile(c.paths.configFile("values"), values, 0o600), c.providePrerequisites(ctx)); err != nil {
		return err
	}
	return c.steps.run(ctx, "helm upgrade --install", func(ctx context.Context) error {
		if err := c.UpgradePlatform(ctx); err != nil {
			return err
		}
		return c.awaitGateway(ctx)
	})
}

func (c *Cluster) providePrerequisites(ctx context.Context) error {
	manifest, err := c.gatewayCertificate()
	if err != nil {
		return err
	}
	ca, err := os.ReadFile(c.paths.gatewayCA())
	if err != nil {
		return err
	}
	objects, err := decodeManifest(fmt.Appendf(manifest, referenceManifest, ca))
	if err != nil {
		return err
	}
	_, err = c.client.CoreV1().Nodes().Patch(ctx, nodeName(c.spec.Nodes-1), types.MergePatchType, []byte(gpuNodePatch), metav1.PatchOptions{})
	host := strings.TrimPrefix(c.Gateway().HTTPS, "https://")
	trust := map[string]string{"ca.crt": string(ca), "hosts.toml": "server = 'https://" + host + "'\nca = 'ca.crt'\n"}
	return errors.Join(err, c.Apply(ctx, objects...), c.writeRegistryFiles(host, trust))
}

// UpgradePlatform installs or upgrades the reference installation, with additional arguments for Helm.
func (c *Cluster) UpgradePlatform(ctx context.Context, args ...string) error {
	helm := exec.CommandContext(ctx, c.tools.Program(toolchain.Helm, "helm"), "upgrade", "--install", "muster", c.chartDir(),
		"--kubeconfig", c.Kubeconfig(), "--namespace", MusterNamespace, "--wait", "--wait-for-jobs", "--timeout=10m",
		"--values", filepath.Join(c.chartDir(), "examples", "platform.yaml"), "--values", c.paths.configFile("values"))
	for _, file := range c.spec.Platform.Values {
		helm.Args = append(helm.Args, "--values", file)
	}
	helm.Args = append(helm.Args, args...)
	if output, err := helm.CombinedOutput(); err != nil {
		return fmt.Errorf("helm: %w: %s", err, output)
	}
	return nil
}
