package services

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/servicespec"
)

func TestServiceListShowsAddressAndStatus(t *testing.T) {
	of := func(name string, s v1alpha1.MicroserviceStatus) v1alpha1.Microservice {
		return v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Name: name, CreationTimestamp: metav1.Now()}, Status: s}
	}
	tab := serviceTable([]v1alpha1.Microservice{
		of("shop", v1alpha1.MicroserviceStatus{Ready: "3/3", Version: 2, URL: "https://shop.example", Addresses: []string{"192.0.2.4:7000/UDP"}}),
		of("cart", v1alpha1.MicroserviceStatus{Message: "waiting for quota", URL: "http://cart.default"}),
		of("new", v1alpha1.MicroserviceStatus{}),
	}, "default", (&workload.StatusInputs{}).Describer(jobview.Microservice, nil))
	for i, want := range []string{"https://shop.example, 192.0.2.4:7000/UDP", "http://cart.default; waiting for quota", "-"} {
		if got := tab.Rows[i].Cells[4]; got != want {
			t.Errorf("%s: %s, want %s", tab.Rows[i].Cells[0], got, want)
		}
	}
}

func TestAVersionWithoutReadyPodsIsNotServing(t *testing.T) {
	for ready, want := range map[string]string{"0/1": "shop:1", "10/10": "shop:1 (serving)"} {
		ms := &v1alpha1.Microservice{Status: v1alpha1.MicroserviceStatus{Ready: ready}}
		if got := versionTable(ms, []servicespec.VersionSummary{{Image: "shop:1", Serving: true}}).Rows[0].Cells[2]; got != want {
			t.Errorf("%s: got %s, want %s", ready, got, want)
		}
	}
}

func TestTheVersionWithAllRequestsIsServing(t *testing.T) {
	ms := &v1alpha1.Microservice{Status: v1alpha1.MicroserviceStatus{Ready: "2/2", Rollout: &v1alpha1.MicroserviceTrial{From: 1, Version: 2, Weight: 100}}}
	rows := versionTable(ms, []servicespec.VersionSummary{{Number: 1, Image: "shop:1"}, {Number: 2, Image: "shop:2"}}).Rows
	if old, next := rows[0].Cells[2], rows[1].Cells[2]; old != "shop:1" || next != "shop:2 (serving)" {
		t.Errorf("got %s and %s", old, next)
	}
}
