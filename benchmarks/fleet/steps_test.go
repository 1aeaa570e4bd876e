package fleet

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/benchmarks/simulation"
	"muster.sh/muster/internal/dev/slowtest"
)

var benchmarkNodes = flag.Int("nodes", 1500, "number of nodes in BenchmarkDay")

func BenchmarkDay(b *testing.B) {
	for b.Loop() {
		b.Logf("%+v", Simulate(Day{Nodes: *benchmarkNodes, Speed: 24}, simulation.Options()))
	}
}

// statements returns how many statements the scheduler executes in a day. Coverage counters include every loop, so the
// scheduler needs no counters of its own.
func statements(t *testing.T, nodes int) (sum float64) {
	path := filepath.Join(t.TempDir(), "counts")
	out, err := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-run=^$", "-bench=Day", "-benchtime=1x", "-covermode=count",
		"-coverpkg=../../scheduler/...,../../internal/resource", "-coverprofile="+path, ".", fmt.Sprint("-nodes=", nodes)).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	profile, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	_, blocks, _ := strings.Cut(string(profile), "\n")
	for line := range strings.Lines(blocks) {
		var position string
		var size, count float64
		if _, err := fmt.Sscan(line, &position, &size, &count); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		sum += size * count
	}
	return sum
}

func TestTheSchedulersWorkGrowsLinearly(t *testing.T) {
	if testing.Short() {
		t.Skip("builds an instrumented scheduler")
	}
	factor := 4
	if slowtest.Wanted() {
		factor = 10
	}
	small, large := statements(t, 500), statements(t, 500*factor)
	t.Logf("%.0f statements on 500 nodes, and %.2f times as many on %d nodes", small, large/small, 500*factor)
	if limit := 1.1 * float64(factor); large <= small || large > limit*small {
		t.Errorf("want more statements, but at most %.1f times as many", limit)
	}
}
