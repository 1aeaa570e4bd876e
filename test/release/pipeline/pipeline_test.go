// Package pipeline runs the commands of the guides to schedules and logs on a real node: a PySpark job is developed,
// scheduled with a second step, and repaired after a failure.
package pipeline

import (
	"testing"

	"muster.sh/muster/internal/dev/guidetest"
)

func TestGuide(t *testing.T) {
	guidetest.Run(t, "../../../docs/guides/nightly-pipeline.md", 7)
}

func TestLogsGuide(t *testing.T) {
	guidetest.Run(t, "../../../docs/guides/logs.md", 1)
}
