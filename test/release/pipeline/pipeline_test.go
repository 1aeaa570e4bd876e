// Package pipeline runs the commands of the guide to schedules on a real node: a PySpark job is developed, scheduled
// with a second step, and repaired after a failure.
package pipeline

import (
	"testing"

	"muster.sh/muster/internal/dev/guidetest"
	"muster.sh/muster/internal/dev/slowtest"
)

func TestGuide(t *testing.T) {
	slowtest.Skip(t)
	guidetest.Run(t, "../../../docs/guides/schedules.md", 7)
}
