package guest

import (
	"debug/elf"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// kernel is an unpacked Debian Linux kernel package.
type kernel struct {
	image   string
	modules map[string]string // file paths by module name
}

// kernelDir returns the directory into which hack/fetch-guest-kernel unpacks the kernel.
func kernelDir() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", fmt.Errorf("find the cache directory (set XDG_CACHE_HOME or HOME): %w", err)
	}
	return filepath.Join(cache, "muster", "guest-kernel-6.12"), nil
}

func findKernel() (*kernel, error) {
	dir, err := kernelDir()
	if err != nil {
		return nil, err
	}
	return kernelIn(dir)
}

func (h Hardware) kernel() (*kernel, error) {
	if h.Emulator != "" {
		return kernelIn(h.Emulator)
	}
	return findKernel()
}

func kernelIn(dir string) (*kernel, error) {
	images, err := filepath.Glob(filepath.Join(dir, "boot", "vmlinuz-*"))
	if err != nil {
		return nil, err
	}
	if len(images) != 1 {
		return nil, fmt.Errorf("found %d kernels in %s, want exactly one", len(images), dir)
	}
	k := &kernel{image: images[0], modules: map[string]string{}}
	err = filepath.WalkDir(filepath.Join(dir, "lib", "modules"), func(path string, _ fs.DirEntry, err error) error {
		if name, ok := strings.CutSuffix(filepath.Base(path), ".ko"); ok {
			k.modules[canonical(name)] = path
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the kernel's modules: %w", err)
	}
	return k, nil
}

// canonical returns the canonical name of a module, with underscores instead of dashes.
func canonical(module string) string { return strings.ReplaceAll(module, "-", "_") }

// moduleFiles returns the files of the modules and their dependencies, in load order. A module without a file is
// assumed to be built into the kernel.
func (k *kernel) moduleFiles(modules ...string) ([]string, error) {
	var files []string
	for _, module := range modules {
		file, ok := k.modules[canonical(module)]
		if !ok {
			continue
		}
		needed, err := dependencies(file)
		if err != nil {
			return nil, fmt.Errorf("read the dependencies of module %s: %w", module, err)
		}
		below, err := k.moduleFiles(needed...)
		if err != nil {
			return nil, err
		}
		for _, f := range append(below, file) {
			if !slices.Contains(files, f) {
				files = append(files, f)
			}
		}
	}
	return files, nil
}

// dependencies returns the dependencies that a module file declares.
func dependencies(file string) ([]string, error) {
	module, err := elf.Open(file)
	if err != nil {
		return nil, err
	}
	defer module.Close()
	section := module.Section(".modinfo")
	if section == nil {
		return nil, fmt.Errorf("%s is not a kernel module", file)
	}
	info, err := section.Data()
	if err != nil {
		return nil, err
	}
	for field := range strings.SplitSeq(string(info), "\x00") {
		if list, ok := strings.CutPrefix(field, "depends="); ok && list != "" {
			return strings.Split(list, ","), nil
		}
	}
	return nil, nil
}
