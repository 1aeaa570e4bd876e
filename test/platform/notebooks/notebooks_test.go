// Package notebooks tests Notebooks with a real JupyterLab on a real node.
package notebooks

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

// fixture is a cluster and a user with a token for muster-api.
type fixture struct {
	*testcluster.Cluster
	ctx           context.Context
	python, token string
}

func TestPeopleWorkInNotebooksOfTheCluster(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 30*time.Minute)
	image, spark, err := localcluster.SparkNotebookImage(ctx, sparkdist.Options{App: demo.App()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	homes := t.TempDir()
	if err := os.Chmod(homes, 0o777); err != nil {
		t.Fatal(err)
	}
	small, team := smallVolume(t), smallVolume(t)
	s := start(ctx, t, spark, []string{homes, small, team}, image)
	s.provide(t, homes, "lab-home")
	s.provide(t, small, "full-home")
	s.provide(t, team, "team")
	t.Run("files persist when a notebook is re-created", s.keepsFiles)
	t.Run("volumes, variables and shared memory are available", s.mountsVolumes)
	t.Run("a full home is reported and can be emptied", s.emptiesHome)
	t.Run("running out of memory is reported", s.runsOutOfMemory)
	t.Run("the console opens JupyterLab in a browser", s.isOpened)
	t.Run("a notebook stops when idle, but not while a cell runs", s.stopsIdle)
	t.Run("a server that can't start releases its capacity", s.givesUp)
	t.Run("a cell starts a Spark session", s.startsSpark)
}

// start starts a cluster whose node has the notebook image and the Spark image.
func start(ctx context.Context, t *testing.T, spark sparkdist.Dist, shared []string, archive string) *fixture {
	t.Helper()
	const image = sparkdist.SparkNotebookImage
	conf := map[string]string{"spark.driver.memory": "512m", "spark.executor.memory": "512m", "spark.kubernetes.executor.request.cores": "100m"}
	for _, setting := range sparksubmit.Frugal(spark.ImageName) {
		conf[setting.Key] = setting.Value
	}
	ofSpark, err := json.Marshal(v1alpha1.NotebookSpark{Image: spark.ImageName, Executors: executors, Conf: conf})
	if err != nil {
		t.Fatal(err)
	}
	config := `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
notebooks:
  image: ` + image + `
  activityInterval: 1s
  profiles:
    small: {image: ` + image + `, resources: {requests: {cpu: 100m, memory: 512Mi}}}
    ephemeral: {image: ` + image + `, resources: {requests: {cpu: 100m, memory: 512Mi}}, home: {ephemeral: true}}
    spark: {image: ` + image + `, resources: {requests: {cpu: 100m, memory: 1Gi}}, home: {ephemeral: true}, spark: ` + string(ofSpark) + `}
`
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, CPUs: 4, API: true, Operators: true, SharedFolders: shared, OperatorsConfig: config})
	for _, archive := range []string{archive, spark.ImageTar} {
		if err := c.LoadImage(ctx, archive); err != nil {
			t.Fatal(err)
		}
	}
	token, err := localcluster.APIToken(ctx, c.Client(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return &fixture{Cluster: c, ctx: ctx, python: testcluster.Jupyter(t), token: token}
}

// provide creates a volume for a notebook's home directory, because the cluster has no provisioner.
func (s *fixture) provide(t *testing.T, dir, claim string) {
	t.Helper()
	_, err := s.Client().CoreV1().PersistentVolumes().Create(s.ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: claim},
		Spec: corev1.PersistentVolumeSpec{
			Capacity: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("10Gi")}, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
			PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: dir}},
			ClaimRef:               &corev1.ObjectReference{Namespace: "default", Name: claim},
		},
	}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
}

// send sends a request to muster-api and checks that it succeeds.
func (s *fixture) send(t *testing.T, method, path string, body any) {
	t.Helper()
	text, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	r, err := http.NewRequestWithContext(s.ctx, method, s.APIURL()+"/v1/notebooks"+path, bytes.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+s.token)
	r.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if output, err := io.ReadAll(response.Body); err != nil || response.StatusCode >= http.StatusBadRequest {
		t.Fatalf("%s %s: %s %s (%v)", method, path, response.Status, output, err)
	}
}

// await waits until a notebook is in a phase, and returns it.
func (s *fixture) await(t *testing.T, name string, phase v1alpha1.NotebookPhase) *v1alpha1.Notebook {
	t.Helper()
	return s.awaitStatus(t, name, "phase "+string(phase), func(status *v1alpha1.NotebookStatus) bool { return status.Phase == phase })
}

