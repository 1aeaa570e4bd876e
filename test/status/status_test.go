// Package status checks on a real node that all views report the same, true status of a workload.
package status

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/jobview"
	"muster.sh/muster/internal/jobview/mishaps"
	"muster.sh/muster/internal/localcluster"
	"muster.sh/muster/internal/slowtest"
	"muster.sh/muster/internal/sparkdist"
	"muster.sh/muster/test/testcluster"
)

var record = flag.Bool("record", false, "store the pods and events for the tests of internal/jobview")

const fixtures = `
{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: home}, spec: {}}
---
{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: full}, spec: {capability: {cpu: 10m}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: default, labels: {muster.sh/queue: home}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}}
---
apiVersion: v1
kind: Pod
metadata: {name: holder, labels: {muster.sh/queue: full}}
spec:
  schedulerName: muster
  containers: [{name: main, image: %s, imagePullPolicy: Never, command: [sleep, "3600"], resources: {requests: {cpu: 10m}}}]
`

// manifests turn a name, a restart policy and a pod template into a workload.
var manifests = map[*jobview.Kind]string{
	jobview.Gang: `{apiVersion: batch/v1, kind: Job, metadata: {name: %s}, spec: {backoffLimit: %[4]d, template: %[3]s}}`,
	jobview.TensorFlow: `{apiVersion: kubeflow.org/v1, kind: TFJob, metadata: {name: %s, labels: %[5]s, annotations: %[6]s},
  spec: {tfReplicaSpecs: {Worker: {replicas: 1, restartPolicy: %[2]s, template: %[3]s}}}}`,
}

func manifestOf(kind *jobview.Kind, m *mishaps.Mishap) string {
	policy, retries, container := "Never", 0, "tensorflow"
	if m.Restarts {
		policy, retries = "OnFailure", 100
	}
	labels, annotations := "{"+m.Labels+"}", "{"+m.Annotations+"}"
	template := fmt.Sprintf(`{metadata: {labels: %s, annotations: %s}, spec: {restartPolicy: %s, terminationGracePeriodSeconds: 0, volumes: [%s],
  containers: [{name: %s, image: %q, imagePullPolicy: Never, terminationMessagePolicy: FallbackToLogsOnError, command: [sh, -c, %q], %s}]}}`,
		labels, annotations, policy, m.Volume, container, m.ImageOr(sparkdist.NotebookImage), m.Script, m.Container)
	return fmt.Sprintf(manifests[kind], m.Name, policy, template, retries, labels, annotations)
}

type fixture struct {
	*testcluster.Cluster
	token string
}

func TestAllViewsAgreeOnEachMishap(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 20*time.Minute)
	f := fixture{Cluster: testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, CPUs: 4, Operators: true, API: true})}
	archive, err := localcluster.NotebookImage(ctx, nil)
	must(t, err)
	must(t, f.LoadImage(ctx, archive))
	f.token, err = localcluster.APIToken(ctx, f.Client(), time.Hour)
	must(t, err)
	objects, err := testcluster.Objects(fmt.Sprintf(fixtures, sparkdist.NotebookImage))
	must(t, err)
	must(t, f.Apply(ctx, objects...))
	must(t, f.Pods.Await(ctx, "the queue is full", func(pods []*corev1.Pod) bool { return testcluster.Count(pods, testcluster.Bound) > 0 }))

	for kind := range manifests {
		for i := range mishaps.All {
			_, err := f.muster(ctx, "---\n"+manifestOf(kind, &mishaps.All[i]), "submit", "-f", "-")
			must(t, err)
		}
	}
	submitted, recorded := time.Now(), map[string]mishaps.Recording{}
	for kind := range manifests {
		for i := range mishaps.All {
			m := &mishaps.All[i]
			t.Run(kind.Name+"/"+m.Name, func(t *testing.T) {
				var disagreement error
				err := wait.PollUntilContextTimeout(ctx, 500*time.Millisecond, max(3*time.Minute-time.Since(submitted), 10*time.Second), true, func(context.Context) (bool, error) {
					if kind == jobview.Gang {
						recorded[m.Name] = f.recording(ctx, t, m)
					}
					disagreement = f.compare(ctx, kind, m)
					return disagreement == nil, nil
				})
				if err != nil {
					t.Error(disagreement)
				}
			})
		}
	}
	if *record {
		text, err := json.MarshalIndent(recorded, "", " ")
		must(t, err)
		must(t, os.WriteFile("../../internal/jobview/testdata/mishaps.json", append(text, '\n'), 0o600))
	}
}

