package backup

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	kubefake "k8s.io/client-go/kubernetes/fake"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/cli/internal/apiclient"
)

// test/platform/endurance and test/release/install restore real backups.
func TestEveryKindIsSavedOrDeclaredDisposable(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/backups.md")
	_, disposable, _ := strings.Cut(string(page), "Do not restore")
	disposable, _, _ = strings.Cut(disposable, "\n## ")
	files, _ := filepath.Glob("../../../charts/muster/files/crds/*.yaml")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		var crd struct {
			Spec struct{ Names struct{ Kind, Plural string } }
		}
		text, err := os.ReadFile(file)
		if err := errors.Join(err, yaml.Unmarshal(text, &crd)); err != nil {
			t.Fatal(err)
		}
		saved := slices.ContainsFunc(savedKinds, func(k savedKind) bool { return k.kind == crd.Spec.Names.Kind })
		if saved == regexp.MustCompile(`(?mi)^- [^.\n]*\b`+crd.Spec.Names.Plural+`\b`).MatchString(disposable) {
			t.Errorf("%s: saved is %t, and the reference disagrees", crd.Spec.Names.Kind, saved)
		}
	}
}

func TestABackupNeedsEveryInstalledStore(t *testing.T) {
	service := &corev1.Service{Spec: corev1.ServiceSpec{Selector: map[string]string{"a": "b"}}}
	service.Labels, _ = labels.ConvertSelectorToLabelsMap(selecting(api).LabelSelector)
	in := &installation{
		Cluster:     &apiclient.Cluster{Kube: kubefake.NewClientset(service)},
		deployments: map[string]*appsv1.Deployment{registry: {Spec: appsv1.DeploymentSpec{Replicas: new(int32)}}},
	}
	for component, want := range map[string]string{api: "is missing", registry: "scaled to 0", "disabled": "<nil>"} {
		if got := fmt.Sprint(in.requireRunning(t.Context(), component)); !strings.Contains(got, want) {
			t.Errorf("%s: got %s", component, got)
		}
	}
}

const firstVersion = `{"version": 1, "time": "2030-01-31T02:00:00Z", "volumes": [{"namespace": "a", "claim": "b-disk", "kind": "LightVM", "name": "b"}],
	"objects": [{"apiVersion": "muster.sh/v1alpha1", "kind": "AlertRule", "metadata": {"name": "r", "uid": "1"}, "spec": {"test": 2}, "status": {"test": 2}}]}`

func TestOnlyACompleteBackupIsRead(t *testing.T) {
	var file bytes.Buffer
	archive := zip.NewWriter(&file)
	for name, content := range map[string]string{indexEntry: firstVersion, entryOf(api): "history"} {
		entry, _ := archive.CreateHeader(&zip.FileHeader{Name: name})
		fmt.Fprint(entry, content)
	}
	read := func(data []byte) (*index, error) {
		archive, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
		if err != nil {
			return nil, err
		}
		return readIndex(archive)
	}
	closeErr := archive.Close()
	x, err := read(file.Bytes())
	if err = errors.Join(closeErr, err); err != nil || x.Volumes[0] != (volume{"a", "b-disk", "LightVM", "b"}) {
		t.Fatal(x, err)
	}
	if got := fmt.Sprint(portable(x.Objects[0]).Object); strings.Contains(got, "test") || strings.Contains(got, "uid") {
		t.Errorf("the restored rule is %s", got)
	}
	for _, damaged := range [][]byte{file.Bytes()[:file.Len()-1], bytes.Replace(file.Bytes(), []byte("history"), []byte("mystery"), 1)} {
		if _, err := read(damaged); err == nil {
			t.Error("a damaged backup was accepted")
		}
	}
}

func TestAFailedBackupKeepsThePreviousOne(t *testing.T) {
	path := filepath.Join(t.TempDir(), "muster.zip")
	for _, result := range []error{nil, io.ErrUnexpectedEOF} {
		err := replaceFile(path, func(w io.Writer) error {
			fmt.Fprint(w, result)
			return result
		})
		files, _ := os.ReadDir(filepath.Dir(path))
		if content, _ := os.ReadFile(path); !errors.Is(err, result) || string(content) != "<nil>" || len(files) != 1 {
			t.Errorf("got %v, the files %v and the content %q", err, files, content)
		}
	}
}

