package resource

import (
	"slices"
	"strconv"
	"strings"
)

// Describe formats an amount for messages, such as "12 GPUs", "40 GiB of memory" or "0.5 CPU".
func Describe(name string, value int64) string {
	number, noun := Number(name, value), Noun(name)
	switch {
	case isBytes(name), strings.Contains(noun, "/"):
		return number + " of " + noun
	case IsSingular(name, value):
		return number + " " + noun
	}
	return number + " " + noun + "s"
}

// IsSingular reports whether an amount takes a singular verb: "0.5 CPU is", but "2 CPUs are".
func IsSingular(name string, value int64) bool {
	if name = plainName(name); name == CPU || name == LentCPU || name == GPU {
		return value > 0 && value <= 1000
	}
	return value == 1 || isBytes(name)
}

// Number formats an amount without the resource name, such as "12", "40 GiB" or "0.5".
func Number(name string, value int64) string {
	switch name = plainName(name); {
	case name == CPU, name == LentCPU, name == GPU:
		return decimal(float64(value)/1000, 3)
	case isBytes(name):
		return describeBytes(value)
	}
	return strconv.FormatInt(value, 10)
}

// Noun returns the display name of a resource, such as "GPU" or "memory". For other devices, it returns the resource
// name.
func Noun(name string) string {
	if plain, flavor := CutFlavor(name); flavor != "" {
		return flavor + " " + Noun(plain)
	}
	switch domain, device, _ := strings.Cut(name, "/"); {
	case name == CPU:
		return "CPU"
	case name == LentCPU:
		return "lent CPU"
	case name == LentMemory:
		return "lent memory"
	case name == GPUMemory:
		return "GPU memory"
	case name == Storage:
		return "ephemeral storage"
	case name == Pods:
		return "pod"
	case device == "gpu" && domain != "":
		return "GPU"
	}
	return name
}

// Describe formats all amounts except the number of pods for messages, with devices first.
func (v Vector) Describe() string {
	var parts []string
	v.With(Pods, 0).Each(func(name string, value int64) { parts = append(parts, Describe(name, value)) })
	if len(parts) == 0 {
		return "nothing"
	}
	slices.Reverse(parts)
	return strings.Join(parts, ", ")
}

func isBytes(name string) bool {
	name = plainName(name)
	return name == Memory || name == LentMemory || name == Storage || strings.HasPrefix(name, "hugepages-") || IsDeviceMemory(name)
}

// describeBytes formats a size in the largest unit in which the number is at least 1.
func describeBytes(value int64) string {
	for _, unit := range []struct {
		name string
		size int64
	}{{" TiB", 1 << 40}, {" GiB", 1 << 30}, {" MiB", 1 << 20}, {" KiB", 1 << 10}} {
		if value >= unit.size {
			return decimal(float64(value)/float64(unit.size), 1) + unit.name
		}
	}
	return strconv.FormatInt(value, 10) + " bytes"
}

// decimal formats a number with at most the given number of decimal places.
func decimal(value float64, digits int) string {
	text := strconv.FormatFloat(value, 'f', digits, 64)
	return strings.TrimRight(strings.TrimRight(text, "0"), ".")
}

// Nouns returns the plural display name of a resource, such as "GPUs" or "memory".
func Nouns(name string) string {
	if noun := Noun(name); !isBytes(name) && !strings.Contains(noun, "/") {
		return noun + "s"
	}
	return Noun(name)
}
