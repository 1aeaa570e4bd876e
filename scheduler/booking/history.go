package booking

import (
	"maps"
	"slices"
	"time"

	"muster.sh/muster/scheduler/gang"
)

// History records the runtimes of ended gangs: the latest runs of each class, and the latest runs overall.
type History struct {
	took []time.Duration
	runs map[Class]*runs
	// used holds, for each namespace, the ratios of the actual to the declared runtime of the latest gangs that declared one.
	used map[string][]float32
	// last is the sequence number of the latest run.
	last uint64
}

// Class identifies gangs that are expected to have similar runtimes. Fields that do not define the class are empty.
type Class struct {
	Namespace string `json:"namespace,omitempty"`
	Queue     string `json:"queue,omitempty"`
	// Application is the tenant's name for the successive runs of one job.
	Application string `json:"application,omitempty"`
	// Stem is the common part of the names of a job's successive runs, for jobs without an application name.
	Stem string `json:"stem,omitempty"`
	// Shape describes the number of members and their requests.
	Shape string `json:"shape,omitempty"`
}

type runs struct {
	took []time.Duration // the latest runtimes
	at   uint64
}

const (
	// maxTook is the number of runs remembered overall, and maxRuns the number per class.
	maxTook, maxRuns = 100, 20
	// minRuns is the number of runs that a class needs for a prediction.
	minRuns = 2
	// lastRuns is the number of an application's latest runs that determine its maximum runtime. These runs are ignored
	// if the longest run exceeds their median multiplied by erratic.
	lastRuns, erratic = 5, 2
	// maxClasses is the maximum number of remembered classes, and maxNamespaces of namespaces with declared runtimes.
	maxClasses, maxNamespaces = 40_000, 5000
	// untried is the expected runtime of a gang that starts before any gang has ended.
	untried = time.Hour
)

// Add records a run in the overall history and in each of the given classes.
func (h *History) Add(took time.Duration, of ...Class) {
	h.took = newest(append(h.took, took), maxTook)
	h.last++
	for _, c := range of {
		r := h.of(c)
		r.took = newest(append(r.took, took), maxRuns)
	}
}

// AddDeclared records how long a gang ran compared with its declared runtime, unless that is zero.
func (h *History) AddDeclared(id gang.ID, took, declared time.Duration) {
	if _, namespace, _ := id.Split(); declared > 0 {
		h.setUsed(namespace, append(h.used[namespace], float32(took)/float32(declared)))
	}
}

func (h *History) setUsed(namespace string, used []float32) {
	if h.used == nil || len(h.used) > maxNamespaces {
		h.used = map[string][]float32{}
	}
	h.used[namespace] = newest(used, maxTook)
}

// Excerpt returns a History that predicts the same for the given runs, and that later changes do not affect.
func (h *History) Excerpt(of []Run) *History {
	excerpt := &History{took: slices.Clip(h.took), used: maps.Clone(h.used), runs: map[Class]*runs{}}
	for i := range of {
		for _, c := range of[i].Classes {
			if r := h.runs[c]; r != nil && excerpt.runs[c] == nil {
				excerpt.runs[c] = &runs{took: slices.Clip(r.took)}
			}
		}
	}
	return excerpt
}

// of returns the runs of a class, creating them if necessary, and marks the class as recently used.
func (h *History) of(c Class) *runs {
	r := h.runs[c]
	if r == nil {
		h.forgetOldest()
		r = &runs{}
		h.runs[c] = r
	}
	r.at = h.last
	return r
}

// Took returns the latest runtimes of all gangs. The caller must not change the slice.
func (h *History) Took() []time.Duration { return h.took }

// remaining returns the expected remaining runtime of a gang that has already run for the duration ran. The estimate is
// the mean remaining time of the earlier runs that lasted longer (mean residual life). remaining uses the first class
// with enough such runs, and returns the number of those runs. If no class has enough runs, remaining uses the runs of
// all gangs. A gang that has outlasted every earlier run is expected to need the duration ran once more.
func (h *History) remaining(ran time.Duration, of ...Class) (left time.Duration, runs int) {
	for _, c := range of {
		if r := h.runs[c]; r != nil {
			if left, longer := residual(r.took, ran); longer >= minRuns {
				return left, longer
			}
		}
	}
	switch left, longer := residual(h.took, ran); {
	case longer > 0:
		return left, 0
	case ran > 0:
		return ran, 0
	default:
		return untried, 0
	}
}

// residual considers the runs that lasted longer than the given duration. It returns their mean excess over that
// duration, and their number.
func residual(took []time.Duration, than time.Duration) (left time.Duration, longer int) {
	for _, t := range took {
		if t > than {
			left += t - than
			longer++
		}
	}
	return left / time.Duration(max(longer, 1)), longer
}

// Longest returns the longest of an application's latest runs. It returns zero if there are too few runs, or if they
// vary too much for a prediction.
func (h *History) Longest(application Class) time.Duration {
	r := h.runs[application]
	if r == nil || len(r.took) < minRuns {
		return 0
	}
	var buffer [lastRuns]time.Duration // Each forecast asks for every running gang.
	last := append(buffer[:0], newest(r.took, lastRuns)...)
	slices.Sort(last)
	longest, median := last[len(last)-1], last[(len(last)-1)/2]
	if longest > erratic*median {
		return 0
	}
	return longest
}

// Runs returns the number of an application's runs that Longest considers.
func (h *History) Runs(application Class) int {
	if r := h.runs[application]; r != nil {
		return min(len(r.took), lastRuns)
	}
	return 0
}

// forgetOldest frees space for another class when the history is full. It drops the older half of the classes at once,
// which keeps the cost per class low.
func (h *History) forgetOldest() {
	if h.runs == nil {
		h.runs = map[Class]*runs{}
	}
	if len(h.runs) < maxClasses {
		return
	}
	at := make([]uint64, 0, len(h.runs))
	for _, r := range h.runs {
		at = append(at, r.at)
	}
	slices.Sort(at)
	for c, r := range h.runs {
		if r.at <= at[len(at)/2] {
			delete(h.runs, c)
		}
	}
}
