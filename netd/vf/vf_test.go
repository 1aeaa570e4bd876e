package vf

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/host/deviceplugin"
	"muster.sh/muster/internal/host/devices"
)

// server returns a machine with three ports: two Intel ports with four functions each, whose last function uses a
// userspace driver, and one Mellanox port with two RDMA functions. Function 1 of the first port is in a pod.
func server() *devices.Inventory {
	port := func(name, address, vendor, product, driver string, zone, functions int) devices.NIC {
		nic := devices.NIC{Place: devices.Place{PCIAddress: address, Zone: new(zone)}, Name: name, Vendor: vendor, Product: "1572", Link: "ether"}
		for i := range functions {
			nic.VFs = append(nic.VFs, devices.NIC{
				Place: devices.Place{PCIAddress: fmt.Sprintf("%s10.%d", address[:8], i), Zone: new(zone)},
				Name:  fmt.Sprint(name, "v", i), Vendor: vendor, Product: product, Driver: driver, Link: "ether",
			})
		}
		return nic
	}
	first, second := port("ens1f0", "0000:17:00.0", "8086", "154c", "iavf", 0, 4), port("ens2f0", "0000:b1:00.0", "8086", "154c", "iavf", 1, 4)
	first.VFs[1].Name, first.VFs[1].Link = "", ""
	for _, port := range []*devices.NIC{&first, &second} {
		port.VFs[3].Driver, port.VFs[3].Name, port.VFs[3].Link, port.VFs[3].IOMMUGroup = VFIO, "", "", "7"
	}
	infiniband := port("ib0", "0000:c1:00.0", "15b3", "1018", "mlx5_core", 1, 2)
	infiniband.Link, infiniband.VFs[0].RDMA, infiniband.VFs[1].RDMA = "infiniband", []string{"uverbs1", "umad1"}, []string{"uverbs2", "umad2"}
	return &devices.Inventory{NICs: []devices.NIC{first, second, infiniband}}
}

// manifest wraps config in a ConfigMap manifest.
func manifest(config string) string {
	return "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: sriovdp-config\n  namespace: kube-system\ndata:\n  config.json: |\n    " +
		strings.ReplaceAll(config, "\n", "\n    ") + "\n"
}

func parse(t *testing.T, manifest string) ([]*Pool, error) {
	t.Helper()
	object := &corev1.ConfigMap{}
	if err := yaml.UnmarshalStrict([]byte(manifest), object); err != nil {
		t.Fatal(err)
	}
	return Parse([]byte(object.Data["config.json"]))
}

func TestPoolsAreReadAsTheirUsersWriteThem(t *testing.T) {
	for name, c := range map[string]struct{ config, want string }{
		"by device properties, with and without a prefix": {`{
    "resourceList": [{
            "resourceName": "intel_sriov_netdevice",
            "selectors": {
                "vendors": ["8086"],
                "devices": ["154c", "10ed"],
                "drivers": ["i40evf", "iavf", "ixgbevf"]
            }
        },
        {
            "resourceName": "intel_sriov_dpdk",
            "resourcePrefix": "example.com",
            "selectors": {
                "vendors": ["8086"],
                "devices": ["154c", "10ed"],
                "drivers": ["vfio-pci"],
                "pfNames": ["enp0s0f0","ens2f0"],
                "needVhostNet": true
            }
        }
    ]
}`, "example.com/intel_sriov_dpdk=b1:10.3 intel.com/intel_sriov_netdevice=17:10.0,17:10.1,17:10.2,b1:10.0,b1:10.1,b1:10.2"},
		"a list of selectors, of which one is enough": {`{"resourceList": [{"resourceName": "vf", "selectors": [
  {"pciAddresses": ["0000:17:10.2"]},
  {"vendors": ["15b3"], "isRdma": true}
]}]}`, "intel.com/vf=17:10.2,c1:10.0,c1:10.1"},
		"numbers of functions, by port and by address": {`{"resourceList": [
  {"resourceName": "low", "selectors": {"pfNames": ["ens1f0#0,2-3"]}},
  {"resourceName": "high", "selectors": {"rootDevices": ["0000:b1:00.0#1-2"]}}
]}`, "intel.com/high=b1:10.1,b1:10.2 intel.com/low=17:10.0,17:10.2,17:10.3"},
		"an expression, and the first pool gets a function that two want": {`{"resourceList": [
  {"resourceName": "one", "selectors": {"pciAddresses": ["0000:17:10.0"]}},
  {"resourceName": "all", "selectors": {"pfNames": ["^ens[0-9]+f0$"], "drivers": ["iavf"]}}
]}`, "intel.com/all=17:10.1,17:10.2,b1:10.0,b1:10.1,b1:10.2 intel.com/one=17:10.0"},
		"as the SR-IOV network operator writes them": {
			`{"resourceList":[{"resourceName":"mlnx","resourcePrefix":"openshift.io","selectors":{"vendors":["15b3"],"pfNames":["ib0"],"linkTypes":["infiniband"],"IsRdma":true,"NeedVhostNet":false},"SelectorObj":null}]}`,
			"openshift.io/mlnx=c1:10.0,c1:10.1",
		},
		"as its first versions had it": {`{"resourceList": [{"resourceName": "rdma", "isRdma": true, "selectors": {"vendors": ["15b3"]}}]}`, "intel.com/rdma=c1:10.0,c1:10.1"},
	} {
		pools, err := parse(t, manifest(c.config))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if got := formatOffered((&Functions{}).Update(pools, server())); got != c.want {
			t.Errorf("%s: it offers\n%s, want\n%s", name, got, c.want)
		}
	}
}

