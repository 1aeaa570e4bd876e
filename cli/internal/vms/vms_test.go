package vms

import (
	"errors"
	"io"
	"os/exec"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilexec "k8s.io/client-go/util/exec"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

func TestVMListShowsAddressAndReason(t *testing.T) {
	of := func(name string, s v1alpha1.LightVMStatus) v1alpha1.LightVM {
		return v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: s}
	}
	started := metav1.Now()
	tab := vmTable([]v1alpha1.LightVM{
		of("t1", v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMRunning, Address: "10.0.0.7", Node: "n1", StartedAt: &started}),
		of("t2", v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMWaiting, Message: "waiting for capacity"}),
	}, "team", (&workload.StatusInputs{}).Describer(jobview.LightVM, nil))
	if tab.Summary != "1 of 2 light VMs is running." {
		t.Error(tab.Summary)
	}
	for i, want := range []string{"t1 Running 10.0.0.7 n1 0s -", "t2 Waiting - - - waiting for capacity"} {
		if got := strings.Join(tab.Rows[i].Cells, " "); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

// A VM that was powered off from inside has a status message, which must not block a resize.
func TestStoppedVMCountsAsResized(t *testing.T) {
	vm := &v1alpha1.LightVM{Status: v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMRunning, Message: "its size is being changed"}}
	if isResized(vm, nil) {
		t.Error("a running VM counts as resized before its node reports the new size")
	}
	for _, phase := range []v1alpha1.LightVMPhase{v1alpha1.LightVMStopped, v1alpha1.LightVMFailed} {
		vm.Spec.Stopped, vm.Status.Phase, vm.Status.Message = true, phase, "it was powered off from within"
		if !isResized(vm, nil) || !isDown(vm, nil) {
			t.Errorf("a VM in phase %s does not count as resized", phase)
		}
	}
}

func TestPlatformMatchesMachineType(t *testing.T) {
	for machine, want := range map[string]string{"x86_64": "linux/amd64", "aarch64": "linux/arm64", "riscv64": "linux/riscv64"} {
		if got := platformNamed(machine); got.String() != want {
			t.Errorf("%s is %s", machine, got)
		}
	}
}

func TestQuoteProtectsNamesFromTheShell(t *testing.T) {
	if got := quote("it's $HOME"); got != `'it'\''s $HOME'` {
		t.Error(got)
	}
}

func TestAListShowsTheCauseFromThePods(t *testing.T) {
	const cause = `secret "keys" not found`
	vm := v1alpha1.LightVM{
		ObjectMeta: metav1.ObjectMeta{Name: "t1"}, Status: v1alpha1.LightVMStatus{Phase: v1alpha1.LightVMStarting, Message: "a guess"},
	}
	pod := corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: "t1-vm", Labels: map[string]string{v1alpha1.LightVMLabel: "t1"}},
		Spec:       corev1.PodSpec{NodeName: "n1", Containers: []corev1.Container{{Name: "main"}}},
		Status: corev1.PodStatus{Phase: corev1.PodPending, ContainerStatuses: []corev1.ContainerStatus{{
			Name: "main", State: corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: "CreateContainerConfigError", Message: cause}},
		}}},
	}
	got := vmTable([]v1alpha1.LightVM{vm}, "team", (&workload.StatusInputs{}).Describer(jobview.LightVM, []corev1.Pod{pod})).Rows[0]
	if !strings.Contains(got.Cells[5], cause) || got.Tone != output.ToneAction {
		t.Errorf("got %+v, want %q", got, cause)
	}
}

func TestTheExitCodeOfARemoteCommandIsKept(t *testing.T) {
	for _, err := range []error{exec.CommandContext(t.Context(), "sh", "-c", "exit 7").Run(), utilexec.CodeExitError{Err: io.EOF, Code: 7}} {
		if got := withExitStatus(err); !errors.Is(got, output.ExitStatus(7)) {
			t.Errorf("%T: got %v", err, got)
		}
	}
}

func TestTheProxyCommandGetsTheGlobalFlags(t *testing.T) {
	root, got := &cobra.Command{}, ""
	root.PersistentFlags().String("context", "", "")
	root.PersistentFlags().String("unset", "", "")
	root.PersistentFlags().StringArray("as-group", nil, "")
	root.AddCommand(&cobra.Command{Use: "ssh", Run: func(cmd *cobra.Command, _ []string) { got = strings.Join(connectionFlags(cmd), " ") }})
	root.SetArgs([]string{"ssh", "--context=test", "--as-group=a", "--as-group=b"})
	if err := root.Execute(); err != nil || got != "'--as-group=a' '--as-group=b' '--context=test'" {
		t.Errorf("got %s (%v)", got, err)
	}
}