// view is the part of a status that the CLI and the HTTP API have in common.
type view struct {
	ID, Name, State, Reason, Cause, Message, Queue, EffectiveQueue string
	NeedsAction                                                    bool
}

// compare returns the first view that does not show a mishap. The console shows the responses of the HTTP API.
func (f *fixture) compare(ctx context.Context, kind *jobview.Kind, m *mishaps.Mishap) error {
	name := kind.Name + "/" + m.Name
	var fromCLI, single view
	var list struct{ Items []view }
	text, err := f.muster(ctx, "", "status", name, "-o", "json")
	if err == nil {
		err = json.Unmarshal([]byte(text), &fromCLI)
	}
	if err == nil {
		err = f.get(ctx, "/v1/jobs?kind="+kind.API+"&name="+m.Name+"&queue="+m.QueueOr("home"), &list)
	}
	if err != nil || len(list.Items) != 1 {
		return fmt.Errorf("the API lists %+v: %w", list.Items, err)
	}
	if err := f.get(ctx, "/v1/jobs/"+list.Items[0].ID, &single); err != nil {
		return err
	}
	fromCLI.EffectiveQueue = fromCLI.Queue
	for where, v := range map[string]view{"muster status": fromCLI, "the API's list": list.Items[0], "the API": single} {
		if v.State != string(m.State) || v.Reason != string(m.Reason) || v.Cause != string(m.Cause) || v.NeedsAction != m.NeedsAction ||
			v.EffectiveQueue != m.QueueOr("home") || !strings.Contains(v.Message, m.Says) {
			return fmt.Errorf("%s has %+v, want %+v", where, v, *m)
		}
	}
	for _, args := range [][]string{{"status", name}, {"explain", name}, {"jobs"}} {
		text, err := f.muster(ctx, "", args...)
		if _, row, found := strings.Cut(text, "\n"+name+" "); found && args[0] == "jobs" {
			if text, _, _ = strings.Cut(row, "\n"); !strings.Contains(text, " "+string(m.State)+" ") {
				return fmt.Errorf("muster jobs has the row %q", text)
			}
		}
		if err != nil || !strings.Contains(strings.ToLower(text), strings.ToLower(m.Says)) {
			return fmt.Errorf("muster %s does not contain %q: %w\n%s", args[0], m.Says, err, text)
		}
	}
	return nil
}

func (f *fixture) recording(ctx context.Context, t *testing.T, m *mishaps.Mishap) (r mishaps.Recording) {
	t.Helper()
	core := f.Client().CoreV1()
	pods, err := core.Pods(testcluster.Namespace).List(ctx, metav1.ListOptions{LabelSelector: jobview.Gang.Label + "=" + m.Name})
	must(t, err)
	if len(pods.Items) == 0 {
		return r
	}
	pod := &pods.Items[0]
	events, err := core.Events(testcluster.Namespace).List(ctx, metav1.ListOptions{FieldSelector: "type=Warning,involvedObject.name=" + pod.Name})
	must(t, err)
	return mishaps.Record(pod, events.Items)
}

func (f *fixture) muster(ctx context.Context, in string, args ...string) (string, error) {
	var out bytes.Buffer
	root := cli.NewRoot("muster")
	root.SetArgs(append([]string{"--kubeconfig", f.Kubeconfig()}, args...))
	root.SetIn(strings.NewReader(in))
	root.SetOut(&out)
	err := root.ExecuteContext(ctx)
	return out.String(), err
}

func (f *fixture) get(ctx context.Context, path string, into any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, f.APIURL()+path, http.NoBody)
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+f.token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	return json.NewDecoder(response.Body).Decode(into)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
