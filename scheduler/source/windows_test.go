package source

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
)

func nodeWindow(t *testing.T, spec string) *v1alpha1.NodeWindow {
	t.Helper()
	o := &v1alpha1.NodeWindow{}
	if err := yaml.UnmarshalStrict([]byte(`{metadata: {name: w, creationTimestamp: "2030-03-20T10:00:00Z"}, spec: {`+spec+"}}"), o); err != nil {
		t.Fatal(err)
	}
	return o
}

// Summer time begins in Paris on March 31, 2030.
func TestAWindowHasItsCurrentOrNextOccurrence(t *testing.T) {
	const daily = `nodes: [a], schedule: "0 9 * * *", timeZone: Europe/Paris, duration: 8h`
	for _, c := range [][3]string{
		{daily, "03-20T10:00", "Upcoming 03-21T08:00 03-21T16:00 8h0m0s"},
		{daily, "03-29T15:59", "Active 03-29T08:00 03-29T16:00 8h0m0s"},
		{daily, "03-30T16:00", "Upcoming 03-31T07:00 03-31T15:00 7h30m0s"},
		{`nodes: [a], schedule: "0 22,23 * * *", duration: 30m`, "04-02T20:00", "Upcoming 04-02T22:00 04-02T22:30 11h15m0s"},
		{`nodes: [a], schedule: "0 22,23 * * *", duration: 30m`, "04-02T22:40", "Upcoming 04-02T23:00 04-02T23:30 15m0s"},
		{`nodes: [a], schedule: "0 9 * * TUE,WED", duration: 1h`, "04-01T00:00", "Upcoming 04-02T09:00 04-02T10:00 24h0m0s"},
		{`nodeSelector: {}, start: "2030-04-01T00:00:00Z", leadTime: 0s`, "05-01T00:00", "Active 04-01T00:00 01-01T00:00 0s"},
		{`nodes: [a], start: "2030-04-01T00:00:00Z", duration: 1d`, "04-02T00:00", "Ended 04-01T00:00 04-02T00:00 24h0m0s"},
		{`nodes: [a], schedule: "@daily", duration: soon`, "04-02T00:00", `invalid duration "soon"`},
		{`nodes: [a], schedule: "@daily", duration: "90"`, "04-02T00:00", `invalid duration "90"`},
		{`nodes: [a], schedule: "@daily", duration: 1h, leadTime: "90"`, "04-02T00:00", `invalid leadTime "90"`},
		{`nodes: [a], schedule: "0 9 * * TUE", duration: 8d`, "04-02T00:00", "lasts until the next start"},
		{`nodes: [a], schedule: "0 0 30 2 *", duration: 1h`, "04-02T00:00", "has no start"},
		{`nodes: [a], schedule: "@daily", duration: 1h, timeZone: Paris`, "04-02T00:00", "not a known time zone"},
		{`nodeSelector: {matchExpressions: [{key: a, operator: Is}]}, start: "2030-04-01T00:00:00Z"`, "04-02T00:00", "invalid nodeSelector"},
	} {
		now, err := time.Parse("2006-01-02T15:04", "2030-"+c[1])
		if err != nil {
			t.Fatal(err)
		}
		const layout = "01-02T15:04"
		w := occurrenceOf(nodeWindow(t, c[0]), now)
		if got := fmt.Sprint(w.State, " ", w.Start.Format(layout), " ", w.End.Format(layout), " ", w.Lead, w.Problem); !strings.Contains(got, c[2]) {
			t.Errorf("%s at %s: got %s, want %s", c[0], c[1], got, c[2])
		}
	}
}

func TestEachChangeOfAWindowIsEmittedOnceAndInTime(t *testing.T) {
	c := newCollector(settings{})
	c.emitting, c.now = true, time.Date(2030, 3, 21, 8, 30, 10, 0, time.UTC)
	c.windows.objects["w"] = nodeWindow(t, `nodes: [a], schedule: "0 9 * * *", duration: 10m`)
	var got []string
	for len(got) < 4 {
		c.emitWindows()
		c.emitWindows()
		events, tasks := c.take()
		for _, e := range events {
			got = append(got, c.now.Format("2 15:04:05 ")+string(e.(core.WindowsSet).Windows[0].State))
		}
		if len(tasks) != 1 {
			t.Fatalf("got the timers %v", tasks)
		}
		c.now = tasks[0].(wakeWindows).at
	}
	if want := "[21 08:30:10 Upcoming 21 09:00:00 Active 21 09:10:00 Upcoming 22 09:00:00 Active]"; fmt.Sprint(got) != want {
		t.Errorf("got %v, want %s", got, want)
	}
}