// formatOffered formats the advertised functions with shortened addresses.
func formatOffered(offered map[string][]deviceplugin.Device) string {
	var all []string
	for _, resource := range slices.Sorted(maps.Keys(offered)) {
		var ids []string
		for _, d := range offered[resource] {
			ids = append(ids, strings.TrimPrefix(d.ID, "0000:"))
		}
		all = append(all, resource+"="+strings.Join(ids, ","))
	}
	return strings.Join(all, " ")
}

func TestAFileFromWindowsIsTheSame(t *testing.T) {
	pools, err := Parse([]byte("\ufeff{\r\n\t\"resourceList\": [{\"resourceName\": \"vf\", \"selectors\": {\"vendors\": [\"8086 \"]}}]\r\n}\r\n"))
	if err != nil || len(pools) != 1 || len((&Functions{}).Update(pools, server())["intel.com/vf"]) != 8 {
		t.Errorf("it has %v: %v", pools, err)
	}
}

func TestInvalidPoolsAreReportedWithReason(t *testing.T) {
	const good = `{"resourceName": "good", "selectors": {"vendors": ["8086"]}}`
	for config, want := range map[string]string{
		`{"resourceList": [` + good + `, {"resourceName": "fpga", "deviceType": "accelerator", "selectors": {"vendors": ["8086"]}}]}`: "intel.com/fpga isn't offered: its deviceType is accelerator",
		`{"resourceList": [` + good + `, {"resourceName": "a b", "selectors": {}}]}`:                                                  "invalid resource name",
		`{"resourceList": [` + good + `, {"resourceName": "none"}]}`:                                                                  "it has no selectors",
		`{"resourceList": [` + good + `, ` + good + `]}`:                                                                              "another pool has the same name",
		`{"resourceList": [` + good + `, {"resourceName": "x", "selectors": {"pfNames": ["ens1f0#3-1"]}}]}`:                           "numbers of virtual functions, such as 0,2-7",
		`{"resourceList": [` + good + `, {"resourceName": "x", "selectors": {"ddpProfiles": ["GTP"]}}]}`:                              "it selects by ddpProfiles",
	} {
		pools, err := Parse([]byte(config))
		if err == nil || !strings.Contains(err.Error(), want) || len(pools) != 1 {
			t.Errorf("%s: %d pools and %v, want %s", config, len(pools), err, want)
		}
	}
	for config, want := range map[string]string{"{\n\"resourceList\": [,]}": "in line 2", "{}": "no resourceList", `{"resourceList": {}}`: "not JSON as"} {
		if _, err := Parse([]byte(config)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", config, err, want)
		}
	}
}

