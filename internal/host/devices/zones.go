package devices

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"k8s.io/utils/cpuset"
)

// Zone is a NUMA node.
type Zone struct {
	ID int `json:"id"`
	// CPUs lists the zone's online CPUs in the kernel's format, such as 0-3,8. It is empty for a memory-only zone.
	CPUs string `json:"cpus"`
	// Memory is the zone's memory in bytes, including huge pages.
	Memory int64 `json:"memory"`
	// HugePages maps a page size in kB to the total bytes in pages of that size.
	HugePages map[int64]int64 `json:"hugePages,omitempty"`
	// Distances lists the distance to each zone, in zone order. The distance to the zone itself is 10.
	Distances []int `json:"distances,omitempty"`
}

// zones reads the NUMA nodes. It returns a single zone if the kernel has no NUMA support.
func (m Machine) zones() ([]Zone, error) {
	dirs, err := filepath.Glob(m.path("devices", "system", "node", "node[0-9]*"))
	if err != nil {
		return nil, err
	}
	var zones []Zone
	for _, dir := range dirs {
		zone, err := readZone(dir)
		if err != nil {
			return nil, fmt.Errorf("read NUMA node: %w", err)
		}
		zones = append(zones, zone)
	}
	if len(zones) == 0 {
		return m.onlyZone()
	}
	slices.SortFunc(zones, func(a, b Zone) int { return cmp.Compare(a.ID, b.ID) })
	return zones, nil
}

func readZone(dir string) (Zone, error) {
	var z Zone
	var err error
	if z.ID, err = strconv.Atoi(strings.TrimPrefix(filepath.Base(dir), "node")); err != nil {
		return z, err
	}
	if z.CPUs, err = readCPUs(filepath.Join(dir, "cpulist")); err != nil {
		return z, err
	}
	if z.Memory, err = readMemory(filepath.Join(dir, "meminfo")); err != nil {
		return z, err
	}
	distances, err := readText(filepath.Join(dir, "distance"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return z, err
	}
	if z.Distances, err = parseDistances(distances); err != nil {
		return z, err
	}
	z.HugePages, err = readHugePages(filepath.Join(dir, "hugepages"))
	return z, err
}

func (m Machine) onlyZone() ([]Zone, error) {
	cpus, err := readCPUs(m.path("devices", "system", "cpu", "online"))
	if errors.Is(err, fs.ErrNotExist) || err == nil && cpus == "" {
		return nil, errNoCPUs
	}
	if err != nil {
		return nil, err
	}
	memory, err := readMemory(filepath.Join(m.Root, "proc", "meminfo"))
	if err != nil {
		return nil, err
	}
	pages, err := readHugePages(m.path("kernel", "mm", "hugepages"))
	return []Zone{{CPUs: cpus, Memory: memory, HugePages: pages, Distances: []int{10}}}, err
}

// cpusPerCore returns the number of hardware threads of the first core. One core is enough to check, because the
// kubelet's static CPU manager does not allocate whole cores on machines whose cores differ.
func (m Machine) cpusPerCore() int {
	siblings, err := readCPUs(m.path("devices", "system", "cpu", "cpu0", "topology", "thread_siblings_list"))
	set, parsed := cpuset.Parse(siblings)
	if err != nil || parsed != nil {
		return 1
	}
	return max(set.Size(), 1)
}

// readCPUs reads a kernel CPU list and returns it in canonical form.
func readCPUs(file string) (string, error) {
	text, err := readText(file)
	if err != nil {
		return "", err
	}
	set, err := cpuset.Parse(text)
	if err != nil {
		return "", fmt.Errorf("%s: %w", file, err)
	}
	return set.String(), nil
}

func readText(file string) (string, error) {
	data, err := os.ReadFile(file)
	return strings.TrimSpace(string(data)), err
}

func readMemory(file string) (int64, error) {
	text, err := readText(file)
	if err != nil {
		return 0, err
	}
	bytes, err := parseMemory(text)
	if err != nil {
		return 0, fmt.Errorf("%s: %w", file, err)
	}
	return bytes, nil
}

// parseMemory returns MemTotal from meminfo, in bytes. In a zone's meminfo, lines have a prefix such as "Node 0".
func parseMemory(meminfo string) (int64, error) {
	for line := range strings.Lines(meminfo) {
		_, size, found := strings.Cut(line, "MemTotal:")
		if !found {
			continue
		}
		number, isKB := strings.CutSuffix(strings.TrimSpace(size), " kB")
		kB, err := strconv.ParseInt(strings.TrimSpace(number), 10, 64)
		if err != nil || !isKB || kB < 0 || kB > 1<<50 {
			return 0, fmt.Errorf("invalid memory size %.80q: expected a number of kB", strings.TrimSpace(size))
		}
		return kB << 10, nil
	}
	return 0, errors.New("MemTotal is missing")
}

func parseDistances(text string) ([]int, error) {
	var out []int
	for field := range strings.FieldsSeq(text) {
		distance, err := strconv.Atoi(field)
		if err != nil || distance < 0 {
			return nil, fmt.Errorf("invalid NUMA distance %.80q", field)
		}
		out = append(out, distance)
	}
	return out, nil
}

// readHugePages returns the total bytes for each huge page size that has allocated pages.
func readHugePages(dir string) (map[int64]int64, error) {
	found := map[int64]int64{}
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		size, isPage := pageSize(entry.Name())
		if !isPage {
			continue
		}
		text, err := readText(filepath.Join(dir, entry.Name(), "nr_hugepages"))
		if err != nil {
			return nil, err
		}
		pages, err := strconv.ParseInt(text, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", entry.Name(), err)
		}
		if pages > 0 {
			found[size] = pages * size << 10
		}
	}
	return found, nil
}

// pageSize parses the page size from a directory name such as hugepages-2048kB.
func pageSize(name string) (kB int64, isPage bool) {
	text, isPage := strings.CutPrefix(name, "hugepages-")
	text, inKB := strings.CutSuffix(text, "kB")
	kB, err := strconv.ParseInt(text, 10, 64)
	return kB, isPage && inKB && err == nil && kB > 0
}