func TestARepeatedRestoreLeavesAReopenedQueueOpen(t *testing.T) {
	queue := func(uid, state string) *object {
		return &object{Object: map[string]any{
			"apiVersion": "scheduling.volcano.sh/v1beta1", "kind": kindQueue,
			"metadata": map[string]any{"name": "a", "uid": uid}, "status": map[string]any{"state": state},
		}}
	}
	stored, saved := queue("new", "Open"), queue("old", "Closed")
	c := fake.NewClientBuilder().WithObjects(stored).WithStatusSubresource(stored).Build()
	for _, want := range []string{"Closed", "Open"} {
		stored.Object["status"] = map[string]any{"state": "Open"}
		err := errors.Join(c.Status().Update(t.Context(), stored), closeOnce(t.Context(), c, stored, saved),
			c.Get(t.Context(), client.ObjectKeyFromObject(stored), stored))
		if got := stored.Object["status"].(map[string]any)["state"]; err != nil || got != want {
			t.Fatalf("the queue is %s, want %s: %v", got, want, err)
		}
	}
}

func parse(t *testing.T, text string) *object {
	o := &object{}
	if err := yaml.Unmarshal([]byte(text), &o.Object); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestTheClaimsOfSavedWorkloadsAreListed(t *testing.T) {
	data := &corev1.PersistentVolumeClaim{}
	data.Namespace, data.Name = "a", "data"
	got, err := listVolumes(t.Context(), &apiclient.Cluster{Kube: kubefake.NewClientset(data)}, nil, []*object{
		parse(t, `{kind: Microservice, metadata: {namespace: a, name: web}, spec: {volumes: [{claimName: data}, {claimName: typo}]}}`),
		parse(t, `{kind: ScheduledSparkApplication, metadata: {namespace: a, name: etl}, spec: {sparkConf: {x.options.claimName: data}}}`),
	})
	if want := []volume{{"a", "data", "Microservice", "web"}, {"a", "data", "ScheduledSparkApplication", "etl"}}; !slices.Equal(got, want) {
		t.Errorf("got %v (%v)", got, err)
	}
}

func TestARestoreCompletesAQueueAndReportsWhatItCannotKeep(t *testing.T) {
	const queue = `{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: a, uid: %s, annotations: {%s}}}`
	stored, out := parse(t, fmt.Sprintf(queue, "new", "muster.sh/a: new")), &strings.Builder{}
	c := fake.NewClientBuilder().WithObjects(stored).Build()
	r := &restoration{installation: &installation{Cluster: &apiclient.Cluster{WithWatch: c}, out: out}, index: &index{}, current: map[types.UID]*object{}}
	err := errors.Join(
		r.restoreObject(t.Context(), parse(t, fmt.Sprintf(queue, "old", "muster.sh/a: old, muster.sh/b: old"))),
		r.restoreObject(t.Context(), parse(t, `{apiVersion: muster.sh/v1alpha1, kind: Microservice, metadata: {namespace: a, name: db},
			status: {addresses: ["192.0.2.4:5432/TCP"]}}`)),
		c.Get(t.Context(), client.ObjectKeyFromObject(stored), stored))
	if got := fmt.Sprint(stored.GetAnnotations()); err != nil || got != "map[muster.sh/a:new muster.sh/b:old]" {
		t.Errorf("got %s (%v)", got, err)
	}
	if !strings.Contains(out.String(), "Kept Queue a") || !strings.Contains(out.String(), "a/db had the address 192.0.2.4") {
		t.Errorf("got the output %q", out)
	}
}

func TestARestoreNamesTheWindowsThatHaveNotEnded(t *testing.T) {
	for state, want := range map[string]bool{"Active": true, "Upcoming": true, "Ended": false} {
		var out strings.Builder
		describeWindow(&out, parse(t, "{kind: NodeWindow, metadata: {name: drain}, status: {state: "+state+"}}"))
		if strings.Contains(out.String(), "muster window delete drain") != want {
			t.Errorf("%s: got %q", state, &out)
		}
	}
}

func TestVersion1OfTheFormatIsRead(t *testing.T) {
	var file bytes.Buffer
	w := zip.NewWriter(&file)
	entry, _ := w.Create("muster.json")
	_, _ = entry.Write([]byte(`{"version": 1, "time": "2027-01-01T12:00:00Z", "volumes": null,
		"objects": [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "nlp"}}],
		"runtimes": {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "muster-scheduler-runtimes"}}}`))
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	archive, err := zip.NewReader(bytes.NewReader(file.Bytes()), int64(file.Len()))
	if err != nil {
		t.Fatal(err)
	}
	x, err := readIndex(archive)
	if err != nil || x.Time.IsZero() || len(x.Objects) != 1 || x.Objects[0].GetName() != "nlp" || x.Runtimes == nil {
		t.Errorf("got %+v and %v", x, err)
	}
}