func TestContainersGetVariablesAndDeviceNodes(t *testing.T) {
	pools, err := Parse([]byte(`{"resourceList": [
		{"resourceName": "sriov_dpdk", "selectors": {"drivers": ["vfio-pci"], "needVhostNet": true}, "additionalInfo": {"*": {"rack": "7"}, "0000:b1:10.3": {"rack": "8"}}},
		{"resourceName": "rdma", "resourcePrefix": "example.com", "excludeTopology": true, "selectors": {"vendors": ["15b3"], "isRdma": true}}
	]}`))
	if err != nil {
		t.Fatal(err)
	}
	functions := &Functions{}
	offered := functions.Update(pools, server())
	if zone := offered["intel.com/sriov_dpdk"][1].Zone; zone == nil || *zone != 1 || offered["example.com/rdma"][0].Zone != nil {
		t.Errorf("it offers %+v", offered)
	}
	gets := functions.Kind("intel.com/sriov_dpdk").Give([]string{"0000:b1:10.3", "0000:17:10.3"})
	if got := gets.Envs["PCIDEVICE_INTEL_COM_SRIOV_DPDK"]; got != "0000:17:10.3,0000:b1:10.3" {
		t.Errorf("got the devices %s", got)
	}
	const info = `{"0000:17:10.3":{"extra":{"rack":"7"},"generic":{"deviceID":"0000:17:10.3"},"vfio":{"dev-mount":"/dev/vfio/7","mount":"/dev/vfio/vfio"}},` +
		`"0000:b1:10.3":{"extra":{"rack":"8"},"generic":{"deviceID":"0000:b1:10.3"},"vfio":{"dev-mount":"/dev/vfio/7","mount":"/dev/vfio/vfio"}}}`
	if got := gets.Envs["PCIDEVICE_INTEL_COM_SRIOV_DPDK_INFO"]; got != info {
		t.Errorf("got the information\n%s, want\n%s", got, info)
	}
	files := func(resource string, ids ...string) string {
		var all []string
		for _, d := range functions.Kind(resource).Give(ids).Devices {
			all = append(all, d.HostPath)
		}
		return strings.Join(all, " ")
	}
	if got := files("intel.com/sriov_dpdk", "0000:b1:10.3"); got != "/dev/net/tun /dev/vfio/7 /dev/vfio/vfio /dev/vhost-net" {
		t.Errorf("it opens %s", got)
	}
	if got := files("example.com/rdma", "0000:c1:10.0"); got != "/dev/infiniband/rdma_cm /dev/infiniband/umad1 /dev/infiniband/uverbs1" {
		t.Errorf("it opens %s", got)
	}
}

func TestUnpluggedOrChangingFunctionsAreUnhealthy(t *testing.T) {
	pools, _ := Parse([]byte(`{"resourceList": [{"resourceName": "vf", "selectors": {"vendors": ["8086"]}}]}`))
	machine := server()
	machine.NICs[0].Unplugged = true
	machine.NICs[1].VFs[0].NextDriver, machine.NICs[1].VFs[3].NextDriver = "another", VFIO // the last function already uses this driver
	for _, d := range (&Functions{}).Update(pools, machine)["intel.com/vf"] {
		if d.Healthy == (strings.HasPrefix(d.ID, "0000:17") || d.ID == "0000:b1:10.0") {
			t.Errorf("%s is healthy: %t", d.ID, d.Healthy)
		}
	}
}

func TestFunctionsThatGoTogetherArePreferred(t *testing.T) {
	pools, _ := Parse([]byte(`{"resourceList": [{"resourceName": "vf", "selectors": {"drivers": ["iavf", "mlx5_core"]}}]}`))
	functions := &Functions{}
	functions.Update(pools, server())
	kind := functions.Kind("intel.com/vf")
	for _, c := range []struct{ left, must, want string }{
		{"17:10.0 17:10.1 b1:10.0", "", "17:10.0 17:10.1"},                 // one zone
		{"17:10.0 b1:10.0 b1:10.1 b1:10.2 c1:10.0", "", "b1:10.0 b1:10.1"}, // the only zone with two, and its port with the most free functions
		{"b1:10.0 b1:10.1 c1:10.0 c1:10.1", "", "b1:10.0 c1:10.0"},         // one from each port
		{"17:10.0 17:10.1 b1:10.0 b1:10.1", "b1:10.1", "b1:10.1 b1:10.0"},  // next to the required function
	} {
		if got := kind.Prefer(long(c.left), long(c.must), 2); !slices.Equal(got, long(c.want)) {
			t.Errorf("of %s with %q it prefers %v", c.left, c.must, got)
		}
	}
}

func long(text string) []string {
	var ids []string
	for id := range strings.FieldsSeq(text) {
		ids = append(ids, "0000:"+id)
	}
	return ids
}

