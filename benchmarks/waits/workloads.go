package waits

import (
	"fmt"
	"io"
	"path/filepath"
	"slices"

	"muster.sh/muster/benchmarks/trace"
)

type workload struct {
	name string
	*trace.History
}

// loadWorkloads reads traces, and reports their skipped rows. A file is named without its directory, unless another has the same name.
func loadWorkloads(notes io.Writer, names []string, o trace.Options) (all []workload, err error) {
	for _, name := range names {
		w := workload{name: filepath.Base(name)}
		if slices.ContainsFunc(names, func(other string) bool { return other != name && filepath.Base(other) == w.name }) {
			w.name = name
		}
		if w.History, err = trace.Load(name, o); err != nil {
			return nil, err
		}
		for _, note := range w.Notes() {
			fmt.Fprintf(notes, "%s: %s\n", w.name, note)
		}
		all = append(all, w)
	}
	return all, nil
}
