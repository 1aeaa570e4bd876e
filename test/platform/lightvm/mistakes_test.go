package lightvm

import (
	"context"
	"crypto/ed25519"
	"encoding/pem"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
)

// requireExit runs the muster binary, which ssh also needs as its ProxyCommand, and checks its exit code and output.
func (s *fixture) requireExit(t *testing.T, code int, want string, args ...string) string {
	t.Helper()
	muster := exec.CommandContext(s.ctx, filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster"),
		append([]string{"--kubeconfig=" + s.Kubeconfig(), "--namespace=default"}, args...)...)
	output, err := muster.CombinedOutput()
	t.Logf("muster %s\n%s", strings.Join(args, " "), output)
	if muster.ProcessState.ExitCode() != code || !strings.Contains(string(output), want) {
		t.Fatalf("got %v, want exit code %d and the output %q", err, code, want)
	}
	return string(output)
}

// correctMistakes creates a VM with a wrong image and a wrong first-start script, and corrects both. It then resizes
// and drains the VM.
func (s *fixture) correctMistakes(t *testing.T) {
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	block, errBlock := ssh.MarshalPrivateKey(private, "")
	public, errPublic := ssh.NewPublicKey(private.Public())
	if err := errors.Join(errBlock, errPublic); err != nil {
		t.Fatal(err)
	}
	identity, script := filepath.Join(t.TempDir(), "id"), filepath.Join(t.TempDir(), "script")
	if err := errors.Join(
		os.WriteFile(identity, pem.EncodeToMemory(block), 0o600), os.WriteFile(identity+".pub", ssh.MarshalAuthorizedKey(public), 0o600),
		os.WriteFile(script, []byte("echo wrong >> /root/runs\naptget update\n"), 0o600),
	); err != nil {
		t.Fatal(err)
	}
	remote := func(code int, command string) string {
		t.Helper()
		return s.requireExit(t, code, "", "vm", "ssh", "t3", "-i", identity, "--", command)
	}

	s.requireExit(t, 0, "created", "vm", "create", "no-keys", "--ephemeral", "--ssh-keys-secret=absent")
	s.requireExit(t, 1, "no init", "vm", "create", "t3", "--image=muster.local/pause:1", "--ephemeral", "--disruption-budget",
		"--ssh-key="+identity+".pub", "--first-start="+script, "--wait")
	s.change(t, "t3", func(spec *v1alpha1.LightVMSpec) { spec.Image, spec.Resources = "", corev1.ResourceRequirements{} })
	s.awaitRestart(t, "t3")
	s.requireExit(t, 1, "exit code 127", "vm", "start", "t3", "--wait")
	s.requireExit(t, 0, "aptget: not found", "vm", "list")
	if got := remote(7, "echo out; exit 7"); got != "out\n" {
		t.Errorf("ssh printed %q", got)
	}

	// The VM has started without limits, and its failed script must not delay the resize.
	s.requireExit(t, 0, "is resized", "vm", "resize", "t3", "--cpu=1", "--memory=300Mi", "--wait")
	remote(0, `until free -m | grep -q '^Mem: *300 '; do sleep 0.2; done`)
	remote(0, `f=/sys/fs/cgroup/memory.oom.group; while grep -qs 1 $f; do sleep 0.2; done`)

	s.change(t, "t3", func(spec *v1alpha1.LightVMSpec) { spec.FirstStart = "sleep 3; echo right >> /root/runs" })
	for range 2 {
		s.requireExit(t, 0, "is running", "vm", "reboot", "t3", "--wait")
		if got := remote(0, "systemctl is-system-running --wait; cat /root/runs"); got != "running\nwrong\nright\n" {
			t.Errorf("after a reboot, the scripts have written %q", got)
		}
		if got := s.await(t, "t3", "running", inPhase(v1alpha1.LightVMRunning)).Status; got.FirstStart.State != v1alpha1.FirstStartSucceeded {
			t.Errorf("status = %+v, want a script that has succeeded", got)
		}
	}

	evict := func(ctx context.Context) error {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "t3-vm"}}
		return s.SubResource("eviction").Create(ctx, pod, &policyv1.Eviction{})
	}
	if err := evict(s.ctx); !apierrors.HasStatusCause(err, policyv1.DisruptionBudgetCause) {
		t.Fatalf("the budget does not refuse an eviction: %v", err)
	}
	s.change(t, "t3", func(spec *v1alpha1.LightVMSpec) { spec.DisruptionBudget = false })
	if err := wait.PollUntilContextCancel(s.ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		return evict(ctx) == nil, nil
	}); err != nil {
		t.Errorf("without a budget, the eviction is still refused: %v", err)
	}
	s.requireExit(t, 0, "is gone", "vm", "delete", "t3", "--wait")

	s.await(t, "no-keys", "naming the missing Secret", func(vm *v1alpha1.LightVM) bool {
		return strings.Contains(vm.Status.Message, `secret "absent" not found`)
	})
	s.requireExit(t, 0, "is gone", "vm", "delete", "no-keys", "--wait")
}

// awaitRestart waits until a failed VM has left the phase Failed.
func (s *fixture) awaitRestart(t *testing.T, name string) {
	t.Helper()
	vm := &v1alpha1.LightVM{}
	if err := wait.PollUntilContextCancel(s.ctx, 50*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		err := s.Get(ctx, client.ObjectKey{Namespace: "default", Name: name}, vm)
		return vm.Status.Phase != v1alpha1.LightVMFailed, err
	}); err != nil {
		t.Fatalf("%s does not start again: %v; status: %+v", name, err, vm.Status)
	}
}
