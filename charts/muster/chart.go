// Package chart embeds Muster's Helm chart, and exposes its CRDs and RBAC rules to the programs that check or update an installation.
package chart

// Tests generate files/defaults.yaml, the schema of the values, the chart's version and the inventory.
//
//go:generate go run ../../hack/kinds ../..
//go:generate go test -vet=off -ldflags=-s -run TheCopyOfTheDefaults -update
//go:generate go test -vet=off -ldflags=-s -run TheSchemaKnows -update
//go:generate env MUSTER_UPDATE_DOCS=1 go test -vet=off -ldflags=-s -run TheChartIsKept -update

import (
	"embed"
	"fmt"

	"sigs.k8s.io/yaml"
)

// Files holds the files that rendering needs. The linker omits them from programs that read only the CRDs and the rules.
//
//go:embed Chart.yaml values.yaml all:templates files
var Files embed.FS

// read decodes an embedded file. It panics if the file is missing or invalid, which the tests rule out.
func read[T any](files embed.FS, name string) T {
	var out T
	data, err := files.ReadFile(name)
	if err == nil {
		err = yaml.UnmarshalStrict(data, &out)
	}
	if err != nil {
		panic(fmt.Sprintf("chart: %s: %v", name, err))
	}
	return out
}
