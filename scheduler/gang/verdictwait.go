package gang

import (
	"fmt"
	"strings"
)

// refused says what setting keeps the gang from starting.
func (v Verdict) refused() Words {
	problem, cure := v.Detail, ""
	if i := strings.LastIndex(v.Detail, "; "); i >= 0 {
		problem, cure = v.Detail[:i], upper(v.Detail[i+2:])+"."
	}
	if v.Closed {
		return Words{Summary: "waiting: " + problem, Cure: cure}
	}
	return Words{Summary: "can't start: " + problem, Cure: cure}
}

// notStored says why capacity can't be reserved.
func (v Verdict) notStored() Words {
	return Words{
		Summary:  "can't start yet: the API server doesn't store its Reservation",
		Evidence: []string{sentence(v.Veto.Reason)}, Cure: retried,
	}
}

// behind says that others go first.
func (v Verdict) behind() Words {
	w := Words{
		Summary: "waiting for its turn in queue " + v.Queue,
		Cure:    "If it is short, declare muster.sh/runtime, such as 20m: it may be backfilled.",
	}
	switch {
	case v.Position == 1:
		w.Evidence = []string{"First in line; other queues go before."}
	case v.Position > 1 && v.WaitingFor.Name != "":
		w.Evidence = []string{fmt.Sprintf("%s in line; %s is first.", ordinal(v.Position), v.WaitingFor.Name)}
	case v.Position > 1:
		w.Evidence = []string{ordinal(v.Position) + " in line."}
	}
	return w
}

// ordinal writes 1st, 2nd, 3rd, 4th, 11th.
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
