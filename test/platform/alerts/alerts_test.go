// Package alerts tests the AlertRule controller with a real API server, and with the real metrics stack on loopback.
package alerts

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

// secret is part of the URL of each channel.
const secret = "s3cr3t"

// rig is a cluster whose operators have the channels hook and broken. Both post to the test.
type rig struct {
	*testing.T
	*testcluster.Cluster
	ctx     context.Context
	objects client.Client

	mu       sync.Mutex
	messages []string
}

// start starts the cluster. The settings are further fields of the operators' field alerts.
func start(t *testing.T, spec testcluster.Spec, storeURL, settings string) *rig {
	t.Helper()
	r := &rig{T: t}
	receiver := httptest.NewServer(http.HandlerFunc(r.receive))
	t.Cleanup(receiver.Close)
	dir := t.TempDir()
	spec.Operators, spec.OperatorsConfig = true, fmt.Sprintf(`apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
controllers: [microservice, alerts]
metrics: {url: %q}
alerts:
  channels: [{name: hook, default: true, webhook: {urlFile: %q}}, {name: broken, webhook: {urlFile: %q}}]
  %s
`, storeURL, writeFile(t, dir, "hook", receiver.URL+"/"+secret), writeFile(t, dir, "broken", receiver.URL+"/broken/"+secret), settings)
	r.ctx, r.Cluster = testcluster.Start(t, spec)
	scheme := runtime.NewScheme()
	r.must(v1alpha1.AddToScheme(scheme))
	var err error
	r.objects, err = client.New(r.RESTConfig(), client.Options{Scheme: scheme})
	r.must(err)
	return r
}

func writeFile(t *testing.T, dir, name, content string) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func (r *rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *rig) receive(w http.ResponseWriter, request *http.Request) {
	var m struct {
		Type, Rule string
		Alerts     []struct {
			Workload string
			Pods     []any
		}
	}
	if json.NewDecoder(request.Body).Decode(&m) != nil || strings.HasPrefix(request.URL.Path, "/broken") {
		w.WriteHeader(http.StatusInternalServerError)
		return
	}
	text := m.Type + " " + m.Rule
	for _, a := range m.Alerts {
		text += fmt.Sprintf(": %s, %d pods", a.Workload, len(a.Pods))
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.messages = append(r.messages, text)
}

// await polls until a condition holds. The condition also returns its input, for the failure message.
func (r *rig) await(what string, condition func() (seen any, done bool)) {
	r.Helper()
	var seen any
	began := time.Now()
	if err := wait.PollUntilContextTimeout(r.ctx, 200*time.Millisecond, 3*time.Minute, true, func(context.Context) (done bool, _ error) {
		seen, done = condition()
		return done, nil
	}); err != nil {
		r.Fatalf("wait for %s: %v; last seen: %+v", what, err, seen)
	}
	r.Logf("%s after %s", what, time.Since(began).Round(time.Second))
}

// awaitMessages waits for as many messages as it is given, and requires that only these have arrived since the last call.
func (r *rig) awaitMessages(want ...string) {
	r.Helper()
	r.await(fmt.Sprintf("the messages %q", want), func() (any, bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		got := r.messages
		if len(got) < len(want) {
			return got, false
		}
		if r.messages = nil; !slices.Equal(got, want) {
			r.Fatalf("got the messages %q, want %q", got, want)
		}
		return got, true
	})
}

// awaitStatus waits until a rule has a state, and its value or message contains a text.
func (r *rig) awaitStatus(name string, state v1alpha1.AlertState, text string) {
	r.Helper()
	r.await(fmt.Sprintf("%s is %s with %q", name, state, text), func() (any, bool) {
		ar := &v1alpha1.AlertRule{}
		r.must(r.objects.Get(r.ctx, client.ObjectKey{Namespace: testcluster.Namespace, Name: name}, ar))
		s := ar.Status
		return s, s.ObservedGeneration == ar.Generation && s.State == state && strings.Contains(s.Value+" "+s.Message, text)
	})
}

func (r *rig) createRule(name, spec string) {
	r.Helper()
	ar := &v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: name}}
	r.must(yaml.UnmarshalStrict([]byte(spec), &ar.Spec))
	r.must(r.objects.Create(r.ctx, ar))
}

func (r *rig) patchRule(name, spec string) {
	r.Helper()
	ar := &v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: name}}
	r.must(r.objects.Patch(r.ctx, ar, client.RawPatch(types.MergePatchType, []byte(`{"spec":`+spec+`}`))))
}

func TestRulesAreCheckedAndTestedWithoutAStore(t *testing.T) {
	r := start(t, testcluster.Spec{}, "", "")
	r.createRule("typo", "{metric: memory, threshold: 50%, for: soon}")
	r.createRule("failures", "{metric: jobFailed, channels: [hook, broken], test: 1}")
	r.awaitStatus("typo", v1alpha1.AlertInvalid, "spec.for")
	r.patchRule("typo", `{"for":"5m"}`)
	r.awaitStatus("typo", v1alpha1.AlertUnavailable, "metrics.store.enabled")

	r.awaitStatus("failures", v1alpha1.AlertUnavailable, "cannot notify broken")
	r.awaitMessages("Test failures")
	var visible string
	r.await("an event", func() (any, bool) {
		events, err := r.Client().CoreV1().Events(testcluster.Namespace).List(r.ctx, metav1.ListOptions{FieldSelector: "reason=DeliveryFailed"})
		r.must(err)
		visible = events.String()
		return events, len(events.Items) == 1
	})
	rules := &v1alpha1.AlertRuleList{}
	r.must(r.objects.List(r.ctx, rules))
	log, err := os.ReadFile(r.LogPath(localcluster.OperatorsComponent))
	r.must(err)
	if visible += fmt.Sprint(rules, string(log)); strings.Contains(visible, secret) {
		t.Errorf("a channel's URL is visible in\n%s", visible)
	}
}
