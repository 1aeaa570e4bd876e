package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/cli/internal/apiclient"
)

func decode(t *testing.T, format string, args ...any) *object {
	t.Helper()
	o := &object{}
	if err := yaml.Unmarshal(fmt.Appendf(nil, format, args...), o); err != nil {
		t.Fatal(err)
	}
	return o
}

// roundTrip saves an object beside others, and restores it to an empty cluster. It returns the result and the output.
func roundTrip(t *testing.T, saved *object, others ...client.Object) (restored *object, output string) {
	t.Helper()
	route := decode(t, `{kind: HTTPRoute, metadata: {name: web}, spec: {hostnames: [routed.example.com]}}`)
	scheme := runtime.NewScheme()
	_ = appsv1.AddToScheme(scheme)
	serving, readErr := readServingSpecs(t.Context(), fake.NewClientBuilder().WithScheme(scheme).WithObjects(others...).Build(), []*object{route, saved})
	text, writeErr := json.Marshal(index{Serving: serving})
	var out strings.Builder
	empty := fake.NewClientBuilder().WithScheme(scheme).WithStatusSubresource(saved).Build()
	r := &restoration{installation: &installation{Cluster: &apiclient.Cluster{WithWatch: empty}, out: &out}, current: map[types.UID]*object{}}
	if err := errors.Join(readErr, writeErr, json.Unmarshal(text, &r.index), r.restoreObject(t.Context(), saved)); err != nil {
		t.Fatal(err)
	}
	return r.current[saved.GetUID()], out.String()
}

func TestAServiceIsRestoredWithTheVersionThatWasServing(t *testing.T) {
	served := decode(t, `{apiVersion: apps/v1, kind: ControllerRevision, revision: 1, data: {spec: {image: "web:1"}},
  metadata: {name: web-v1, labels: {muster.sh/microservice: web}, ownerReferences: [{uid: u, controller: true}]}}`)
	for spec, want := range map[string]string{
		`image: "web:1"`: "web:1",
		`image: "web:typo", rollout: {promote: 2}`: "web:1",
		`image: "web:0", rolledBackFrom: 1`:        "web:0",
	} {
		saved := decode(t, `{apiVersion: muster.sh/v1alpha1, kind: Microservice, metadata: {name: web, uid: u},
  spec: {hosts: [a.example.com], %s}, status: {version: 1}}`, spec)
		restored, out := roundTrip(t, saved, served.DeepCopy())
		got := fmt.Sprint(restored.Object["spec"])
		if !strings.Contains(got, "image:"+want) || !strings.Contains(got, "a.example.com") || strings.Contains(got, "promote") ||
			strings.Contains(got, "rolledBackFrom") || strings.Contains(out, "deploy it again") == strings.Contains(spec, want) {
			t.Errorf("%s: got %s, and the output %q", spec, got, out)
		}
	}
}

func TestARefusedServiceGetsItsRoutedHostsOrFailsTheRestore(t *testing.T) {
	const refused = `{apiVersion: muster.sh/v1alpha1, kind: Microservice, metadata: {name: web, uid: %s}, spec: {hosts: [taken.example.com]},
  status: {version: %d, conditions: [{type: Accepted, status: "False", message: the host is taken}]}}`
	saved := decode(t, refused, "old", 1)
	if restored, out := roundTrip(t, saved); fmt.Sprint(serviceOf(restored).Spec.Hosts) != "[routed.example.com]" ||
		!strings.Contains(out, "lacks the host taken.example.com") {
		t.Errorf("got %v, and the output %q", restored.Object["spec"], out)
	}
	stored := decode(t, refused, "new", 0)
	r := &restoration{
		installation: &installation{Cluster: &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithObjects(stored).Build()}},
		current:      map[types.UID]*object{"old": stored}, acceptBy: time.Unix(1, 0),
	}
	if err := r.checkService(t.Context(), saved); !strings.Contains(fmt.Sprint(err), "the host is taken") {
		t.Errorf("got %v", err)
	}
}

func TestAStoppedVMIsRestoredWithTheImageOfItsDisk(t *testing.T) {
	restored, _ := roundTrip(t, decode(t, `{apiVersion: muster.sh/v1alpha1, kind: LightVM, metadata: {name: vm, uid: u}, spec: {stopped: true},
  status: {phase: Stopped, node: a, image: "base:1", pinnedImage: "base@digest", claimName: vm-disk}}`))
	if got := fmt.Sprint(restored.Object["status"]); got != "map[claimName:vm-disk image:base:1 pinnedImage:base@digest]" {
		t.Errorf("got the status %s", got)
	}
}
