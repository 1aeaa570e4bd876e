package sparkjobs

import "time"

// figure is one measured duration.
type figure struct {
	name  string
	value time.Duration
}

// milestone is an event on the path of an application.
type milestone struct {
	// name describes the event, and the component that mostly determines the time since the previous milestone.
	name string
	at   time.Time
}

// steps returns the time from each milestone to the next, beginning at start. A milestone that is missing or precedes
// the previous milestone takes no time, so the steps add up to the whole path.
func steps(start time.Time, path ...milestone) []figure {
	var figures []figure
	for _, m := range path {
		var took time.Duration
		if m.at.After(start) {
			took, start = m.at.Sub(start), m.at
		}
		figures = append(figures, figure{"  " + m.name, took})
	}
	return figures
}

// column returns the value of figure i in each list.
func column(lists [][]figure, i int) []time.Duration {
	var values []time.Duration
	for _, figures := range lists {
		values = append(values, figures[i].value)
	}
	return values
}
