// Package lightvm tests that LightVMs behave like machines, with real systemd and sshd on a real node.
package lightvm

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// fixture is a cluster that runs LightVMs.
type fixture struct {
	*testcluster.Cluster
	client.Client
	ctx context.Context
	// id and hostKey identify the LightVM t1.
	id, hostKey string
	// The users of t1. One key is in its Secret, and the other is in its authorized_keys file.
	bySecret, byItsFile person
}

func TestPeopleWorkOnLightVMs(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 18*time.Minute)
	image, err := localcluster.MachineImage(ctx)
	if err != nil {
		t.Fatal(err)
	}
	disks := t.TempDir()
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 2, CPUs: 4, Operators: true, SharedFolders: []string{disks}, FixedAddresses: true})
	if err := c.LoadImage(ctx, image); err != nil {
		t.Fatal(err)
	}
	known := runtime.NewScheme()
	if err := errors.Join(scheme.AddToScheme(known), v1alpha1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	objects, err := client.New(c.RESTConfig(), client.Options{Scheme: known})
	if err != nil {
		t.Fatal(err)
	}
	s := &fixture{Cluster: c, Client: objects, ctx: ctx}
	s.provide(t, disks, "t1-disk")
	pool := &v1alpha1.IPPool{ObjectMeta: metav1.ObjectMeta{Name: "games"}, Spec: v1alpha1.IPPoolSpec{Subnet: "192.168.88.224/27"}}
	if err := s.Create(ctx, pool); err != nil {
		t.Fatal(err)
	}
	t.Run("SSH keys can change and the disk persists", s.work)
	t.Run("a VM is saved as an image", func(t *testing.T) { s.save(t, image) })
	t.Run("mistakes are reported and corrected", s.correctMistakes)
	t.Run("with a data volume where nodes have no user namespaces", s.withDataVolume)
	t.Run("a VM reports why it cannot start", s.refused)
	t.Run("a deleted VM releases its address", s.leave)
}

// provide creates a volume for a disk, because the cluster has no provisioner.
func (s *fixture) provide(t *testing.T, dir, claim string) {
	t.Helper()
	err := s.Create(s.ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: claim},
		Spec: corev1.PersistentVolumeSpec{
			Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("10Gi")}, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: dir}},
			ClaimRef:               &corev1.ObjectReference{Namespace: "default", Name: claim},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// await waits until a LightVM satisfies a condition.
func (s *fixture) await(t *testing.T, name, what string, is func(*v1alpha1.LightVM) bool) *v1alpha1.LightVM {
	t.Helper()
	vm := &v1alpha1.LightVM{}
	err := wait.PollUntilContextCancel(s.ctx, 50*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		if err := s.Get(ctx, client.ObjectKey{Namespace: "default", Name: name}, vm); err != nil {
			return false, err
		}
		if vm.Status.Phase == v1alpha1.LightVMFailed && !is(vm) {
			return false, fmt.Errorf("the VM failed: %s", vm.Status.Message)
		}
		return is(vm), nil
	})
	if err != nil {
		t.Fatalf("wait until %s is %s: %v; status: %+v", name, what, err, vm.Status)
	}
	return vm
}

func inPhase(phase v1alpha1.LightVMPhase) func(*v1alpha1.LightVM) bool {
	return func(vm *v1alpha1.LightVM) bool { return vm.Status.Phase == phase }
}

func size(cpu, memory string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory)}
}

// key is an SSH login key.
type key struct {
	ssh.Signer
	line string
}

func newKey(t *testing.T) key {
	t.Helper()
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := ssh.NewSignerFromKey(private)
	if err != nil {
		t.Fatal(err)
	}
	return key{signer, string(ssh.MarshalAuthorizedKey(signer.PublicKey()))}
}

// person is a user with a login key and the expected host keys.
type person struct {
	key
	machines map[string]string
}

