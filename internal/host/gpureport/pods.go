package gpureport

import (
	"regexp"
	"strings"
)

// SharesAttribute is the attribute of a NodeResourceTopology that describes the GPUs that pods can share by memory.
// Its value is a JSON object that maps each UUID to a SharedGPU.
const SharesAttribute = "nvidia.com/gpu.shares"

// SharedGPU describes how the memory of a GPU is allocated. All sizes are in bytes.
type SharedGPU struct {
	Zone   *int   `json:"zone,omitempty"`
	Memory uint64 `json:"memory"`
	// Allocated counts each share once, even if several pods use its claim.
	Allocated uint64 `json:"allocated,omitempty"`
	// Pods holds the share of each pod. It uses UIDs, so that it reveals no names of tenants.
	Pods map[string]uint64 `json:"pods,omitempty"`
}

// podCgroup matches the name of a pod's cgroup with the kubelet's cgroupfs driver and with its systemd driver.
var podCgroup = regexp.MustCompile(`[/-]pod([0-9a-f]{8}(?:[-_][0-9a-f]{4}){3}[-_][0-9a-f]{12})`)

// PodOfCgroups returns the pod UID in the content of /proc/PID/cgroup, or "" if the process is not in a pod. It uses the
// outermost match, because a container might create nested cgroups with any name.
func PodOfCgroups(content string) string {
	if match := podCgroup.FindStringSubmatch(content); match != nil {
		return strings.ReplaceAll(match[1], "_", "-")
	}
	return ""
}
