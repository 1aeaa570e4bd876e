package gang

import (
	"fmt"
	"strings"
)

// refused explains which setting prevents the gang from starting.
func (v Verdict) refused() Words {
	problem, fix := v.Detail, ""
	if i := strings.LastIndex(v.Detail, "; "); i >= 0 {
		problem, fix = v.Detail[:i], upper(v.Detail[i+2:])+"."
	}
	if v.Closed {
		return Words{Summary: "waiting: " + problem, Fix: fix}
	}
	return Words{Summary: "can't start: " + problem, Fix: fix}
}

// notStored explains why the Reservation cannot be stored.
func (v Verdict) notStored() Words {
	return Words{
		Summary:  "can't start yet: the API server doesn't store its Reservation",
		Evidence: []string{sentence(v.Veto.Reason)}, Fix: retried,
	}
}

// behind explains that the gang is waiting because other gangs are ahead of it in the queue.
func (v Verdict) behind() Words {
	w := Words{Summary: "waiting for its turn in queue " + v.Queue}
	if !v.HasRuntime && !v.InOrder {
		w.Fix = "While reserved nodes are idle, a short job can be backfilled if it declares its runtime (muster.sh/runtime), such as 20m."
	}
	switch {
	case v.Position == 1 && v.WaitingFor.Name != "":
		w.Evidence = []string{"First in line, but " + v.WaitingFor.Name + " goes first for the capacity that this job can use."}
	case v.Position == 1:
		w.Evidence = []string{"First in line; the capacity is in use, or another job goes first."}
	case v.Position > 1 && v.WaitingFor.Name != "":
		w.Evidence = []string{fmt.Sprintf("%s in line; %s is first.", ordinal(v.Position), v.WaitingFor.Name)}
	case v.Position > 1:
		w.Evidence = []string{ordinal(v.Position) + " in line."}
	}
	return w
}

// ordinal formats n as an ordinal, such as 1st, 2nd, 3rd, 4th or 11th.
func ordinal(n int) string {
	end := "th"
	if n/10%10 != 1 {
		switch n % 10 {
		case 1:
			end = "st"
		case 2:
			end = "nd"
		case 3:
			end = "rd"
		}
	}
	return fmt.Sprintf("%d%s", n, end)
}
