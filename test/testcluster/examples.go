package testcluster

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/yaml"
)

// Hello is the job in the installation guide, with an image that every node has.
const Hello = `
apiVersion: batch/v1
kind: Job
metadata: {name: hello}
spec:
  parallelism: 2
  completions: 2
  template:
    metadata: {annotations: {muster.sh/gang-members: "2"}}
    spec:
      schedulerName: muster
      restartPolicy: Never
      containers: [{name: main, image: "muster.local/pause:1"}]
`

var yamlBlock = regexp.MustCompile("(?s)```yaml\n(.*?)```")

// Examples returns the objects of the given kinds in a guide, or all objects if no kind is given.
func Examples(t *testing.T, guide string, kinds ...string) []*unstructured.Unstructured {
	t.Helper()
	text, err := os.ReadFile(guide)
	if err != nil {
		t.Fatal(err)
	}
	var objects []*unstructured.Unstructured
	for _, block := range yamlBlock.FindAllStringSubmatch(string(text), -1) {
		found, err := Objects(block[1], kinds...)
		if err != nil {
			t.Fatalf("an example of %s: %v\n%s", guide, err, block[1])
		}
		objects = append(objects, found...)
	}
	return objects
}

// ModuleDir returns the directory of a required module, or of module@version.
func ModuleDir(t *testing.T, module string) string {
	t.Helper()
	var download struct{ Dir string }
	output, err := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", module).Output()
	if err := errors.Join(err, json.Unmarshal(output, &download)); err != nil {
		t.Fatalf("find module %s: %v: %s", module, err, output)
	}
	return download.Dir
}

// Samples returns the objects of the given kinds in a directory of a module.
func Samples(t *testing.T, module, dir string, kinds ...string) []*unstructured.Unstructured {
	t.Helper()
	var objects []*unstructured.Unstructured
	err := filepath.WalkDir(filepath.Join(ModuleDir(t, module), dir), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".yaml" {
			return err
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		found, err := Objects(string(text), kinds...)
		if err != nil {
			t.Logf("cannot parse %s: %v", path, err)
			return nil
		}
		objects = append(objects, found...)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return objects
}

// Objects returns the objects of the given kinds in a YAML or JSON text, or all objects if no kind is given.
func Objects(text string, kinds ...string) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	decoder := yaml.NewYAMLOrJSONDecoder(strings.NewReader(text), 4096)
	for {
		u := &unstructured.Unstructured{}
		switch err := decoder.Decode(&u.Object); {
		case errors.Is(err, io.EOF):
			return objects, nil
		case err != nil:
			return nil, err
		case len(kinds) == 0 || slices.Contains(kinds, u.GetKind()):
			objects = append(objects, u)
		}
	}
}
