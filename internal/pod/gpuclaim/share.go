// Package gpuclaim converts requests for a part of a GPU's memory into resource claims.
//
// All pods of a namespace with the same share use one ResourceClaimTemplate. The template's name contains the share, so
// a pod spec is enough to display the share or to create the template again.
package gpuclaim

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/internal/input/quantity"

	vector "muster.sh/muster/internal/resource"
)

const (
	// GPU is the resource name for the number of GPUs.
	GPU = vector.GPU
	// MemoryPerGPU is the container resource that requests a share in a submitted manifest. No node has this resource, so
	// a pod that was not converted waits instead of getting a whole GPU.
	MemoryPerGPU = "muster.sh/memory-per-gpu"
	// TotalMemory is the resource name under which a status reports the sum of shares.
	TotalMemory = "muster.sh/gpu-memory"

	claimName = "gpu-share"
	mib       = 1 << 20
	// maxMiB is 1 TiB. A larger value most likely has the wrong unit.
	maxMiB   = 1 << 20
	maxCount = resourcev1.AllocationResultsMaxSize
)

// Share is the same amount of memory on each of Count GPUs.
type Share struct{ Count, MiB int64 }

// Parse returns the share with the given memory on each of count GPUs. A count of zero means one GPU. The memory is
// rounded up to whole MiB. The note describes a corrected unit or the rounding.
func Parse(memory string, count int64) (s Share, note string, err error) {
	if count < 0 || count > maxCount {
		return s, "", fmt.Errorf("invalid number of GPUs %d: a share can use 1 to %d GPUs", count, maxCount)
	}
	size, note, err := quantity.ParseSize(memory)
	if err != nil || size.CmpInt64(maxMiB*mib) > 0 {
		if n, ok := wholeNumber(memory, maxMiB); ok && n > 0 {
			return s, "", fmt.Errorf("invalid size %q: that is only %d bytes: use %s", memory, n, likelySize(n))
		}
		return s, "", fmt.Errorf("invalid size %.40q: use a value from 1Mi to 1Ti, such as 10Gi, or omit it for whole GPUs", memory)
	}
	s = Share{Count: max(count, 1), MiB: (size.Value() + mib - 1) / mib}
	if note != "" || size.Value()%mib != 0 {
		note = fmt.Sprintf("%q was taken as %s", memory, s.Memory())
	}
	return s, note, nil
}

// likelySize returns the size that a number without a unit probably means.
func likelySize(n int64) string {
	const mostGiB = 200
	if n <= mostGiB {
		return fmt.Sprintf("%dGi", n)
	}
	return fmt.Sprintf("%dMi", n)
}

// wholeNumber parses a quantity that is an integer from 0 to limit.
func wholeNumber(text string, limit int64) (int64, bool) {
	q, err := quantity.Parse(strings.TrimSpace(text))
	if err != nil || q.Sign() < 0 || q.CmpInt64(limit) > 0 {
		return 0, false
	}
	return q.Value(), q.CmpInt64(q.Value()) == 0
}

// Memory returns the memory on each GPU.
func (s Share) Memory() *resource.Quantity { return resource.NewQuantity(s.MiB*mib, resource.BinarySI) }

// Total returns the memory on all GPUs.
func (s Share) Total() *resource.Quantity {
	return resource.NewQuantity(s.Count*s.MiB*mib, resource.BinarySI)
}

// TemplateName returns the name of the share's ResourceClaimTemplate.
func (s Share) TemplateName() string { return fmt.Sprintf("muster-gpu-%dx%dmi", s.Count, s.MiB) }

var templateName = regexp.MustCompile(`^muster-gpu-([1-9]\d?)x([1-9]\d{0,6})mi$`)

// IsTemplateName reports whether a ResourceClaimTemplate belongs to a share.
func IsTemplateName(name string) bool { return templateName.MatchString(name) }

