package devices

import (
	"encoding/json"
	"os"
	"path/filepath"
	"reflect"
	"testing"

	"muster.sh/muster/internal/host/gpureport"
)

// server is the sysfs of a machine with two CPU zones and one zone for GPU memory. Zone 1 has a port with two virtual
// functions, one of which is in a pod.
var server = map[string]string{
	"sys/devices/system/node/node0/cpulist":                                    "0-3,8-11\n",
	"sys/devices/system/node/node0/meminfo":                                    "Node 0 MemTotal:       1048576 kB\nNode 0 MemFree: 1 kB\n",
	"sys/devices/system/node/node0/distance":                                   "10 21 40\n",
	"sys/devices/system/node/node0/hugepages/hugepages-2048kB/nr_hugepages":    "512\n",
	"sys/devices/system/node/node0/hugepages/hugepages-1048576kB/nr_hugepages": "0\n",
	"sys/devices/system/node/node1/cpulist":                                    "4-7,12-15\n",
	"sys/devices/system/node/node1/meminfo":                                    "Node 1 MemTotal:       2097152 kB\n",
	"sys/devices/system/node/node1/distance":                                   "21 10 30\n",
	"sys/devices/system/node/node2/cpulist":                                    "\n",
	"sys/devices/system/node/node2/meminfo":                                    "Node 2 MemTotal:       4194304 kB\n",
	"sys/devices/system/node/node2/distance":                                   "40 30 10\n",
	"sys/devices/system/cpu/cpu0/topology/thread_siblings_list":                "0,8\n",

	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/class":              "0x020000\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/numa_node":          "1\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/sriov_totalvfs":     "7\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/vendor":             "0x8086\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/device":             "0x10c9\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/net/ens1/type":      "1\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/net/ens1/carrier":   "0\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/net/ens1/address":   "02:00:00:00:00:01\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/net/ens1/mtu":       "9000\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/net/ens1/operstate": "up\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.0/class":              "0x020000\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.0/numa_node":          "1\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.0/net/ens1v0/mtu":     "1500\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.2/class":              "0x020000\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.2/numa_node":          "1\n",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.2/uio/uio3/name":      "igb_uio\n",
	"sys/devices/pci0000:00/0000:00:03.0/class":                           "0x020000\n",
	"sys/devices/pci0000:00/0000:00:03.0/numa_node":                       "-1\n",
	"sys/devices/pci0000:00/0000:00:03.0/virtio0/net/eth0/mtu":            "1500\n",
	"sys/devices/pci0000:00/0000:00:04.0/class":                           "0x030200\n", // a GPU
	"sys/devices/pci0000:00/0000:00:04.0/numa_node":                       "2\n",
	"sys/devices/platform/card/net/eth9/mtu":                              "1500\n",
	"sys/devices/virtual/net/lo/mtu":                                      "65536\n",
}

var serverLinks = map[string]string{
	"sys/bus/pci/devices/0000:41:00.0":                                 "../../../devices/pci0000:40/0000:40:01.0/0000:41:00.0",
	"sys/bus/pci/devices/0000:41:10.0":                                 "../../../devices/pci0000:40/0000:40:01.0/0000:41:10.0",
	"sys/bus/pci/devices/0000:41:10.2":                                 "../../../devices/pci0000:40/0000:40:01.0/0000:41:10.2",
	"sys/bus/pci/devices/0000:00:03.0":                                 "../../../devices/pci0000:00/0000:00:03.0",
	"sys/bus/pci/devices/0000:00:04.0":                                 "../../../devices/pci0000:00/0000:00:04.0",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/virtfn0":         "../0000:41:10.0",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/virtfn1":         "../0000:41:10.2",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.0/physfn":          "../0000:41:00.0",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.2/physfn":          "../0000:41:00.0",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.2/iommu_group":     "../../../../kernel/iommu_groups/12",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:10.2/driver":          "../../../../bus/pci/drivers/vfio-pci",
	"sys/devices/platform/card/net/eth9/device":                        "../../../card",
	"sys/class/net/eth9":                                               "../../devices/platform/card/net/eth9",
	"sys/class/net/ens1":                                               "../../devices/pci0000:40/0000:40:01.0/0000:41:00.0/net/ens1",
	"sys/class/net/lo":                                                 "../../devices/virtual/net/lo",
	"sys/devices/pci0000:40/0000:40:01.0/0000:41:00.0/net/ens1/device": "../../../0000:41:00.0",
}

