package chart_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	chart "muster.sh/muster/charts/muster"
)

// hostAccess summarizes a container's access to its node.
func hostAccess(pod *corev1.PodSpec, c *corev1.Container) string {
	may := "drops " + fmt.Sprint(c.SecurityContext.Capabilities)
	if c.SecurityContext.Capabilities != nil {
		may = fmt.Sprint("drops ", c.SecurityContext.Capabilities.Drop, " adds ", c.SecurityContext.Capabilities.Add)
	}
	if p := c.SecurityContext.Privileged; p != nil && *p {
		may = "privileged"
	}
	mounts := map[string]string{}
	for _, m := range c.VolumeMounts {
		mounts[m.Name] = "writes "
		if m.ReadOnly {
			mounts[m.Name] = "reads "
		}
	}
	var all []string
	for _, v := range pod.Volumes {
		if mount, mounted := mounts[v.Name]; mounted && v.HostPath != nil {
			all = append(all, mount+v.HostPath.Path)
		}
	}
	if _, has := mounts["token"]; has {
		all = append(all, "has the token")
	}
	slices.Sort(all)
	return may + ", " + strings.Join(all, ", ")
}

// TestMusterNodeHostAccessMatchesTheDocs pins the access that docs/reference/permissions.md describes. Update both together.
func TestMusterNodeHostAccessMatchesTheDocs(t *testing.T) {
	const sees = "drops [ALL] adds [], has the token, reads /proc/meminfo, reads /sys, reads /var/lib/kubelet/pod-resources"
	const gpus = "privileged, reads /, writes /var/lib/muster"
	for set, want := range map[string]map[string]string{
		`node.gpus=true`:  {"node": sees + ", writes /var/lib/kubelet/plugins_registry, writes /var/run/cdi", "gpus": gpus},
		`node.gpus=false`: {"node": sees},
		`node.vfs="vfs"`: {
			"node": "drops [ALL] adds [], has the token, reads /proc/meminfo, reads /sys, reads /var/lib/kubelet/pod-resources, writes /run/muster-cni, " +
				"writes /var/lib/kubelet/plugins_registry, writes /var/run/cdi, writes /var/run/k8s.cni.cncf.io/devinfo/dp",
			"gpus": gpus,
		},
		`node.gpus=false,node.addresses=true`: {"node": sees + ", writes /run/muster-cni"},
		`node.dra="all"`:                      {"node": sees + ", writes /var/lib/kubelet/plugins, writes /var/lib/kubelet/plugins_registry, writes /var/run/cdi", "gpus": gpus},
		`node.gpus=false,node.dra="all",node.vfs="vfs",node.draVFs=true`: {
			"node": "drops [ALL] adds [], has the token, reads /proc/meminfo, reads /sys, reads /var/lib/kubelet/pod-resources, writes /run/muster-cni, " +
				"writes /var/lib/kubelet/plugins, writes /var/lib/kubelet/plugins_registry, writes /var/run/cdi, writes /var/run/k8s.cni.cncf.io/devinfo/dp",
		},
	} {
		r := renderPart(t, "node", append(strings.Split(set, ","), `node.enabled=true`)...)
		pod := r.daemons.Spec.Template.Spec
		got := map[string]string{}
		for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
			got[c.Name] = hostAccess(&pod, &c)
		}
		if !maps.Equal(got, want) {
			t.Errorf("%s: it has %v, want %v", set, got, want)
		}
		if pod.HostNetwork || pod.HostPID || pod.HostIPC || *pod.AutomountServiceAccountToken {
			t.Errorf("%s: it shares more of the node: %+v", set, pod)
		}
		rules := chart.Rules("node-cluster")
		if strings.Contains(set, "dra") {
			rules = append(rules, chart.Rules("node-claims")...)
		}
		if strings.Contains(set, "vfs") || strings.Contains(set, "addresses") {
			rules = append(rules, chart.Rules("node-networks")...)
		}
		if !reflect.DeepEqual(r.clusterRole.Rules, rules) || r.clusterwide.RoleRef.Name != r.clusterRole.Name || r.clusterwide.Subjects[0].Name != pod.ServiceAccountName {
			t.Errorf("%s: %v may do %v", set, r.clusterwide.Subjects, r.clusterRole.Rules)
		}
		if !reflect.DeepEqual(r.daemons.Spec.Selector.MatchLabels, r.daemons.Spec.Template.Labels) {
			t.Errorf("%s: it selects %v of %v", set, r.daemons.Spec.Selector, r.daemons.Spec.Template.Labels)
		}
	}
}

// TestCNIInstallerNeedsNoPodNetwork covers clusters whose default network uses muster-cni. Pods with their own network
// namespace start only after the plugin is installed.
func TestCNIInstallerNeedsNoPodNetwork(t *testing.T) {
	r := renderPart(t, "cni", `node.enabled=true`, `node.vfs="vfs"`)
	pod := r.daemons.Spec.Template.Spec
	if !pod.HostNetwork || pod.HostPID || pod.HostIPC || *pod.AutomountServiceAccountToken || pod.ServiceAccountName != "" {
		t.Errorf("the pod must share only the host's network: %+v", pod)
	}
	if got := hostAccess(&pod, &pod.Containers[0]); got != "drops [ALL] adds [], writes /opt/cni/bin, writes /run/muster-cni" || len(pod.Containers) != 1 {
		t.Errorf("it has %s", got)
	}
	if !reflect.DeepEqual(r.daemons.Spec.Selector.MatchLabels, r.daemons.Spec.Template.Labels) {
		t.Errorf("it selects %v of %v", r.daemons.Spec.Selector, r.daemons.Spec.Template.Labels)
	}
	if r := renderPart(t, "cni", `node.enabled=true`); r.daemons.Name != "" {
		t.Error("the plugin is installed although nodes offer no virtual functions")
	}
}

