package gangs

import (
	"bytes"
	"context"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/test/testcluster"
)

// elsewhere lists the kinds whose CRDs this cluster lacks. Their examples run in test/scheduler/controllers,
// test/jobs/sparkoperator, test/jobs/tensorflow, test/jobs/script and test/platform/cli.
var elsewhere = []string{"JobSet", "LeaderWorkerSet", "SparkApplication", "ScheduledSparkApplication", "SparkConnect", "TFJob", "TrainJob"}

// shown returns the CRDs that this package needs only for the examples in the documentation.
func shown() []byte {
	var documents [][]byte
	for _, definition := range append(slices.Concat(chart.JobDefinitions(), chart.NodeDefinitions()), chart.NetworkAttachmentDefinition()) {
		if !slices.Contains([]string{"Notebook", "LightVM", "Microservice", "AlertRule", "NetworkProfile", "NetworkAttachmentDefinition"}, definition.Spec.Names.Kind) {
			continue
		}
		document, err := yaml.Marshal(definition)
		if err != nil {
			panic(err) // The chart's own files are tested to be valid.
		}
		documents = append(documents, document)
	}
	return bytes.Join(documents, []byte("\n---\n"))
}

// needsOwnGroups reports whether an example is a PodGroup of Kubernetes, or a workload that refers to one.
func needsOwnGroups(u *unstructured.Unstructured) bool {
	_, refers, _ := unstructured.NestedMap(u.Object, "spec", "template", "spec", "schedulingGroup")
	return refers || u.GetAPIVersion() == kubernetes.GroupVersion().String()
}

// docs submits all manifests in the documentation to the API server, with strict field validation.
func docs(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	admin, err := client.New(c.RESTConfig(), client.Options{})
	if err != nil {
		t.Fatal(err)
	}
	strict := client.WithFieldValidation(client.NewDryRunClient(admin), metav1.FieldValidationStrict)
	pages, err := filepath.Glob("../../../docs/*/*.md")
	if err != nil {
		t.Fatal(err)
	}
	taken := 0
	for _, page := range append(pages, "../../../README.md") {
		for _, u := range testcluster.Examples(t, page) {
			// Skip configuration files, chart values and fragments of objects.
			if u.GetKind() == "" || strings.HasPrefix(u.GetAPIVersion(), "config.muster.sh/") || slices.Contains(elsewhere, u.GetKind()) {
				continue
			}
			if needsOwnGroups(u) && !hasOwnGroups() {
				continue
			}
			u.SetNamespace(testcluster.Namespace)
			u.SetName(u.GetName() + "-shown") // Objects with the original names are already running.
			if err := strict.Create(ctx, u); err != nil {
				t.Errorf("%s: %v", filepath.Base(page), err)
			}
			taken++
		}
	}
	if taken < 25 {
		t.Errorf("only %d manifests were found", taken)
	}
}
