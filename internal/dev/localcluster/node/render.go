package node

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"text/template"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	proxyconfig "k8s.io/kube-proxy/config/v1alpha1"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/node/cgroup"
	"muster.sh/muster/internal/dev/localcluster/node/inside"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Files in the node's configuration directory.
const (
	kubeletFile         = "kubelet.yaml"
	kubeletKubeconfig   = "kubelet.kubeconfig"
	kubeProxyFile       = "kube-proxy.yaml"
	kubeProxyKubeconfig = "kube-proxy.kubeconfig"
	clientCAFile        = "client-ca.crt"
	containerdFile      = "containerd.toml"
	cniFile             = "10-muster.conflist"
	pauseFile           = "pause.tar"
)

// specFile is the file that the node's init process reads.
var specFile = filepath.Base(inside.SpecFile)

// maxPods is the maximum number of pods per node, and equals the kubelet's default. The value is set explicitly because
// a node's pod CIDR must have enough addresses for that many pods.
const maxPods = 110

// inConfig returns the path of a configuration file inside the node.
func inConfig(name string) string { return filepath.Join(inside.ConfigDir, name) }

// inTool returns the path of a tool's binary inside the node.
func inTool(tool, program string) string {
	return filepath.Join(inside.ToolsDir, tool, program)
}

// kubelet renders the kubelet's configuration. Pass false for limits if the host's cgroups cannot enforce limits. The
// kubelet must then not create QoS cgroups.
func (c *Config) kubelet(limits bool) ([]byte, error) {
	config := kubeletconfig.KubeletConfiguration{
		TypeMeta: metav1.TypeMeta{APIVersion: kubeletconfig.SchemeGroupVersion.String(), Kind: "KubeletConfiguration"},
		Authentication: kubeletconfig.KubeletAuthentication{
			X509:      kubeletconfig.KubeletX509Authentication{ClientCAFile: inConfig(clientCAFile)},
			Webhook:   kubeletconfig.KubeletWebhookAuthentication{Enabled: new(true)},
			Anonymous: kubeletconfig.KubeletAnonymousAuthentication{Enabled: new(false)},
		},
		Authorization:            kubeletconfig.KubeletAuthorization{Mode: kubeletconfig.KubeletAuthorizationModeWebhook},
		CgroupDriver:             "cgroupfs",
		FailCgroupV1:             new(false),
		ContainerRuntimeEndpoint: "unix://" + inside.Containerd,
		ClusterDNS:               []string{network.HubIP().String()},
		ClusterDomain:            network.DomainName,
		ResolverConfig:           new(""), // pods resolve only cluster names
		MakeIPTablesUtilChains:   new(false),
		FailSwapOn:               new(false),
		MaxPods:                  maxPods,
		FeatureGates:             c.FeatureGates,
		// The node shares its disk with the host, and the host's disk usage must not cause pod evictions.
		// The thresholds are absolute, because even 1% of a large disk is more than the cluster needs.
		EvictionHard: map[string]string{
			"memory.available": "50Mi", "nodefs.available": "100Mi", "nodefs.inodesFree": "1000", "imagefs.available": "100Mi",
		},
		// Disable image garbage collection, because local nodes cannot pull a deleted image again.
		ImageGCHighThresholdPercent: ptr.To[int32](100),
	}
	if !limits {
		config.CgroupsPerQOS = new(false)
		config.EnforceNodeAllocatable = []string{"none"}
	}
	if c.GPUs != nil {
		config.NodeStatusUpdateFrequency = metav1.Duration{Duration: time.Second} // reports GPUs sooner
	}
	if c.Kubelet != nil {
		c.Kubelet(&config)
	}
	return yaml.Marshal(config)
}

// kubeProxy renders kube-proxy's configuration. The zero values keep the host's conntrack settings unchanged.
func (c *Config) kubeProxy() ([]byte, error) {
	config := proxyconfig.KubeProxyConfiguration{
		TypeMeta:         metav1.TypeMeta{APIVersion: proxyconfig.SchemeGroupVersion.String(), Kind: "KubeProxyConfiguration"},
		Mode:             "nftables",
		HostnameOverride: c.Name,
		ClusterCIDR:      network.Pods.String(),
		Conntrack: proxyconfig.KubeProxyConntrackConfiguration{
			MaxPerCore:            ptr.To[int32](0),
			Min:                   ptr.To[int32](0),
			TCPEstablishedTimeout: &metav1.Duration{},
			TCPCloseWaitTimeout:   &metav1.Duration{},
		},
		HealthzBindAddress: "127.0.0.1:10256",
		MetricsBindAddress: "127.0.0.1:10249",
		FeatureGates:       c.FeatureGates,
	}
	config.ClientConnection.Kubeconfig = inConfig(kubeProxyKubeconfig)
	return yaml.Marshal(config)
}

