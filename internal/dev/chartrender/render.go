// Package chartrender renders parts of the embedded chart with Helm's engine, for clusters that Helm does not manage.
package chartrender

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"helm.sh/helm/v4/pkg/chart/common"
	helmvalues "helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/loader/archive"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	manifests "helm.sh/helm/v4/pkg/release/v1/util"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	chart "muster.sh/muster/charts/muster"
)

// The name of Muster's image in the rendered objects.
const (
	Repository = "muster.local/muster"
	Image      = Repository + ":local"
)

var load = sync.OnceValues(func() (*helmchart.Chart, error) {
	var files []*archive.BufferedFile
	err := fs.WalkDir(chart.Files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := chart.Files.ReadFile(name)
		files = append(files, &archive.BufferedFile{Name: name, Data: data})
		return err
	})
	if err != nil {
		return nil, err
	}
	return loader.LoadFiles(files)
})

// Objects returns the objects of the release "muster", in the order of installation and followed by the hooks. values is a YAML
// document. Each of the templates is a pattern for file names without their extension, such as "registry*".
func Objects(namespace, values string, templates ...string) ([]*unstructured.Unstructured, error) {
	documents, err := render(namespace, values, templates)
	if err != nil {
		return nil, fmt.Errorf("render the chart: %w", err)
	}
	var objects []*unstructured.Unstructured
	for _, document := range documents {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
			return nil, fmt.Errorf("decode the rendered chart: %w", err)
		}
		if object.Object != nil { // A document can consist of comments.
			objects = append(objects, object)
		}
	}
	return objects, nil
}

func render(namespace, values string, templates []string) (documents []string, err error) {
	part, err := withTemplates(templates)
	if err != nil {
		return nil, err
	}
	merged, err := Merge("image: {repository: "+Repository+", tag: local}", values)
	if err != nil {
		return nil, err
	}
	cluster := &common.Capabilities{APIVersions: common.VersionSet{"admissionregistration.k8s.io/v1/MutatingAdmissionPolicy"}}
	release := common.ReleaseOptions{Name: "muster", Namespace: namespace, Revision: 1, IsInstall: true}
	input, err := helmvalues.ToRenderValues(part, merged, release, cluster)
	if err != nil {
		return nil, err
	}
	files, err := engine.Render(part, input)
	if err != nil {
		return nil, err
	}
	hooks, sorted, err := manifests.SortManifests(files, nil, manifests.InstallOrder)
	for _, manifest := range sorted {
		documents = append(documents, manifest.Content)
	}
	for _, hook := range hooks {
		documents = append(documents, hook.Manifest)
	}
	return documents, err
}

// withTemplates returns a copy of the chart that has only the helpers and the matching templates.
func withTemplates(patterns []string) (*helmchart.Chart, error) {
	whole, err := load()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, pattern := range patterns {
		found, _ := fs.Glob(chart.Files, "templates/"+pattern+".yaml") // An invalid pattern matches nothing.
		if names = append(names, found...); len(found) == 0 {
			return nil, fmt.Errorf("no template matches %q", pattern)
		}
	}
	part := *whole
	part.Templates = slices.DeleteFunc(slices.Clone(whole.Templates), func(f *common.File) bool {
		return path.Ext(f.Name) != ".tpl" && !slices.Contains(names, f.Name)
	})
	return &part, nil
}

// Merge combines YAML documents as Helm does: maps are merged recursively, and a later document replaces all other values.
func Merge(documents ...string) (merged map[string]any, err error) {
	for _, document := range documents {
		values, err := loader.LoadValues(strings.NewReader(document))
		if err != nil {
			return nil, err
		}
		merged = loader.MergeMaps(merged, values)
	}
	return merged, nil
}
