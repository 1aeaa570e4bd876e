package guest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Program is a binary that runs as the only process of its own virtual machine, without a cluster.
type Program struct {
	// Emulator is a directory populated by hack/fetch-emulator.
	Emulator string
	Modules  []string
	// File is the path of the binary, which must be statically linked. Args are its arguments.
	File string
	Args []string
	// Devices are additional QEMU arguments. CPUs and MemoryMiB set the size of the machine.
	Devices         []string
	CPUs, MemoryMiB int
}

const (
	firstProgram = "/program"
	moduleList   = "/modules"
)

// Run boots the machine, waits until it powers off, and returns its console output.
func (p Program) Run(ctx context.Context) (string, error) {
	dir, err := os.MkdirTemp("", "muster-machine-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	kernel, err := kernelIn(p.Emulator)
	if err != nil {
		return "", err
	}
	loaded, err := kernel.moduleFiles(p.Modules...)
	if err != nil {
		return "", err
	}
	files, list := map[string]content{firstProgram: {file: p.File}}, ""
	for _, file := range loaded {
		at := path.Join(modulesDir, filepath.Base(file))
		files[at], list = content{file: file}, list+at+"\n"
	}
	for at, text := range etc {
		files[at] = content{data: []byte(text)}
	}
	files[moduleList] = content{data: []byte(list)}
	archive, console := filepath.Join(dir, "root.cpio"), filepath.Join(dir, "console.log")
	if err := writeArchive(archive, files); err != nil {
		return "", err
	}
	args := []string{
		"-machine", "q35,kernel-irqchip=split", "-accel", "tcg,thread=single", "-cpu", "max,la57=off,erms=off,fsrm=off",
		"-smp", fmt.Sprint(p.CPUs), "-m", fmt.Sprintf("%dM", p.MemoryMiB), "-nodefaults", "-display", "none", "-no-reboot",
		"-kernel", kernel.image, "-initrd", archive, "-serial", "file:" + console,
		"-append", "console=ttyS0 quiet panic=-1 mitigations=off apparmor=0 intel_iommu=on rdinit=" + firstProgram +
			" -- " + strings.Join(p.Args, " "),
	}
	emulator := command(ctx, p.Emulator, append(args, p.Devices...))
	var stderr bytes.Buffer
	emulator.Stderr = &stderr
	err = emulator.Run()
	output, readErr := os.ReadFile(console)
	if err != nil {
		err = fmt.Errorf("emulate a machine: %w: %.2000s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(output), errors.Join(err, readErr)
}

// First is the init process of a Program's machine. It sets up the machine, calls run, and powers the machine off.
func First(run func() int) {
	// The machine has only the kernel's virtual file systems.
	for target, kind := range map[string]string{"/proc": "proc", "/sys": "sysfs", "/dev": "devtmpfs", "/tmp": "tmpfs", "/run": "tmpfs"} {
		if err := errors.Join(os.MkdirAll(target, 0o755), unix.Mount(kind, target, kind, 0, "")); err != nil {
			fmt.Println("mount", target, err)
		}
	}
	list, err := os.ReadFile(moduleList)
	for file := range strings.FieldsSeq(string(list)) {
		if err := loadModule(file); err != nil {
			fmt.Println("load", file, err)
		}
	}
	if err == nil {
		fmt.Println("exit code", run())
	}
	unix.Sync()
	_ = unix.Reboot(unix.LINUX_REBOOT_CMD_POWER_OFF)
}

func loadModule(file string) error {
	f, err := os.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	return unix.FinitModule(int(f.Fd()), "", 0)
}
