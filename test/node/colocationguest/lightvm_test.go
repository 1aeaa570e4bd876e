package colocationguest

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/machineimage"
	"muster.sh/muster/test/testcluster"
)

const operatorsConfig = `
apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
lightVMs: {image: "` + machineimage.Local + `", machineImage: "` + machineimage.Local + `"}
`

// lightVM has no first-start script, because the operator cannot read the logs of a pod in a guest.
const lightVM = `
apiVersion: muster.sh/v1alpha1
kind: LightVM
metadata: {name: t1, namespace: default}
spec:
  disk: {ephemeral: true}
  resources: {limits: {cpu: 700m, memory: 192Mi, ephemeral-storage: 400Mi}}
`

// limits prints the limits of a VM's cgroup, and the memory in MiB that free reports.
const limits = `cd /sys/fs/cgroup; echo $(cat cpu.max memory.max memory.oom.group; free -m | awk '/^Mem/ { print $2 }')`

func TestLightVMWithCgroupV2(t *testing.T) {
	f := start(t, testcluster.Spec{Operators: true, OperatorsConfig: operatorsConfig}, localcluster.MachineImage)
	f.startAgent(t)
	vm := &unstructured.Unstructured{}
	must(t, yaml.Unmarshal([]byte(lightVM), vm))
	must(t, f.Apply(f.ctx, vm))
	pod := f.awaitPod(t, "t1-vm")

	t.Run("systemd boots", func(t *testing.T) {
		if got := f.run(t, pod, "systemctl is-system-running --wait || systemctl --failed"); got != "running" {
			t.Error(got)
		}
	})
	t.Run("root cannot raise the limits", func(t *testing.T) {
		f.run(t, pod, "! echo max > /sys/fs/cgroup/memory.max")
		f.awaitOutput(t, pod, limits, "70000 100000 201326592 0 192")
	})
	t.Run("a unit has its own limits", func(t *testing.T) {
		const unit = "systemd-run --quiet --pipe --unit small -p MemoryMax=32M cat /sys/fs/cgroup/system.slice/small.service/memory.max"
		if got := f.number(t, pod, unit); got != 32*mib {
			t.Errorf("memory.max = %.0f, want 32 MiB", got)
		}
	})
	t.Run("a resize needs no reboot", func(t *testing.T) {
		_, err := f.Dynamic.Resource(v1alpha1.GroupVersion.WithResource("lightvms")).Namespace(pod.Namespace).Patch(f.ctx, vm.GetName(),
			types.MergePatchType, []byte(`{"spec": {"resources": {"limits": {"cpu": "800m", "memory": "256Mi"}}}}`), metav1.PatchOptions{})
		must(t, err)
		f.awaitOutput(t, pod, limits, "80000 100000 268435456 0 256")
	})
	t.Run("running out of memory kills one process", func(t *testing.T) {
		if got := f.number(t, pod, "exec 2> /dev/null; dd if=/dev/zero of=/dev/null bs=300M count=1 || echo $?"); got != 137 {
			t.Errorf("exit code = %.0f, want 137", got)
		}
	})
	t.Run("the ephemeral disk has a quota", func(t *testing.T) {
		f.fill(t, pod, "/root/full", 400)
		f.run(t, pod, "rm /root/full; echo text > /root/small")
	})
	if now := f.awaitPod(t, pod.Name); now.UID != pod.UID || now.Status.ContainerStatuses[0].RestartCount > 0 {
		t.Errorf("the VM has restarted: %v", &now.Status)
	}
}
