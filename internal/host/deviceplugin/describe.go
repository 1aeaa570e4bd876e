package deviceplugin

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	cdi "tags.cncf.io/container-device-interface/specs-go"

	"muster.sh/muster/internal/atomicfile"
)

// Describe writes a CDI spec to a directory that container runtimes read. The file has the lowest CDI version that
// supports the file's content, because a runtime rejects a CDI version that is newer than the runtime supports.
func Describe(devices *cdi.Spec, dir string) error {
	if len(devices.Devices) == 0 {
		return nil // runtimes reject a spec without devices
	}
	version, err := cdi.MinimumRequiredVersion(devices)
	if err != nil {
		return err
	}
	spec := *devices
	spec.Version = version
	data, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	file := specFile(devices.Kind, dir)
	if existing, err := os.ReadFile(file); err == nil && bytes.Equal(existing, data) {
		return nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("write the CDI spec: %w", err)
	}
	if err := atomicfile.Write(file, data, 0o644); err != nil {
		return fmt.Errorf("write the CDI spec: %w", err)
	}
	return nil
}

// RemoveSpec removes the CDI spec that Describe wrote for a kind, if the spec exists.
func RemoveSpec(kind, dir string) error {
	if err := os.Remove(specFile(kind, dir)); err != nil && !os.IsNotExist(err) {
		return fmt.Errorf("remove the CDI spec: %w", err)
	}
	return nil
}

func specFile(kind, dir string) string {
	return filepath.Join(dir, strings.ReplaceAll(kind, "/", "-")+".json")
}
