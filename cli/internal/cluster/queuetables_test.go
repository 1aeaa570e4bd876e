package cluster

import (
	"bytes"
	"testing"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
)

func TestQueuesShowOneResourceInReadableUnits(t *testing.T) {
	queues := tree([]explainv1.Queue{
		{Name: "research", State: "Open", Deserved: explainv1.Amounts{"nvidia.com/gpu": "112", "memory": "1Ti"}, Used: explainv1.Amounts{"nvidia.com/gpu": "116", "memory": "6871947673"}},
		{Name: "nlp", Parent: "research", State: "Open", Waiting: 3, Pending: explainv1.Amounts{"nvidia.com/gpu": "48"}, Capability: explainv1.Amounts{"nvidia.com/gpu": "96"}},
		{Name: "vision", Parent: "research", State: "Refused", Problem: "weight is below zero; write 1 or more", Waiting: 2, Share: 1e6, Pending: explainv1.Amounts{"nvidia.com/gpu": "20"}},
	})
	where := output.Terminal{Width: 100, Height: 24}
	for named, want := range map[string]string{
		"": `5 jobs are waiting. They request 68 GPUs.

GPUs      USED  DESERVED  BORROWED  PENDING  WAITING  FAIR SHARE
research   116       112         -       68        5           -
  nlp        -         -         -       48        3           -
  vision     -         -         -       20        2           -
`,
		"memory": `5 jobs are waiting.

GiB of memory  USED  DESERVED  BORROWED  PENDING  WAITING  FAIR SHARE
research        6.4      1024         -        -        5           -
  nlp             -         -         -        -        3           -
  vision          -         -         -        -        2           -
`,
	} {
		of, err := resourceOf(queues, named)
		if err != nil {
			t.Fatal(err)
		}
		if got := joined(where.Lines(topTable(queues, of))); got != want {
			t.Errorf("top: got\n%s\nwant\n%s", got, want)
		}
	}
	of, err := resourceOf(queues, "gpu")
	if err != nil {
		t.Fatal(err)
	}
	want := `1 of 3 queues is not open.

GPUs      GUARANTEED  DESERVED  AT MOST  STATE
research           -       112        -  Open
  nlp              -         -       96  Open
  vision           -         -        -  Refused: weight is below zero; write 1 or more
`
	if got := joined(where.Lines(queuesTable(queues, of))); got != want {
		t.Errorf("queues: got\n%s\nwant\n%s", got, want)
	}
	if _, err := resourceOf(queues, "tpu"); err == nil {
		t.Error("got no error for a resource that no queue has")
	}
}

func joined(lines []string) string {
	var text bytes.Buffer
	for _, line := range lines {
		text.WriteString(line + "\n")
	}
	return text.String()
}

func TestTopShowsEveryQueueThatBorrows(t *testing.T) {
	type amounts = explainv1.Amounts
	units := borrowedUnits(tree([]explainv1.Queue{
		{Name: "nlp", Deserved: amounts{"cpu": "64", "memory": "8Gi"}, Used: amounts{"memory": "8Gi"}},
		{Name: "night", Deserved: amounts{"cpu": "4"}, Used: amounts{"cpu": "6", "pods": "9"}, Borrowed: amounts{"cpu": "2", "pods": "1"}},
	}))
	if len(units) != 2 || units[0].name != "memory" || units[1].name != "cpu" {
		t.Errorf("got %v", units)
	}
}
