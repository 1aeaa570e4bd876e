package run

import (
	"maps"

	"github.com/prometheus/client_golang/prometheus"

	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/ordered"
	"muster.sh/muster/scheduler/queue"
)

var (
	queueShareDesc = prometheus.NewDesc(namespace+"_queue_share",
		"A queue's dominant share: the highest ratio of used to deserved capacity for any resource. Above 1, the queue is borrowing.",
		[]string{"queue"}, nil)
	queueBudgetDesc = prometheus.NewDesc(namespace+"_queue_budget_used_ratio",
		"The part of its monthly GPU hours that a queue has used. From 1, the queue goes last.", []string{"queue"}, nil)
	queueGangsDesc = prometheus.NewDesc(namespace+"_queue_gangs",
		"Gangs by queue and verdict. Gangs that name an undeclared queue are counted under an empty queue name.",
		[]string{"queue", "verdict"}, nil)
)

// queueAmounts lists the per-resource metrics of a queue, with CPU in cores and memory in bytes.
var queueAmounts = []struct {
	desc *prometheus.Desc
	of   func(*queueFigures, *core.QueueRecord) resource.Vector
}{
	{amountDesc("guaranteed", "Guaranteed capacity of a queue"),
		func(_ *queueFigures, r *core.QueueRecord) resource.Vector { return r.Guaranteed }},
	{amountDesc("deserved", "Deserved capacity of a queue, against which its share is measured"),
		func(_ *queueFigures, r *core.QueueRecord) resource.Vector { return r.Entitled }},
	{amountDesc("used", "Capacity that a queue and its descendants are charged for"),
		func(_ *queueFigures, r *core.QueueRecord) resource.Vector { return r.Used }},
	{amountDesc("fair_share", "A queue's part of the usable capacity at the current demand"),
		func(_ *queueFigures, r *core.QueueRecord) resource.Vector { return r.FairShare }},
	{amountDesc("borrowed", "Capacity that a queue uses beyond its deserved capacity"),
		func(_ *queueFigures, r *core.QueueRecord) resource.Vector { return r.Borrowed }},
	{amountDesc("pending", "Requests of a queue's waiting gangs and pods"),
		func(q *queueFigures, r *core.QueueRecord) resource.Vector { return q.pending[r.Name] }},
}

func amountDesc(name, help string) *prometheus.Desc {
	return prometheus.NewDesc(namespace+"_queue_"+name, help+", CPU in cores and memory in bytes.", []string{"queue", "resource"}, nil)
}

func queueDescs() []*prometheus.Desc {
	descs := []*prometheus.Desc{queueShareDesc, queueGangsDesc, queueBudgetDesc}
	for _, a := range queueAmounts {
		descs = append(descs, a.desc)
	}
	return descs
}

// queueFigures is the data from which queue metrics are computed.
type queueFigures struct {
	records []core.QueueRecord
	pending map[string]resource.Vector
}

// collect reports the metrics of all queues. It uses only label values that an administrator controls: the names of
// Queue objects, and the resources for which a queue has a deserved amount. Otherwise anyone who can create pods could
// add unlimited label values.
func (q *queueFigures) collect(gauge func(d *prometheus.Desc, v float64, labels ...string)) {
	resources := q.deserved()
	gangs := map[string]map[gang.Code]int{}
	for i := range q.records {
		r := &q.records[i]
		if !r.Declared && r.Name != queue.Default {
			gangs[""] = plus(gangs[""], r.Gangs)
			continue
		}
		gangs[r.Name] = r.Gangs
		gauge(queueShareDesc, r.Share, r.Name)
		if r.Budget > 0 {
			gauge(queueBudgetDesc, r.Spent/r.Budget, r.Name)
		}
		for _, a := range queueAmounts {
			amounts := a.of(q, r)
			for _, name := range resources {
				gauge(a.desc, amount(name, amounts.Get(name)), r.Name, name)
			}
		}
	}
	for name, counts := range gangs {
		for code, count := range counts {
			gauge(queueGangsDesc, float64(count), name, string(code))
		}
	}
}

// deserved returns the names of the resources for which at least one queue has a positive deserved amount (its quota).
func (q *queueFigures) deserved() []string {
	names := map[string]bool{}
	for i := range q.records {
		q.records[i].Entitled.Each(func(name string, value int64) {
			if value > 0 {
				names[name] = true
			}
		})
	}
	return ordered.Keys(names)
}

func plus(a, b map[gang.Code]int) map[gang.Code]int {
	sum := maps.Clone(b)
	for code, count := range a {
		sum[code] += count
	}
	return sum
}
