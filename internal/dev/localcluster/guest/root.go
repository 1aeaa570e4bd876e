package guest

import (
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cavaliergopher/cpio"

	"muster.sh/muster/internal/dev/localcluster/node"
)

// modules lists the kernel modules that network cards and containers need.
var modules = []string{"virtio_pci", "virtio_net", "igb", "igbvf", "overlay", "veth"}

// hostBinaries lists the host's binaries that the kubelet runs for volumes.
var hostBinaries = []string{"/bin/mount", "/bin/umount"}

const modulesDir = "/lib/modules"

// etc holds the files in /etc that programs expect on every machine.
var etc = map[string]string{
	"/etc/passwd":        "root:x:0:0:root:/root:/bin/sh\n",
	"/etc/group":         "root:x:0:\n",
	"/etc/nsswitch.conf": "passwd: files\ngroup: files\nhosts: files dns\n",
	"/etc/hosts":         "127.0.0.1 localhost\n",
	"/etc/machine-id":    "00000000000000000000000000000001\n",
	"/etc/resolv.conf":   "",
}

// content is the content of a file in the guest. The content comes from the host path in the field file or, if that
// path is empty, from the field data.
type content struct {
	file string
	data []byte
}

// writeRoot writes the guest's root file system as an initramfs archive.
func (c *Config) writeRoot(archive string, k *kernel) error {
	files, err := c.root(k)
	if err != nil {
		return err
	}
	return writeArchive(archive, files)
}

func writeArchive(archive string, files map[string]content) error {
	out, err := os.Create(archive)
	if err != nil {
		return err
	}
	err = pack(out, files)
	if closeErr := out.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return fmt.Errorf("write the guest's root: %w", err)
	}
	return nil
}

// root returns the guest's files, keyed by path.
func (c *Config) root(k *kernel) (map[string]content, error) {
	files := map[string]content{node.MachineBinary: {file: c.Node.Binary}}
	machine := node.Machine{Address: address, Gateway: HostIP, Ports: c.Hardware.ports(), SystemCPUs: SystemCPU, Logs: map[string]string{}}
	needed := modules
	if c.Hardware.DiskMiB > 0 {
		machine.Disk, needed = partition, slices.Concat(modules, diskModules)
	}
	loaded, err := k.moduleFiles(needed...)
	if err != nil {
		return nil, err
	}
	for _, file := range loaded {
		at := path.Join(modulesDir, filepath.Base(file))
		files[at] = content{file: file}
		machine.Modules = append(machine.Modules, at)
	}
	for _, log := range logDevices {
		machine.Logs[log.daemon] = log.device
	}
	if c.Node.GPUs != nil {
		for _, part := range []string{"muster-node-gpus", "muster-node-network"} { // They share one serial port, because no other port is free.
			machine.Logs[part] = machine.Logs["muster-node"]
		}
	}
	if err := addHostBinaries(files); err != nil {
		return nil, err
	}
	var images []string
	for i, file := range c.Images {
		images = append(images, fmt.Sprintf("/opt/images/%d.tar", i))
		files[images[i]] = content{file: file}
	}
	for at, file := range c.Node.MachinePrograms() {
		files[at] = content{file: file}
	}
	configFiles, err := c.Node.MachineFiles(machine, images...)
	if err != nil {
		return nil, err
	}
	for at, data := range configFiles {
		files[at] = content{data: data}
	}
	for at, text := range etc {
		files[at] = content{data: []byte(text)}
	}
	for name, file := range c.Programs {
		files[path.Join(ProgramsDir, name)] = content{file: file}
	}
	for _, tool := range node.Tools() {
		if err := addDir(files, path.Join(node.MachineTools, tool), c.Node.Tools[tool]); err != nil {
			return nil, err
		}
	}
	return files, nil
}

// addHostBinaries adds hostBinaries and their shared libraries. These include the C library, which muster-nvml needs too.
func addHostBinaries(files map[string]content) error {
	for _, binary := range hostBinaries {
		libraries, err := exec.Command("ldd", binary).Output()
		if err != nil {
			return fmt.Errorf("list the libraries of %s: %w", binary, err)
		}
		for _, file := range append(strings.Fields(string(libraries)), binary) {
			if path.IsAbs(file) {
				files[file] = content{file: file}
			}
		}
	}
	return nil
}

func addDir(files map[string]content, at, dir string) error {
	return filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		inside, err := filepath.Rel(dir, file)
		files[path.Join(at, filepath.ToSlash(inside))] = content{file: file}
		return err
	})
}

// pack writes the files as a cpio archive, each after its parent directories.
func pack(to io.Writer, files map[string]content) error {
	archive := cpio.NewWriter(to)
	made := map[string]bool{"/": true}
	for _, at := range slices.Sorted(maps.Keys(files)) {
		if err := packDir(archive, path.Dir(at), made); err != nil {
			return err
		}
		if err := files[at].pack(archive, at); err != nil {
			return err
		}
	}
	return archive.Close()
}

func packDir(archive *cpio.Writer, at string, made map[string]bool) error {
	if made[at] {
		return nil
	}
	made[at] = true
	if err := packDir(archive, path.Dir(at), made); err != nil {
		return err
	}
	return archive.WriteHeader(&cpio.Header{Name: relative(at), Mode: cpio.TypeDir | 0o755, Links: 2})
}

// pack writes one file to the archive. All files are made executable, because the type content does not record which
// files are binaries.
func (c content) pack(archive *cpio.Writer, at string) error {
	if c.file == "" {
		return packFile(archive, at, int64(len(c.data)), strings.NewReader(string(c.data)))
	}
	file, err := os.Open(c.file)
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return err
	}
	return packFile(archive, at, info.Size(), file)
}

func packFile(archive *cpio.Writer, at string, size int64, from io.Reader) error {
	if err := archive.WriteHeader(&cpio.Header{Name: relative(at), Mode: cpio.TypeReg | 0o755, Size: size}); err != nil {
		return err
	}
	_, err := io.Copy(archive, from)
	return err
}

// relative removes the leading slash, as archive paths require.
func relative(at string) string { return strings.TrimPrefix(at, "/") }