// login logs in as root from outside the LightVM's network namespace.
func (s *fixture) login(address string, by person) (*ssh.Client, error) {
	at := net.JoinHostPort(address, "22")
	connection, err := s.Dial(at)
	if err != nil {
		return nil, err
	}
	talk, channels, requests, err := ssh.NewClientConn(connection, at, &ssh.ClientConfig{
		User: "root", Auth: []ssh.AuthMethod{ssh.PublicKeys(by)}, Timeout: time.Minute,
		HostKeyCallback: func(name string, _ net.Addr, key ssh.PublicKey) error {
			now := ssh.FingerprintSHA256(key)
			if was, met := by.machines["t1"]; met && was != now {
				return fmt.Errorf("the host key of %s changed from %s to %s", name, was, now)
			}
			by.machines["t1"] = now
			return nil
		},
	})
	if err != nil {
		return nil, err
	}
	return ssh.NewClient(talk, channels, requests), nil
}

// run runs a command in a new SSH session and returns its output.
func run(t *testing.T, on *ssh.Client, command string) string {
	t.Helper()
	session, err := on.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	output, err := session.CombinedOutput(command)
	if err != nil {
		t.Fatalf("%s: %v: %s", command, err, output)
	}
	return strings.TrimSpace(string(output))
}

// end runs a command that stops the LightVM, so the connection may close before the command returns.
func end(t *testing.T, on *ssh.Client, command string) {
	t.Helper()
	session, err := on.NewSession()
	if err != nil {
		t.Fatal(err)
	}
	defer session.Close()
	output, err := session.CombinedOutput(command)
	if err != nil && !errors.As(err, new(*ssh.ExitMissingError)) {
		t.Fatalf("%s: %v: %s", command, err, output)
	}
}

func (s *fixture) mustLogin(t *testing.T, address string, by person) *ssh.Client {
	t.Helper()
	on, err := s.login(address, by)
	if err != nil {
		t.Fatal(err)
	}
	return on
}

