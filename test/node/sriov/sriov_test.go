// Package sriov tests assigning virtual functions to pods with a real kernel. QEMU emulates the network card, in a
// machine that runs only this test binary.
package sriov

import (
	"os"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/localcluster/guest"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/netd/cni"
)

// The environment variables that make suite NAME=sriov sets to enable emulation.
const (
	emulate  = "MUSTER_EMULATE"
	emulator = "MUSTER_EMULATOR"
)

func TestMain(m *testing.M) {
	switch {
	case os.Getenv("CNI_COMMAND") != "": // The binary was invoked as a CNI plugin.
		os.Exit(cni.Main(nil))
	case os.Getpid() == 1:
		guest.First(m.Run)
	}
	os.Exit(m.Run())
}

// TestInAMachine runs TestFunctions in an emulated machine.
func TestInAMachine(t *testing.T) {
	dir := os.Getenv(emulator)
	if os.Getenv(emulate) == "" || dir == "" {
		slowtest.SkipBecause(t, "emulation takes minutes: run make suite NAME=sriov")
	}
	output, err := guest.Program{
		Emulator: dir, Modules: []string{"igb", "igbvf", "vfio_pci", "vfio_iommu_type1"},
		File: "/proc/self/exe", Args: []string{"-test.v", "-test.run=^TestFunctions$"}, CPUs: 4, MemoryMiB: 1024,
		Devices: []string{
			"-device", "intel-iommu,intremap=on,caching-mode=on", "-device", "pcie-root-port,id=socket,chassis=1",
			"-netdev", "hubport,id=wire,hubid=0", "-device", "igb,bus=socket,netdev=wire,romfile=",
		},
	}.Run(t.Context())
	t.Logf("%s", output)
	if err != nil || !strings.Contains(output, "--- PASS: TestFunctions") {
		t.Errorf("TestFunctions failed in the guest: %v", err)
	}
}
