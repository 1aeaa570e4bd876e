package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/k8stopologyawareschedwg/noderesourcetopology-api/pkg/apis/topology/v1alpha2"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpureport"
	"muster.sh/muster/internal/host/kubelet"
	"muster.sh/muster/internal/kube/nodeeviction"
)

// shareMonitor compares the GPU memory that pods use with their shares.
type shareMonitor struct {
	events *healthReporter
	// uids caches the UIDs of pods, which the kubelet does not report. The key consists of a pod's name and shares.
	uids map[string]cachedUID
	// exceeded holds the eviction requests. A request keeps its first measurement, to avoid repeated writes.
	exceeded nodeeviction.Requests
	byGPU    atomic.Pointer[map[string][]gpu.SharingPod]
}

type cachedUID struct {
	uid  types.UID
	read time.Time
}

// uidCacheTTL limits how long a UID is wrong if a pod is replaced between two polls, with the same name and claim.
const uidCacheTTL = 5 * time.Minute

// pods returns the pods that have shares, keyed by the UUID of the GPU.
func (m *shareMonitor) pods() map[string][]gpu.SharingPod {
	if byGPU := m.byGPU.Load(); byGPU != nil {
		return *byGPU
	}
	return nil
}

// update records the current shares and usage, and warns the pods that begin to exceed their shares.
func (m *shareMonitor) update(ctx context.Context, held kubelet.Holdings, usage []gpureport.Usage) (failed error) {
	used := map[string]map[string]uint64{}
	for _, u := range usage {
		used[u.UUID] = u.Pods
	}
	byGPU, uids := map[string][]gpu.SharingPod{}, map[string]cachedUID{}
	for _, pod := range held.Pods {
		name, shares := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name}, sharesOf(pod)
		if len(shares) == 0 {
			continue
		}
		key := fmt.Sprint(name, shares)
		if uids[key] = m.uids[key]; failed == nil { // after an error, further requests would only delay the poll
			uids[key], failed = m.refreshUID(ctx, name, m.uids[key])
		}
		if uid := uids[key].uid; uid != "" {
			for id, sizes := range shares {
				byGPU[id] = append(byGPU[id], gpu.SharingPod{NamespacedName: name, UID: uid, Shares: sizes, Used: used[id][string(uid)]})
			}
		}
	}
	m.uids = uids
	m.byGPU.Store(&byGPU)
	return errors.Join(failed, m.findExceeded(ctx))
}

func (m *shareMonitor) refreshUID(ctx context.Context, name types.NamespacedName, cached cachedUID) (cachedUID, error) {
	if time.Since(cached.read) < uidCacheTTL {
		return cached, nil
	}
	pod, err := m.events.server.CoreV1().Pods(name.Namespace).Get(ctx, name.Name, metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		return cached, nil
	case err != nil:
		return cached, fmt.Errorf("get the pod of a GPU share: %w", err)
	}
	return cachedUID{pod.UID, time.Now()}, nil
}

func (m *shareMonitor) findExceeded(ctx context.Context) (failed error) {
	requests := nodeeviction.Requests{}
	for _, pods := range m.pods() {
		for _, pod := range pods {
			switch used, allocated, exceeds := pod.Exceeds(pods); {
			case !exceeds || requests[pod.UID] != "":
			case m.exceeded[pod.UID] != "":
				requests[pod.UID] = m.exceeded[pod.UID]
			default:
				requests[pod.UID] = nodeeviction.ShareExceeded(used, allocated)
				event := healthEvent{reason: "GPUShareExceeded", kind: corev1.EventTypeWarning, text: requests[pod.UID].Describe()}
				about := corev1.ObjectReference{APIVersion: "v1", Kind: "Pod", Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID}
				failed = errors.Join(failed, m.events.write(ctx, event, about))
			}
		}
	}
	m.exceeded = requests
	return failed
}

// sharesOf returns the sizes of a pod's shares, keyed by the UUID of the GPU and the CDI name of the share.
func sharesOf(pod *podresources.PodResources) map[string]map[string]uint64 {
	shares := map[string]map[string]uint64{}
	for _, container := range pod.Containers {
		id := "" // each share follows its GPU
		for _, name := range claimedCDINames(container) {
			if uuid, isGPU := strings.CutPrefix(name, gpureport.Kind+"="); isGPU {
				id = uuid
			} else if size, isShare := gpu.ShareSize(name); isShare {
				if shares[id] == nil {
					shares[id] = map[string]uint64{}
				}
				shares[id][name] = size
			}
		}
	}
	return shares
}

// attributes returns gpureport.SharesAttribute, or nothing if the node offers no GPUs through DRA.
func (m *shareMonitor) attributes(gpus []devices.GPU, held kubelet.Holdings) v1alpha2.AttributeList {
	isPluginGPU := func(d *podresources.ContainerDevices) bool { return gpu.IsResource(d.ResourceName) }
	if len(gpus) == 0 || slices.ContainsFunc(held.Allocatable.GetDevices(), isPluginGPU) {
		return nil
	}
	all := map[string]gpureport.SharedGPU{}
	for _, g := range gpus {
		if g.MIG {
			continue
		}
		pods := m.pods()[g.UUID]
		all[g.UUID] = gpureport.SharedGPU{Zone: g.Place.Zone, Memory: g.Memory, Allocated: gpu.Allocated(pods...), Pods: map[string]uint64{}}
		for _, pod := range pods {
			all[g.UUID].Pods[string(pod.UID)] = gpu.Allocated(pod)
		}
	}
	text, _ := json.Marshal(all) // cannot fail for strings and numbers
	return v1alpha2.AttributeList{{Name: gpureport.SharesAttribute, Value: string(text)}}
}
