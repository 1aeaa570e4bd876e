package agent

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kruntime "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/dynamic/fake"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/netd/change"
	"muster.sh/muster/netd/device"
	"muster.sh/muster/netd/driver/fakenic"
	"muster.sh/muster/netd/knob"
	"muster.sh/muster/netd/plan"
)

// port is a fake port with two virtual functions in a temporary root.
type port struct {
	t    *testing.T
	root string
}

func newPort(t *testing.T) port {
	t.Helper()
	const portDir, function = "sys/class/net/ens1/device/", "sys/bus/pci/devices/0000:41:10.0/"
	root := t.TempDir()
	fakenic.Files(t, root, map[string]string{portDir + "sriov_totalvfs": "8", portDir + "sriov_numvfs": "2", function + "driver_override": "(null)", function + "uevent": ""})
	must(t, os.Symlink("../0000:41:10.0", filepath.Join(root, portDir, "virtfn0")))
	return port{t, root}
}

func (p port) file(path string) string {
	data, err := os.ReadFile(filepath.Join(p.root, "sys", path))
	must(p.t, err)
	return strings.TrimSpace(string(data))
}

func (p port) number() string { return p.file("class/net/ens1/device/sriov_numvfs") }

func (p port) heldBack() bool {
	return p.file("bus/pci/devices/0000:41:10.0/driver_override") == devices.HeldBack
}

// TestPodsAreEvictedOnlyIfAllowed changes a port's number of virtual functions while a pod uses one of them.
func TestPodsAreEvictedOnlyIfAllowed(t *testing.T) {
	port, client := newPort(t), fake.NewSimpleDynamicClient(kruntime.NewScheme())
	knobs := knob.New(fakenic.Drivers{}, port.root)
	changer, err := change.Open(&memory{}, knobs, reachable, "boot")
	must(t, err)
	profile := &v1alpha1.NetworkProfile{ObjectMeta: metav1.ObjectMeta{Name: "ports"}, Spec: v1alpha1.NetworkProfileSpec{
		Mode: v1alpha1.EnforceNetwork, Devices: v1alpha1.NetworkDevices{Names: []string{"ens1"}},
		Settings: v1alpha1.NetworkSettings{VirtualFunctions: &v1alpha1.NetworkFunctions{Number: new(intstr.FromInt32(4))}},
	}}
	store := cache.NewStore(cache.MetaNamespaceKeyFunc)
	must(t, store.Add(toUnstructured(profile, "NetworkProfile")))
	a := &agent{
		Options: Options{Log: slog.New(slog.DiscardHandler)}, knobs: knobs, changer: changer, objects: &objects{profiles: store, client: client},
		evictionErrors: map[string]string{}, unable: map[attempt]string{}, resets: map[attempt][]time.Time{},
	}
	look := func(profiles []*v1alpha1.NetworkProfile, users ...string) *plan.Finding {
		t.Helper()
		a.devices = []*device.Device{{Name: "ens1", Index: 2, Card: true, Users: users, Functions: []string{"0000:41:10.0"}, HeldBack: port.heldBack()}}
		for changed := true; changed; {
			findings := plan.Make(profiles, a.devices, knobs)
			changed, err = a.enforce(t.Context(), findings)
			must(t, err)
			if !changed && len(findings) > 0 {
				a.annotate(findings)
				return findings[0]
			}
		}
		return nil
	}
	all := []*v1alpha1.NetworkProfile{profile}

	f := look(all, "team-a/train")
	if f.Outcome != v1alpha1.NetworkRefused || port.number() != "2" || port.heldBack() || len(client.Actions()) > 0 {
		t.Errorf("without consent it is %s: %s, with %s functions and %v", f.Outcome, f.Reason, port.number(), client.Actions())
	}
	profile.Spec.Settings.VirtualFunctions.EvictPods = true
	f = look(all, "team-a/train")
	if !strings.Contains(f.Reason, "evicted: team-a/train") || port.number() != "2" || !port.heldBack() {
		t.Errorf("with evictPods: reason %s, %s functions, held back: %t", f.Reason, port.number(), port.heldBack())
	}
	actions := client.Actions()
	if len(actions) != 1 || !actions[0].Matches("create", "pods/eviction") || actions[0].GetNamespace() != "team-a" {
		t.Errorf("unexpected API calls: %v", actions)
	}
	if a.releaseFunctions(); port.heldBack() {
		t.Error("once muster-node has ended, no pod gets a function")
	}
	look(all, "team-a/train") // as the next muster-node would
	if look(all); port.number() != "4" || port.heldBack() {
		t.Errorf("the pod has gone, and there are %s functions, held back: %t", port.number(), port.heldBack())
	}
	if look(nil, "team-b/next"); port.number() != "4" {
		t.Errorf("another pod loses its function: there are %s", port.number())
	}
	if look(nil); port.number() != "2" {
		t.Errorf("got %s functions after the profile was removed", port.number())
	}
}
