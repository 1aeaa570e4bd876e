package release

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/internal/dev/layer"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

func TestThePackedChartNamesTheImageByItsDigest(t *testing.T) {
	image, err := source.Name("registry.example.com/muster")
	if err != nil {
		t.Fatal(err)
	}
	digest := v1.Hash{Algorithm: "sha256", Hex: strings.Repeat("a", 64)}
	var packed [2]string
	for i := range packed {
		out := t.TempDir()
		if err := source.packChart(t.Context(), out, image, digest); err != nil {
			t.Fatal(err)
		}
		chart := filepath.Join(out, "muster-0.1.0.tgz")
		if packed[i], err = sha256File(chart); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			expectImages(t, chart, "registry.example.com/muster:0.1.0@"+digest.String())
		}
	}
	if packed[0] != packed[1] {
		t.Error("the packaged chart is not reproducible")
	}
}

// expectImages checks that the chart uses only the given image.
func expectImages(t *testing.T, chart, image string) {
	t.Helper()
	tools, err := toolchain.Build(t.Context(), nil, toolchain.Helm)
	if err != nil {
		t.Fatal(err)
	}
	manifests, err := exec.CommandContext(t.Context(), tools.Program(toolchain.Helm, "helm"), "template", "muster", chart).Output()
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for line := range strings.Lines(string(manifests)) {
		if name, is := strings.CutPrefix(strings.TrimSpace(line), `image: "`); is {
			found++
			if name != image+`"` {
				t.Errorf("an image is %s, want %s", name, image)
			}
		}
	}
	if found < 2 {
		t.Errorf("the chart has %d images, want the scheduler's and the operators'", found)
	}
}

func TestImageContainsChartCommands(t *testing.T) {
	templates, err := filepath.Glob("../../../charts/muster/templates/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, template := range templates {
		content, err := os.ReadFile(template)
		if err != nil {
			t.Fatal(err)
		}
		for _, command := range regexp.MustCompile(`command: \[(muster[a-z-]*)`).FindAllSubmatch(content, -1) {
			found++
			if !slices.Contains(layer.MusterPrograms, string(command[1])) {
				t.Errorf("%s starts %s, which is not in the image", filepath.Base(template), command[1])
			}
		}
	}
	if found == 0 {
		t.Error("no template starts a program of Muster")
	}
}