func (s *fixture) work(t *testing.T) {
	first, second, own := newKey(t), newKey(t), newKey(t)
	seen := map[string]string{}
	keys := &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "keys"}, StringData: map[string]string{"ann": first.line}}
	vm := &v1alpha1.LightVM{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "t1"},
		Spec: v1alpha1.LightVMSpec{
			Address: &v1alpha1.LightVMAddress{Pool: "games"}, LogFiles: []v1alpha1.LogFile{{Name: "app", Path: "/data/app.log"}}, LogJournal: true,
			SSHKeys: keys.Name, FirstStart: "echo first >> /root/starts", Resources: corev1.ResourceRequirements{Limits: size("500m", "512Mi")},
		},
	}
	for _, o := range []client.Object{keys, vm} {
		if err := s.Create(s.ctx, o); err != nil {
			t.Fatal(err)
		}
	}
	up := s.await(t, "t1", "running", inPhase(v1alpha1.LightVMRunning))
	if up.Status.Address != "192.168.88.226" || up.Status.ReservedAddress != up.Status.Address {
		t.Errorf("address = %s, reserved address = %s, want 192.168.88.226 for both", up.Status.Address, up.Status.ReservedAddress)
	}
	t.Logf("the VM accepts logins %s after its creation", time.Since(up.CreationTimestamp.Time))
	on := s.mustLogin(t, up.Status.Address, person{first, seen})
	if got := run(t, on, "hostname; systemctl is-system-running --wait; systemctl is-active prometheus-node-exporter"); got != "t1\nrunning\nactive" {
		t.Errorf("got %s; failed units: %s", got, run(t, on, "systemctl --failed --no-legend"))
	}
	const scrape = `bash -c 'exec 3<>/dev/tcp/127.0.0.1/9100; printf "GET /metrics HTTP/1.0\r\n\r\n" >&3; grep ^node_filesystem_size <&3'`
	if got := run(t, on, scrape); !strings.Contains(got, `mountpoint="/"`) {
		t.Errorf("the monitoring agent does not report the root file system: %s", got)
	}
	if got := run(t, on, "getent hosts t1.default.svc"); !strings.HasPrefix(got, up.Status.Address+" ") {
		t.Errorf("the VM's name resolves to %s, want %s", got, up.Status.Address)
	}
	if got := run(t, on, "mount -t tmpfs none /mnt 2>/dev/null || echo refused"); got != "refused" {
		t.Errorf("the VM can mount file systems: %s", got)
	}
	run(t, on, "echo '"+strings.TrimSpace(own.line)+"' >> /root/.ssh/authorized_keys || { mkdir -m 700 /root/.ssh; echo '"+strings.TrimSpace(own.line)+"' > /root/.ssh/authorized_keys; }")
	id := run(t, on, "rm /etc/motd; cat /etc/machine-id")
	s.id, s.hostKey, s.bySecret, s.byItsFile = id, seen["t1"], person{second, seen}, person{own, seen}
	if got := run(t, on, sizeOf); got != "512\n1" {
		t.Errorf("memory and CPUs = %q, want 512 MiB and 1 CPU", got)
	}
	requireOwnBoot(t, on, up)
	t.Log(run(t, on, "free -m; top -b -n 1"))
	run(t, on, "mkdir -p /data; echo one > /data/app.log; echo marker | systemd-cat -t test")
	s.awaitLog(t, "app", "one\n")
	s.awaitLog(t, "journal", "]: marker\n")
	run(t, on, "echo two >> /data/app.log; mv /data/app.log /data/app.log.1; echo three > /data/app.log; "+logAtShutdown)
	s.awaitLog(t, "app", "three\n")

	t.Run("a login survives a resize and a kubelet restart", func(t *testing.T) {
		vm = s.change(t, "t1", func(spec *v1alpha1.LightVMSpec) { spec.Resources.Limits = size("2", "1Gi") })
		s.await(t, "t1", "resized", func(is *v1alpha1.LightVM) bool {
			return is.Status.ObservedGeneration == vm.Generation && is.Status.Message == ""
		})
		pod := &corev1.Pod{}
		if err := s.Get(s.ctx, client.ObjectKey{Namespace: "default", Name: "t1-vm"}, pod); err != nil {
			t.Fatal(err)
		}
		if got := pod.Status.ContainerStatuses[0]; got.RestartCount > 0 || got.Resources.Limits.Memory().String() != "1Gi" {
			t.Errorf("container status = %+v, want 1Gi and no restart", got)
		}
		if pod.Status.QOSClass != corev1.PodQOSGuaranteed {
			t.Errorf("QoS class = %s, want Guaranteed", pod.Status.QOSClass)
		}
		run(t, on, "systemctl kill --signal=KILL muster-size")
		s.awaitOutput(t, on, sizeOf, "1024\n2")
		// Beside another pod, a larger size waits.
		neighbor := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "neighbor"}, Spec: corev1.PodSpec{
			NodeName:   up.Status.Node,
			Containers: []corev1.Container{{Name: "main", Image: "muster.local/pause:1", Resources: corev1.ResourceRequirements{Requests: size("1", "16Mi")}}},
		}}
		if err := s.Create(s.ctx, neighbor); err != nil {
			t.Fatal(err)
		}
		if err := s.Pods.Await(s.ctx, "the neighbor runs", func(pods []*corev1.Pod) bool {
			return testcluster.Count(pods, func(p *corev1.Pod) bool { return p.Name == neighbor.Name && testcluster.Running(p) }) == 1
		}); err != nil {
			t.Fatal(err)
		}
		s.change(t, "t1", func(spec *v1alpha1.LightVMSpec) { spec.Resources.Limits = size("3500m", "2Gi") })
		s.await(t, "t1", "waiting", func(is *v1alpha1.LightVM) bool { return is.Status.Reason == "WaitingForCapacity" })
		// If the other pod arrives just after the operator's check, the kubelet defers the size. The machine keeps showing its current size.
		resized := pod.DeepCopy()
		resized.Spec.Containers[0].Resources.Limits, resized.Spec.Containers[0].Resources.Requests = size("3500m", "2Gi"), size("3500m", "2Gi")
		if err := s.SubResource("resize").Patch(s.ctx, resized, client.StrategicMergeFrom(pod)); err != nil {
			t.Fatal(err)
		}
		s.await(t, "t1", "deferred", func(is *v1alpha1.LightVM) bool {
			return strings.HasPrefix(is.Status.Message, "waiting for the resize")
		})
		s.awaitOutput(t, on, "cat /run/muster/limits/cpu", "3500")
		run(t, on, `touch /run/mark; until [ /proc/stat -nt /run/mark ]; do sleep 0.1; done`)
		if got := run(t, on, sizeOf); got != "1024\n2" {
			t.Errorf("before the kubelet grants a size, the machine shows %q", got)
		}
		vm = s.change(t, "t1", func(spec *v1alpha1.LightVMSpec) { spec.Resources.Limits = size("2", "1Gi") })
		s.await(t, "t1", "back at its earlier size", func(is *v1alpha1.LightVM) bool {
			return is.Status.ObservedGeneration == vm.Generation && is.Status.Message == ""
		})
		if err := s.KillDaemon(up.Status.Node, "kubelet"); err != nil {
			t.Fatal(err)
		}
		run(t, on, "true")
	})
	t.Run("a reboot keeps address and disk", func(t *testing.T) {
		end(t, on, "systemctl reboot")
		again := s.await(t, "t1", "running again", func(vm *v1alpha1.LightVM) bool {
			return vm.Status.Phase == v1alpha1.LightVMRunning && !vm.Status.StartedAt.Equal(up.Status.StartedAt)
		})
		if again.Status.Address != up.Status.Address {
			t.Errorf("the address changed from %s to %s", up.Status.Address, again.Status.Address)
		}
		on = s.mustLogin(t, again.Status.Address, person{own, seen})
		if got := run(t, on, "cat /etc/machine-id"); got != id {
			t.Errorf("the machine ID changed from %s to %s", id, got)
		}
		requireOwnBoot(t, on, again)
		run(t, on, "echo rebooted >> /data/app.log; echo rebooted | systemd-cat -t test; "+logAtShutdown)
		if got := s.awaitLog(t, "app", "rebooted\n"); got != "one\ntwo\nthree\nlast\nrebooted\n" {
			t.Errorf("the log file's source printed %q", got)
		}
		if got := s.awaitLog(t, "journal", "]: rebooted\n"); strings.Count(got, "]: marker\n") != 1 {
			t.Errorf("the journal repeats or loses entries:\n%s", got)
		}
	})
	t.Run("keys change during a login", func(t *testing.T) {
		keys.StringData, keys.Data = nil, map[string][]byte{"bob": []byte(second.line)}
		if err := s.Update(s.ctx, keys); err != nil {
			t.Fatal(err)
		}
		err := wait.PollUntilContextCancel(s.ctx, time.Second, true, func(context.Context) (bool, error) {
			_, err := s.login(up.Status.Address, person{second, seen})
			return err == nil, nil
		})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.login(up.Status.Address, person{first, seen}); err == nil {
			t.Error("a removed key can still log in")
		}
		run(t, on, "true") // The session is still open.
		s.mustLogin(t, up.Status.Address, person{own, seen})
	})
	t.Run("a power-off deletes the pod and keeps the disk", func(t *testing.T) {
		followed, err := s.logRequest("app", true)
		if err != nil {
			t.Fatal(err)
		}
		defer followed.Close()
		end(t, on, "systemctl poweroff")
		if got, err := io.ReadAll(followed); !strings.HasSuffix(string(got), "rebooted\nlast\n") {
			t.Errorf("the log does not end with the line from the shutdown: %q (%v)", got, err)
		}
		off := s.await(t, "t1", "stopped", func(vm *v1alpha1.LightVM) bool { return vm.Status.Phase == v1alpha1.LightVMStopped && vm.Spec.Stopped })
		if off.Status.Reason != v1alpha1.LightVMPoweredOff {
			t.Errorf("status = %+v, want a powered-off VM", off.Status)
		}
		s.change(t, "t1", func(spec *v1alpha1.LightVMSpec) { spec.Stopped = false })
		again := s.await(t, "t1", "running again", inPhase(v1alpha1.LightVMRunning))
		if again.Status.Address != up.Status.Address {
			t.Errorf("the address changed from %s to %s", up.Status.Address, again.Status.Address)
		}
		on := s.mustLogin(t, again.Status.Address, person{own, seen})
		if got := run(t, on, "cat /etc/machine-id /root/starts"); got != id+"\nfirst" {
			t.Errorf("unexpected machine ID or first-start output: %s", got)
		}
	})
	t.Run("address and disk follow the VM to another node", func(t *testing.T) {
		moved := s.move(t, s.await(t, "t1", "running", inPhase(v1alpha1.LightVMRunning)))
		if moved.Status.Address != up.Status.Address {
			t.Errorf("the address changed from %s to %s", up.Status.Address, moved.Status.Address)
		}
		if got := run(t, s.mustLogin(t, up.Status.Address, person{own, seen}), "cat /etc/machine-id /root/starts"); got != id+"\nfirst" {
			t.Errorf("unexpected machine ID or first-start output: %s", got)
		}
	})
}

