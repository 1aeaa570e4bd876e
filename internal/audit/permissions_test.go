package audit_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/audit"
)

func TestMissingPermissionIsAFault(t *testing.T) {
	b := newLog(t).create("a").by("curl/8", "team-a")
	b.forbidden = true
	b.refuse("create", "binding", "a", nil).by("muster-operators", "muster-operators")
	b.refuse("get", "", "a", nil)
	b.refuse("get", "", "b", nil)
	b.as = "muster-api:outside"
	b.refuse("create", "", "c", nil) // A user's denied request is not a fault.
	b.as = ""
	b.refuse("patch", "status", "a", nil) // The API server has not loaded the roles yet.
	b.forbidden = false
	b.refuse("patch", "status", "b", nil)
	log := b.read()
	err := audit.Judge(log, log.Timeline(), audit.Case{}).Err()
	if err == nil || !strings.Contains(err.Error(), `1 faults, the first: missing right: muster-operators may not get pods of group "" in namespace "ns"`) {
		t.Errorf("the verdict is %v", err)
	}
}

func TestAnOpenWatchShowsThatItsPermissionIsGranted(t *testing.T) {
	b := newLog(t).by("muster-operators", "muster-operators")
	b.write("watch", "", "", http.StatusOK, nil, nil)
	b.lines[0] = strings.Replace(b.lines[0], "ResponseComplete", "ResponseStarted", 1)
	b.forbidden = true // The restarted API server has not loaded the roles yet.
	b.write("watch", "", "", http.StatusForbidden, nil, nil)
	b.forbidden = false
	log := b.create("a").read()
	if err := audit.Judge(log, log.Timeline(), audit.Case{}).Err(); err != nil {
		t.Error(err)
	}
}

// An informer falls back to a list if its watch is denied, and never lists again.
func TestADenialDuringAnOutageIsNotAFault(t *testing.T) {
	b := newLog(t).create("a").by("muster-operators", "muster-operators")
	b.forbidden = true
	b.write("list", "", "", http.StatusForbidden, nil, nil)
	log := b.read()
	if audit.Judge(log, log.Timeline(), audit.Case{}).Err() == nil {
		t.Error("the denial is ignored without an outage")
	}
	log.Outage(audit.Span{Until: time.Date(3000, 1, 1, 0, 0, 0, 0, time.UTC)})
	if err := audit.Judge(log, log.Timeline(), audit.Case{}).Err(); err != nil {
		t.Error(err)
	}
}
