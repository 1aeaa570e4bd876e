package run

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/internal/atomicfile"
	"muster.sh/muster/internal/host/gpureport"
)

// watcher runs muster-nvml from a container. NVML needs the C library of the system that provides the driver, so
// muster-nvml runs in that system's root.
type watcher struct {
	program, root, file string
	driver              string // the driver's root, as a path on the node
	hooks               string // a host directory that is mounted at the same path in the container
	mockGPUs            int
	flags               []string // additional flags for muster-nvml
	name                string
}

func newGPUs() *cobra.Command {
	w := watcher{}
	var parts, faults string
	var podMemory bool
	cmd := &cobra.Command{
		Use:   "gpus",
		Short: "Write the node's GPUs to a file for muster-node run",
		Long: `Run muster-nvml on the host whose root file system is mounted in this container, and write the GPU
report to a file after each change. This command needs access to the host's devices and permission
to call chroot.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			w.flags = []string{fmt.Sprintf("--mock-gpus=%d", w.mockGPUs), "--mock-mig=" + parts, "--mock-faults=" + faults}
			if podMemory {
				w.flags = append(w.flags, "--pod-memory")
			}
			return w.run(ctx)
		},
	}
	cmd.Flags().StringVar(&w.program, "program", "/usr/local/bin/muster-nvml", "the path of muster-nvml")
	cmd.Flags().StringVar(&w.root, "root", "/host", "mount point of the host's root file system")
	cmd.Flags().StringVar(&w.driver, "driver-root", "/", "host path of the driver's root, such as /run/nvidia/driver")
	cmd.Flags().StringVar(&w.file, "file", "/run/muster/gpus.json", "the file to write")
	cmd.Flags().StringVar(&w.hooks, "hooks", "", "host directory for the CDI hook binary, mounted at the same path in this container "+
		"(default: use the hook of the NVIDIA Container Toolkit)")
	cmd.Flags().BoolVar(&podMemory, "pod-memory", false, "measure the GPU memory of each pod, for GPU shares; needs the host's PID namespace")
	cmd.Flags().IntVar(&w.mockGPUs, "mock-gpus", 0, "simulate this many GPUs, to try Muster without GPUs")
	cmd.Flags().StringVar(&parts, "mock-mig", "", "partition mock GPUs into these MIG profiles, such as 3g.20gb,2g.10gb")
	cmd.Flags().StringVar(&faults, "mock-faults", "", "host file for injecting faults into mock GPUs; see muster-nvml --help")
	cmd.Flags().StringVar(&w.name, "node-name", os.Getenv("NODE_NAME"),
		"node name, which makes the UUIDs of mock GPUs unique (default: $NODE_NAME)")
	return cmd
}

// restartDelay is the delay before muster-nvml is restarted.
const restartDelay = 10 * time.Second

func (w *watcher) run(ctx context.Context) error {
	hook, err := w.installHook()
	if err != nil {
		return err
	}
	for logged := ""; ; {
		reported, err := w.follow(ctx, hook)
		if ctx.Err() != nil {
			return nil
		}
		if reported || err.Error() != logged {
			logged = err.Error()
			fmt.Fprintln(os.Stderr, "muster-nvml:", err)
		}
		if !reported { // otherwise the last report stays valid until the restart
			data, _ := json.Marshal(gpureport.None(fmt.Sprintf("muster-nvml can't run on this machine: %v", err)))
			if err := atomicfile.Write(w.file, data, 0o644); err != nil {
				return err
			}
		}
		select {
		case <-time.After(restartDelay):
		case <-ctx.Done():
			return nil
		}
	}
}

// installHook copies muster-nvml to the host under the name of the CDI hook.
func (w *watcher) installHook() (string, error) {
	if w.hooks == "" {
		return "", nil
	}
	data, err := os.ReadFile(w.program)
	if err != nil {
		return "", err
	}
	path := filepath.Join(w.hooks, gpureport.HookName)
	if err := atomicfile.Write(path, data, 0o755); err != nil {
		return "", fmt.Errorf("install the CDI hook: %w", err)
	}
	return path, nil
}

// follow runs muster-nvml and writes its output to files until it exits. It reports whether there was any output.
func (w *watcher) follow(ctx context.Context, hook string) (reported bool, err error) {
	root, rootFlag, err := w.chooseRoot()
	if err == nil {
		err = w.checkPlatform(ctx, root, hook)
	}
	if err != nil {
		return false, err
	}
	program, err := os.Open(w.program)
	if err != nil {
		return false, err
	}
	defer program.Close()
	args := append([]string{"--watch", "--usage", "--name=" + w.name, "--hook=" + hook, rootFlag}, w.flags...)
	// The binary is not visible after chroot, so run it through an open file descriptor.
	cmd := exec.CommandContext(ctx, "/proc/self/fd/3", args...)
	cmd.ExtraFiles, cmd.Dir = []*os.File{program}, "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Chroot: root, Pdeathsig: syscall.SIGKILL}
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		return false, err
	}
	if err := cmd.Start(); err != nil {
		return false, err
	}
	reported, copyErr := w.copyReports(out)
	if err := errors.Join(copyErr, cmd.Wait()); err != nil {
		return reported, fmt.Errorf("%w: %.500s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return reported, errors.New("the process exited")
}

// copyReports writes each GPU report to the report file, and each usage report to the usage file.
func (w *watcher) copyReports(from io.Reader) (reported bool, err error) {
	for documents := json.NewDecoder(from); ; {
		var next json.RawMessage
		if err := documents.Decode(&next); err != nil {
			if errors.Is(err, io.EOF) {
				return reported, nil
			}
			return reported, err
		}
		var usages struct{ Usage json.RawMessage }
		if err := json.Unmarshal(next, &usages); err != nil {
			return reported, err
		}
		file := w.file
		if usages.Usage != nil {
			file = usageFile(w.file)
		}
		if err := atomicfile.Write(file, next, 0o644); err != nil {
			return reported, err
		}
		reported = true
	}
}
