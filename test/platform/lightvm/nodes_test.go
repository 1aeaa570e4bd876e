package lightvm

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
)

// sizeOf prints the memory in MiB and the number of CPUs that free and top report.
const sizeOf = `free -m | awk '/^Mem/ { print $2 }'; top -b -n 1 -1 -w 200 | grep -o '%Cpu[0-9]' | wc -l`

// awaitOutput waits until a command prints want.
func (s *fixture) awaitOutput(t *testing.T, on *ssh.Client, command, want string) {
	t.Helper()
	var got string
	err := wait.PollUntilContextCancel(s.ctx, 200*time.Millisecond, true, func(context.Context) (bool, error) {
		got = run(t, on, command)
		return got == want, nil
	})
	if err != nil {
		t.Fatalf("%s prints %q, want %q", command, got, want)
	}
}

// requireOwnBoot checks that a LightVM's boot time is the start time of its container.
func requireOwnBoot(t *testing.T, on *ssh.Client, vm *v1alpha1.LightVM) {
	t.Helper()
	const rounding = 3 * time.Second
	for _, command := range []string{`uptime -s`, `ps -o lstart= 1`} {
		boot, err := time.Parse(time.RFC3339, run(t, on, `date -Iseconds -d "$(`+command+`)"`))
		if err != nil || boot.Sub(vm.Status.StartedAt.Time).Abs() > rounding {
			t.Errorf("%s prints %s (%v), but the VM started at %s", command, boot, err, vm.Status.StartedAt)
		}
	}
}

// change updates the spec of a LightVM.
func (s *fixture) change(t *testing.T, name string, how func(*v1alpha1.LightVMSpec)) *v1alpha1.LightVM {
	t.Helper()
	vm := &v1alpha1.LightVM{}
	if err := s.Get(s.ctx, client.ObjectKey{Namespace: "default", Name: name}, vm); err != nil {
		t.Fatal(err)
	}
	was := vm.DeepCopy()
	how(&vm.Spec)
	if err := s.Patch(s.ctx, vm, client.MergeFrom(was)); err != nil {
		t.Fatal(err)
	}
	return vm
}

// move evicts a LightVM's pod, as a drain does, and returns the LightVM once it runs on another node.
func (s *fixture) move(t *testing.T, vm *v1alpha1.LightVM) *v1alpha1.LightVM {
	t.Helper()
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: vm.Status.Node}}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: vm.Namespace, Name: vm.Name + "-vm"}}
	cordon := client.RawPatch(client.Merge.Type(), []byte(`{"spec": {"unschedulable": true}}`))
	if err := errors.Join(s.Patch(s.ctx, node, cordon), s.Delete(s.ctx, pod)); err != nil {
		t.Fatal(err)
	}
	return s.await(t, vm.Name, "running on another node", func(is *v1alpha1.LightVM) bool {
		return is.Status.Phase == v1alpha1.LightVMRunning && is.Status.Node != node.Name
	})
}

// withDataVolume restarts a LightVM whose disk was an overlay on the image, in the mode for nodes without user
// namespaces.
func (s *fixture) withDataVolume(t *testing.T) {
	config, err := s.Config(localcluster.OperatorsComponent)
	if err == nil {
		err = s.SetConfig(localcluster.OperatorsComponent, strings.Replace(config, "lightVMs:\n", "lightVMs:\n  dataVolumes: true\n", 1))
	}
	if err := errors.Join(err, s.Restart(s.ctx, localcluster.OperatorsComponent)); err != nil {
		t.Fatal(err)
	}
	s.change(t, "t1", func(spec *v1alpha1.LightVMSpec) { spec.Stopped = false })
	up := s.await(t, "t1", "running", inPhase(v1alpha1.LightVMRunning))
	if !strings.Contains(up.Status.DataVolume, "only /data, /home, /root persist across reboots") {
		t.Errorf("the status does not describe the data volume: %+v", up.Status)
	}
	on := s.mustLogin(t, up.Status.Address, s.byItsFile)
	if got := run(t, on, "systemctl is-system-running --wait; cat /etc/machine-id; echo kept > /data/a; echo lost > /opt/a"); got != "running\n"+s.id {
		t.Errorf("got %s; failed units: %s", got, run(t, on, "systemctl --failed --no-legend"))
	}
	run(t, on, "echo data >> /data/app.log; echo data | systemd-cat -t test")
	if got := s.awaitLog(t, "app", "data\n"); got != "data\n" {
		t.Errorf("a new pod repeats lines of the log file: %q", got)
	}
	s.awaitLog(t, "journal", "]: data\n")
	end(t, on, "systemctl reboot")
	s.await(t, "t1", "running again", func(vm *v1alpha1.LightVM) bool {
		return vm.Status.Phase == v1alpha1.LightVMRunning && !vm.Status.StartedAt.Equal(up.Status.StartedAt)
	})
	on = s.mustLogin(t, up.Status.Address, s.bySecret)
	// The first-start script has run once for each new root file system.
	s.awaitOutput(t, on, "cat /data/a /opt/a /root/starts /etc/machine-id 2> /dev/null || true", "kept\nfirst\nfirst\nfirst\n"+s.id)
	s.await(t, "t1", "reporting its script", func(vm *v1alpha1.LightVM) bool { return vm.Status.FirstStart.State == v1alpha1.FirstStartSucceeded })
	s.awaitOutput(t, on, "systemctl is-active muster-oom || true", "active")
	end(t, on, "systemctl poweroff")
	s.await(t, "t1", "powered off", func(vm *v1alpha1.LightVM) bool { return vm.Status.Reason == v1alpha1.LightVMPoweredOff })
}
