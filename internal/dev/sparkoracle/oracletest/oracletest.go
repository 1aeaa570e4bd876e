// Package oracletest helps tests compare Muster's model of Spark with stored answers and with locally installed Spark
// distributions.
package oracletest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkoracle"
)

// EachStored calls compare once for each Spark version in testdata, with the results that were recorded from that
// version of Spark.
func EachStored[A any](t *testing.T, compare func(*testing.T, A)) {
	t.Helper()
	paths, err := filepath.Glob("testdata/conformance/spark-*.json")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no stored answers of Spark: %v", err)
	}
	for _, path := range paths {
		answers, err := sparkoracle.Read[A](path)
		if err != nil {
			t.Fatal(err)
		}
		t.Run(filepath.Base(path), func(t *testing.T) { compare(t, answers) })
	}
}

// EachAtHand calls ask with each Spark distribution in SPARK_HOME, which may list several directories as PATH does. It
// skips the test in -short mode or if no distribution is found.
func EachAtHand(t *testing.T, ask func(t *testing.T, home string)) {
	t.Helper()
	if testing.Short() {
		t.Skip("running Spark takes a minute; this is a short run")
	}
	if _, err := exec.LookPath("java"); err != nil {
		t.Skip("no java on the path to run Spark with")
	}
	homes := filepath.SplitList(os.Getenv("SPARK_HOME"))
	if len(homes) == 0 {
		slowtest.SkipBecause(t, "SPARK_HOME names no Spark distribution")
	}
	for _, home := range homes {
		t.Run(filepath.Base(home), func(t *testing.T) { ask(t, home) })
	}
}

// StoredAt returns the path of the stored answers for a Spark version.
func StoredAt(sparkVersion string) string {
	return filepath.Join("testdata", "conformance", "spark-"+sparkVersion+".json")
}
