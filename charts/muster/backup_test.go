package chart_test

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

func TestAllStateIsBackedUpOrDeclaredDisposable(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/backups.md")
	if err != nil {
		t.Fatal(err)
	}
	state, _, _ := strings.Cut(string(page), "\n## Format")
	_, objects := renderWorkloads(t, allComponents...)
	_, definitions := renderWorkloads(t)
	checked := 0
	for _, o := range slices.Concat(objects, definitions) {
		var entry string
		switch o.GetKind() {
		case "Secret":
			entry = "Secret `" + o.GetName() + "`"
		case "PersistentVolumeClaim":
			entry = "claim `" + o.GetName() + "`"
		case "CustomResourceDefinition":
			if entry, _, _ = unstructured.NestedString(o.Object, "spec", "names", "plural"); !slices.Contains(definitions, o) {
				continue // The chart creates the objects of the Gateway API and of MetalLB from its values.
			}
		default:
			continue
		}
		if checked++; !regexp.MustCompile(`(?mi)^(\| [^|]*(\|[^|]*)?|- [^.\n]*)\b` + entry).MatchString(state) {
			t.Errorf("neither the stored nor the disposable state has %s", entry)
		}
	}
	if checked < 25 {
		t.Errorf("only %d objects were checked", checked)
	}
}

func TestABackupFindsTheDataThatExtraArgsName(t *testing.T) {
	workloads, _ := renderWorkloads(t, `api={"enabled":true,"extraArgs":["--database=postgres://db?password=$(PASSWORD)","-v=2","--artifacts","s3://b"]}`)
	i := slices.IndexFunc(workloads, func(w workload) bool { return w.GetName() == "muster-api" })
	got := map[string]string{}
	for _, v := range workloads[i].pod.Containers[0].Env {
		got[v.Name] = v.Value
	}
	if got["MUSTER_API_DATABASE"] != "postgres://db?password=$(PASSWORD)" || got["MUSTER_API_ARTIFACTS"] != "s3://b" {
		t.Errorf("the variables are %v", got)
	}
}
