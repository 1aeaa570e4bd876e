package explain_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	v1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/core/coretest"
)

// workers returns the members field of a query, for count workers with the given CPUs each.
func workers(count int, cores string) string {
	return fmt.Sprintf(`"members":[{"role":"worker","count":%d,"template":{"spec":{"containers":[{"name":"c","resources":{"requests":{"cpu":%q}}}]}}}]`, count, cores)
}

func withClass(priorityClass string) string {
	return strings.Replace(workers(1, "1"), `"spec":{`, `"spec":{"priorityClassName":"`+priorityClass+`",`, 1)
}

func ask(h http.Handler, body string) (*httptest.ResponseRecorder, v1.Prediction, v1.Problem) {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/v1/whatif", strings.NewReader(body)))
	var f v1.Prediction
	var p v1.Problem
	_ = json.Unmarshal(w.Body.Bytes(), &f)
	_ = json.Unmarshal(w.Body.Bytes(), &p)
	return w, f, p
}

// In this world one CPU is free, and a gang waits for two.
func TestWhatIfPredictsOutcome(t *testing.T) {
	for _, c := range []struct{ body, want string }{
		{`{"namespace":"blue","priority":5,` + workers(1, "1") + `}`, "default starts [{worker n1 1 }] ahead 0"},
		{`{"namespace":"blue",` + withClass("high") + `}`, "default starts [{worker n1 1 }] ahead 0"},
		{`{"namespace":"blue",` + workers(1, "1") + `}`, "default Behind [] ahead 2"},
		{`{"namespace":"blue",` + workers(1, "1500m") + `}`, "default NoRoom [] ahead 2"},
		{`{"namespace":"blue",` + workers(1, "3") + `}`, "default TooBig [] ahead 2"},
		{`{"namespace":"blue","queue":"batch",` + workers(2, "1") + `}`, "batch OverQuota [] ahead 1"},
		{`{"namespace":"blue","queue":"batch",` + workers(3, "1") + `}`, "batch NeverInQueue [] ahead 1"},
		{`{"namespace":"blue","queue":"shut",` + workers(1, "1") + `}`, "shut Barred [] ahead 0"},
	} {
		w, f, _ := ask(caller(tenants(), "blue").Handler(), c.body)
		outcome := "starts"
		if f.Verdict != nil {
			outcome = f.Verdict.Code
		}
		got := fmt.Sprintf("%s %s %v ahead %d", f.Queue, outcome, f.Placings, f.Ahead)
		if w.Code != http.StatusOK || got != c.want || f.Starts != (f.Verdict == nil) {
			t.Errorf("%s: %d %s, want %s", c.body, w.Code, got, c.want)
		}
	}
}

func TestInvalidWhatIfIsRejected(t *testing.T) {
	for _, c := range []struct {
		body    string
		status  int
		message string
	}{
		{`{"namespace":"red",` + workers(1, "1") + `}`, http.StatusForbidden, "namespace red is denied"},
		{`{` + workers(1, "1") + `}`, http.StatusBadRequest, "namespace is not set"},
		{`{"namespace":"blue",` + withClass("typo") + `}`, http.StatusBadRequest, `PriorityClass "typo" does not exist`},
		{`{"namespace":"blue"}`, http.StatusBadRequest, "members has 0 entries; it must have between 1 and 16"},
		{`{"namespace":"blue","members":[` + strings.Repeat(`{"count":1},`, 16) + `{"count":1}]}`, http.StatusBadRequest, "members has 17 entries"},
		{`{"namespace":"blue",` + workers(0, "1") + `}`, http.StatusBadRequest, "invalid count 0"},
		{`{"namespace":"blue",` + workers(10_001, "1") + `}`, http.StatusBadRequest, "can have at most 10000"},
		{`{"namespace":"blue",` + workers(1, "-1") + `}`, http.StatusBadRequest, "requests a negative amount of cpu"},
		{`{"namespace":"blue","members":[{"count":1}]}`, http.StatusBadRequest, "containers is empty"},
		{`{"namespace":"blue","member":[]}`, http.StatusBadRequest, `unknown field "member"`},
		{`{"namespace":"blue","queue":"` + strings.Repeat("x", 256<<10) + `"}`, http.StatusBadRequest, "at most 262144 bytes"},
		{strings.Replace(`{"namespace":"blue",`+workers(1, "1")+`}`, `"members":[`, `"members":[{"role":"worker","count":1,"template":{"spec":{"containers":[{"name":"c"}]}}},`, 1),
			http.StatusBadRequest, `members[1].role="worker" is a duplicate`},
	} {
		w, _, p := ask(caller(tenants(), "blue").Handler(), c.body)
		if w.Code != c.status || !strings.Contains(p.Error(), c.message) {
			t.Errorf("%.100s: %d %.200s, want %s", c.body, w.Code, w.Body, c.message)
		}
	}
}

func TestWhatIfHonorsThePreemptionPolicyOfAClass(t *testing.T) {
	o := core.DefaultOptions()
	o.Reclaim.MaxPods, o.Reclaim.MaxTries, o.Reclaim.AtOnce = 10, 10, 1
	w := coretest.NewWith(o)
	w.Node("n0", 1, 64)
	w.Send(core.Synced{})
	declare(w, "blue", "runs", "", 1)
	for class, evicts := range map[string]bool{"high": true, "patient": false} {
		if _, f, _ := ask(caller(w, "blue").Handler(), `{"namespace":"blue",`+withClass(class)+`}`); (f.Evicted != "") != evicts {
			t.Errorf("%s: got %+v", class, f)
		}
	}
}