// build writes a machine's files.
func build(t *testing.T, files, links map[string]string) Machine {
	t.Helper()
	root := t.TempDir()
	place := func(name string) string {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		return file
	}
	for name, content := range files {
		if err := os.WriteFile(place(name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, to := range links {
		if err := os.Symlink(to, place(name)); err != nil {
			t.Fatal(err)
		}
	}
	return Machine{Root: root}
}

func TestAServerHasZonesCardsAndGPUs(t *testing.T) {
	report := &gpureport.Report{GPUs: []gpureport.GPU{{UUID: "GPU-1", Address: "0000:00:04.0"}, {UUID: "GPU-2", Address: "0000:99:00.0"}}}
	got, err := build(t, server, serverLinks).Look(report)
	if err != nil {
		t.Fatal(err)
	}
	zone1, card := new(1), "pci0000:40"
	want := &Inventory{
		CPUsPerCore: 2,
		Zones: []Zone{
			{ID: 0, CPUs: "0-3,8-11", Memory: 1 << 30, HugePages: map[int64]int64{2048: 1 << 30}, Distances: []int{10, 21, 40}},
			{ID: 1, CPUs: "4-7,12-15", Memory: 2 << 30, Distances: []int{21, 10, 30}},
			{ID: 2, Memory: 4 << 30, Distances: []int{40, 30, 10}},
		},
		NICs: []NIC{
			{
				Place: Place{"0000:41:00.0", card, zone1}, Name: "ens1", MAC: "02:00:00:00:00:01", MTU: 9000, State: "up", MaxVFs: 7,
				Vendor: "8086", Product: "10c9", Link: "ether", Unplugged: true,
				VFs: []NIC{
					{Place: Place{"0000:41:10.0", card, zone1}, Name: "ens1v0", MTU: 1500},
					{Place: Place{"0000:41:10.2", card, zone1}, Driver: "vfio-pci", IOMMUGroup: "12", UIO: "uio3"},
				},
			},
			{Place: Place{PCIAddress: "0000:00:03.0", PCIRoot: "pci0000:00"}, Name: "eth0", MTU: 1500},
			{Name: "eth9", MTU: 1500},
		},
		GPUs: []GPU{
			{GPU: gpureport.GPU{UUID: "GPU-1"}, Place: Place{"0000:00:04.0", "pci0000:00", zone1}, Class: "0x030200"}, // its own zone has no CPUs
			{GPU: gpureport.GPU{UUID: "GPU-2"}, Place: Place{PCIAddress: "0000:99:00.0"}},
		},
	}
	if !reflect.DeepEqual(got, want) {
		a, _ := json.MarshalIndent(got, "", " ")
		b, _ := json.MarshalIndent(want, "", " ")
		t.Errorf("got %s\nwant %s", a, b)
	}
}

func TestAMachineWhoseKernelKnowsNoZonesHasOne(t *testing.T) {
	got, err := build(t, map[string]string{"sys/devices/system/cpu/online": "0-1\n", "proc/meminfo": "MemTotal: 1024 kB\n"}, nil).Look(nil)
	if err != nil {
		t.Fatal(err)
	}
	if want := []Zone{{CPUs: "0-1", Memory: 1 << 20, Distances: []int{10}}}; !reflect.DeepEqual(got.Zones, want) {
		t.Errorf("got %+v", got.Zones)
	}
	if len(got.Notes) != 1 {
		t.Errorf("got the notes %q for a missing GPU report", got.Notes)
	}
}

func TestRootWithoutSysfsIsRejected(t *testing.T) {
	if _, err := (Machine{Root: t.TempDir()}).Look(nil); err == nil {
		t.Error("it has an inventory")
	}
}

func FuzzMemory(f *testing.F) {
	f.Add("Node 0 MemTotal:       1048576 kB\n")
	f.Add("MemTotal: -1 kB")
	f.Add("MemTotal: 99999999999999999999 kB")
	f.Fuzz(func(t *testing.T, text string) {
		if n, err := parseMemory(text); n < 0 || err != nil && n != 0 {
			t.Errorf("%q is %d bytes (%v)", text, n, err)
		}
	})
}

func FuzzPageSize(f *testing.F) {
	f.Add("hugepages-2048kB")
	f.Add("hugepages--1kB")
	f.Fuzz(func(t *testing.T, name string) {
		if kB, isPage := pageSize(name); isPage && kB <= 0 {
			t.Errorf("%q has pages of %d kB", name, kB)
		}
	})
}

func FuzzDistances(f *testing.F) {
	f.Add("10 21\n")
	f.Add("10 -1")
	f.Fuzz(func(t *testing.T, text string) {
		all, err := parseDistances(text)
		for _, d := range all {
			if d < 0 || err != nil {
				t.Errorf("%q gives %v (%v)", text, all, err)
			}
		}
	})
}
