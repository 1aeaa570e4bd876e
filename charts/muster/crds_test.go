package chart_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"muster.sh/muster/internal/input/quantity"
)

func TestTheCRDsAcceptOnlyQuantitiesThatCanBeDecoded(t *testing.T) {
	files, err := filepath.Glob("files/crds/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	patterns := map[string]bool{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			if pattern, ok := strings.CutPrefix(strings.TrimSpace(line), "pattern: "); ok && strings.Contains(pattern, "[numkMGTPE]") {
				patterns[pattern] = true
			}
		}
	}
	if len(patterns) != 1 {
		t.Fatalf("want one pattern for quantities, got %v; run hack/tighten-quantities", patterns)
	}
	for pattern := range patterns {
		accepts := regexp.MustCompile(pattern).MatchString
		for text, want := range map[string]bool{"500m": true, "0.5": true, "16Gi": true, "1e3": true, "2E": true, "4GB": false, "1e1.5": false, "1e-999999999": false} {
			if accepts(text) != want {
				t.Errorf("%s is accepted: %t", text, !want)
			}
		}
		rapid.Check(t, func(t *rapid.T) {
			text := rapid.StringMatching(pattern).Filter(func(s string) bool { return len(s) <= 64 }).Draw(t, "quantity")
			if _, err := quantity.Parse(text); err != nil {
				t.Fatal(err)
			}
		})
	}
}
