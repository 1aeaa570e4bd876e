// Package gpupacking models GPUs that pods share by memory. A share must fit on one device, so the sum of a node's free
// memory does not show whether a pod fits.
package gpupacking

import (
	"slices"

	"muster.sh/muster/internal/resource"
)

// Share is the same amount of memory on each of Count different GPUs.
type Share struct {
	Count  int   `json:"count"`
	Memory int64 `json:"memory"`
}

// Demand is all GPUs of a pod that has shares. It is nil for other pods, and is never modified in place.
type Demand struct {
	Whole  int     `json:"whole,omitempty"`
	Shares []Share `json:"shares,omitempty"`
}

// Or returns the demand, or the whole GPUs in the pod's request if d is nil.
func (d *Demand) Or(request *resource.Vector) Demand {
	if d != nil {
		return *d
	}
	return Demand{Whole: int(request.Get(resource.GPU) / resource.WholeGPU)}
}

// IsZero reports whether a demand needs no GPU.
func (d Demand) IsZero() bool { return d.Whole == 0 && len(d.Shares) == 0 }

// Largest returns the memory of the largest share.
func (d Demand) Largest() (memory int64) {
	for _, s := range d.Shares {
		memory = max(memory, s.Memory)
	}
	return memory
}

// Plus returns d with the demand of count more pods.
func (d Demand) Plus(each Demand, count int) Demand {
	return Demand{d.Whole + count*each.Whole, slices.Concat(d.Shares, slices.Repeat(each.Shares, count))}
}

// Equal reports whether two demands, which can be nil, are the same.
func (d *Demand) Equal(other *Demand) bool {
	return d == other || d != nil && other != nil && d.Whole == other.Whole && slices.Equal(d.Shares, other.Shares)
}

// Fraction returns the amount of resource.GPU that a share of a device counts as. It rounds down, so that the shares of one
// device do not exceed one GPU, but no share is free of charge.
func Fraction(share, device int64) int64 {
	return max(min(share, device)*resource.WholeGPU/device, 1)
}

// Charge returns a pod's request with the amount of resource.GPU that the pod uses on GPUs with the given memory.
func (d *Demand) Charge(request resource.Vector, device int64) resource.Vector {
	if d == nil || device == 0 {
		return request
	}
	return request.With(resource.GPU, d.Amount(device))
}

// Amount returns the amount of resource.GPU that a demand uses on GPUs with the given memory.
func (d Demand) Amount(device int64) int64 {
	sum := int64(d.Whole) * resource.WholeGPU
	for _, s := range d.Shares {
		sum += int64(s.Count) * Fraction(s.Memory, device)
	}
	return sum
}
