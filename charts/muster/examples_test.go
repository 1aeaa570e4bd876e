package chart_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	config "muster.sh/muster/api/config/v1alpha1"
)

func TestTheExamplesInstallTheirComponentsWithSecureSettings(t *testing.T) {
	workloads := map[string][]string{
		"scheduler.yaml": {"r-scheduler"},
		"batch.yaml":     {"r-api", "r-operators", "r-scheduler"},
		"platform.yaml": {
			"r-alertmanager", "r-api", "r-colocation", "r-gateway", "r-logs", "r-logs-collector", "r-metallb-controller", "r-metallb-speaker",
			"r-metrics-store", "r-mirror", "r-mirror-tracker", "r-node", "r-operators", "r-registry", "r-scheduler", "r-vmalert",
		},
	}
	files, err := filepath.Glob("examples/*")
	if err != nil || len(files) != len(workloads) {
		t.Fatalf("the examples are %v (%v)", files, err)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			out, err := runHelm(t, "template", "r", ".", "--kube-version", "1.34.0", "--values", file, "--set", "crds.enabled=false")
			if err != nil {
				t.Fatal(err)
			}
			objects := objectsOf(t, out)
			var got []string
			for _, object := range objects {
				if kind := object.GetKind(); kind == "Deployment" || kind == "DaemonSet" {
					got = append(got, object.GetName())
				}
				requireSecureConfiguration(t, object)
			}
			if slices.Sort(got); !slices.Equal(got, workloads[filepath.Base(file)]) {
				t.Errorf("the workloads are %v", got)
			}
			if !slices.ContainsFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetName() == "muster-queues-pods" }) {
				t.Error("the admission policy for queues is missing")
			}
		})
	}
}

// requireSecureConfiguration checks an object if it is the configuration of the scheduler or the operators.
func requireSecureConfiguration(t *testing.T, object *unstructured.Unstructured) {
	t.Helper()
	if text, found, _ := unstructured.NestedString(object.Object, "data", "scheduler.yaml"); found {
		if c, err := config.ParseScheduler([]byte(text)); err != nil || !c.Queues.BindNamespaces || c.Reclaim.BudgetsFor.Duration == 0 {
			t.Errorf("the scheduler's configuration is invalid or insecure (%v):\n%s", err, text)
		}
	}
	if text, found, _ := unstructured.NestedString(object.Object, "data", "operators.yaml"); found {
		if c, err := config.ParseOperators([]byte(text)); err != nil || !c.Spark.RestrictSparkConf {
			t.Errorf("the operators' configuration is invalid or insecure (%v):\n%s", err, text)
		}
	}
}

func TestRendersWithTheGitOpsValuesAreIdentical(t *testing.T) {
	page, err := os.ReadFile("../../docs/admin/gitops.md")
	_, values, _ := strings.Cut(string(page), "# Chart values\n")
	values, _, _ = strings.Cut(values, "```")
	file := filepath.Join(t.TempDir(), "values.yaml")
	if err := errors.Join(err, os.WriteFile(file, []byte(values), 0o600)); err != nil {
		t.Fatal(err)
	}
	first, firstErr := helm(t, "--values=examples/platform.yaml", "--values="+file)
	second, err := helm(t, "--values=examples/platform.yaml", "--values="+file)
	if err = errors.Join(firstErr, err); err != nil || !bytes.Equal(first, second) {
		t.Errorf("two renders differ (%v)", err)
	}
}
