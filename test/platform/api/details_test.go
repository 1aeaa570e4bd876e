package api

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/notebooks-api/details"
	"muster.sh/muster/notebooks-api/permissions"
)

// apply creates an object as the cluster's administrator.
func (s *fixture) apply(t *testing.T, manifest string) {
	t.Helper()
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(manifest), o); err != nil {
		t.Fatal(err)
	}
	if err := s.Apply(s.ctx, o); err != nil {
		t.Fatal(err)
	}
}

func (s *fixture) reportsPermissions(t *testing.T) {
	s.guest(t, "reader", "view", "a")
	of := func(user string) permissions.NamespacePermissions {
		return read[permissions.NamespacePermissions](t, s.send(request{by: user, path: "/v1/permissions?namespace=a"}), http.StatusOK)
	}
	if p := of("reader"); len(p.Create)+len(p.Change)+len(p.Delete) > 0 || p.Exec || p.PortForward || !p.Logs {
		t.Errorf("a viewer has %+v", p)
	}
	if p := of("a"); !slices.Contains(p.Create, "Job") || !slices.Contains(p.Delete, "LightVM") || !p.Exec || p.DefaultQueue != "default" {
		t.Errorf("an editor has %+v", p)
	}
	for _, user := range []string{"reader", "a"} {
		list := read[permissions.NamespaceList](t, s.send(request{by: user, path: "/v1/namespaces"}), http.StatusOK)
		if !slices.Equal(list.Items, []string{"a"}) {
			t.Errorf("%s sees the namespaces %q", user, list.Items)
		}
	}
}

func (s *fixture) describesWorkloads(t *testing.T) {
	get := func(id, part string) apiResponse {
		return s.send(request{by: "a", path: "/v1/jobs/" + id + "/" + part})
	}
	first := s.submit(t, "", example(t, "described"))
	pods := s.running(t, "described", 2)
	d := read[details.WorkloadDetails](t, get(first.ID, "details"), http.StatusOK)
	if len(d.Pods) != 2 || d.Pods[0].Node == "" || len(d.Containers) != 1 || d.Containers[0].Image != "busybox:1.37" || d.Queue != "default" {
		t.Errorf("got the details %+v", d)
	}

	s.apply(t, `{apiVersion: v1, kind: Service, metadata: {name: described, namespace: a},
		spec: {selector: {job-name: described}, ports: [{port: 80, targetPort: 6006}]}}`)
	ports := read[details.WorkloadPorts](t, get(first.ID, "ports"), http.StatusOK)
	want := []details.ServicePort{
		{Service: "described", Type: "ClusterIP", Protocol: "TCP", Port: 80, TargetPort: "6006", Address: "described.a.svc:80"},
	}
	if diff := cmp.Diff(want, ports.Services); diff != "" {
		t.Error(diff)
	}

	s.apply(t, `{apiVersion: v1, kind: Event, metadata: {name: described, namespace: a}, type: Warning, reason: OfFirstJob,
		involvedObject: {kind: Pod, namespace: a, name: `+pods[0].Name+`, uid: `+string(pods[0].UID)+`}}`)
	s.send(request{by: "a", method: post, path: "/v1/jobs/" + first.ID + ":cancel"}).job(t, http.StatusOK)
	manifest := read[details.WorkloadDetails](t, get(first.ID, "details"), http.StatusOK).Manifest
	for _, serverSet := range []string{"uid", "\nstatus:", "suspend", "cancelled", "submitted-by", "selector", "retry", "rerun"} {
		if strings.Contains(manifest, serverSet) {
			t.Errorf("the manifest contains %q:\n%s", serverSet, manifest)
		}
	}
	s.submitAndDelete(t, strings.Replace(manifest, "name: described", "name: described-again", 1))

	s.send(request{by: "a", method: http.MethodDelete, path: "/v1/jobs/" + first.ID})
	if d := read[details.WorkloadDetails](t, get(first.ID, "details"), http.StatusOK); d.Deleted.IsZero() || d.User == "" {
		t.Errorf("got the details %+v of a deleted job", d)
	}
	timeline := read[details.WorkloadTimeline](t, get(first.ID, "timeline"), http.StatusOK)
	for _, reason := range []string{"Created", "OfFirstJob", "cancel-job", "Deleted"} {
		if !slices.ContainsFunc(timeline.Items, func(e details.TimelineEntry) bool { return e.Reason == reason }) {
			t.Errorf("the timeline has no entry %s: %+v", reason, timeline.Items)
		}
	}
}

// submitAndDelete checks that a manifest creates a job whose two pods run.
func (s *fixture) submitAndDelete(t *testing.T, manifest string) {
	t.Helper()
	created := s.submit(t, "", manifest)
	s.running(t, created.Name, 2)
	s.send(request{by: "a", method: http.MethodDelete, path: "/v1/jobs/" + created.ID})
}
