package preemption

import "time"

// Pace determines when the scheduler searches for victims for a waiting gang. The first search is delayed, because
// other gangs might finish without preemption. The delay increases after each failed search.
type Pace struct {
	// Next is the time of the next search, or the deadline of the preemption in progress.
	Next time.Time
	// pause is the delay that followed the last failed search.
	pause time.Duration
	// restarted is the time of the last call of Restart.
	restarted time.Time
}

// maxPause is the longest interval between failed searches, unless Limits.After is longer.
const maxPause = time.Minute

// IsDue reports whether it is time to search for victims for a gang that has waited since waitsSince. After the gang
// becomes the first in line, the first search is delayed by at least the duration pause, because the gang might soon
// lose that position.
func (p *Pace) IsDue(now, waitsSince time.Time, pause time.Duration, l *Limits) bool {
	if p.Next.IsZero() {
		p.Next = waitsSince.Add(l.After)
		if soonest := now.Add(pause); p.Next.Before(soonest) {
			p.Next = soonest
		}
	}
	return !p.Next.After(now)
}

// WasInVain reports whether a search has already failed.
func (p *Pace) WasInVain() bool { return p.pause > 0 }

// IsSlowest reports whether the interval between searches has reached its maximum.
func (p *Pace) IsSlowest() bool { return p.pause >= maxPause }

// NoteVain records a failed search for victims and schedules the next search. If possible victims are protected until
// the time keptUntil, the next search happens no later than that time.
func (p *Pace) NoteVain(now, keptUntil time.Time, l *Limits) {
	p.pause = max(l.After, min(2*p.pause, maxPause))
	if p.Next = now.Add(p.pause); keptUntil.After(now) && keptUntil.Before(p.Next) {
		p.Next = keptUntil
	}
}

// Hasten limits the remaining pause after a failed search.
func (p *Pace) Hasten(now time.Time, left time.Duration) {
	if soon := now.Add(left); p.WasInVain() && soon.Before(p.Next) {
		p.Next = soon
	}
}

// Restart forgets the failed searches. If it has already done so within an interval, the next search waits for that interval.
func (p *Pace) Restart(now time.Time, interval time.Duration) {
	again := now.Sub(p.restarted) < interval
	if *p = (Pace{restarted: now}); again {
		p.Next = now.Add(interval)
	}
}