// awaitStatus waits until the status of a notebook satisfies a condition, and returns the notebook.
func (s *fixture) awaitStatus(t *testing.T, name, what string, holds func(*v1alpha1.NotebookStatus) bool) *v1alpha1.Notebook {
	t.Helper()
	changes, err := s.Dynamic.Resource(v1alpha1.NotebookResource).Namespace("default").Watch(s.ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + name})
	if err != nil {
		t.Fatal(err)
	}
	defer changes.Stop()
	nb := &v1alpha1.Notebook{}
	for event := range changes.ResultChan() {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(event.Object)
		if err == nil {
			nb = &v1alpha1.Notebook{}
			err = runtime.DefaultUnstructuredConverter.FromUnstructured(fields, nb)
		}
		if err != nil {
			t.Fatal(err)
		}
		if holds(&nb.Status) {
			return nb
		}
		if nb.Status.Phase == v1alpha1.NotebookFailed {
			break
		}
	}
	t.Fatalf("notebook %s did not reach %s: %+v", name, what, nb.Status)
	return nil
}

// work runs a script that uses a notebook as its web UI would, and returns the script's output.
func (s *fixture) work(t *testing.T, name, step string) string {
	t.Helper()
	run := exec.CommandContext(s.ctx, s.python, filepath.Join("testdata", "lab.py"), s.APIURL()+"/notebooks/default/"+name+"/", s.token, step)
	run.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1")
	output, err := run.CombinedOutput()
	t.Logf("%s", output)
	if err != nil {
		t.Fatalf("%s: %v", step, err)
	}
	return string(output)
}

func requireIn(t *testing.T, output string, all ...string) {
	t.Helper()
	for _, wanted := range all {
		if !strings.Contains(output, wanted) {
			t.Errorf("the output lacks %q", wanted)
		}
	}
}

func (s *fixture) keepsFiles(t *testing.T) {
	s.send(t, http.MethodPost, "", map[string]any{"name": "lab", "profile": "small"})
	s.await(t, "lab", v1alpha1.NotebookRunning)
	requireIn(t, s.work(t, "lab", "files"), "PAGE 200 True", "FILE 201 ok\nFILE 201 ok\nFILE 201 ok\nFILE 200 ok", "CELL /home/notebook ok 42", "BESIDE /home/notebook/report a,b")
	requireIn(t, s.work(t, "lab", "slow"), "SLOW 201 40000000 40000000")
	s.send(t, http.MethodDelete, "/default.lab", nil)
	s.send(t, http.MethodPost, "", map[string]any{"name": "lab", "profile": "small", "memory": "2Gi"})
	s.await(t, "lab", v1alpha1.NotebookRunning)
	requireIn(t, s.work(t, "lab", "kept"), "KEPT ok")
	s.send(t, http.MethodPost, "/default.lab:stop", nil)
	s.await(t, "lab", v1alpha1.NotebookStopped)
}

func (s *fixture) isOpened(t *testing.T) {
	s.send(t, http.MethodPost, "", map[string]any{"name": "seen", "profile": "ephemeral"})
	testcluster.Browse(s.ctx, t, "notebook.spec.ts", s.APIURL(), s.token, "JUPYTERLAB=seen")
	s.send(t, http.MethodDelete, "/default.seen", nil)
}

func (s *fixture) stopsIdle(t *testing.T) {
	s.send(t, http.MethodPost, "", map[string]any{"name": "idle", "profile": "ephemeral", "idleTimeout": "20s"})
	s.await(t, "idle", v1alpha1.NotebookRunning)
	requireIn(t, s.work(t, "idle", "quiet"), "CELL awake")
	nb := s.await(t, "idle", v1alpha1.NotebookStopped)
	if nb.Status.Reason != v1alpha1.NotebookIdle || nb.Status.Message != "idle for 20s" {
		t.Errorf("the notebook stopped for another reason: %+v", nb.Status)
	}
}

func (s *fixture) givesUp(t *testing.T) {
	s.send(t, http.MethodPost, "", map[string]any{"name": "wrong", "profile": "ephemeral", "server": "rstudio"})
	nb := s.await(t, "wrong", v1alpha1.NotebookFailed)
	if !strings.Contains(nb.Status.Message, "rserver") {
		t.Errorf("the status lacks the reason: %+v", nb.Status)
	}
}

// executors is the number of executors of a Spark session.
const executors = 2

func (s *fixture) startsSpark(t *testing.T) {
	s.send(t, http.MethodPost, "", map[string]any{"name": "spark", "profile": "spark"})
	s.await(t, "spark", v1alpha1.NotebookRunning)
	requireIn(t, s.work(t, "spark", "spark"), "SUM 499500 k8s://", fmt.Sprintf("EXECUTORS %d\n", executors))
}
