package core_test

import (
	"testing"
	"time"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

func TestTheExplanationNamesTheCause(t *testing.T) {
	job := func(name, in string, gpus int64, nodes ...string) workload {
		return workload{name: name, queue: in, minimum: 1, replicas: 1, shape: onNodes(withGPUs(1, gpus), nodes...), runtime: time.Hour}
	}
	four := resource.Vector{}.With(gpu, 4)
	changeNode := func(s *steady, change func(*cluster.Node)) {
		n := s.Nodes["n1"]
		change(&n)
		s.SetNode(n)
	}
	for text, arrange := range map[string]func(*steady) *workload{
		"The free capacity is reserved": func(s *steady) *workload {
			s.submit(job("running", "", 2, "n0"))
			s.submit(job("large", "", 4, "n0"))
			return s.submit(job("small", "", 1, "n0"))
		},
		"The remaining quota is reserved": func(s *steady) *workload {
			s.queues(queue.Spec{Name: "q", Backfill: true, Capability: gpusOf(4)})
			s.submit(job("running", "q", 2))
			s.submit(job("large", "q", 4))
			return s.submit(job("small", "q", 1))
		},
		"can be spread over nodes": func(s *steady) *workload {
			s.queues(queue.Spec{Name: "q", Guarantee: four}, queue.Spec{Name: "other", NotReclaimable: true})
			s.submit(job("a", "other", 2, "n0"))
			s.submit(job("b", "other", 2, "n1"))
			return s.submit(job("whole", "q", 4))
		},
		"lower the unused guarantees of the queues below top": func(s *steady) *workload {
			s.queues(queue.Spec{Name: "top", Capability: gpusOf(6)}, queue.Spec{Name: "q", Parent: "top"}, queue.Spec{Name: "idle", Parent: "top", Guarantee: four})
			s.submit(job("running", "q", 2))
			return s.submit(job("next", "q", 1))
		},
		"cordoned, in maintenance or not ready have another 4 GPUs": func(s *steady) *workload {
			s.queues(queue.Spec{Name: "idle", Guarantee: four})
			changeNode(s, func(n *cluster.Node) { n.Ready = false })
			return s.submit(job("next", "", 1))
		},
		"No node matches": func(s *steady) *workload {
			s.queues(queue.Spec{Name: "idle", Guarantee: four})
			s.submit(job("running", "", 4))
			return s.submit(job("next", "", 1, "typo"))
		},
		"recover from resource pressure": func(s *steady) *workload {
			changeNode(s, func(n *cluster.Node) {
				n.Taints = []gang.Taint{{Key: "node.kubernetes.io/memory-pressure", Effect: "NoSchedule"}}
			})
			return s.submit(job("next", "", 1, "n1"))
		},
	} {
		t.Run(text, func(t *testing.T) {
			s := newSteady(t.Fatalf)
			s.nodes(2, 8, 4)
			s.wantMessage(arrange(s), text)
		})
	}
}

func TestServicesAreNotBlamedBeforeTheyArePreempted(t *testing.T) {
	s := newSteady(t.Fatalf)
	s.nodes(1, 1, 0)
	service := s.Gangs[s.submit(workload{name: "service", minimum: 1, replicas: 1, shape: one}).id()]
	service.RunsForever = true
	s.Declare(service)
	s.Observe = func(_ core.Stamped, out []core.Decision) {
		for _, d := range out {
			if e, is := d.(core.Explain); is && e.Verdict.HeldBy != "" {
				t.Errorf("published %s", e.Verdict)
			}
		}
	}
	s.submit(workload{name: "urgent", minimum: 1, replicas: 1, shape: one, priority: 1})
	s.want(0, 1)
}
