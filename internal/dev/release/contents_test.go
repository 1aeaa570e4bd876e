package release

import (
	"bytes"
	"os"
	"os/exec"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	cyclonedx "github.com/CycloneDX/cyclonedx-go"

	"muster.sh/muster/internal/dev/layer"
)

var parts = []*debug.Module{{Path: "github.com/google/go-cmp", Version: "v0.7.0"}, {Path: "golang.org/x/sync", Version: "v0.24.0"}, {Path: "std", Version: "1.26.8"}}

func TestLicensesAreIncludedOnce(t *testing.T) {
	version, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Version}}", parts[1].Path).Output()
	if err != nil {
		t.Fatal(err)
	}
	current := &debug.Module{Path: parts[1].Path, Version: strings.TrimSpace(string(version))}
	text, err := source.licenses(t.Context(), []*debug.Module{parts[0], current, parts[2]})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(text), "golang.org/x/sync "+current.Version+"\nstd 1.26.8\n\nCopyright 2009 The Go Authors") {
		t.Errorf("Go's license does not list both modules that use it:\n%s", text)
	}
	if !strings.Contains(string(text), "github.com/google/go-cmp v0.7.0\n\nCopyright (c) 2017 The Go Authors") {
		t.Errorf("a licence is missing:\n%s", text)
	}
}

func TestTheBillOfMaterialsNamesAllModules(t *testing.T) {
	content, err := source.bom(parts)
	if err != nil {
		t.Fatal(err)
	}
	var bom cyclonedx.BOM
	if err := cyclonedx.NewBOMDecoder(bytes.NewReader(content), cyclonedx.BOMFileFormatJSON).Decode(&bom); err != nil {
		t.Fatal(err)
	}
	if got := bom.Metadata.Component.Version; got != source.Version {
		t.Errorf("it is of version %s", got)
	}
	if len(*bom.Components) != len(parts) || (*bom.Components)[0].PackageURL != "pkg:golang/github.com/google/go-cmp@v0.7.0" {
		t.Errorf("the components are %+v", *bom.Components)
	}
}

// A missing license would otherwise be found only at release time.
func TestAllReleasedModulesHaveALicense(t *testing.T) {
	onLinux := slices.Concat(layer.MusterPrograms, localPrograms)
	for system, commands := range map[string][]string{"linux": onLinux, "darwin": {"muster"}, "windows": {"muster"}} {
		list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}} {{.Version}}{{end}}{{end}}")
		for _, command := range commands {
			list.Args = append(list.Args, "./cmd/"+command)
		}
		list.Dir, list.Env = source.Dir, append(os.Environ(), "CGO_ENABLED=1", "GOOS="+system)
		out, err := list.Output()
		if err != nil {
			t.Fatal(err)
		}
		var modules []*debug.Module
		for line := range strings.Lines(string(out)) {
			if path, version, ok := strings.Cut(strings.TrimSpace(line), " "); ok {
				modules = append(modules, &debug.Module{Path: path, Version: version})
			}
		}
		if _, err := source.licenses(t.Context(), modules); err != nil || len(modules) == 0 {
			t.Errorf("%s: %d packages: %v", system, len(modules), err)
		}
	}
}
