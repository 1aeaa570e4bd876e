// Command copy-crds copies the CRDs of the Gateway API and of MetalLB into the chart. Run it in the repository's root.
//
// The copies have no field descriptions. Helm stores a release, with the chart's files, in a Secret of at most 1 MiB,
// and the descriptions would take half of that space.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"sigs.k8s.io/yaml"
)

// sources lists the modules and directories of the CRDs. MetalLB's version comes from tools/cluster/metallb. The
// Gateway API has the version that Traefik is built for.
var sources = []struct{ module, from, to string }{
	{"sigs.k8s.io/gateway-api@v1.5.1", "config/crd/standard", "charts/muster/files/gateway-api"},
	{"go.universe.tf/metallb", "config/crd/bases", "charts/muster/files/metallb"},
}

func main() {
	for _, source := range sources {
		if err := copyCRDs(source.module, source.from, source.to); err != nil {
			fmt.Fprintf(os.Stderr, "copy-crds: %s: %v\n", source.module, err)
			os.Exit(1)
		}
	}
}

func copyCRDs(module, from, to string) error {
	out, err := exec.Command("go", "-C", "tools/cluster/metallb", "mod", "download", "-json", module).Output() //nolint:noctx // a script
	if err != nil {
		return fmt.Errorf("download the module: %w: %s", err, out)
	}
	var downloaded struct{ Dir string }
	if err := json.Unmarshal(out, &downloaded); err != nil {
		return err
	}
	files, err := filepath.Glob(filepath.Join(downloaded.Dir, from, "*.yaml"))
	if err != nil {
		return err
	}
	for _, file := range files {
		if err := copyCRD(file, filepath.Join(to, filepath.Base(file))); err != nil {
			return err
		}
	}
	return nil
}

// copyCRD copies a file without its descriptions and status. It skips a file that is not a CRD.
func copyCRD(from, to string) error {
	data, err := os.ReadFile(from)
	if err != nil {
		return err
	}
	var object map[string]any
	if err := yaml.Unmarshal(data, &object); err != nil || object["kind"] != "CustomResourceDefinition" {
		return err
	}
	delete(object, "status")
	removeDescriptions(object)
	if data, err = yaml.Marshal(object); err != nil {
		return err
	}
	return os.WriteFile(to, data, 0o644)
}

func removeDescriptions(value any) {
	switch value := value.(type) {
	case map[string]any:
		if _, isText := value["description"].(string); isText { // Otherwise it is the schema of a field with that name.
			delete(value, "description")
		}
		for _, child := range value {
			removeDescriptions(child)
		}
	case []any:
		for _, child := range value {
			removeDescriptions(child)
		}
	}
}
