package servicespec

import (
	"strings"
	"testing"

	"muster.sh/muster/api/v1alpha1"
)

func TestPodOptionsAreAddedAndRemoved(t *testing.T) {
	spec := &v1alpha1.MicroserviceSpec{}
	add := Options{
		Image: "shop:1", Volumes: []string{"pvc/old:/data", "pvc/data:/data:ro", "/cache"}, Sidecars: []string{"proxy=proxy:1 /proxy --port 80"},
		PodAnnotations: []string{"prometheus.io/scrape=true", "muster.sh/sysctls=a=1"}, GracePeriod: "2m", Paths: []string{"/api/"}, Check: "traefik", OnMissingData: "pause",
	}
	if err := add.Set(spec); err != nil || len(spec.Volumes) != 2 || spec.Volumes[0].ClaimName != "data" || len(spec.Sidecars[0].Args) != 2 ||
		*spec.TerminationGracePeriodSeconds != 120 || spec.Paths[0] != "/api" || spec.Rollout.Check.OnMissingData != v1alpha1.MissingDataPause {
		t.Fatalf("got %+v (%v)", spec, err)
	}
	remove := Options{
		Volumes: []string{"/data-", "/cache-"}, Sidecars: []string{"proxy-"}, PodAnnotations: []string{"prometheus.io/scrape-", "muster.sh/sysctls-"},
		Paths: []string{"/"}, Check: "none",
	}
	if err := remove.Set(spec); err != nil || len(spec.Volumes)+len(spec.Sidecars)+len(spec.PodAnnotations)+len(spec.Paths) > 0 || spec.Rollout.Check != nil {
		t.Errorf("got %+v (%v)", spec, err)
	}
}

func TestInvalidPodOptionsAreRefused(t *testing.T) {
	for _, tc := range []struct {
		o    Options
		want string
	}{
		{Options{Volumes: []string{"/etc:/host"}}, "of the node cannot be mounted"},
		{Options{Volumes: []string{"pvc/other/data:/data"}}, "invalid name"},
		{Options{Sidecars: []string{"proxy:1"}}, "NAME=IMAGE"},
		{Options{Sidecars: []string{`w=busybox sh -c "sleep 1`}}, "close the quotation"},
		{Options{PodAnnotations: []string{"muster.sh/non-preemptible=true"}}, "not allowed"},
		{Options{PodAnnotations: []string{"scheduling.volcano.sh/queue-name=other"}}, "not allowed"},
		{Options{PodAnnotations: []string{"container.apparmor.security.beta.kubernetes.io/main=unconfined"}}, "not allowed"},
		{Options{PodAnnotations: []string{"a b=c"}}, "invalid key"},
		{Options{Paths: []string{"api"}}, "starts with a slash"},
		{Options{GracePeriod: "1d"}, "up to 1h"},
		{Options{OnMissingData: "pause"}, "has no check"},
		{Options{Check: "traefik", OnMissingData: "stop"}, "pause or continue"},
	} {
		tc.o.Image = "shop:1"
		if err := tc.o.Set(&v1alpha1.MicroserviceSpec{}); err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("got %v, want %q", err, tc.want)
		}
	}
}

func TestAServiceCanListItsFlavors(t *testing.T) {
	o := Options{Image: "shop:1", PodAnnotations: []string{"muster.sh/flavors=a100,h100", "muster.sh/elastic-flavors=spot"}}
	if err := o.Set(&v1alpha1.MicroserviceSpec{}); err != nil {
		t.Error(err)
	}
}

func TestASidecarCommandIsSplitLikeInAShell(t *testing.T) {
	spec, o := &v1alpha1.MicroserviceSpec{}, Options{Image: "shop:1", Sidecars: []string{`w=busybox  sh -c "sleep 9" '' a\ b '$A\' "\"\n"x`}}
	if err := o.Set(spec); err != nil || strings.Join(spec.Sidecars[0].Args, "|") != `-c|sleep 9||a b|$A\|"\nx` {
		t.Errorf("got %+v (%v)", spec.Sidecars, err)
	}
}
