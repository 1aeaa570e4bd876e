package plan

import (
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"pgregory.net/rapid"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/kube/nodequarantine"
)

func settings() *config.Quarantine {
	c := config.NewOperatorsConfiguration().Quarantine
	c.Probe.Command = []string{"probe"}
	return &c
}

// failures returns one failure for each letter of namespaces.
func failures(node, namespaces, ranOn string, end int) (all []Failure) {
	for i, namespace := range namespaces {
		all = append(all, Failure{*run(fmt.Sprintf("%c/%d/0", namespace, i), node, Failed, 0, end), ranOn})
	}
	return all
}

func decide(n Node, evidence []Failure, now int) Node {
	return append(Decide(settings(), []Node{n}, evidence, at(now)).Changes, n)[0]
}

func TestTaints(t *testing.T) {
	const suspected, quarantined = nodequarantine.Suspected, nodequarantine.Quarantined
	for name, c := range map[string]struct {
		before   corev1.TaintEffect
		evidence []Failure
		want     corev1.TaintEffect
	}{
		"one namespace has no effect":             {"", failures("n", "aaaaa", "m", 999), ""},
		"two namespaces raise a suspicion":        {"", failures("n", "aabb", "m", 999), suspected},
		"jobs that ran nowhere do not quarantine": {"", failures("n", "abcde", "", 999), suspected},
		"a suspicion ends":                        {suspected, failures("n", "ab", "m", 700), ""},
		"three namespaces quarantine":             {suspected, failures("n", "abc", "m", 700), quarantined},
		"an earlier node had the same name":       {"", failures("n", "abc", "m", 1), ""},
		"the taint of an administrator stays":     {quarantined, nil, quarantined},
	} {
		if got := decide(Node{Name: "n", Created: at(5), State: nodequarantine.State{Effect: c.before}}, c.evidence, 1000); got.Effect != c.want {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestReleaseAndRelapse(t *testing.T) {
	evidence := failures("n", "abc", "m", 1)
	n := decide(Node{Name: "n"}, evidence, 100)
	if n.NeedsProbe(at(1899)) || !n.NeedsProbe(at(1900)) {
		t.Fatalf("after the failures: %+v", n)
	}
	n.Probe = nodequarantine.ProbeFailed
	if n = decide(n, nil, 2000); !n.IsOpen() || !n.NextProbe.Equal(at(3800)) {
		t.Fatalf("after a failed probe: %+v", n)
	}
	n.Probe = nodequarantine.ProbeSucceeded
	if n = decide(decide(n, evidence, 4000), evidence, 4002); n.Effect != "" {
		t.Fatalf("after a successful probe: %+v", n)
	}
	evidence = failures("n", "abc", "m", 4500)
	if n = decide(n, evidence, 5000); !n.NextProbe.Equal(at(5000 + 32*3600)) {
		t.Fatalf("after a fault that the probe missed: %+v", n)
	}
	n.Effect = ""
	if n = decide(decide(n, evidence, 5002), evidence, 5004); n.Effect != "" || n.IsOpen() {
		t.Fatalf("after a release by command: %+v", n)
	}
	if again := decide(n, failures("n", "abc", "m", 5500), 6000); !again.NextProbe.Equal(at(6000 + 4*1800)) {
		t.Fatalf("after the second relapse: %+v", again)
	}
	if n = decide(n, nil, 1e6); n.State != (nodequarantine.State{}) {
		t.Errorf("after more than a week: %+v", n)
	}
}

func TestTheLimitPrefersStrongerEvidence(t *testing.T) {
	p := Decide(settings(), []Node{{Name: "a"}, {Name: "b"}}, append(failures("a", "abc", "m", 1), failures("b", "abcd", "m", 1)...), at(999))
	if len(p.Changes) != 2 || p.Changes[0].Name != "b" || p.OverLimit != 1 || !p.Changes[1].OverLimit || p.Changes[1].Effect != "" {
		t.Fatalf("got %+v", p)
	}
	if n := decide(p.Changes[1], nil, 1000); n.OverLimit {
		t.Errorf("without evidence: %+v", n)
	}
}

// Namespace x does anything, the jobs of y and z fail everywhere, and the jobs of a and b fail only on nodes 0 and 1.
func TestHistoriesQuarantineOnlyBadNodesWithinTheLimit(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c, nodes := settings(), []Node{{Name: "0"}, {Name: "1"}, {Name: "2"}, {Name: "3"}}
		c.MinNamespaces = 2
		var runs []*Run
		var evidence []Failure
		for now := 10; now < 600; now += 10 {
			namespace, node, outcome := rapid.SampledFrom([]string{"a", "b", "x", "y", "z"}).Draw(t, "namespace"), rapid.IntRange(0, 3).Draw(t, "node"), Failed
			if namespace == "x" {
				outcome = Outcome(rapid.IntRange(0, int(Interrupted)).Draw(t, "outcome"))
			} else if namespace < "x" && node > 1 {
				outcome = Succeeded
			}
			runs = append(runs, run(namespace+"/j/0", nodes[node].Name, outcome, now-5, now))
			evidence = UpdateEvidence(evidence, runs, time.Hour, at(now))
			for _, change := range Decide(c, nodes, evidence, at(now)).Changes {
				if rapid.Bool().Draw(t, "the write succeeds") {
					nodes[change.Name[0]-'0'] = change
				}
			}
			if nodes[0].IsOpen() && nodes[1].IsOpen() || nodes[2].IsOpen() || nodes[3].IsOpen() {
				t.Fatalf("the nodes are %+v", nodes)
			}
		}
	})
}