// named is the inverse of TemplateName.
func named(template string) (s Share, ok bool) {
	found := templateName.FindStringSubmatch(template)
	if found == nil {
		return s, false
	}
	s.Count, _ = strconv.ParseInt(found[1], 10, 64) // The pattern matches only short numbers.
	s.MiB, _ = strconv.ParseInt(found[2], 10, 64)
	return s, true
}

// OfPod returns the shares of a pod, by the name of the pod's claim.
func OfPod(spec *corev1.PodSpec) map[string]Share {
	var shares map[string]Share
	for _, c := range spec.ResourceClaims {
		if c.ResourceClaimTemplateName == nil {
			continue
		}
		if s, ok := named(*c.ResourceClaimTemplateName); ok {
			if shares == nil {
				shares = map[string]Share{}
			}
			shares[c.Name] = s
		}
	}
	return shares
}

// AddTo adds the share to a list of requests as TotalMemory, and returns the list, which may have been nil.
func (s Share) AddTo(requests corev1.ResourceList) corev1.ResourceList {
	if requests == nil {
		requests = corev1.ResourceList{}
	}
	total := s.Total()
	total.Add(requests[TotalMemory])
	requests[TotalMemory] = *total
	return requests
}

// OfResources returns the share with the given memory on each GPU that a container requests.
func OfResources(memory string, r *corev1.ResourceRequirements) (Share, error) {
	request, limit := r.Requests[GPU], r.Limits[GPU]
	s, _, err := Parse(memory, max(request.Value(), limit.Value()))
	return s, err
}

// toleration is added to pods with a share. Cloud providers taint their GPU nodes, and the admission plugin
// ExtendedResourceToleration adds this toleration only to pods that request whole GPUs.
var toleration = corev1.Toleration{Key: GPU, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoSchedule}

// Claim replaces the whole GPUs of a pod's first container with the share.
func (s Share) Claim(spec *corev1.PodSpec) {
	r := spec.Containers[0].Resources.DeepCopy()
	delete(r.Requests, GPU)
	delete(r.Limits, GPU)
	r.Claims = append(r.Claims, corev1.ResourceClaim{Name: claimName})
	spec.Containers[0].Resources = *r
	spec.ResourceClaims = append(slices.Clip(spec.ResourceClaims),
		corev1.PodResourceClaim{Name: claimName, ResourceClaimTemplateName: new(s.TemplateName())})
	if !slices.Contains(spec.Tolerations, toleration) {
		spec.Tolerations = append(slices.Clip(spec.Tolerations), toleration)
	}
}

// Unclaim is the inverse of Claim, for a what-if query, where the ResourceClaimTemplate may not exist. It replaces a pod's
// share with a request for its number of GPUs, and returns the memory on each GPU, or "" if the pod has no share.
func Unclaim(spec *corev1.PodSpec) (memory string, err error) {
	shares := OfPod(spec)
	if len(shares) == 0 || len(spec.Containers) == 0 {
		return "", nil
	}
	name := slices.Sorted(maps.Keys(shares))[0]
	*spec = *spec.DeepCopy()
	spec.ResourceClaims = slices.DeleteFunc(spec.ResourceClaims, func(c corev1.PodResourceClaim) bool { return c.Name == name })
	for _, list := range [][]corev1.Container{spec.Containers, spec.InitContainers} {
		for i := range list {
			r := &list[i].Resources
			if whole := r.Limits[GPU]; len(shares) > 1 || !whole.IsZero() {
				return "", errors.New("no estimate is available for pods that have a GPU share and another GPU request")
			}
			r.Claims = slices.DeleteFunc(r.Claims, func(c corev1.ResourceClaim) bool { return c.Name == name })
		}
	}
	r := &spec.Containers[0].Resources
	if r.Limits == nil {
		r.Limits = corev1.ResourceList{}
	}
	r.Limits[GPU] = *resource.NewQuantity(shares[name].Count, resource.DecimalSI)
	return shares[name].Memory().String(), nil
}
