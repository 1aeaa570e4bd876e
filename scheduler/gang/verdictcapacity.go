package gang

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"muster.sh/muster/internal/resource"
)

// QuarantineTaint is the taint key of a node on which jobs have failed.
const QuarantineTaint = "muster.sh/quarantine"

const quarantined Constraint = tainted + QuarantineTaint

// tooBig explains that the gang would not fit even in an empty cluster.
func (v Verdict) tooBig() Words {
	w := Words{Evidence: v.found("fit"), Fix: "Ask for fewer or smaller pods, or add nodes."}
	verb := "don't"
	if v.Wanted == 1 {
		verb = "doesn't"
	}
	switch {
	case v.Nodes > 0 && v.RuledOut[Unschedulable] == v.Nodes:
		return Words{
			Summary: "waiting for nodes: all are cordoned",
			Fix:     "The job can start once enough are uncordoned. To start sooner, add nodes.",
		}
	case v.Nodes > 0 && v.RuledOut[NotReady] == v.Nodes:
		return Words{
			Summary: "waiting for nodes: none is ready",
			Fix:     "The job can start once enough are ready. To start sooner, add nodes.",
		}
	case v.LacksLent():
		w.Summary = fmt.Sprintf("waiting for lent capacity: %s%s", Count(v.Wanted, v.Role), v.each())
		w.Fix = "Wait until latency-sensitive services leave enough unused, or submit the job again without muster.sh/lent-capacity."
	case v.Unsure:
		w.Summary = "may never start: no placement found, even on empty nodes"
	case v.Unlabeled:
		w.Summary = "can't start: no suitable node has the topology label " + v.Together
		w.Fix = "Correct its topology or its node selector, or label the nodes."
	case v.Together != "":
		w.Summary = fmt.Sprintf("can't start: no %s is large enough for %s", v.Together, Count(v.Wanted, v.Role))
	case v.Wanted == 0:
		w.Summary = "can't start: the cluster has less than minResources"
		w.Evidence = append(w.Evidence, v.Missing.Describe()+" more would be needed.")
	case v.Nodes > 0 && v.RuledOut[NoSharedGPUs] == v.Nodes:
		w.Summary, w.Fix = "can't start: no node shares its GPUs", "Request whole GPUs, or ask an administrator to enable node.gpuShares."
	case v.unsuited() && v.RuledOut[SmallGPUs] > 0:
		w.Summary, w.Fix = "can't start: no GPU has the requested memory", "Request less GPU memory, or add nodes with larger GPUs."
	case v.unsuited():
		w.Summary = "can't start: no node accepts its " + noun(v.Role, 1)
		w.Fix = "Correct its node selector, its tolerations or the affinity of its queue, or add nodes."
		if v.hasNoFlavor() {
			w.Fix = "Correct its flavors (muster.sh/flavors), or add nodes of these flavors."
		}
	default:
		w.Summary = fmt.Sprintf("can't start: %s%s %s fit, even on empty nodes", Count(v.Wanted, v.Role), v.each(), verb)
	}
	if v.RuledOut[Unschedulable]+v.RuledOut[NotReady] > 0 {
		w.Fix = strings.TrimSuffix(w.Fix, ".") + ", or wait for those that are cordoned or not ready."
	}
	if v.RuledOut[quarantined] > 0 {
		w.Fix += " If the job needs a quarantined node, it waits until the node is released."
	}
	return w
}

// hasNoFlavor reports whether every node is excluded because of its flavor.
func (v Verdict) hasNoFlavor() bool {
	for c := range v.RuledOut {
		if !strings.HasPrefix(string(c), notOfFlavor) {
			return false
		}
	}
	return true
}

// LacksLent reports whether a node was excluded because it lends too little. Such a gang can fit later without any action.
func (v Verdict) LacksLent() bool {
	return v.RuledOut[Lacks(resource.LentCPU)]+v.RuledOut[Lacks(resource.LentMemory)] > 0
}

// DescribeAffinity returns a sentence with the node selector and required node affinity of a shape, as label selectors.
func (s *Shape) DescribeAffinity() string {
	var terms []string
	for _, term := range s.Affinity {
		var parts []string
		for _, r := range term {
			switch {
			case r.Operator == In && len(r.Values) == 1:
				parts = append(parts, r.Key+"="+r.Values[0])
			case len(r.Values) == 0:
				parts = append(parts, fmt.Sprintf("%s %s", r.Key, r.Operator))
			default:
				parts = append(parts, fmt.Sprintf("%s %s (%s)", r.Key, r.Operator, strings.Join(r.Values, ",")))
			}
		}
		terms = append(terms, strings.Join(parts, ", "))
	}
	return fmt.Sprintf("No node matches %.200s.", cmp.Or(strings.Join(terms, " or "), "an empty term"))
}

// noRoom explains that the gang is waiting because other workloads use the capacity that the gang needs.
func (v Verdict) noRoom() Words {
	w := Words{Evidence: v.found("fit now"), Fix: "Wait, or ask for fewer or smaller pods."}
	switch {
	case v.HeldBy != "":
		w.Summary = fmt.Sprintf("can't start yet: %s hold the capacity", v.HeldBy)
		if w.Fix = "Scale one down, or add nodes."; v.HeldBy == Others {
			w.Fix = "Stop some of these pods, put them in a queue, or add nodes."
		}
	case !v.MinFree.IsZero():
		w.Summary = fmt.Sprintf("waiting for capacity: %s free on suitable nodes", v.MinFree.Describe())
		w.Evidence = append(w.Evidence, "Another "+v.Missing.Describe()+" must be free.")
	case v.Wanted == 0:
		w.Summary = "waiting for capacity"
	case v.Together != "":
		w.Summary = fmt.Sprintf("waiting for capacity: %s in one %s", Count(v.Wanted, v.Role), v.Together)
	default:
		w.Summary = fmt.Sprintf("waiting for capacity: %s%s", Count(v.Wanted, v.Role), v.each())
	}
	return w
}

