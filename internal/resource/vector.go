// Package resource provides integer resource vectors for pod requests, node capacity and free capacity. It uses no
// Kubernetes types. The units are the same as kube-scheduler's, except for [GPU], so that both count exactly alike.
package resource

import (
	"fmt"
	"slices"
	"strings"
)

// The names of the resources that have their own field in a Vector.
const (
	CPU     = "cpu"
	Memory  = "memory"
	Storage = "ephemeral-storage"
	Pods    = "pods"
)

// The resources of lent capacity, which services have requested but do not use. They have the units of CPU and Memory.
const (
	LentCPU    = "muster.sh/lent-millicpu"
	LentMemory = "muster.sh/lent-memory"
)

// IsLent reports whether a resource is lent capacity.
func IsLent(name string) bool { return name == LentCPU || name == LentMemory }

// IsDevice reports whether a resource is an extended resource other than lent capacity. The names of extended resources
// have a domain prefix, unlike the names of huge pages and volumes.
func IsDevice(name string) bool { return strings.IndexByte(name, '/') > 0 && !IsLent(name) }

// Vector is an amount of each resource. The zero Vector is empty. A Vector is an immutable value: methods never change
// their receiver or the elements of Extra, so copies may share the Extra slice.
type Vector struct {
	// MilliCPU is in thousandths of a core.
	MilliCPU int64 `json:"milliCPU,omitempty"`
	// Memory is in bytes.
	Memory int64 `json:"memory,omitempty"`
	// Storage is local ephemeral storage, in bytes.
	Storage int64 `json:"storage,omitempty"`
	// Pods is the number of pods. It is 1 in the request of a pod.
	Pods int64 `json:"pods,omitempty"`
	// Extra holds extended resources and huge pages in their own unit, sorted
	// by name and without zero amounts.
	Extra []Amount `json:"extra,omitempty"`
}

// Amount is the quantity of one named resource.
type Amount struct {
	Name  string `json:"name"`
	Value int64  `json:"value"`
}

// Of builds a vector from amounts by name, CPU in thousandths of a core.
func Of(amounts map[string]int64) Vector {
	var v Vector
	for name, value := range amounts {
		v = v.With(name, value)
	}
	return v
}

// With returns v with the amount of one resource set.
func (v Vector) With(name string, value int64) Vector {
	switch name {
	case CPU:
		v.MilliCPU = value
	case Memory:
		v.Memory = value
	case Storage:
		v.Storage = value
	case Pods:
		v.Pods = value
	default:
		v.Extra = withExtra(v.Extra, name, value)
	}
	return v
}

func withExtra(extra []Amount, name string, value int64) []Amount {
	i, found := slices.BinarySearchFunc(extra, name, func(a Amount, n string) int { return strings.Compare(a.Name, n) })
	switch {
	case found && value == 0:
		return slices.Concat(extra[:i], extra[i+1:])
	case found:
		out := slices.Clone(extra)
		out[i].Value = value
		return out
	case value == 0:
		return extra
	default:
		return slices.Concat(extra[:i], []Amount{{Name: name, Value: value}}, extra[i:])
	}
}

// Get returns the amount of one resource, or zero if v does not have it.
func (v Vector) Get(name string) int64 {
	switch name {
	case CPU:
		return v.MilliCPU
	case Memory:
		return v.Memory
	case Storage:
		return v.Storage
	case Pods:
		return v.Pods
	}
	for _, a := range v.Extra {
		if a.Name == name {
			return a.Value
		}
	}
	return 0
}

// Each calls f for every resource whose amount is not zero, in a fixed order.
func (v Vector) Each(f func(name string, value int64)) {
	for _, a := range [...]Amount{{CPU, v.MilliCPU}, {Memory, v.Memory}, {Storage, v.Storage}, {Pods, v.Pods}} {
		if a.Value != 0 {
			f(a.Name, a.Value)
		}
	}
	for _, a := range v.Extra {
		f(a.Name, a.Value)
	}
}

// Add returns v + w.
func (v Vector) Add(w Vector) Vector { return v.plus(w, 1) }

// Sub returns v − w; amounts may become negative.
func (v Vector) Sub(w Vector) Vector { return v.plus(w, -1) }

// Max returns the larger amount of each resource. Amounts must not be negative.
func (v Vector) Max(w Vector) Vector {
	w.Each(func(name string, value int64) {
		if value > v.Get(name) {
			v = v.With(name, value)
		}
	})
	return v
}

// Scale returns v multiplied by k.
func (v Vector) Scale(k int64) Vector {
	if k == 0 {
		return Vector{}
	}
	out := Vector{MilliCPU: v.MilliCPU * k, Memory: v.Memory * k, Storage: v.Storage * k, Pods: v.Pods * k}
	if len(v.Extra) > 0 {
		out.Extra = slices.Clone(v.Extra)
		for i := range out.Extra {
			out.Extra[i].Value *= k
		}
	}
	return out
}

// Positive returns v without the amounts that are negative.
func (v Vector) Positive() Vector {
	isNegative := func(a Amount) bool { return a.Value < 0 }
	if slices.ContainsFunc(v.Extra, isNegative) {
		v.Extra = slices.DeleteFunc(slices.Clone(v.Extra), isNegative)
	}
	v.MilliCPU, v.Memory, v.Storage, v.Pods = max(v.MilliCPU, 0), max(v.Memory, 0), max(v.Storage, 0), max(v.Pods, 0)
	return v
}