func TestPreferenceSatisfiesKubeletRequest(t *testing.T) {
	pools, _ := Parse([]byte(`{"resourceList": [{"resourceName": "vf", "selectors": {"vendors": ["8086", "15b3"]}}]}`))
	functions := &Functions{}
	offered := functions.Update(pools, server())["intel.com/vf"]
	rapid.Check(t, func(t *rapid.T) {
		var left, must []string
		for _, d := range offered {
			state := rapid.IntRange(0, 2).Draw(t, "taken, left or must")
			if state > 0 {
				left = append(left, d.ID)
			}
			if state > 1 {
				must = append(must, d.ID)
			}
		}
		size := rapid.IntRange(1, len(offered)).Draw(t, "size")
		got := functions.Kind("intel.com/vf").Prefer(left, must, size)
		if size > len(left) || size < len(must) {
			if got != nil {
				t.Fatalf("%v is preferred where nothing fits", got)
			}
			return
		}
		if distinct := slices.Compact(slices.Sorted(slices.Values(got))); len(distinct) != size {
			t.Fatalf("%v are not %d", got, size)
		}
		for _, id := range got {
			if !slices.Contains(left, id) {
				t.Fatalf("%s is taken", id)
			}
		}
		for _, id := range must {
			if !slices.Contains(got, id) {
				t.Fatalf("%s is missing", id)
			}
		}
	})
}

func TestDeviceInfoIsWrittenForMultus(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "dp")
	if err := Describe(folder, map[string][]deviceplugin.Device{"intel.com/vf": {{ID: "0000:17:10.0"}}}); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(filepath.Join(folder, "intel.com-vf-0000:17:10.0-device.json"))
	if want := `{"type":"pci","version":"1.1.0","pci":{"pci-address":"0000:17:10.0"}}`; string(data) != want || err != nil {
		t.Errorf("it reads %s: %v", data, err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(`{"resourceList": [{"resourceName": "vf", "selectors": [{"pfNames": ["ens1f0#0,2-3", "["]}, null]}]}`)
	f.Add(`{"resourceList": [{"resourceName": "vf", "resourcePrefix": "a/b", "selectors": {"rootDevices": ["#"]}}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		pools, err := Parse([]byte(text))
		if len(pools) == 0 && err == nil {
			t.Errorf("%q is taken for nothing at all", text)
		}
		(&Functions{}).Update(pools, server())
	})
}

func TestOverlappingPoolsAreReported(t *testing.T) {
	pools, err := Parse([]byte(`{"resourceList": [
		{"resourceName": "any", "selectors": {"pfNames": ["ens1f0"]}},
		{"resourceName": "edge", "selectors": {"pfNames": ["ens1f0#0-1", "ens2f0#0"]}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	functions := &Functions{}
	if offered := functions.Update(pools, server()); len(offered["intel.com/any"]) != 4 || len(offered["intel.com/edge"]) != 1 {
		t.Errorf("got %s, want 4 functions in any and 1 in edge", formatOffered(offered))
	}
	const want = "intel.com/edge does not offer 0000:17:10.0, 0000:17:10.1, because intel.com/any selects"
	if err := functions.Overlaps(); err == nil || !strings.HasPrefix(err.Error(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
	functions.Update(pools[1:], server())
	if err := functions.Overlaps(); err != nil {
		t.Errorf("got %v for a single pool", err)
	}
}

func TestContainersGetTheUIOFile(t *testing.T) {
	machine := server()
	function := &machine.NICs[0].VFs[0]
	function.Driver, function.Name, function.UIO = "igb_uio", "", "uio3"
	pools, err := Parse([]byte(`{"resourceList": [{"resourceName": "dpdk", "selectors": {"drivers": ["igb_uio"]}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	functions := &Functions{}
	functions.Update(pools, machine)
	if files := functions.allocate("intel.com/dpdk", []string{function.PCIAddress}).Devices; len(files) != 1 || files[0].HostPath != "/dev/uio3" {
		t.Errorf("a resource gives the files %v, want /dev/uio3", files)
	}
	if files := functions.Spec().Devices[0].ContainerEdits.DeviceNodes; len(files) != 1 || files[0].Path != "/dev/uio3" {
		t.Errorf("a claim gives the files %v, want /dev/uio3", files)
	}
}
