package knob

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/intstr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/netd/device"
	"muster.sh/muster/netd/driver/fakenic"
)

// withFunctions creates a port that has two of eight possible virtual functions.
func withFunctions(t *testing.T) (root string, port *device.Device) {
	t.Helper()
	root, port = t.TempDir(), &device.Device{Name: "ens1", Card: true}
	const bus, card = "sys/bus/pci/", "sys/class/net/ens1/device/"
	files, links := map[string]string{card + "sriov_totalvfs": "8", card + "sriov_numvfs": "2", bus + "drivers_probe": "", bus + "drivers/vfio-pci/bind": "", bus + "drivers/iavf/unbind": ""}, map[string]string{}
	for i := range 2 {
		address := fmt.Sprintf("0000:41:10.%d", i)
		port.Functions = append(port.Functions, address)
		dir := bus + "devices/" + address + "/"
		files[dir+"driver_override"], files[dir+"uevent"], files[dir+"net/ens1v"+fmt.Sprint(i)+"/mtu"], files[dir+"iommu_group/type"] = "(null)", "", "1500", "DMA"
		links[card+fmt.Sprint("virtfn", i)], links[dir+"driver"] = "../../../../bus/pci/devices/"+address, "../../drivers/iavf"
	}
	fakenic.Files(t, root, files)
	for link, to := range links {
		if err := os.Symlink(to, filepath.Join(root, link)); err != nil {
			t.Fatal(err)
		}
	}
	return root, port
}

func wanted(number any, driver string) *v1alpha1.NetworkSettings {
	f := &v1alpha1.NetworkFunctions{Driver: driver}
	switch n := number.(type) {
	case int:
		f.Number = new(intstr.FromInt32(int32(n)))
	case string:
		f.Number = new(intstr.FromString(n))
	}
	return &v1alpha1.NetworkSettings{VirtualFunctions: f}
}

func content(t *testing.T, root string, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(append([]string{root, "sys"}, path...)...))
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(data))
}

func TestFunctionCountFollowsProfile(t *testing.T) {
	root, port := withFunctions(t)
	knobs := New(fakenic.Drivers{}, root)
	for name, c := range map[string]struct {
		want *v1alpha1.NetworkSettings
		wish DesiredSetting
	}{
		"a number": {wanted(4, ""), DesiredSetting{Setting: functionNumber, Value: "4"}},
		"max":      {wanted("max", ""), DesiredSetting{Setting: functionNumber, Value: "8"}},
		"too many": {wanted(9, ""), DesiredSetting{Setting: functionNumber, Outcome: v1alpha1.NetworkRefused, Reason: "the device has at most 8: write max, or a number up to that"}},
		"a driver": {wanted(nil, "vfio-pci"), DesiredSetting{Setting: functionDriver, Value: "vfio-pci"}},
	} {
		if got := knobs.Desired(c.want, port); len(got) != 1 || fmt.Sprint(got[0]) != fmt.Sprint(c.wish) {
			t.Errorf("%s: %+v, want %+v", name, got, c.wish)
		}
	}
	for setting, value := range map[string]string{functionNumber: "2", functionDriver: "kernel"} {
		if is, err := knobs.Read("ens1", setting); is != value || err != nil {
			t.Errorf("%s is %s: %v", setting, is, err)
		}
	}
	if err := knobs.Write("ens1", functionNumber, "4"); err != nil || content(t, root, "class/net/ens1/device/sriov_numvfs") != "4" {
		t.Errorf("it has %s functions: %v", content(t, root, "class/net/ens1/device/sriov_numvfs"), err)
	}
	if got := knobs.Desired(wanted(1, ""), &device.Device{Name: "eth0"}); got[0].Outcome != v1alpha1.NetworkNotApplicable {
		t.Errorf("a device without SR-IOV gets %+v", got)
	}
}

func TestPodsDoNotLoseTheirFunctions(t *testing.T) {
	root, port := withFunctions(t)
	knobs := New(fakenic.Drivers{}, root)
	port.Users = []string{"team-a/train"}
	want := wanted(4, "")
	if got := knobs.Desired(want, port); got[0].Outcome != v1alpha1.NetworkRefused || !strings.Contains(got[0].Reason, "pod team-a/train has a virtual function of this port") {
		t.Errorf("a pod has one, and it wants %+v", got)
	}
	want.VirtualFunctions.EvictPods = true
	if got := knobs.Desired(want, port); got[0].Outcome != "" || !slices.Equal(got[0].Evict, port.Users) {
		t.Errorf("with consent it wants %+v", got)
	}
	if got := knobs.Desired(wanted(2, ""), port); got[0].Outcome != "" || len(got[0].Evict) > 0 {
		t.Errorf("nothing is to change, and it wants %+v", got)
	}
	// A function is used by something other than a pod.
	if err := os.RemoveAll(filepath.Join(root, "sys/bus/pci/devices/0000:41:10.1/net")); err != nil {
		t.Fatal(err)
	}
	for setting, value := range map[string]string{functionNumber: "0", functionDriver: "vfio-pci"} {
		if err := knobs.Write("ens1", setting, value); err == nil || !strings.Contains(err.Error(), "0000:41:10.1 is in a network namespace of its own") {
			t.Errorf("%s: %v", setting, err)
		}
	}
	if content(t, root, "class/net/ens1/device/sriov_numvfs") != "2" {
		t.Error("it has lost its functions")
	}
}

func TestFunctionsGetAnotherDriverByTheKernelsFiles(t *testing.T) {
	root, port := withFunctions(t)
	knobs := New(fakenic.Drivers{}, root)
	if err := knobs.Write("ens1", functionDriver, "vfio-pci"); err != nil {
		t.Fatal(err)
	}
	if override, probed := content(t, root, "bus/pci/devices/0000:41:10.0/driver_override"), content(t, root, "bus/pci/drivers_probe"); override != "vfio-pci" || probed != "0000:41:10.1" {
		t.Errorf("it is to have %s, and %s was probed last", override, probed)
	}
	for hold, want := range map[bool]string{true: "muster-changes-it", false: ""} {
		if err := knobs.HoldBack(port, hold); err != nil {
			t.Fatal(err)
		}
		if got := content(t, root, "bus/pci/devices/0000:41:10.1/driver_override"); got != want {
			t.Errorf("held back: %t, and it is to have %q", hold, got)
		}
	}
	if err := os.RemoveAll(filepath.Join(root, "sys/bus/pci/drivers/vfio-pci")); err != nil {
		t.Fatal(err)
	}
	if got := knobs.Desired(wanted(nil, "vfio-pci"), port); got[0].Outcome != v1alpha1.NetworkRefused || !strings.Contains(got[0].Reason, "modprobe vfio-pci") {
		t.Errorf("without the driver it wants %+v", got)
	}
}
