package submit

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/cli-runtime/pkg/resource"
	kjson "sigs.k8s.io/json"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/manifest"
	"muster.sh/muster/internal/kube/lenient"
)

// manifests is a set of manifest files. The files must contain workloads of the given kind, or of any kind if the field
// kind is nil.
type manifests struct {
	kind *jobview.Kind
	// files are the values of -f. As in kubectl, each is a file, a directory, a pattern, a URL, or - for standard
	// input.
	files     []string
	recursive bool
}

// standardInput is the name of standard input in errors.
const standardInput = "standard input"

// withoutKubectlAdvice shortens the errors from kubectl's manifest reader. Those errors suggest a kubectl flag that the
// muster command does not have.
var withoutKubectlAdvice = strings.NewReplacer(
	"error validating data: ", "", "; if you choose to ignore these errors, turn validation off with --validate=false", "")

// read reads all manifests as kubectl does, and rejects manifests that the API server would reject. The warnings
// describe fields that are accepted but have no effect.
func (m *manifests) read(in io.Reader) (jobs []*unstructured.Unstructured, warnings []string, err error) {
	builder := resource.NewLocalBuilder().Unstructured().Schema(strictSchema{}).Flatten()
	for _, name := range m.files {
		if name == "-" {
			text, err := io.ReadAll(in)
			if err == nil {
				text, err = manifest.Text(text)
			}
			if err != nil {
				return nil, nil, fmt.Errorf("%s: %w", standardInput, err)
			}
			builder.Stream(bytes.NewReader(text), standardInput)
			continue
		}
		if err := checkFiles(name, m.recursive); err != nil {
			return nil, nil, err
		}
		builder.FilenameParam(false, &resource.FilenameOptions{Filenames: []string{name}, Recursive: m.recursive})
	}
	found, err := builder.Do().Infos()
	if err != nil {
		return nil, nil, errors.New(withoutKubectlAdvice.Replace(err.Error()))
	}
	checker, err := manifest.NewChecker()
	if err != nil {
		return nil, nil, err
	}
	for _, info := range found {
		job := info.Object.(*unstructured.Unstructured)
		ignored, err := m.check(checker, job)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", info.Source, err)
		}
		jobs, warnings = append(jobs, manifest.StripServerFields(job)), append(warnings, ignored...)
	}
	if len(jobs) == 0 {
		noun := "manifest"
		if m.kind != nil {
			noun = m.kind.API
		}
		return nil, nil, fmt.Errorf("no %s found in %s", noun, strings.Join(m.files, ", "))
	}
	return jobs, warnings, nil
}

// check validates the kind, version and fields of a manifest.
func (m *manifests) check(checker *manifest.Checker, job *unstructured.Unstructured) (warnings []string, err error) {
	got := job.GroupVersionKind()
	k := cmp.Or(m.kind, jobview.Named(got.Kind))
	switch {
	case m.kind != nil && got.Kind != k.API:
		return nil, fmt.Errorf("the kind is %s, but %q submits %ss", got.Kind, "muster submit "+k.Name, k.API)
	case k == nil || got.Kind != k.API || !k.CanSubmit():
		return nil, fmt.Errorf("%s is not a kind of workload; see \"muster submit --help\", or use kubectl apply", got.Kind)
	case got.GroupVersion() != k.Version:
		return nil, fmt.Errorf("found a %s of %s; use apiVersion: %s", got.Kind, got.GroupVersion(), k.Version)
	}
	return checker.Check(k, job)
}

// strictSchema rejects JSON documents that lack apiVersion or kind, or that have duplicate keys.
type strictSchema struct{}

// ValidateBytes validates one document, which kubectl's reader has converted to JSON.
func (strictSchema) ValidateBytes(text []byte) error {
	var object map[string]any
	duplicates, err := kjson.UnmarshalStrict(text, &object)
	switch {
	case err != nil && bytes.HasPrefix(text, []byte("{")):
		return lenient.Explain(err)
	case err != nil:
		return errors.New("the document is not an object; a manifest has apiVersion, kind and metadata")
	case object["kind"] == nil || object["apiVersion"] == nil:
		return errors.New("apiVersion or kind is missing; check that the file is a manifest")
	}
	return cmp.Or(errors.Join(duplicates...), manifest.CheckMetadata(object))
}

// checkFiles checks the files that match a name or pattern, before kubectl's manifest reader expands the YAML aliases
// in the files. It skips URLs and pipes, which cannot be read twice. Errors in accessing the files are left for
// kubectl's reader to report.
func checkFiles(name string, recursive bool) error {
	matches := []string{name}
	if _, err := os.Stat(name); err != nil {
		matches, _ = filepath.Glob(name)
	}
	for _, match := range matches {
		visitors, _ := resource.ExpandPathsToFileVisitors(nil, match, recursive, resource.FileExtensions, nil)
		for _, visitor := range visitors {
			file, ok := visitor.(*resource.FileVisitor)
			if !ok {
				continue
			}
			if info, err := os.Stat(file.Path); err != nil || !info.Mode().IsRegular() {
				continue
			}
			text, _ := os.ReadFile(file.Path)
			if _, err := manifest.Text(text); err != nil {
				return fmt.Errorf("%s: %w", file.Path, err)
			}
		}
	}
	return nil
}
