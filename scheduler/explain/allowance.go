package explain

import "time"

const (
	// All what-if queries together may use at most 1/shareOfTime of the decision loop's time. After an idle period, the
	// queries may use up to maxAllowance in one burst.
	shareOfTime  = 10
	maxAllowance = 2 * time.Second
)

// allowance is the remaining time that the decision loop may spend on placement searches for queries. The allowance
// refills over time. The cost of a search is known only afterward, so a search can make the allowance negative. Later
// searches are then rejected until the allowance is positive again.
type allowance struct {
	left time.Duration
	at   time.Time
}

// spend runs a search unless the time allowance is used up, and reports whether the search ran.
func (a *allowance) spend(now func() time.Time, search func()) bool {
	began := now()
	if !a.refill(began, shareOfTime) {
		return false
	}
	search()
	a.left -= now().Sub(began)
	return true
}

// refill adds a part of the time since the last call, and reports whether time is left.
func (a *allowance) refill(now time.Time, part time.Duration) bool {
	a.left, a.at = min(a.left+now.Sub(a.at)/part, maxAllowance), now
	return a.left > 0
}
