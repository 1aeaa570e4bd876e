package core_test

import (
	"flag"
	"testing"

	"go.uber.org/goleak"

	"muster.sh/muster/internal/dev/slowtest"
)

// TestMain fixes the seed of the random histories, so that the result of "make test" depends only on the code. A run with
// slow tests or with -rapid.checks searches new histories.
func TestMain(m *testing.M) {
	flag.Parse()
	searches := slowtest.Wanted()
	flag.Visit(func(f *flag.Flag) { searches = searches || f.Name == "rapid.seed" || f.Name == "rapid.checks" })
	if !searches {
		if err := flag.Set("rapid.seed", "1"); err != nil {
			panic(err)
		}
	}
	goleak.VerifyTestMain(m)
}