func (v Vector) plus(w Vector, sign int64) Vector {
	out := Vector{
		MilliCPU: v.MilliCPU + sign*w.MilliCPU,
		Memory:   v.Memory + sign*w.Memory,
		Storage:  v.Storage + sign*w.Storage,
		Pods:     v.Pods + sign*w.Pods,
		Extra:    v.Extra,
	}
	if len(w.Extra) > 0 {
		out.Extra = mergeExtra(v.Extra, w.Extra, sign)
	}
	return out
}

func mergeExtra(a, b []Amount, sign int64) []Amount {
	out := make([]Amount, 0, len(a)+len(b))
	for len(a) > 0 || len(b) > 0 {
		switch {
		case len(b) == 0 || (len(a) > 0 && a[0].Name < b[0].Name):
			out, a = append(out, a[0]), a[1:]
		case len(a) == 0 || b[0].Name < a[0].Name:
			out, b = append(out, Amount{b[0].Name, sign * b[0].Value}), b[1:]
		default:
			if sum := a[0].Value + sign*b[0].Value; sum != 0 {
				out = append(out, Amount{a[0].Name, sum})
			}
			a, b = a[1:], b[1:]
		}
	}
	if len(out) == 0 {
		return nil
	}
	return out
}

// Fits reports whether v fits in free. As in kube-scheduler, resources that v does not request are ignored, even if
// free has a negative amount.
func (v Vector) Fits(free Vector) bool {
	return v.Times(&free, 1) == 1
}

// Times returns how many copies of v fit in free, up to limit. It takes pointers because the scheduler calls Times for
// every node, and copying the vectors would cost more than comparing them.
func (v *Vector) Times(free *Vector, limit int64) int64 {
	limit = atMost(limit, v.MilliCPU, free.MilliCPU)
	limit = atMost(limit, v.Memory, free.Memory)
	limit = atMost(limit, v.Storage, free.Storage)
	limit = atMost(limit, v.Pods, free.Pods)
	for _, a := range v.Extra {
		limit = atMost(limit, a.Value, free.Get(a.Name))
	}
	return max(limit, 0)
}

func atMost(limit, request, free int64) int64 {
	switch {
	case request <= 0:
		return limit
	case free < request:
		return 0
	case limit <= 1: // This is the common case. Avoid a division here, which would take most of the scheduler's planning time.
		return limit
	}
	return min(limit, free/request)
}

// Short returns, for each resource, the amount by which v exceeds free. The result is empty if and only if v fits in
// free.
func (v Vector) Short(free Vector) Vector {
	var short Vector
	v.Each(func(name string, request int64) {
		if lack := request - free.Get(name); request > 0 && lack > 0 {
			short = short.With(name, lack)
		}
	})
	return short
}

// Share returns the dominant share of v: the largest ratio, over all resources, of the amount in v to the total amount
// in the parameter "all".
func (v Vector) Share(all Vector) float64 {
	greatest := 0.0
	v.Each(func(name string, value int64) {
		if total := all.Get(name); total > 0 {
			greatest = max(greatest, float64(value)/float64(total))
		}
	})
	return greatest
}

// HasLent reports whether v includes lent capacity.
func (v Vector) HasLent() bool {
	return slices.ContainsFunc(v.Extra, func(a Amount) bool { return IsLent(a.Name) })
}

// WithoutLent returns v without lent capacity.
func (v Vector) WithoutLent() Vector { return v.With(LentCPU, 0).With(LentMemory, 0) }

// IsZero reports whether every amount is zero.
func (v Vector) IsZero() bool {
	return v.MilliCPU == 0 && v.Memory == 0 && v.Storage == 0 && v.Pods == 0 && len(v.Extra) == 0
}

// Equal reports whether v and w have the same amounts.
func (v Vector) Equal(w Vector) bool {
	return v.MilliCPU == w.MilliCPU && v.Memory == w.Memory && v.Storage == w.Storage && v.Pods == w.Pods &&
		slices.Equal(v.Extra, w.Extra)
}

// String formats v as Kubernetes quantities, such as "cpu=1500m memory=896Mi".
func (v Vector) String() string {
	var parts []string
	v.Each(func(name string, value int64) { parts = append(parts, name+"="+Format(name, value)) })
	if len(parts) == 0 {
		return "nothing"
	}
	return strings.Join(parts, " ")
}

// Format renders an amount of a resource in its usual unit.
func Format(name string, value int64) string {
	switch name = plainName(name); {
	case name == CPU && value%1000 == 0:
		return fmt.Sprint(value / 1000)
	case name == CPU:
		return fmt.Sprintf("%dm", value)
	case name == GPU:
		return Number(name, value)
	case isBytes(name):
		return formatBytes(value)
	default:
		return fmt.Sprint(value)
	}
}

func formatBytes(value int64) string {
	for _, unit := range []struct {
		suffix string
		size   int64
	}{{"Ti", 1 << 40}, {"Gi", 1 << 30}, {"Mi", 1 << 20}, {"Ki", 1 << 10}} {
		if value != 0 && value%unit.size == 0 {
			return fmt.Sprintf("%d%s", value/unit.size, unit.suffix)
		}
	}
	if value >= 10<<20 {
		// No unit divides the value, so round it down for readability.
		return fmt.Sprintf("%dMi", value>>20)
	}
	return fmt.Sprint(value)
}
