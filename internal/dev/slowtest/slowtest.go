// Package slowtest marks slow tests. "make test" skips them, and the suites in test/suites.yaml run them.
package slowtest

import (
	"os"
	"testing"
)

// Variable is the environment variable that enables slow tests.
const Variable = "MUSTER_TEST_ALL"

// Attribute marks a skipped test as slow in the output of "go test -json". CI requires a suite for each such test.
const Attribute = "slow"

// Skip skips the test unless slow tests are enabled. With -short, it always skips.
func Skip(t testing.TB) {
	t.Helper()
	if !Wanted() {
		SkipBecause(t, "slow test: run its suite, or set "+Variable+"=1")
	}
}

// SkipBecause skips a slow test that needs a setting that only its suite provides.
func SkipBecause(t testing.TB, reason string) {
	t.Helper()
	t.Attr(Attribute, "true")
	t.Skip(reason)
}

// Wanted reports whether slow tests are enabled. Use it in tests that have a short and a long mode.
func Wanted() bool { return !testing.Short() && os.Getenv(Variable) != "" }