//go:embed containerd.toml.tmpl
var containerdTemplate string

//go:embed containerd1.toml.tmpl
var containerd1Template string

// containerd renders containerd's configuration.
func (c *Config) containerd(groups cgroup.Mode) ([]byte, error) {
	text := containerdTemplate
	if c.hasContainerd1() {
		text = containerd1Template
	}
	runc := inTool(toolchain.Runc, "runc")
	if !groups.EnforcesLimits() {
		runc = inTool(toolchain.NodeTools, "runc-nolimits")
	}
	var out bytes.Buffer
	err := template.Must(template.New("containerd").Parse(text)).Execute(&out, map[string]any{
		"Socket":     inside.Containerd,
		"PauseImage": PauseImage,
		"Runc":       runc,
		"Machines":   inTool(toolchain.NodeTools, "runc-machines"),
		"Unified":    groups != cgroup.V1, // otherwise containerd rejects settings that need cgroup v2
		"CNIBins":    []string{filepath.Join(inside.ToolsDir, toolchain.CNI), cniPrograms},
		"CNIBin":     cniPrograms,
		"CNIConf":    inside.ConfigDir,
	})
	return out.Bytes(), err
}

// podNetwork renders the CNI configuration. Each pod gets an address from the node's pod CIDR and a veth pair to the
// node. There is no bridge, so all pod traffic is routed. As a result, a Service is also reachable from the node that
// runs the Service's backend pod. If keepsAddresses is true, muster-ipam assigns the fixed addresses of light VMs.
func podNetwork(pods netip.Prefix, keepsAddresses bool, more ...string) ([]byte, error) {
	type object = map[string]any
	addresses := object{
		"type":    "host-local",
		"dataDir": "/var/lib/cni/networks",
		"ranges":  [][]object{{{"subnet": pods.String()}}},
		"routes":  []object{{"dst": "0.0.0.0/0"}},
	}
	if keepsAddresses {
		addresses = object{"type": cniAddresses, "others": addresses}
	}
	plugins := []object{
		{
			"type": "ptp",
			"ipam": addresses,
		},
		{
			"type":         "portmap",
			"backend":      "nftables",
			"capabilities": object{"portMappings": true},
		},
	}
	for _, name := range more {
		plugins = append(plugins, object{"type": name})
	}
	return json.MarshalIndent(object{"cniVersion": "1.0.0", "name": "muster", "plugins": plugins}, "", "  ")
}

// configuration renders the daemons' configuration files and credentials.
func (c *Config) configuration(groups cgroup.Mode) (map[string][]byte, error) {
	files := map[string][]byte{}
	renders := map[string]func() ([]byte, error){
		kubeletFile:       func() ([]byte, error) { return c.kubelet(groups.EnforcesLimits()) },
		kubeletKubeconfig: func() ([]byte, error) { return os.ReadFile(c.Kubeconfig) },
		clientCAFile:      func() ([]byte, error) { return os.ReadFile(c.ClientCA) },
		containerdFile:    func() ([]byte, error) { return c.containerd(groups) },
		cniFile:           func() ([]byte, error) { return podNetwork(c.Pods, c.Addresses != nil) },
		pauseFile:         func() ([]byte, error) { return pauseArchive(c.Tools.Program(toolchain.NodeTools, "pause")) },
	}
	if c.ProxyKubeconfig != "" {
		renders[kubeProxyFile] = c.kubeProxy
		renders[kubeProxyKubeconfig] = func() ([]byte, error) { return os.ReadFile(c.ProxyKubeconfig) }
	}
	if c.GPUs != nil {
		renders[nodeKubeconfig] = func() ([]byte, error) { return os.ReadFile(c.GPUs.Kubeconfig) }
		renders[functionsFile] = c.GPUs.offeredFunctions
		renders[cniFile] = func() ([]byte, error) { return podNetwork(c.Pods, c.Addresses != nil, cniPlugin) }
	}
	if c.Addresses != nil {
		renders[nodeKubeconfig] = func() ([]byte, error) { return os.ReadFile(c.Addresses.Kubeconfig) }
	}
	for name, render := range renders {
		content, err := render()
		if err != nil {
			return nil, fmt.Errorf("render %s: %w", name, err)
		}
		files[name] = content
	}
	return files, nil
}
