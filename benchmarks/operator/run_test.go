package operator

import (
	"maps"
	"testing"
	"time"

	"muster.sh/muster/internal/dev/slowtest"
)

// TestASmallRun runs a few applications with Muster on a real control plane.
func TestASmallRun(t *testing.T) {
	slowtest.Skip(t)
	f, err := Run{Operator: muster(), Applications: 20, Live: 5, Timeout: 2 * time.Minute, Progress: t.Output()}.Do(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if f.Accepted <= 0 || f.Submitted <= 0 || f.Ended < f.Submitted || f.CPU < f.SubmitCPU || f.CPU <= 0 || f.Anonymous <= 0 || f.Resident < f.Anonymous {
		t.Errorf("got %+v", f)
	}
	// At least two status updates before the application runs, the driver, its ConfigMap and two Services.
	if f.Writes < 6 || f.Events < 1 || f.LagP99 < f.LagP50 {
		t.Errorf("got %+v", f)
	}
	if bill := f.Acceptance; bill.CPU["kube-apiserver"] <= 0 || bill.Writes["muster-operators"] < 6 {
		t.Errorf("a submission took %+v", bill)
	}
	// Each namespace keeps the account that its drivers share.
	accounts := map[string]int{"serviceaccounts": 20, "rolebindings": 20}
	if !maps.Equal(f.Unowned, accounts) || !maps.Equal(f.Left, accounts) {
		t.Errorf("without an owner: %v; left: %v", f.Unowned, f.Left)
	}
}