// ByOtherPods is the veto that the planner predicts from a gang's relations to other pods.
var ByOtherPods = Veto{Reason: "pod affinity or topology spread excludes the free nodes"}

// vetoed explains a rejection by a kube-scheduler plugin whose rules the gang planner does not model. The plugin's own
// message comes first, because that message names the missing volume or claim.
func (v Verdict) vetoed() Words {
	w := Words{Fix: "Check volumes, pod affinity and claims."}
	if v.Veto.Pod != "" {
		w.Fix = "Check the volumes, pod affinity and claims of pod " + v.Veto.Pod + "."
	}
	switch {
	case v.Veto.Check == "InterPodAffinity", v.Veto == ByOtherPods:
		w.Fix += " The anti-affinity of a running pod can also exclude a node."
	case v.Veto.Check == "PodTopologySpread":
		w.Fix = "Check the topologySpreadConstraints of " + cmp.Or(v.Veto.Pod, "the pods") + ". Full and tainted nodes also count as domains."
	}
	reason := strings.TrimSuffix(v.Veto.Reason, ".")
	w.Summary = "can't start yet: " + cmp.Or(reason, "kube-scheduler's own checks refuse the nodes")
	if len(w.Summary) > maxSummaryLength {
		w.Summary = fmt.Sprintf("can't start yet: %s refuses the nodes it was tried on", cmp.Or(v.Veto.Check, "kube-scheduler"))
		w.Evidence = append(w.Evidence, sentence(reason))
	}
	if v.Veto.Check != "" && v.Veto.Node != "" {
		w.Evidence = append(w.Evidence, fmt.Sprintf("%s refused %s last.", v.Veto.Check, v.Veto.Node))
	}
	w.Evidence = append(w.Evidence, v.found("fit")...)
	return w
}

// Counts returns the sentences that state how many members fit and which constraints exclude nodes, in each wording.
func (v Verdict) Counts() []string { return slices.Concat(v.found("fit"), v.found("fit now")) }

// found returns sentences that state how many members fit, and which constraints exclude nodes for the next member.
func (v Verdict) found(fit string) []string {
	var out []string
	switch {
	case v.Wanted <= 1:
	case v.Placed == 0:
		out = append(out, "None of the "+Count(v.Wanted, v.Role)+" "+strings.Replace(fit, "fit", "fits", 1)+".")
	case v.Placed == 1:
		out = append(out, "1 "+strings.Replace(fit, "fit", "fits", 1)+".")
	default:
		out = append(out, fmt.Sprintf("%d %s.", v.Placed, fit))
	}
	if len(v.RuledOut) > 0 {
		nodes := "nodes"
		if v.Nodes == 1 {
			nodes = "node"
		}
		out = append(out, fmt.Sprintf("Checked %d %s: %s.", v.Nodes, nodes, v.ruledOut()))
	}
	return out
}

// each returns a phrase such as " with 4 GPUs each". The phrase gives one pod's request for the resource that is
// insufficient on the most nodes.
func (v Verdict) each() string {
	name, most, absent := "", 0, int64(v.Wanted-v.Placed)
	v.Missing.Each(func(n string, _ int64) {
		if lack := v.RuledOut[Lacks(n)]; lack > most || lack == most && lack > 0 && resource.IsDevice(n) {
			name, most = n, lack
		}
	})
	if v.Missing.Get(resource.GPUMemory) > 0 && v.RuledOut[ScatteredGPUMemory] >= most {
		name = resource.GPUMemory
	}
	if name == "" || name == resource.Pods || absent <= 0 {
		return ""
	}
	with := " with " + resource.Describe(name, v.Missing.Get(name)/absent)
	if v.Wanted > 1 {
		with += " each"
	}
	return with
}

// unsuited reports whether all nodes reject the gang's pods for reasons other than insufficient resources.
func (v Verdict) unsuited() bool {
	for c := range v.RuledOut {
		if strings.HasPrefix(string(c), lacks) || c == ScatteredGPUMemory {
			return false
		}
	}
	return len(v.RuledOut) > 0 && v.Placed == 0
}

// ruledOut formats the number of excluded nodes per constraint, in descending order.
func (v Verdict) ruledOut() string {
	var parts []string
	for _, c := range slices.SortedFunc(maps.Keys(v.RuledOut), func(a, b Constraint) int {
		return cmp.Or(v.RuledOut[b]-v.RuledOut[a], strings.Compare(string(a), string(b)))
	}) {
		parts = append(parts, fmt.Sprintf("%d %s", v.RuledOut[c], c.Describe()))
	}
	return strings.Join(parts, ", ")
}

// Describe returns the human-readable text of a constraint. The constraint's own value is read by programs and must not
// change.
func (c Constraint) Describe() string {
	if name, ok := strings.CutPrefix(string(c), lacks); ok {
		if name == resource.Pods {
			return "too many pods"
		}
		return "not enough " + resource.Noun(name)
	}
	if c == quarantined {
		return "quarantined after job failures"
	}
	if key, ok := strings.CutPrefix(string(c), tainted); ok {
		return "taint " + key + " not tolerated"
	}
	switch c {
	case Unaligned:
		return "no NUMA zone with enough free"
	case ZonesUnknown:
		return "NUMA zones not reported"
	case Excluded:
		return "refused by a later check"
	}
	return string(c)
}
