package usage

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/kube/deviceclaims"
	"muster.sh/muster/internal/resource"
)

// claimLag is the maximum delay between a pod's start and the first observation of its ResourceClaim. A claim that is
// seen within this delay is billed from the pod's start.
const claimLag = time.Minute

// podClaims holds the fields needed to count the GPUs that a pod gets through dynamic resource allocation.
type podClaims struct {
	// pod has only the fields that name claims.
	pod *corev1.Pod
	// classRequests holds the pod's requests for devices by the name of their class.
	classRequests map[string]int64
}

// claimsOf returns nil for a pod that does not use dynamic resource allocation.
func claimsOf(pod *corev1.Pod, requests corev1.ResourceList) *podClaims {
	classRequests := map[string]int64{}
	for name, quantity := range requests {
		if strings.HasPrefix(string(name), resourcev1.ResourceDeviceClassPrefix) {
			classRequests[string(name)] = quantity.Value()
		}
	}
	if len(pod.Spec.ResourceClaims) == 0 && len(classRequests) == 0 {
		return nil
	}
	return &podClaims{classRequests: classRequests, pod: &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, UID: pod.UID},
		Spec:       corev1.PodSpec{ResourceClaims: pod.Spec.ResourceClaims},
		Status:     corev1.PodStatus{ResourceClaimStatuses: pod.Status.ResourceClaimStatuses},
	}}
}

// isGPU reports whether an extended resource, such as nvidia.com/gpu, counts GPUs.
func isGPU(name string) bool {
	return resource.IsGPU(name) && !strings.Contains(name, deviceclaims.ClassPrefix) &&
		!strings.HasPrefix(name, resourcev1.ResourceDeviceClassPrefix)
}

// gpus returns how many GPUs the pod holds now. A device class without an extended resource name counts as a GPU class
// if its name resembles gpu.nvidia.com, because Kubernetes before 1.36 drops the extended resource name.
func (c *podClaims) gpus(devices *deviceclaims.Inventory) float64 {
	if c == nil {
		return 0
	}
	var byResource, byClass float64
	add := func(name string, count float64) {
		class, isClass := strings.CutPrefix(name, deviceclaims.ClassPrefix)
		switch {
		case isGPU(name):
			byResource += count
		case isClass && strings.HasPrefix(class+".", "gpu."):
			byClass = max(byClass, count) // One device can belong to several classes.
		}
	}
	devices.Held(c.pod).Each(func(name string, amount int64) { add(name, float64(amount)/float64(resource.Unit(name))) })
	for name, count := range c.classRequests {
		add(devices.Canonical(name), float64(count))
	}
	return max(byResource, byClass)
}

// countClaims updates the number of GPUs that a pod holds through ResourceClaims. The count never decreases, because
// claims are released when the pod ends. When the first consumer of a shared claim ends, another pod inherits the
// claim. A usage record has one GPU count for a pod's whole run, so the inheriting pod is billed only if it holds the
// claim for at least half of its run.
func (p *Pods) countClaims(h *holder, now time.Time) {
	switch held := h.claims.gpus(p.devices); {
	case held <= max(h.claimedGPUs, h.inheritedGPUs):
	case !h.recorded || now.Sub(h.Started) < claimLag:
		h.claimedGPUs = held
	default:
		h.inheritedGPUs, h.inherited = held, now
	}
	if !h.Ended.IsZero() && h.Ended.Sub(h.inherited) >= h.inherited.Sub(h.Started) {
		h.claimedGPUs = max(h.claimedGPUs, h.inheritedGPUs)
	}
	h.GPU = h.requestedGPUs + h.claimedGPUs
}

func (p *Pods) deviceMirrors() []*mirror {
	resource := resourcev1.SchemeGroupVersion.WithResource
	return []*mirror{
		p.newMirror(resource("deviceclasses"), typed(p.devices.SetClass), func(n types.NamespacedName) { p.devices.RemoveClass(n.Name) }),
		p.newMirror(resource("resourceslices"), typed(func(s *resourcev1.ResourceSlice) { p.devices.SetSlice(s) }),
			func(n types.NamespacedName) { p.devices.RemoveSlice(n.Name) }),
		p.newMirror(resource("resourceclaims"), typed(p.setClaim), func(n types.NamespacedName) { p.devices.RemoveClaim(n.Namespace, n.Name) }),
	}
}

func (p *Pods) setClaim(claim *resourcev1.ResourceClaim) {
	p.devices.SetClaim(claim)
	for _, consumer := range claim.Status.ReservedFor {
		if h := p.holding[string(consumer.UID)]; h != nil {
			p.record(h, time.Now())
		}
	}
}

// typed converts a function that takes a built-in Kubernetes type to a function that takes an unstructured object.
func typed[T any](set func(*T)) func(*unstructured.Unstructured) {
	return func(o *unstructured.Unstructured) {
		o.SetManagedFields(nil)
		object := new(T)
		if runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, object) == nil { // The API server has validated it.
			set(object)
		}
	}
}
