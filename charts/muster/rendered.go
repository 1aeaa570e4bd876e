package chart

import (
	_ "embed"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

// rendered.yaml is Helm's output for the scheduler and the operators, so that Muster runs the same way without Helm. It
// omits the CRDs and the admission policies, which this package exposes separately.
//
//go:generate env MUSTER_UPDATE_DOCS=1 go test -run TheChartIsKept -update
//go:embed rendered.yaml
var asRendered string

// RenderedImage is the name of Muster's image in the objects that Rendered returns.
const RenderedImage = "muster.local/muster:local"

// RenderedNamespace is the namespace of the objects that Rendered returns. They do not include the Namespace itself.
const RenderedNamespace = "muster"

//go:embed collector.yaml
var collectorAsRendered string

// collectorStore is the placeholder for the log store's URL in collector.yaml.
const collectorStore = "http://store.muster.local"

//go:embed mirror.yaml
var mirrorAsRendered string

// MirrorName is the name of the image mirror's DaemonSet, and of the Secret that the objects of Mirror need.
const MirrorName = "muster-mirror"

// Mirror returns the objects that Helm creates for the image mirror, with the zones of the nodes as their racks.
func Mirror() []*unstructured.Unstructured { return objectsOf(mirrorAsRendered) }

//go:embed colocation.yaml
var colocationAsRendered string

// ColocationName is the name of the colocation agent's DaemonSet.
const ColocationName = "muster-colocation"

// Colocation returns the objects that Helm creates for workload classes and lent capacity, with short delays.
func Colocation() []*unstructured.Unstructured { return objectsOf(colocationAsRendered) }

// Rendered returns the objects that Helm creates for the scheduler and the operators.
func Rendered() []*unstructured.Unstructured { return objectsOf(asRendered) }

// LogCollector returns the objects that Helm creates to send the logs of all pods to the VictoriaLogs at the URL store.
func LogCollector(store string) []*unstructured.Unstructured {
	return objectsOf(strings.ReplaceAll(collectorAsRendered, collectorStore, store))
}

func objectsOf(rendered string) []*unstructured.Unstructured {
	var objects []*unstructured.Unstructured
	for _, document := range strings.Split(rendered, "\n---\n") {
		object := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &object.Object); err != nil {
			panic(fmt.Sprintf("chart: invalid rendered manifest: %v", err))
		}
		objects = append(objects, object)
	}
	return objects
}

// RuntimeClasses returns the RuntimeClasses among the rendered objects.
func RuntimeClasses() []*unstructured.Unstructured {
	return slices.DeleteFunc(Rendered(), func(o *unstructured.Unstructured) bool { return o.GetKind() != "RuntimeClass" })
}

// Program describes how the chart starts one of Muster's binaries.
type Program struct {
	Args []string
	// File is the path of the configuration file in Args, and Config is the file's content.
	File, Config string
}

// Programs returns the Program of each of Muster's binaries, by binary name.
var Programs = sync.OnceValue(func() map[string]Program {
	programs, files := map[string]Program{}, map[string]map[string]string{}
	for _, o := range Rendered() {
		if o.GetKind() == "ConfigMap" {
			files[o.GetName()], _, _ = unstructured.NestedStringMap(o.Object, "data")
		}
	}
	for _, o := range Rendered() {
		containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
		for _, c := range containers {
			container := c.(map[string]any)
			command, _, _ := unstructured.NestedStringSlice(container, "command")
			p := Program{}
			p.Args, _, _ = unstructured.NestedStringSlice(container, "args")
			if at := slices.IndexFunc(p.Args, func(a string) bool { return strings.HasPrefix(a, configFlag) }); at >= 0 {
				p.File = strings.TrimPrefix(p.Args[at], configFlag)
				p.Config = files[o.GetName()][path.Base(p.File)]
			}
			programs[command[0]] = p
		}
	}
	return programs
})

const configFlag = "--config="
