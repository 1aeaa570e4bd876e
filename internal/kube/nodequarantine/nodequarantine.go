// Package nodequarantine reads and writes the quarantine state of a Node. The state contains no names of tenants, so all
// users may see it.
package nodequarantine

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Key is the key of the taint, and of the annotation that holds the Record.
const Key = "muster.sh/quarantine"

// The effects of the taint.
const (
	// Suspected steers retries to other nodes, which shows whether the jobs or the node caused the failures.
	Suspected = corev1.TaintEffectPreferNoSchedule
	// Quarantined keeps new pods off the node.
	Quarantined = corev1.TaintEffectNoSchedule
)

// ProbeResult is the outcome of a probe pod. It is empty until the probe has ended.
type ProbeResult string

// The results of a probe.
const (
	ProbeSucceeded ProbeResult = "Succeeded"
	ProbeFailed    ProbeResult = "Failed"
	ProbeTimedOut  ProbeResult = "TimedOut"
	ProbeRejected  ProbeResult = "Rejected"
)

var probeProblems = map[ProbeResult]string{
	ProbeFailed:   " The last probe failed.",
	ProbeTimedOut: " The last probe did not finish in time.",
	ProbeRejected: " The API server rejected the last probe pod; see the log of muster-operators.",
}

// State is the quarantine state of a node.
type State struct {
	// Effect is Suspected, Quarantined or empty.
	Effect corev1.TaintEffect
	Record
}

// Record describes the latest quarantine of a node.
type Record struct {
	Since    time.Time `json:"since,omitzero"`
	Released time.Time `json:"released,omitzero"`
	// Jobs counts the jobs that failed on the node and then ran elsewhere. Namespaces counts their namespaces.
	Jobs       int `json:"jobs"`
	Namespaces int `json:"namespaces"`
	// Relapses counts the recent quarantines before this quarantine.
	Relapses  int         `json:"relapses,omitempty"`
	NextProbe time.Time   `json:"nextProbe,omitzero"`
	LastProbe ProbeResult `json:"lastProbe,omitempty"`
	// OverLimit is true while only quarantine.maxPercent prevents a new quarantine.
	OverLimit bool `json:"overLimit,omitempty"`
}

// IsOpen reports whether the operators have quarantined the node, and have not recorded a release.
func (r Record) IsOpen() bool { return !r.Since.IsZero() && r.Released.IsZero() }

// Read returns the state of a node. It ignores an invalid annotation.
func Read(n *corev1.Node) State {
	var s State
	for _, t := range n.Spec.Taints {
		if isOwn(t) && s.Effect != Quarantined {
			s.Effect = t.Effect
		}
	}
	if text, found := n.Annotations[Key]; found && json.Unmarshal([]byte(text), &s.Record) != nil {
		s.Record = Record{}
	}
	return s
}

func isOwn(t corev1.Taint) bool {
	return t.Key == Key && (t.Effect == Suspected || t.Effect == Quarantined)
}

// Write stores the state in a node.
func (s State) Write(n *corev1.Node) error {
	n.Spec.Taints = slices.DeleteFunc(n.Spec.Taints, isOwn)
	if s.Effect != "" {
		n.Spec.Taints = append(n.Spec.Taints, corev1.Taint{Key: Key, Effect: s.Effect})
	}
	if s.Since.IsZero() && !s.OverLimit {
		delete(n.Annotations, Key)
		return nil
	}
	text, err := json.Marshal(s.Record)
	if err != nil {
		return fmt.Errorf("encode the quarantine of node %s: %w", n.Name, err)
	}
	metav1.SetMetaDataAnnotation(&n.ObjectMeta, Key, string(text))
	return nil
}

// Describe returns the evidence for a quarantine and the state of its probes. It returns "" if the node is not quarantined.
func (s State) Describe() string {
	const layout = "2006-01-02 15:04 MST"
	if s.Effect != Quarantined {
		return ""
	}
	if !s.IsOpen() {
		return "An administrator added the taint " + Key + "."
	}
	text := fmt.Sprintf("%d jobs of %d namespaces failed on this node and then ran on other nodes. The quarantine began at %s.%s",
		s.Jobs, s.Namespaces, s.Since.UTC().Format(layout), probeProblems[s.LastProbe])
	if !s.NextProbe.IsZero() {
		text += " A probe is due at " + s.NextProbe.UTC().Format(layout) + "."
	}
	return text
}

// DescribeSuspicion returns the evidence against a node that is not quarantined, or "".
func (s State) DescribeSuspicion() string {
	switch {
	case s.Effect == Quarantined:
	case s.OverLimit:
		return "Jobs of several namespaces failed on this node and then ran on other nodes. " +
			"The node is not quarantined, because the limit quarantine.maxPercent is reached."
	case s.Effect == Suspected:
		return "Jobs of at least two namespaces failed on this node, most recently in the last five minutes. New pods prefer other nodes."
	}
	return ""
}