func (s *fixture) refused(t *testing.T) {
	for name, tc := range map[string]struct {
		spec v1alpha1.LightVMSpec
		says string
	}{
		"no-init": {v1alpha1.LightVMSpec{Image: "muster.local/pause:1", Disk: v1alpha1.LightVMDisk{Ephemeral: true}}, "no init"},
	} {
		vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}, Spec: tc.spec}
		if err := s.Create(s.ctx, vm); err != nil {
			t.Fatal(err)
		}
		got := s.await(t, name, "failed", inPhase(v1alpha1.LightVMFailed))
		if !strings.Contains(got.Status.Message, tc.says) {
			t.Errorf("%s: the message is %q", name, got.Status.Message)
		}
	}
	second := &v1alpha1.LightVM{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "second"},
		Spec:       v1alpha1.LightVMSpec{Disk: v1alpha1.LightVMDisk{Ephemeral: true}, Address: &v1alpha1.LightVMAddress{Pool: "games", IP: "192.168.88.226"}},
	}
	if err := s.Create(s.ctx, second); err != nil {
		t.Fatal(err)
	}
	s.await(t, second.Name, "reporting that its address is taken", func(vm *v1alpha1.LightVM) bool {
		return strings.Contains(vm.Status.Message, "another light VM has the address 192.168.88.226")
	})
	for _, subnet := range []string{"10.0.0.1/16", "10.0.0.0/31", "fd00::/64", "games"} {
		err := s.Create(s.ctx, &v1alpha1.IPPool{ObjectMeta: metav1.ObjectMeta{Name: "wrong"}, Spec: v1alpha1.IPPoolSpec{Subnet: subnet}})
		if err == nil || !strings.Contains(err.Error(), "must be an IPv4 network from /8 to /30") {
			t.Errorf("%s: error %v", subnet, err)
		}
	}
	for _, name := range []string{"1st", "a.b", strings.Repeat("a", 53)} {
		err := s.Create(s.ctx, &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}})
		if err == nil || !strings.Contains(err.Error(), "is its host name") {
			t.Errorf("%s: error %v", name, err)
		}
	}
	vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "disk"}, Spec: v1alpha1.LightVMSpec{Stopped: true}}
	if err := s.Create(s.ctx, vm); err != nil {
		t.Fatal(err)
	}
	if err := s.Status().Patch(s.ctx, vm, client.RawPatch(client.Merge.Type(), []byte(`{"status": {"diskSize": "10Gi"}}`))); err != nil {
		t.Fatal(err)
	}
	for _, c := range [][2]string{{"20Gi", ""}, {"10Gi", ""}, {"9Gi", "can't shrink"}} {
		size, says := c[0], c[1]
		err := s.Patch(s.ctx, vm, client.RawPatch(client.Merge.Type(), fmt.Appendf(nil, `{"spec": {"disk": {"size": %q}}}`, size)))
		if (err == nil) != (says == "") || err != nil && !strings.Contains(err.Error(), says) {
			t.Errorf("%s: error %v", size, err)
		}
	}
}

// leave deletes the LightVM that holds an address that another LightVM is waiting for.
func (s *fixture) leave(t *testing.T) {
	if err := s.Delete(s.ctx, &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: "t1"}}); err != nil {
		t.Fatal(err)
	}
	s.await(t, "second", "running with the address", func(vm *v1alpha1.LightVM) bool {
		return vm.Status.Phase == v1alpha1.LightVMRunning && vm.Status.Address == "192.168.88.226"
	})
	pool := &v1alpha1.IPPool{}
	err := wait.PollUntilContextCancel(s.ctx, 50*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		err := s.Get(ctx, client.ObjectKey{Name: "games"}, pool)
		return pool.Status == v1alpha1.IPPoolStatus{Used: 1, Free: 28}, err
	})
	if err != nil {
		t.Errorf("pool status = %+v: %v", pool.Status, err)
	}
}
