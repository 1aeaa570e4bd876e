package colocation

import (
	"errors"
	"fmt"
	"path"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podclass"
	"muster.sh/muster/node/colocation/cgroup"
	"muster.sh/muster/node/colocation/guard"
)

const (
	minShares, idleShares, maxShares = 2, 3, 262144
	// period is the kubelet's default period of CPU limits, in microseconds.
	period = 100_000
	mib    = 1 << 20
)

// shares returns the CPU shares that the kubelet gives a pod.
func shares(requests corev1.ResourceList) int64 {
	return min(max(requests.Cpu().MilliValue()*1024/1000, minShares), maxShares)
}

// plan holds the desired cgroup settings of a node, and the reasons why other settings are unavailable.
type plan struct {
	cgroup.FS
	settings []cgroup.Setting
	problems map[string]error
}

// newPlan returns the settings of all pods. It sets no cpu.idle on the kubelet's QoS cgroups, because the kubelet would then
// fail to restart.
func newPlan(fs cgroup.FS, pods []*pod, d guard.Decision) *plan {
	p := &plan{FS: fs, problems: map[string]error{}}
	if !fs.V2 {
		p.problems["memory.low"] = errors.New("memory protection needs cgroup v2")
		p.problems["memory.high"] = errors.New("memory throttling needs cgroup v2")
	}
	protected := map[string]int64{}
	for _, pod := range pods {
		hasIdle := fs.Has(path.Dir(pod.cgroup), "cpu.idle")
		if !hasIdle {
			p.problems["cpu.idle"] = errors.New("idle scheduling needs Linux 5.15, so batch pods get the lowest CPU weight instead")
		}
		if pod.class == v1alpha1.ClassBatch {
			p.demote(pod, hasIdle && !pod.isResizing() && !p.idleRaisesRequest(pod))
		}
		p.throttle(pod, d)
		for group := pod.cgroup; fs.V2 && pod.class == v1alpha1.ClassLatencySensitive && group != "/"; group = path.Dir(group) {
			protected[group] += pod.requests.Memory().Value() / mib * mib // A cgroup has at most the protection of its parent.
		}
	}
	for group, bytes := range protected {
		p.settings = append(p.settings, cgroup.Setting{Path: p.Path(group, "memory.low"), Value: fmt.Sprint(bytes), AtLeast: true})
	}
	return p
}

func (p *plan) set(group, file string, value any) {
	p.settings = append(p.settings, cgroup.Setting{Path: p.Path(group, file), Value: fmt.Sprint(value)})
}

// weight returns the file and the value for CPU shares, with the kubelet's conversion.
func (p *plan) weight(shares int64) (file string, value int64) {
	if p.V2 {
		return "cpu.weight", 1 + (shares-minShares)*9999/(maxShares-minShares)
	}
	return "cpu.shares", shares
}

// idleRaisesRequest reports whether cpu.idle could make a pod count as larger than it is, and records that problem. Recent
// kubelets read the weight of a running pod's cgroup into status.resources, and schedulers count the higher of that value and
// the request. An idle cgroup has 3 shares. On cgroup v2, older kernels print them as the weight 0, for which the kubelet's
// conversion underflows.
func (p *plan) idleRaisesRequest(pod *pod) bool {
	var problem string
	switch {
	case p.V2 && !p.ClampsWeight:
		problem = "with this kubelet, idle scheduling needs Linux 6.12, so batch pods get the lowest CPU weight instead"
	case !p.V2 && shares(pod.requests) < idleShares:
		problem = "with this kubelet, idle scheduling of pods without a CPU request needs cgroup v2, so these pods get the lowest " +
			"CPU weight instead"
	default:
		return false
	}
	if pod.Status.Resources == nil {
		return pod.Status.Phase != corev1.PodRunning // Only a running pod shows that its kubelet does not report the weight.
	}
	p.problems["cpu.idle"] = errors.New(problem)
	return true
}

// demote gives a batch pod only the CPU time that other pods leave. The weights of services are never raised instead, because
// the kubelet reports a pod's weight as its request, which then counts against the node's capacity.
func (p *plan) demote(pod *pod, mayIdle bool) {
	if !mayIdle {
		file, value := p.weight(minShares)
		p.set(pod.cgroup, file, value)
		return
	}
	file, value := p.weight(shares(pod.requests)) // The kernel resets the weight of a cgroup that stops being idle.
	p.settings = append(p.settings, cgroup.Setting{
		Path: p.Path(pod.cgroup, "cpu.idle"), Value: "1", AlsoPath: p.Path(pod.cgroup, file), AlsoValue: fmt.Sprint(value),
	})
}

// discountBatch removes the requests of batch pods from the weight of the cgroup of all Burstable pods. That cgroup competes
// with Guaranteed services, and cpu.idle counts only among siblings. objects holds all Pods of the node, including static pods.
func (p *plan) discountBatch(pods []*pod, objects []any) {
	i := slices.IndexFunc(pods, func(pod *pod) bool {
		return pod.class == v1alpha1.ClassBatch && pod.Status.QOSClass == corev1.PodQOSBurstable
	})
	if i < 0 {
		return
	}
	total := int64(minShares)
	for _, object := range objects {
		if pod := object.(*corev1.Pod); pod.Status.QOSClass == corev1.PodQOSBurstable && podclass.Of(pod) != v1alpha1.ClassBatch {
			total += shares(allocated(pod))
		}
	}
	file, value := p.weight(min(total, maxShares))
	p.set(path.Dir(pods[i].cgroup), file, value)
}

// throttle applies the guard's limits. It limits the CPU of containers, because cgroup v1 refuses a limit for a pod that is
// below the limit of one of its containers.
func (p *plan) throttle(pod *pod, d guard.Decision) {
	if bytes, isThrottled := d.Memory[pod.UID]; isThrottled && p.V2 {
		p.set(pod.cgroup, "memory.high", (int64(bytes)/mib+1)*mib)
	}
	cores, isThrottled := d.CPU[pod.UID]
	if !isThrottled {
		return
	}
	for _, c := range pod.containers {
		switch own := pod.limitsOf(c).Cpu(); {
		case !own.IsZero() && own.AsApproximateFloat64() <= cores:
		case p.V2:
			p.set(c.cgroup, "cpu.max", fmt.Sprint(int64(cores*period), period))
		default:
			p.set(c.cgroup, "cpu.cfs_quota_us", int64(cores*period))
		}
	}
}
