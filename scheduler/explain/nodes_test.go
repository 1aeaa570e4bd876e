package explain_test

import (
	"net/http"
	"strings"
	"testing"

	v1 "muster.sh/muster/api/explain/v1"
)

func TestTenantSeesOwnGangsOnNodesAndTotalOfOthers(t *testing.T) {
	w := tenants()
	for _, c := range []struct {
		may                    []string
		named, hidden, inPages int
	}{{[]string{""}, 3, 0, 3}, {[]string{"blue"}, 2, 1, 3}, {nil, 0, 3, 3}} {
		first := read[v1.NodeList](t, caller(w, c.may...), "/v1/nodes?limit=1")
		rest := read[v1.NodeList](t, caller(w, c.may...), "/v1/nodes?continue="+first.Continue)
		named, hidden := 0, 0
		for _, n := range append(first.Items, rest.Items...) {
			if n.State != v1.NodeReady || n.Allocatable["cpu"] != "2" {
				t.Errorf("a node is %+v", n)
			}
			for _, h := range n.Holders {
				named += h.Pods
				if h.Kind != "PodGroup" || len(c.may) > 0 && c.may[0] == "blue" && h.Namespace != "blue" {
					t.Errorf("%q sees %+v", c.may, h)
				}
			}
			if n.Others != nil {
				hidden += n.Others.Pods
			}
		}
		if named != c.named || hidden != c.hidden || rest.Continue != "" {
			t.Errorf("%q sees %d pods by name and %d of others", c.may, named, hidden)
		}
	}
}

func TestWhatIfReplacesWaitingGang(t *testing.T) {
	w := tenants()
	// One CPU is free, and the gang "fourth" waits for two.
	_, f, _ := ask(caller(w, "red").Handler(), `{"namespace":"red","inPlaceOf":{"name":"fourth"},`+workers(1, "1")+`}`)
	if !f.Starts || len(f.Placings) != 1 {
		t.Errorf("it would be %+v", f)
	}
	for body, message := range map[string]string{
		`{"namespace":"red","inPlaceOf":{"name":"second"},` + workers(1, "1") + `}`: "invalid inPlaceOf: gang second is not waiting",
		`{"namespace":"red","inPlaceOf":{"name":"none"},` + workers(1, "1") + `}`:   "gang none not found",
	} {
		if w, _, p := ask(caller(w, "red").Handler(), body); w.Code < http.StatusBadRequest || !strings.Contains(p.Error(), message) {
			t.Errorf("%s: %d %s", body, w.Code, w.Body)
		}
	}
}

func TestWaitingGangIncludesStepsAndAlternatives(t *testing.T) {
	w := tenants()
	g := read[v1.Gang](t, caller(w, "red"), "/v1/gangs/red/fourth?alternatives=true")
	if g.Start == nil || len(g.Start.Steps) != 1 || len(g.Start.Placings) == 0 || len(g.Start.Members) != 2 {
		t.Fatalf("its start is %+v", g.Start)
	}
	for _, may := range []string{"", "red"} {
		step := read[v1.Gang](t, caller(w, may, "red"), "/v1/gangs/red/fourth").Start.Steps[0]
		if len(step.Ended)+step.Others != 1 || may == "" && len(step.Ended) != 1 {
			t.Errorf("a caller with access to %q got %+v", may, step)
		}
	}
	var sooner []string
	for _, a := range g.Alternatives {
		if a.Foretold.Starts {
			sooner = append(sooner, a.If)
		}
	}
	if got := strings.Join(sooner, "; "); got != "4 pods had 0.5 CPU each, instead of 2 with 1" && got != "there was 1 pod instead of 2" {
		t.Errorf("it would be sooner if %s", got)
	}
}

func TestQuotaHoldersOfOtherTenantsAreAnonymous(t *testing.T) {
	w := tenants()
	declare(w, "red", "sixth", "batch", 1)
	for namespace, want := range map[string]v1.QuotaHolder{
		"red":  {Amount: "2"},
		"blue": {Amount: "2", Namespace: "blue", Kind: "PodGroup", Name: "first"},
	} {
		quota := read[v1.Gang](t, caller(w, "red", namespace), "/v1/gangs/red/sixth").Quota
		if quota == nil || quota.Limit != "2" || quota.Used != "2" || quota.Requested != "1" || len(quota.Holders) != 1 || quota.Holders[0] != want {
			t.Errorf("a caller with access to %s got %+v, want the holder %+v", namespace, quota, want)
		}
	}
}
