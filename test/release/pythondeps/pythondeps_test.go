// Package pythondeps runs the commands of the guide to Python dependencies on a real node, and compares their output
// with the page.
package pythondeps

import (
	"testing"

	"muster.sh/muster/internal/dev/guidetest"
)

func TestGuide(t *testing.T) {
	guidetest.Run(t, "../../../docs/guides/python-dependencies.md", 4, "PYTHONWARNINGS=ignore")
}
