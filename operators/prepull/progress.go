package prepull

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
)

const (
	// firstRetry is the delay after a pull was skipped or failed. It doubles with each further failure, maxDoublings times.
	firstRetry   = time.Minute
	maxDoublings = 5
	// maxFailures is the number of nodes on which a group may fail before the other nodes wait for one success.
	maxFailures = 3
	// spareNodes is the number of pulls that a gang may leave behind on nodes that it no longer needs, in addition to twice
	// the number of needed pulls. The limit keeps a booking that often moves from filling all disks.
	spareNodes = 4
	// maxMessageBytes keeps the status of a large gang small.
	maxMessageBytes = 400
)

// target identifies the pull of one group on one node.
type target struct{ group, node string }

// progress is the state of the pulls of one ImagePull during one reconciliation.
type progress struct {
	pull  *v1alpha1.ImagePull
	now   time.Time
	pulls map[target]v1alpha1.NodePull
	// needed holds the targets in the spec.
	needed map[target]bool
}

func newProgress(pull *v1alpha1.ImagePull, now time.Time) *progress {
	p := &progress{pull: pull, now: now, pulls: map[target]v1alpha1.NodePull{}, needed: map[target]bool{}}
	for _, group := range pull.Spec.Groups {
		for _, node := range group.Nodes {
			p.needed[target{group.Name, node}] = true
		}
	}
	for _, entry := range pull.Status.Pulls {
		if t := (target{entry.Group, entry.Node}); p.needed[t] || entry.Attempts > 0 {
			p.pulls[t] = entry
		}
	}
	return p
}

// podName returns the name of a target's pod. It is stable, so that a restart cannot create a second pod.
func (p *progress) podName(t target) string {
	sum := sha256.Sum256([]byte(string(p.pull.UID) + "/" + t.group + "/" + t.node))
	return "pre-pull-" + hex.EncodeToString(sum[:8])
}

// attempt counts an attempt to create a target's pod.
func (p *progress) attempt(t target) {
	entry := p.pulls[t]
	entry.Attempts++
	p.pulls[t] = entry
}

// set records the state of a target, and schedules the next attempt if one is needed.
func (p *progress) set(t target, state v1alpha1.PullState, message string) {
	if len(message) > maxMessageBytes {
		// The cause of a pull error is at the end of the message.
		message = strings.ToValidUTF8(message[:maxMessageBytes/2]+" ... "+message[len(message)-maxMessageBytes/2:], "")
	}
	entry := v1alpha1.NodePull{Group: t.group, Node: t.node, State: state, Message: message, Attempts: p.pulls[t].Attempts}
	if state == v1alpha1.PullSkipped || state == v1alpha1.PullFailed {
		entry.RetryAt = &metav1.Time{Time: p.now.Add(firstRetry << min(max(entry.Attempts-1, 0), maxDoublings)).Truncate(time.Second)}
	}
	p.pulls[t] = entry
}

// isDue reports whether a target needs an attempt now.
func (p *progress) isDue(t target) bool {
	entry, known := p.pulls[t]
	return !known || entry.RetryAt != nil && !entry.RetryAt.After(p.now)
}

// count returns the number of targets for which matches returns true.
func (p *progress) count(matches func(target, v1alpha1.NodePull) bool) int {
	n := 0
	for t, entry := range p.pulls {
		if matches(t, entry) {
			n++
		}
	}
	return n
}

func (p *progress) running() int {
	return p.count(func(_ target, e v1alpha1.NodePull) bool { return e.State == v1alpha1.PullRunning })
}

// isBroken reports whether a group has failed on several needed nodes and succeeded on none, as with a wrong image name.
func (p *progress) isBroken(group string) bool {
	attempted := func(state v1alpha1.PullState) int {
		return p.count(func(t target, e v1alpha1.NodePull) bool {
			return t.group == group && p.needed[t] && e.State == state && e.Attempts > 0
		})
	}
	return attempted(v1alpha1.PullFailed) >= maxFailures && attempted(v1alpha1.PullDone) == 0
}

// hasMovedTooOften reports whether the gang has left too many pulls on nodes that it no longer needs.
func (p *progress) hasMovedTooOften() bool {
	return p.count(func(t target, _ v1alpha1.NodePull) bool { return !p.needed[t] }) >= 2*len(p.needed)+spareNodes
}

// status returns the status that describes the pulls.
func (p *progress) status() v1alpha1.ImagePullStatus {
	status := v1alpha1.ImagePullStatus{Pulling: int32(p.running())}
	for _, entry := range p.pulls {
		status.Pulls = append(status.Pulls, entry)
	}
	slices.SortFunc(status.Pulls, func(a, b v1alpha1.NodePull) int {
		return cmp.Or(cmp.Compare(a.Node, b.Node), cmp.Compare(a.Group, b.Group))
	})
	for _, entry := range status.Pulls {
		if entry.Message != "" && p.needed[target{entry.Group, entry.Node}] {
			status.Problem = "node " + entry.Node + ": " + entry.Message
			break
		}
	}
	lacks := map[string]bool{}
	for t := range p.needed {
		lacks[t.node] = lacks[t.node] || p.pulls[t].State != v1alpha1.PullDone
	}
	for _, lacking := range lacks {
		status.Nodes++
		if !lacking {
			status.Pulled++
		}
	}
	return status
}
