package stored

import (
	"os"
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
)

// The stored Microservice must set every field, and must survive a round trip unchanged.
func TestMicroservicesOpen(t *testing.T) {
	var ms v1alpha1.Microservice
	requireRoundTrip(t, "testdata/microservice/v1alpha1.yaml", &ms)
	requireEveryField(t, ms.Spec, ms.Spec.MicroserviceVersion, ms.Spec.Ports[0], *ms.Spec.Autoscaling, *ms.Spec.Gateway, *ms.Spec.LoadBalancer,
		*ms.Spec.Rollout, *ms.Spec.Rollout.Check, ms.Status, *ms.Status.Rollout)
}

func TestFlavorsOpen(t *testing.T) {
	var f v1alpha1.Flavor
	requireRoundTrip(t, "testdata/flavor/v1alpha1.yaml", &f)
	requireEveryField(t, f.Spec)
}

func TestAlertRulesOpen(t *testing.T) {
	var ar v1alpha1.AlertRule
	requireRoundTrip(t, "testdata/alertrule/v1alpha1.yaml", &ar)
	requireEveryField(t, ar.Spec, ar.Status, ar.Status.Alerts[0], ar.Status.Notifications[0], ar.Status.Notifications[0].Deliveries[0])
}

func TestImagePullsOpen(t *testing.T) {
	var pull v1alpha1.ImagePull
	requireRoundTrip(t, "testdata/4b7bad1f/imagepull.yaml", &pull)
	requireEveryField(t, pull.Spec, pull.Spec.Groups[0], pull.Status, pull.Status.Pulls[0])
}

// decodeFile decodes YAML or JSON, and fails on unknown fields.
func decodeFile(t *testing.T, file string, into any) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := yaml.UnmarshalStrict(text, into); err != nil {
		t.Fatal(err)
	}
}

func requireRoundTrip(t *testing.T, file string, into any) {
	t.Helper()
	decodeFile(t, file, into)
	again, err := yaml.Marshal(into)
	if err != nil {
		t.Fatal(err)
	}
	var was, is map[string]any
	decodeFile(t, file, &was)
	if err := yaml.Unmarshal(again, &is); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(was, is) {
		t.Errorf("the round trip changed the object:\n%s", again)
	}
}

func requireEveryField(t *testing.T, parts ...any) {
	t.Helper()
	for _, part := range parts {
		for field, value := range reflect.ValueOf(part).Fields() {
			if value.IsZero() {
				t.Errorf("the file lacks %s; add it, for later versions to read", field.Name)
			}
		}
	}
}

func TestNodeWindowsOpen(t *testing.T) {
	var once, recurring v1alpha1.NodeWindow
	requireRoundTrip(t, "testdata/nodewindow/v1alpha1.yaml", &once)
	requireRoundTrip(t, "testdata/nodewindow/v1alpha1-schedule.yaml", &recurring)
	recurring.Spec.Nodes, recurring.Spec.Start = once.Spec.Nodes, once.Spec.Start
	requireEveryField(t, recurring.Spec, once.Status)
}
