package jobs

import (
	"fmt"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"pgregory.net/rapid"

	"muster.sh/muster/internal/job/jobview"
)

// object returns a TFJob that was created at the given second.
func object(id, second, version int) *unstructured.Unstructured {
	o := jobview.TensorFlow.Object()
	o.SetNamespace("a")
	o.SetName(fmt.Sprint("job-", id))
	o.SetUID(types.UID(fmt.Sprint(id)))
	o.SetResourceVersion(fmt.Sprint(version))
	o.SetCreationTimestamp(metav1.NewTime(time.Unix(int64(second), 0)))
	return o
}

// Each job that exists throughout appears on exactly one page, even if other jobs are added or deleted between pages.
func TestPagesHaveEachJobOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		x, version, next := NewIndex(), 0, 0
		add := func() {
			version, next = version+1, next+1
			x.put(jobview.TensorFlow, object(next, rapid.IntRange(1, 5).Draw(t, "second"), version))
		}
		for range rapid.IntRange(0, 30).Draw(t, "jobs") {
			add()
		}
		stays := map[string]bool{}
		for _, r := range x.all() {
			stays[r.job.ID] = true
		}
		seen, limit := map[string]int{}, rapid.IntRange(1, 7).Draw(t, "limit")
		sort := rapid.SampledFrom([]string{"", "created", "name", "-name", "state", "-cpu", "duration"}).Draw(t, "sort")
		for cursor := ""; ; {
			o, from, err := parseCursor(sort, cursor)
			if err != nil {
				t.Fatal(err)
			}
			var list []listed
			for _, r := range x.all() {
				list = append(list, listed{job: &r.job})
			}
			page, next := o.firstPage(list, from, limit)
			for _, j := range page {
				seen[j.job.ID]++
			}
			if cursor = next; cursor == "" {
				break
			}
			if rapid.Bool().Draw(t, "add a job") {
				add()
			}
			if rapid.Bool().Draw(t, "delete a job") {
				gone := rapid.SampledFrom(x.all()).Draw(t, "which").job.ID
				x.drop(gone)
				delete(stays, gone)
			}
		}
		for id := range stays {
			if seen[id] != 1 {
				t.Fatalf("job %s is on %d pages", id, seen[id])
			}
		}
		for id, n := range seen {
			if n > 1 {
				t.Fatalf("job %s is on %d pages", id, n)
			}
		}
	})
}

// Responses to writes and watch events can arrive in any order.
func TestTheIndexKeepsTheLatest(t *testing.T) {
	x := NewIndex()
	kindIndex := kindStore{x, jobview.TensorFlow, func() {}}
	changed, stop := x.follow("1")
	defer stop()
	x.put(jobview.TensorFlow, object(1, 1, 7))
	<-changed
	x.put(jobview.TensorFlow, object(1, 1, 6))
	if r := x.get("1"); r.version != "7" {
		t.Errorf("it has version %s", r.version)
	}
	if err := kindIndex.Delete(object(1, 1, 8)); err != nil {
		t.Fatal(err)
	}
	<-changed
	x.put(jobview.TensorFlow, object(1, 1, 5))
	if r := x.get("1"); r != nil {
		t.Errorf("a deleted job has reappeared: %+v", r)
	}
	x.put(jobview.TensorFlow, object(2, 1, 9))
	if err := kindIndex.Replace([]any{object(3, 1, 10)}, "10"); err != nil || len(x.all()) != 1 || x.get("3") == nil {
		t.Errorf("after a new list there are %v, %v", x.all(), err)
	}
}

func TestInvalidCursorIsRejected(t *testing.T) {
	for _, cursor := range []string{"x", "!", "MQ", "eCAx", order{sort: "name"}.cursor(position{id: "1"})} {
		if _, _, err := parseCursor("", cursor); err == nil {
			t.Errorf("%q is accepted", cursor)
		}
	}
}

func TestSortOrders(t *testing.T) {
	job := func(name string, created int, state State, started, finished time.Time, detail podDetail) listed {
		return listed{job: &Job{ID: name, Name: name, Created: second(created), State: state, Started: started, Finished: finished}, podDetail: detail}
	}
	jobs := []listed{
		job("a", 3, Failed, second(10), second(30), podDetail{needsAction: true, requests: map[string]string{"cpu": "900m"}}),
		job("b", 1, Running, second(5), time.Time{}, podDetail{requests: map[string]string{"cpu": "10", "nvidia.com/gpu": "1"}}),
		job("c", 2, Queued, time.Time{}, time.Time{}, podDetail{needsAction: true, requests: map[string]string{"cpu": "2"}}),
		job("d", 4, Queued, time.Time{}, time.Time{}, podDetail{}),
	}
	for sort, want := range map[string]string{
		"-created": "dacb", "created": "bcad", "-name": "dcba", "state": "cdba", "cpu": "dacb", "-gpu": "bdac", "-started": "abdc",
		"-duration": "badc",
	} {
		page, _ := order{sort, second(100)}.firstPage(jobs, nil, len(jobs))
		got := ""
		for _, j := range page {
			got += j.job.Name
		}
		if got != want {
			t.Errorf("sort=%s returns %s, want %s", sort, got, want)
		}
	}
}