// TestNetworkDaemonHostAccessFollowsTheMode also pins the access that docs/reference/permissions.md describes.
func TestNetworkDaemonHostAccessFollowsTheMode(t *testing.T) {
	for mode, want := range map[string]string{
		"observe": "drops [ALL] adds [], has the token, reads /proc/irq, reads /proc/meminfo, reads /sys, reads /var/lib/kubelet/pod-resources",
		"enforce": "drops [ALL] adds [NET_ADMIN], has the token, reads /proc/meminfo, reads /var/lib/kubelet/pod-resources, writes /proc/irq, writes /sys, writes /var/lib/muster/network",
	} {
		r := renderPart(t, "network", `node.enabled=true`, `node.network="`+mode+`"`)
		pod := r.daemons.Spec.Template.Spec
		if got := hostAccess(&pod, &pod.Containers[0]); got != want || len(pod.Containers) != 1 {
			t.Errorf("%s: it has %s, want %s", mode, got, want)
		}
		if !pod.HostNetwork || pod.HostPID || pod.HostIPC || *pod.AutomountServiceAccountToken {
			t.Errorf("%s: it shares something else of the node: %+v", mode, pod)
		}
		if journals := slices.ContainsFunc(pod.Containers[0].Args, func(arg string) bool { return strings.HasPrefix(arg, "--journal=") }); journals != (mode == "enforce") {
			t.Errorf("%s: it is started with %v", mode, pod.Containers[0].Args)
		}
		rules := chart.Rules("network-cluster")
		if mode == "enforce" {
			rules = append(rules, chart.Rules("network-eviction")...)
		}
		if !reflect.DeepEqual(r.clusterRole.Rules, rules) || r.clusterwide.Subjects[0].Name != pod.ServiceAccountName {
			t.Errorf("%s: %v may do %v", mode, r.clusterwide.Subjects, r.clusterRole.Rules)
		}
	}
	for _, set := range []string{`node.network=""`, `node.network=null`} {
		if r := renderPart(t, "network", `node.enabled=true`, set); r.daemons.Name != "" {
			t.Errorf("%s: it runs", set)
		}
	}
	if _, err := helm(t, image, `node.enabled=true`, `node.network="on"`); err == nil || !strings.Contains(err.Error(), "use observe") {
		t.Errorf("a wrong value: %v", err)
	}
}

func TestMusterNodeIsOffByDefault(t *testing.T) {
	for _, set := range []string{`node=null`, `node={}`} { // as in the values of an older chart
		if r := renderPart(t, "node", set); r.daemons.Name != "" || len(r.roles) > 0 {
			t.Errorf("%s: an upgrade creates %s with the roles %v", set, r.daemons.Name, r.roles)
		}
	}
}

func TestNodeDirectoriesAndSELinux(t *testing.T) {
	values := []string{
		`node.enabled=true`, `node.dra="all"`, `node.vfs="vfs"`, `node.network="observe"`,
		`node.kubeletDir="/data/kubelet/"`, `node.hookDir="/home/kubernetes/bin/muster"`,
	}
	for part, want := range map[string][]string{
		"node": {
			"reads /data/kubelet/pod-resources", "writes /data/kubelet/plugins_registry",
			"--drivers=/data/kubelet/plugins", "/data/kubelet/plugins at /data/kubelet/plugins",
			"--hooks=/home/kubernetes/bin/muster", "/home/kubernetes/bin/muster at /home/kubernetes/bin/muster",
		},
		"network": {"/data/kubelet/pod-resources at /var/lib/kubelet/pod-resources"},
		"cni":     nil,
	} {
		pod := renderPart(t, part, values...).daemons.Spec.Template.Spec
		if options := pod.SecurityContext.SELinuxOptions; options == nil || options.Type != "spc_t" {
			t.Errorf("%s: got the SELinux options %v, want the type spc_t", part, options)
		}
		var got []string
		for _, c := range pod.Containers {
			got = slices.Concat(got, c.Args, strings.Split(hostAccess(&pod, &c), ", "))
			for _, mount := range c.VolumeMounts {
				v := pod.Volumes[slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })]
				if v.HostPath != nil {
					got = append(got, v.HostPath.Path+" at "+mount.MountPath)
				}
			}
		}
		for _, item := range want {
			if !slices.Contains(got, item) {
				t.Errorf("%s: %q is missing from %q", part, item, got)
			}
		}
	}
	if _, err := helm(t, image, `node.enabled=true`, `node.hookDir="bin"`); err == nil || !strings.Contains(err.Error(), "absolute path") {
		t.Errorf("a relative path: %v", err)
	}
}

func TestGPUSharesNeedDRAAndHostProcessIDs(t *testing.T) {
	pod := renderPart(t, "node", `node.enabled=true`, `node.gpuShares=true`, `node.dra="all"`).daemons.Spec.Template.Spec
	if !pod.HostPID || !slices.Contains(pod.Containers[0].Args, "--gpu-shares") || !slices.Contains(pod.Containers[1].Args, "--pod-memory") {
		t.Errorf("got %+v", pod)
	}
	if _, err := helm(t, image, `node.enabled=true`, `node.gpuShares=true`); err == nil {
		t.Error("the chart accepts node.gpuShares without node.dra")
	}
}
