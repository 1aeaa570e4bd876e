package queue

import (
	"math"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/gang"
)

// userState holds one user's part of a queue. It exists only in queues to which MaxPerUser or UserTurns applies.
type userState struct {
	// used includes the queue's descendants. The other fields cover only the queue's own gangs.
	used resource.Vector
	// pending is the user's demand, and excess is the part of it that the user's limit rules out.
	pending, excess resource.Vector
	// waiting holds the user's admissible gangs, without turns. first is the gang that has the user's turn.
	waiting *FIFO
	first   gang.ID
	turn    uint64
}

// users holds the users of a queue.
type users struct {
	byUser map[string]*userState
	// excess is the sum over all users, and served counts the turns that have ended.
	excess resource.Vector
	served uint64
	// changes counts the changes of any user's usage or waiting gangs, in the queue and its descendants.
	changes uint64
	// isLimited is true if the queue or an ancestor has MaxPerUser.
	isLimited bool
	// takeTurns caches node.takesTurns.
	takeTurns bool
}

// lastTurn is the turn of all gangs of a user except the first.
const lastTurn = math.MaxUint64

// takesTurns reports whether a queue or its nearest ancestor with the setting has UserTurns.
func (n *node) takesTurns() bool {
	for at := n; at != nil; at = at.parent {
		if at.UserTurns != nil {
			return *at.UserTurns
		}
	}
	return false
}

// countUsers rebuilds the state of all users. A user who waits keeps the turn.
func (t *Tree) countUsers() {
	t.hasCaps = false
	for _, n := range t.list {
		isLimited := false
		for at := n; at != nil; at = at.parent {
			isLimited = isLimited || len(at.MaxPerUser) > 0
		}
		n.users.isLimited = isLimited
		t.hasCaps = t.hasCaps || isLimited || n.MaxRunning > 0
		old := n.users.byUser
		n.users.byUser, n.users.excess, n.pendingStarts = nil, resource.Vector{}, resource.Vector{}
		if n.users.takeTurns = n.takesTurns(); n.exists() && (isLimited || n.users.takeTurns) {
			n.users.byUser = map[string]*userState{}
		} else if old == nil {
			continue
		}
		for e := range n.waiting.All() {
			isListed := n.admissible.Position(e.Gang) > 0 || t.promises[promised+e.Gang]
			if u := n.user(e.User); u != nil && isListed {
				if e.Turn = 0; old[e.User] != nil {
					u.first, u.turn = old[e.User].first, old[e.User].turn
				}
				u.waiting.Add(e)
			}
		}
		for name, u := range n.users.byUser {
			n.settleUser(name, u)
		}
		for id := range n.waiting.known {
			n.assignTurn(id)
		}
	}
	for _, a := range t.accounts {
		t.nodes[a.queue].chargeUser(a.charge.User, a.charge.All)
	}
	for _, a := range t.pending {
		t.addPendingUnderCaps(a, a.charge.All)
	}
}

// user returns the state of a user, or nil if the queue keeps none. The caller must call settleUser after a change.
func (n *node) user(name string) *userState {
	u := n.users.byUser[name]
	if u == nil && n.users.byUser != nil {
		u = &userState{waiting: NewFIFO()}
		n.users.byUser[name] = u
	}
	return u
}

func (n *node) chargeUser(name string, more resource.Vector) {
	for at := n; at != nil; at = at.parent {
		at.users.changes++
		if u := at.user(name); u != nil {
			u.used = u.used.Add(more)
			at.settleUser(name, u)
		}
	}
}

// addPendingUnderCaps records a change of the pending demand of an account.
func (t *Tree) addPendingUnderCaps(a account, more resource.Vector) {
	n := t.nodes[a.queue]
	if n == nil || !t.hasCaps || !n.exists() {
		return
	}
	if a.charge.Gangs > 0 {
		n.pendingStarts = n.pendingStarts.Add(more)
	}
	if u := n.user(a.charge.User); u != nil {
		u.pending = u.pending.Add(more)
		n.settleUser(a.charge.User, u)
	}
}

// exists reports whether gangs can use a queue. Other queues come and go with their gangs.
func (n *node) exists() bool { return n.declared || n.Name == Default }

// listOfUser adds a gang to the waiting gangs of its user, or removes it.
func (n *node) listOfUser(e Entry, isListed bool) {
	u := n.user(e.User)
	if u == nil {
		return
	}
	for at := n; at != nil && at.users.isLimited; at = at.parent {
		at.users.changes++
	}
	if e.Turn = 0; isListed {
		u.waiting.Add(e)
	} else {
		u.waiting.Remove(e.Gang)
	}
	n.settleUser(e.User, u)
}

// passOnTurn removes a gang that cannot start from the waiting gangs of its user, whose next gang gets the turn.
func (n *node) passOnTurn(e Entry) {
	u, served := n.users.byUser[e.User], n.users.served
	if u == nil {
		return
	}
	turn := u.turn
	n.listOfUser(e, false)
	n.users.served, u.turn = served, turn
	n.assignTurn(u.first)
}

// settleUser updates the values that follow from a user's usage, demand and gangs.
func (n *node) settleUser(name string, u *userState) {
	excess := n.excessOf(u)
	n.users.excess, u.excess = n.users.excess.Add(excess).Sub(u.excess), excess
	if first, _ := u.waiting.After(nil); first.Gang != u.first {
		former := u.first
		if u.waiting.Position(former) == 0 { // Otherwise an earlier gang has arrived, and takes over the turn.
			if former != "" {
				n.users.served++
			}
			u.turn = n.users.served + 1
		}
		u.first = first.Gang
		n.assignTurn(former)
		n.assignTurn(u.first)
	}
	if u.first == "" && u.used.IsZero() && u.pending.IsZero() {
		delete(n.users.byUser, name)
	}
}

// excessOf returns the part of a user's demand that exceeds a limit, with the same fraction of the other resources.
func (n *node) excessOf(u *userState) (excess resource.Vector) {
	fraction := 0.0
	for at := n; at != nil; at = at.parent {
		for _, limit := range at.MaxPerUser {
			if pending := u.pending.Get(limit.Name); pending > 0 {
				fraction = max(fraction, float64(u.used.Get(limit.Name)+pending-limit.Value)/float64(pending))
			}
		}
	}
	if fraction > 0 {
		u.pending.Each(func(name string, amount int64) {
			excess = excess.With(name, int64(math.Round(float64(amount)*min(fraction, 1))))
		})
	}
	return excess
}

// assignTurn moves a gang to the position of its turn, if the gang waits.
func (n *node) assignTurn(id gang.ID) {
	e, waits := n.waiting.known[id]
	turn := n.turnOf(e)
	if !waits || e.Turn == turn {
		return
	}
	e.Turn = turn
	n.list++
	n.waiting.Add(e)
	if _, isAdmissible := n.admissible.known[id]; isAdmissible {
		n.admissible.Add(e)
		n.noteChanged(e)
	}
}

// TurnOf returns Entry.Turn for a gang that waits, or that would wait.
func (t *Tree) TurnOf(e Entry) uint64 {
	if n := t.nodes[e.Queue]; n != nil {
		return n.turnOf(e)
	}
	return 0
}

func (n *node) turnOf(e Entry) uint64 {
	if n.users.byUser == nil || !n.users.takeTurns {
		return 0
	}
	u := n.users.byUser[e.User]
	if u == nil || u.first == "" {
		return n.users.served + 1
	}
	_, waits := n.waiting.known[e.Gang]
	if e.Turn = 0; e.Gang == u.first || !waits && e.Before(u.waiting.known[u.first]) {
		return u.turn
	}
	return lastTurn
}
