package cli

import (
	"strings"
	"testing"
)

func TestLikelyMistakesInSparkFlagsGetAWarning(t *testing.T) {
	f := &sparkFlags{image: "spark:4.0.4", executorMemory: "4"}
	if _, warnings, err := f.application([]string{"local:///x.py"}); err != nil || len(warnings) != 1 || !strings.Contains(warnings[0], "4 MiB") {
		t.Errorf("a size without a unit: got the warnings %q and the error %v", warnings, err)
	}
	warnings := misplacedFlags([]string{"--dry-run", "--epochs=3", "queue", "--"})
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "--dry-run is passed to the application") {
		t.Errorf("a flag after the application: got the warnings %q", warnings)
	}
}
