package vmspec

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/client-go/util/exec"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/apistatus"
	"muster.sh/muster/internal/pod/podexec"
	"muster.sh/muster/internal/vm/vmpod"
)

// The VM's owner can replace the reboot command inside the VM, so Reboot limits the command's duration and output.
const (
	rebootTimeout = 30 * time.Second
	maxOutput     = 1 << 10
)

// Reboot asks a running VM to reboot. It needs the permission to exec into the VM's pod.
func (c Client) Reboot(ctx context.Context, vm *v1alpha1.LightVM) error {
	if vm.Status.Phase != v1alpha1.LightVMRunning {
		phase, fix := string(cmp.Or(vm.Status.Phase, v1alpha1.LightVMWaiting)), "wait until it is running"
		if vm.Spec.Stopped {
			fix = "start it instead"
		}
		return apistatus.Conflict("cannot reboot light VM %s because it is not running (phase %s); %s",
			vm.Name, strings.TrimSuffix(phase+": "+vm.Status.Message, ": "), fix)
	}
	run, err := podexec.New(c.Config, vm.Namespace, vmpod.Name(vm.Name), corev1.PodExecOptions{
		Container: vmpod.Container, Command: []string{vmpod.Inside + "/" + vmpod.Program, "reboot"}, Stdout: true, Stderr: true,
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, rebootTimeout)
	defer cancel()
	output := &limitedBuffer{}
	err = run.StreamWithContext(ctx, remotecommand.StreamOptions{Stdout: output, Stderr: output})
	var exit exec.ExitError
	switch {
	case errors.As(err, &exit):
		return apistatus.Conflict("reboot light VM %s: %v: %s", vm.Name, err, output)
	case err != nil:
		return fmt.Errorf("reboot light VM %s: %w", vm.Name, err)
	}
	return nil
}

// limitedBuffer holds up to maxOutput bytes, and refuses more. It is safe for concurrent use.
type limitedBuffer struct {
	mu   sync.Mutex
	data []byte
}

// Write appends the bytes that fit.
func (b *limitedBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	n := min(len(p), maxOutput-len(b.data))
	if b.data = append(b.data, p[:n]...); n < len(p) {
		return n, io.ErrShortWrite
	}
	return n, nil
}

// String returns the content as trimmed, valid UTF-8.
func (b *limitedBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.ToValidUTF8(strings.TrimSpace(string(b.data)), "")
}
