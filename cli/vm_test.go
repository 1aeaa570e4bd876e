package cli

import (
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
)

func TestVMsTellWhereTheyAreAndWhyTheyWait(t *testing.T) {
	of := func(name string, s v1alpha1.LightVMStatus) v1alpha1.LightVM {
		return v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: s}
	}
	started := metav1.Now()
	tab := vmTable([]v1alpha1.LightVM{
		of("t1", v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMRunning, Address: "10.0.0.7", Node: "n1", StartedAt: &started}),
		of("t2", v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMWaiting, Message: "waiting for capacity"}),
	}, "team")
	if tab.summary != "1 of 2 light VMs is running." {
		t.Error(tab.summary)
	}
	for i, want := range []string{"t1 Running 10.0.0.7 n1 0s -", "t2 Waiting - - - waiting for capacity"} {
		if got := strings.Join(tab.rows[i].cells, " "); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// Whoever has powered a machine off from within finds that said of it, and can resize it.
func TestAMachineThatDoesntRunHasItsSize(t *testing.T) {
	vm := &v1alpha1.LightVM{Status: v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMRunning, Message: "its size is being changed"}}
	if isResized(vm, nil) {
		t.Error("one that runs has it before its node says so")
	}
	for _, phase := range []v1alpha1.LightVMPhase{v1alpha1.LightVMStopped, v1alpha1.LightVMFailed} {
		vm.Spec.Stopped, vm.Status.Phase, vm.Status.Message = true, phase, "it was powered off from within"
		if !isResized(vm, nil) || !isDown(vm, nil) {
			t.Errorf("one that is %s is waited for", phase)
		}
	}
}

func TestAnImageIsOfTheMachinesPlatform(t *testing.T) {
	for machine, want := range map[string]string{"x86_64": "linux/amd64", "aarch64": "linux/arm64", "riscv64": "linux/riscv64"} {
		if got := platformNamed(machine); got.String() != want {
			t.Errorf("%s is %s", machine, got)
		}
	}
}

func TestAShellReadsNamesAsTheyAre(t *testing.T) {
	if got := quote("it's $HOME"); got != `'it'\''s $HOME'` {
		t.Error(got)
	}
}
