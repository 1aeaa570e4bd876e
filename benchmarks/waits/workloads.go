package waits

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"muster.sh/muster/benchmarks/trace"
)

type workload struct {
	name string
	jobs []trace.Job
}

// exponents holds the generated workloads, in which large jobs are shorter than small jobs, equally long, or longer.
var exponents = map[string]float64{"large-short": -0.5, "independent": 0, "large-long": 0.5}

// loadWorkload returns an embedded trace, a generated workload, or the jobs of a CSV file.
func loadWorkload(name string) (workload, error) {
	if exponent, generated := exponents[name]; generated {
		return workload{name, trace.Generate(1, 14*week, exponent)}, nil
	}
	if !strings.EqualFold(filepath.Ext(name), ".csv") {
		jobs, err := trace.Of(name)
		if err != nil {
			return workload{}, fmt.Errorf("%w, large-short, independent, large-long, or a .csv file", err)
		}
		return workload{name, jobs}, nil
	}
	file, err := os.Open(name)
	if err != nil {
		return workload{}, err
	}
	defer file.Close()
	jobs, err := trace.Read(file)
	if err != nil {
		return workload{}, fmt.Errorf("read %s: %w", name, err)
	}
	if len(jobs) == 0 {
		return workload{}, fmt.Errorf("%s has no jobs", name)
	}
	return workload{filepath.Base(name), jobs}, nil
}
