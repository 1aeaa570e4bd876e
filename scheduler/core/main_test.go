package core_test

import (
	"flag"
	"os"
	"testing"

	"go.uber.org/goleak"
)

// TestMain fixes the seed of the random histories, so that the result of a plain "go test" depends only on the code.
// A run with RAPID_SEED=0 or with -rapid.checks searches new histories.
func TestMain(m *testing.M) {
	flag.Parse()
	searches := os.Getenv("RAPID_SEED") != ""
	flag.Visit(func(f *flag.Flag) { searches = searches || f.Name == "rapid.seed" || f.Name == "rapid.checks" })
	if !searches {
		if err := flag.Set("rapid.seed", "1"); err != nil {
			panic(err)
		}
	}
	goleak.VerifyTestMain(m)
}
