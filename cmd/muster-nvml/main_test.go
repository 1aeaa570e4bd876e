package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/gpureport"
)

// runNVML runs the binary from make build, which uses cgo, unlike the tests, and returns its report.
func runNVML(t *testing.T, args ...string) *gpureport.Report {
	t.Helper()
	program := filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-nvml")
	if _, err := os.Stat(program); err != nil {
		t.Skip("run make build first: ", err)
	}
	out, err := exec.CommandContext(t.Context(), program, args...).Output()
	if err != nil {
		t.Fatal(err)
	}
	report, err := gpureport.Parse(out)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestMockedGPUsAreTheSameAfterARestart(t *testing.T) {
	first, again, other := runNVML(t, "--mock-gpus=8", "--name=a"), runNVML(t, "--mock-gpus=8", "--name=a"), runNVML(t, "--mock-gpus=8", "--name=b")
	for i, gpu := range first.GPUs {
		if gpu.UUID != again.GPUs[i].UUID || gpu.UUID == other.GPUs[i].UUID {
			t.Errorf("GPU %d is %s, then %s, and on another node %s", i, gpu.UUID, again.GPUs[i].UUID, other.GPUs[i].UUID)
		}
		if first.CDI.Devices[i].Name != gpu.UUID || len(gpu.NVLinks) != 7 {
			t.Errorf("containers get %+v with GPU %+v", first.CDI.Devices[i], gpu)
		}
	}
	if len(first.GPUs) != 8 {
		t.Errorf("got %d GPUs", len(first.GPUs))
	}
}

func TestLostGPUDoesNotAffectOthers(t *testing.T) {
	report := runNVML(t, "--mock-gpus=8", "--mock-lost=3")
	if len(report.GPUs) != 7 || !strings.Contains(report.Problem, "GPU 3") || !strings.Contains(strings.ToLower(report.Problem), "lost") {
		t.Fatalf("got %d GPUs and problem %q", len(report.GPUs), report.Problem)
	}
	for _, gpu := range report.GPUs {
		if gpu.Index == 3 || len(gpu.NVLinks) != 6 {
			t.Errorf("GPU %d is linked to %v", gpu.Index, gpu.NVLinks)
		}
	}
}

func TestFaultsFromBeforeStartApply(t *testing.T) {
	faults := filepath.Join(t.TempDir(), "faults")
	if err := os.WriteFile(faults, []byte("7 lost\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if report := runNVML(t, "--mock-gpus=8", "--mock-faults="+faults); len(report.GPUs) != 7 || !strings.Contains(report.Problem, "GPU 7") {
		t.Errorf("got %d GPUs and problem %q", len(report.GPUs), report.Problem)
	}
}

// TestGPUIsUnhealthyUntilChecksPass makes a mock GPU fail and recover while the binary watches it.
func TestGPUIsUnhealthyUntilChecksPass(t *testing.T) {
	program := filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-nvml")
	if _, err := os.Stat(program); err != nil {
		t.Skip("run make build first: ", err)
	}
	faults := filepath.Join(t.TempDir(), "faults")
	watch := exec.CommandContext(t.Context(), program, "--watch", "--interval=100ms", "--mock-gpus=2", "--mock-faults="+faults)
	out, err := watch.StdoutPipe()
	if err == nil {
		err = watch.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	reports := json.NewDecoder(out)
	for _, step := range []struct {
		fault string
		want  gpuhealth.State
	}{{"", gpuhealth.Healthy}, {"1 xid 31", gpuhealth.Suspect}, {"1 xid 79", gpuhealth.Unhealthy}, {"1 lost", gpuhealth.Unhealthy}, {"1 well", gpuhealth.Healthy}, {"1 reset", gpuhealth.Unhealthy}, {"1 well", gpuhealth.Healthy}} {
		file, err := os.OpenFile(faults, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err == nil {
			_, err = fmt.Fprintln(file, step.fault)
			err = errors.Join(err, file.Close())
		}
		if err != nil {
			t.Fatal(err)
		}
		for state := gpuhealth.State(""); state != step.want; {
			var report gpureport.Report
			if err := reports.Decode(&report); err != nil || len(report.GPUs) != 2 || report.GPUs[0].Health.State != gpuhealth.Healthy {
				t.Fatalf("%s: got report %+v (%v)", step.fault, report, err)
			}
			state = report.GPUs[1].Health.State
		}
	}
}

func TestMockedXIDLastsUntilItIsCleared(t *testing.T) {
	faults := filepath.Join(t.TempDir(), "faults")
	if err := os.WriteFile(faults, []byte("0 xid 79\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-nvml")
	if _, err := os.Stat(program); err != nil {
		t.Skip("run make build first: ", err)
	}
	watch := exec.CommandContext(t.Context(), program, "--watch", "--usage", "--interval=1ms", "--mock-gpus=1", "--mock-faults="+faults)
	out, err := watch.StdoutPipe()
	if err := errors.Join(err, watch.Start()); err != nil {
		t.Fatal(err)
	}
	documents := json.NewDecoder(out)
	for checks := 0; checks < 20; { // each check prints the usage, and a GPU recovers after three passed checks
		var document struct {
			gpureport.Report
			Usage json.RawMessage
		}
		if err := documents.Decode(&document); err != nil {
			t.Fatal(err)
		}
		if document.Usage != nil {
			checks++
		} else if state := document.GPUs[0].Health.State; state != gpuhealth.Unhealthy {
			t.Fatalf("the GPU is %s after %d checks", state, checks)
		}
	}
}

func TestAMockGPUCanBeBusy(t *testing.T) {
	faults := filepath.Join(t.TempDir(), "faults")
	if err := os.WriteFile(faults, []byte("0 busy 93\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	program := filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-nvml")
	if _, err := os.Stat(program); err != nil {
		t.Skip("run make build first: ", err)
	}
	watch := exec.CommandContext(t.Context(), program, "--watch", "--usage", "--interval=1ms", "--mock-gpus=1", "--mock-faults="+faults)
	out, err := watch.StdoutPipe()
	if err := errors.Join(err, watch.Start()); err != nil {
		t.Fatal(err)
	}
	var document struct{ Usage json.RawMessage }
	for documents := json.NewDecoder(out); document.Usage == nil; {
		if err := documents.Decode(&document); err != nil {
			t.Fatal(err)
		}
	}
	if !strings.Contains(string(document.Usage), `"`+gpureport.Utilization+`":93`) {
		t.Errorf("the usage is %s", document.Usage)
	}
}

func TestMIGDevicesAreReported(t *testing.T) {
	report := runNVML(t, "--mock-gpus=2", "--mock-mig=3g.20gb,1g.5gb", "--mock-mig-gpus=1")
	parts := report.GPUs[0].Parts
	if len(parts) != 2 || parts[0].Profile != "3g.20gb" || parts[1].Has["slices.gi"] != 1 || report.GPUs[1].MIG || !report.GPUs[1].CanMIG {
		t.Fatalf("got GPUs %+v", report.GPUs)
	}
	if len(report.CDI.Devices) != 4 {
		t.Errorf("containers can have %+v", report.CDI.Devices)
	}
}

func TestMissingDriverIsReported(t *testing.T) {
	if report := runNVML(t, "--root", t.TempDir()); len(report.GPUs) > 0 || report.Problem == "" {
		t.Skipf("this machine has GPUs: %+v", report)
	}
}

// driver creates a root file system with stub driver libraries and the device nodes of two GPUs.
func driver(t *testing.T) (root, libraries string) {
	t.Helper()
	compiler, err := exec.LookPath("gcc")
	if err != nil || os.Geteuid() != 0 {
		t.Skip("creating a fake driver requires root and gcc")
	}
	root, libraries = t.TempDir(), "/usr/lib/x86_64-linux-gnu"
	for _, dir := range []string{libraries, "/dev"} {
		if err := os.MkdirAll(root+dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	source := filepath.Join(t.TempDir(), "cuda.c")
	if err := os.WriteFile(source, []byte("int cuInit(unsigned flags) { return 0; }\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"libcuda.so", "libnvidia-ml.so"} {
		library := root + libraries + "/" + name
		build := exec.CommandContext(t.Context(), compiler, "-shared", "-fPIC", "-Wl,-soname,"+name+".1", "-o", library+".570.124.06", source)
		if out, err := build.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		if err := os.Symlink(name+".570.124.06", library+".1"); err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"nvidia0", "nvidia1", "nvidiactl", "nvidia-uvm"} {
		if err := unix.Mknod(root+"/dev/"+name, unix.S_IFCHR|0o666, int(unix.Mkdev(1, 3))); err != nil {
			t.Skip("cannot create device nodes: ", err)
		}
	}
	return root, libraries
}

// TestContainersGetTheDriverOfTheNode applies the CDI edits for a GPU as a container runtime would, and checks that the
// container's linker finds the driver.
func TestContainersGetTheDriverOfTheNode(t *testing.T) {
	root, libraries := driver(t)
	for _, mount := range runNVML(t, "--mock-gpus=1", "--root="+root, "--host-root=/run/driver").CDI.ContainerEdits.Mounts {
		if !strings.HasPrefix(mount.HostPath, "/run/driver/") {
			t.Errorf("the machine has no %s", mount.HostPath)
		}
	}
	bundle := t.TempDir()
	hook := filepath.Join(bundle, gpureport.HookName)
	report := runNVML(t, "--mock-gpus=2", "--root="+root, "--hook="+hook)
	if report.CDI == nil || len(report.CDI.Devices) != 2 {
		t.Fatalf("containers get nothing: %s", report.Problem)
	}
	container := filepath.Join(bundle, "rootfs")
	for _, mount := range report.CDI.ContainerEdits.Mounts { // stands in for the runtime's mounts
		data, err := os.ReadFile(mount.HostPath)
		if err == nil {
			err = errors.Join(os.MkdirAll(filepath.Dir(container+mount.ContainerPath), 0o755), os.WriteFile(container+mount.ContainerPath, data, 0o755))
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	program, err := os.ReadFile(filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-nvml"))
	if err := errors.Join(err, os.WriteFile(hook, program, 0o755), os.MkdirAll(container+"/etc", 0o755), os.MkdirAll(container+"/proc", 0o755),
		os.WriteFile(bundle+"/config.json", []byte(`{"ociVersion":"1.0.0","root":{"path":"rootfs"}}`), 0o600)); err != nil {
		t.Fatal(err)
	}
	for _, h := range report.CDI.ContainerEdits.Hooks {
		if h.Path != hook {
			t.Errorf("the node must have %s", h.Path)
		}
		if h.Args[1] != "create-symlinks" && h.Args[1] != "update-ldcache" {
			continue // the other hooks need a real container
		}
		// The container's root is a mount point when the hook runs.
		inMounts := append([]string{"--mount", "sh", "-c", `mount --bind "$0" "$0" && exec "$@"`, container, hook}, h.Args[1:]...)
		run := exec.CommandContext(t.Context(), "unshare", inMounts...)
		run.Stdin = strings.NewReader(fmt.Sprintf(`{"ociVersion":"1.0.0","id":"a","status":"creating","pid":%d,"bundle":%q}`, os.Getpid(), bundle))
		if out, err := run.CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", h.Args, err, out)
		}
	}
	found, err := exec.CommandContext(t.Context(), "/sbin/ldconfig", "-p", "-C", container+"/etc/ld.so.cache").CombinedOutput()
	if err != nil || !strings.Contains(string(found), "libcuda.so.1 ") || !strings.Contains(string(found), libraries) {
		t.Errorf("the container's linker finds %s (%v)", found, err)
	}
}
