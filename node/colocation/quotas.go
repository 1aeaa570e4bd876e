package colocation

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	nri "github.com/containerd/nri/pkg/api"
	"github.com/prometheus/procfs"
	corev1 "k8s.io/api/core/v1"
	podresource "k8s.io/component-helpers/resource"

	"muster.sh/muster/node/colocation/diskquota"
)

const (
	// quotaPercent leaves a part of a limit for logs. The kubelet evicts a pod whose files and logs exceed the limit.
	quotaPercent = 95
	minInodes    = 1000
)

// writableLayer returns the upper and the work directory of the root file system of a process. Both need the same quota,
// because overlayfs renames files between them.
func writableLayer(pid int) []string {
	mounts, _ := procfs.GetProcMounts(pid) // The process has exited.
	for _, m := range mounts {
		if m.MountPoint == "/" && m.FSType == "overlay" && m.SuperOptions["upperdir"] != "" {
			return []string{m.SuperOptions["upperdir"], m.SuperOptions["workdir"]}
		}
	}
	return nil
}

// emptyDirs returns the host directories of a pod's emptyDir volumes, by volume name.
func emptyDirs(uid string, mounts []*nri.Mount) map[string]string {
	dirs := map[string]string{}
	for _, m := range mounts {
		kubelet, inPod, _ := strings.Cut(m.GetSource(), "/pods/"+uid+"/")
		for _, prefix := range []string{"volumes/kubernetes.io~empty-dir/", "volume-subpaths/"} {
			if rest, found := strings.CutPrefix(inPod, prefix); found {
				name, _, _ := strings.Cut(rest, "/")
				dirs[name] = filepath.Join(kubelet, "pods", uid, "volumes/kubernetes.io~empty-dir", name)
			}
		}
	}
	return dirs
}

// quotas returns the quotas of a pod's writable layers and emptyDir volumes.
func (p *pod) quotas(bytesPerInode int64) (limits []diskquota.Limit) {
	add := func(bytes int64, dirs ...string) {
		if bytes > 0 && len(dirs) > 0 && dirs[0] != "" {
			limits = append(limits, diskquota.Limit{
				Dirs: dirs, Bytes: uint64(bytes - bytes/100*(100-quotaPercent)), Inodes: uint64(max(bytes/bytesPerInode, minInodes)),
			})
		}
	}
	total := podresource.PodLimits(p.Pod, podresource.PodResourcesOptions{})
	for _, c := range p.containers {
		add(p.limitsOf(c).StorageEphemeral().Value(), c.layer...)
		for _, v := range p.Spec.Volumes {
			if v.EmptyDir != nil && v.EmptyDir.Medium == corev1.StorageMediumDefault {
				add(cmp.Or(v.EmptyDir.SizeLimit, total.StorageEphemeral()).Value(), c.emptyDirs[v.Name])
			}
		}
	}
	return limits
}

// applyQuotas has its own lock, because the first quota of a directory with many files takes long.
func (a *agent) applyQuotas() {
	a.quotaMu.Lock()
	defer a.quotaMu.Unlock()
	pods := a.pods()
	if len(pods) == 0 { // The runtime has not listed the containers yet.
		return
	}
	var limits []diskquota.Limit
	support := errors.New("disk quotas need the overlayfs snapshotter")
	for _, p := range pods {
		limits = append(limits, p.quotas(a.bytesPerInode.Value())...)
		if i := slices.IndexFunc(p.containers, func(c container) bool { return c.layer != nil }); i >= 0 && support != nil {
			support = a.quotas.Check(p.containers[i].layer[0])
		}
	}
	err := cmp.Or(a.quotas.Apply(limits), support)
	if errors.Is(err, diskquota.ErrUnsupported) {
		err = fmt.Errorf("%w, for the directories of the container runtime and the kubelet", err)
	}
	a.report.setProblem("diskQuota", err)
}
