package api

import (
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/sparkdist"
)

// servesConnect checks that Spark's own client can use a session across an API restart until the idle timeout, and can
// then start a new session.
func (s *fixture) servesConnect(t *testing.T, python string, dist sparkdist.Dist) {
	usePySpark(t, dist)
	s.requireOutput(t, python, []string{"connect_client.py", s.replicas[0], s.tokens["a"], `{"idleTimeout": "1m", "executors": 1}`},
		"COUNT 1000", "KEPT 1000", "SUM 4999950000", "REFUSED", "it was idle for 1m0s", "AGAIN 7")
}

// usePySpark makes PySpark available to the clients that a test starts.
func usePySpark(t *testing.T, dist sparkdist.Dist) {
	t.Helper()
	libraries, err := filepath.Glob(filepath.Join(dist.Home, "python", "lib", "*.zip"))
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PYTHONPATH", strings.Join(libraries, ":"))
	t.Setenv("SPARK_HOME", dist.Home)
}
