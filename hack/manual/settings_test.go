package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	config "muster.sh/muster/api/config/v1alpha1"
)

// The tests in test/scheduler/gangs validate the manifests in the docs against an API server.
func TestSettingsInDocsAreValid(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(root, "charts/muster/values.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var chart map[string]any
	if err := yaml.Unmarshal(text, &chart); err != nil {
		t.Fatal(err)
	}
	files, values := 0, 0
	for _, p := range pages(t) {
		for _, b := range p.blocks {
			if b.language != "yaml" {
				continue
			}
			var err error
			switch {
			case strings.Contains(b.code, "\nkind: "+config.SchedulerKind+"\n"):
				_, err = config.ParseScheduler([]byte(b.code))
				files++
			case strings.Contains(b.code, "\nkind: "+config.OperatorsKind+"\n"):
				_, err = config.ParseOperators([]byte(b.code))
				files++
			case strings.HasPrefix(b.code, "# Chart values\n"):
				var given map[string]any
				if err = yaml.Unmarshal([]byte(b.code), &given); err == nil {
					sameKeys(t, p.path, given, chart)
				}
				if settings, ok := given["config"].(map[string]any); ok {
					err = validateScheduler(settings)
					files++
				}
				values++
			}
			if err != nil {
				t.Errorf("%s, line %d: %v", p.path, b.line, err)
			}
		}
	}
	if files < 8 || values < 2 {
		t.Errorf("only %d files and %d sets of values were found", files, values)
	}
}

// sameKeys checks that every key in given exists in the chart's values. It skips the contents of free-form maps.
func sameKeys(t *testing.T, page string, given, chart map[string]any) {
	t.Helper()
	for key, value := range given {
		known, is := chart[key]
		if !is {
			t.Errorf("%s sets %s, which the chart doesn't have", page, key)
			continue
		}
		below, isMap := value.(map[string]any)
		if of, free := known.(map[string]any); isMap && free && len(of) > 0 {
			sameKeys(t, page, below, of)
		}
	}
}

// validateScheduler parses the chart value config as the scheduler would.
func validateScheduler(settings map[string]any) error {
	settings["apiVersion"], settings["kind"] = "config.muster.sh/v1alpha1", config.SchedulerKind
	file, err := yaml.Marshal(settings)
	if err == nil {
		_, err = config.ParseScheduler(file)
	}
	return err
}
