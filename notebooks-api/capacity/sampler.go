package capacity

import (
	"context"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/notebooks-api/history"
)

// figures is the stored content of one sample.
type figures struct {
	Total  amounts            `json:"total"`
	Queues map[string]tally   `json:"queues"`
	Kinds  map[string]amounts `json:"kinds"`
}

// tally holds the resources of a queue, including its child queues.
type tally struct {
	Parent   string  `json:"parent,omitempty"`
	Used     amounts `json:"used,omitempty"`
	Deserved amounts `json:"deserved,omitempty"`
	Pending  amounts `json:"pending,omitempty"`
}

// amounts maps resource names to cores, bytes or devices.
type amounts map[string]float64

func parseAmounts(quantities explainv1.Amounts) amounts {
	out := amounts{}
	for name, text := range quantities {
		if quantity, err := resource.ParseQuantity(text); err == nil {
			out[name] = quantity.AsApproximateFloat64()
		}
	}
	return out
}

// demandOf returns the requests of a queue's waiting jobs, without the jobs that cannot start.
func demandOf(q *explainv1.Queue) amounts {
	demand := parseAmounts(q.Pending)
	for name, blocked := range parseAmounts(q.Blocked) {
		demand[name] -= blocked
	}
	return demand
}

// Sampler periodically records the cluster's utilization. It queries the scheduler with the server's own permissions.
type Sampler struct {
	Scheduler *schedulerclient.Client
	Recorder  *history.Recorder
	// Kinds returns the total resources that the pods of each job kind hold.
	Kinds func() map[string]history.Pod
	// Idle returns the allocated GPUs that are idle. It is nil if GPU utilization is not measured.
	Idle func(context.Context) ([]history.Idle, error)
	Log  *slog.Logger
}

// sampleInterval is the time between two samples.
const sampleInterval = time.Minute

// Run records samples until ctx is done.
func (s *Sampler) Run(ctx context.Context) {
	ticker := time.NewTicker(sampleInterval)
	defer ticker.Stop()
	for failing := false; ; {
		err := s.sample(ctx)
		if err != nil && !failing && ctx.Err() == nil {
			s.Log.Warn("cannot sample cluster load or idle GPUs; the history will have a gap", "error", err)
		}
		failing = err != nil
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
	}
}

func (s *Sampler) sample(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, sampleInterval)
	defer cancel()
	f := figures{Queues: map[string]tally{}, Kinds: map[string]amounts{}}
	queues, err := schedulerclient.AllQueues(func(query url.Values) (*explainv1.QueueList, error) {
		page, err := s.Scheduler.Queues(ctx, query)
		if err == nil {
			f.Total = parseAmounts(page.Total)
		}
		return page, err
	})
	if err != nil {
		return err
	}
	for i := range queues {
		q := &queues[i]
		f.Queues[q.Name] = tally{q.Parent, parseAmounts(q.Used), parseAmounts(q.Deserved), demandOf(q)}
	}
	for kind, sum := range s.Kinds() {
		f.Kinds[kind] = amounts{"cpu": float64(sum.CPU) / 1000, "memory": float64(sum.Memory), gpu: sum.GPU}
	}
	idle, err := s.idle(ctx)
	s.Recorder.Add(func() []history.Entry {
		return []history.Entry{&history.Sample{At: time.Now(), Figures: f, Deserved: f.deserved(), Idle: idle}}
	})
	return err
}

func (s *Sampler) idle(ctx context.Context) ([]history.Idle, error) {
	if s.Idle == nil {
		return nil, nil
	}
	return s.Idle(ctx)
}

// deserved returns the resources that each queue deserves as its fair share. The empty name maps to the cluster's
// total.
func (f *figures) deserved() map[string]history.Amount {
	all := map[string]history.Amount{"": f.Total.sum()}
	for name, q := range f.Queues {
		all[name] = q.Deserved.sum()
	}
	return all
}

func (a amounts) sum() history.Amount {
	total := history.Amount{CPU: a["cpu"], Memory: a["memory"]}
	for name, n := range a {
		if strings.HasSuffix(name, "/gpu") {
			total.GPU += n
		}
	}
	return total
}
