package notice

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/test/testcluster"
)

const examples = "../../../docs/examples/checkpoints"

// example is a training job of the guide.
type example struct {
	name string
	// podSpec is the path of the pod spec in the manifest's last object.
	podSpec []string
	// libraries is the host directory of the framework, and env makes Python use it.
	libraries string
	env       corev1.EnvVar
}

func TestPyTorchExampleRepeatsNoStep(t *testing.T) {
	slowtest.Skip(t)
	preemptExample(t, &example{
		name: "pytorch", podSpec: []string{"spec", "template", "spec"},
		libraries: testcluster.PyTorch(t), env: corev1.EnvVar{Name: "PATH", Value: testcluster.LibrariesPath + "/bin:/usr/bin:/bin"},
	})
}

func TestTensorFlowExampleRepeatsNoStep(t *testing.T) {
	slowtest.Skip(t)
	preemptExample(t, &example{
		name: "tensorflow", podSpec: []string{"spec", "tfReplicaSpecs", "Worker", "template", "spec"},
		libraries: testcluster.PythonLibraries(t.Context(), t, "tensorflow", "../../jobs/tensorflow/testdata/requirements.txt"),
		env:       corev1.EnvVar{Name: "PYTHONPATH", Value: testcluster.LibrariesPath},
	})
}

func preemptExample(t *testing.T, e *example) {
	s := startExample(t, e)
	nextStep := s.followSteps(s.awaitPods(e.name, "ready", isReady)[0])
	last := nextStep()
	if last != 1 {
		t.Fatalf("the first step is %d, want 1", last)
	}
	submitted := time.Now()
	cancel := s.preempt("urgent")
	for step := nextStep(); step > 0; step = nextStep() {
		last = step
	}
	s.awaitPods("urgent", "ready", isReady)
	t.Logf("evicted after step %d; the preemptor waited for %s", last, time.Since(submitted).Round(time.Second))
	cancel()

	pods := s.awaitPods(e.name, "ready", isReady)
	if step := s.followSteps(pods[0])(); step != last+1 {
		t.Fatalf("training stopped after step %d, and resumed with step %d", last, step)
	}

	// A program cannot distinguish this from a withdrawn notice. The second pause shows that training continued.
	for range 2 {
		s.annotate(pods, v1alpha1.EvictAtAnnotation, "test")
		s.awaitPods(e.name, "paused", testcluster.And(testcluster.Running, not(isReady)))
		s.patch(pods, fmt.Sprintf(`{"metadata": {"annotations": {%q: null}}}`, v1alpha1.EvictAtAnnotation))
		s.awaitPods(e.name, "ready", isReady)
	}
}

// startExample starts a cluster and submits an example, with a local image and with host directories as volumes.
func startExample(t *testing.T, e *example) *scenario {
	ctx, dir := testcluster.Within(t, 30*time.Minute), t.TempDir()
	s := &scenario{t, testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: members, CPUs: 2, Operators: true, SharedFolders: []string{e.libraries, dir}, Manifest: []byte(urgentClass),
	}), ctx}
	s.must(os.CopyFS(dir, os.DirFS(examples)))
	s.must(os.Chmod(dir, 0o777)) // The pods run as another user.
	dist, err := sparkdist.Ensure(ctx, sparkdist.Options{App: demo.App()}, nil)
	s.must(err)
	s.must(s.LoadImage(ctx, dist.ImageTar))
	s.grantNotice("1h") // Only a checkpoint can end the notice within the test's timeout.

	objects := s.read(filepath.Join(examples, e.name+".yaml"))
	job := objects[len(objects)-1].Object
	fields, _, err := unstructured.NestedMap(job, e.podSpec...)
	s.must(err)
	var spec corev1.PodSpec
	s.must(runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(fields, &spec, true))
	spec.Volumes[0].VolumeSource = hostPath(dir)
	spec.Volumes = append(spec.Volumes, corev1.Volume{Name: "libraries", VolumeSource: hostPath(e.libraries)})
	c := &spec.Containers[0]
	c.Image = dist.ImageName
	c.Env = []corev1.EnvVar{e.env, {Name: "OMP_NUM_THREADS", Value: "1"}, {Name: "PYTHONPYCACHEPREFIX", Value: "/training/cache"}}
	c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: "libraries", MountPath: testcluster.LibrariesPath, ReadOnly: true})
	fields, err = runtime.DefaultUnstructuredConverter.ToUnstructured(&spec)
	s.must(err)
	s.must(unstructured.SetNestedMap(job, fields, e.podSpec...))
	s.must(s.Apply(ctx, objects...))
	return s
}

func hostPath(dir string) corev1.VolumeSource {
	return corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: dir}}
}

// followSteps returns a function that waits for the next step in a pod's log. The function returns 0 when the pod ends.
func (s *scenario) followSteps(pod *corev1.Pod) func() int {
	s.Helper()
	log, err := s.Client().CoreV1().Pods(pod.Namespace).GetLogs(pod.Name, &corev1.PodLogOptions{Follow: true}).Stream(s.ctx)
	s.must(err)
	s.Cleanup(func() { _ = log.Close() })
	lines := bufio.NewScanner(log)
	return func() (step int) {
		for lines.Scan() {
			if _, err := fmt.Sscanf(lines.Text(), "step %d", &step); err == nil {
				return step
			}
			s.Log(pod.Name, lines.Text())
		}
		s.must(lines.Err())
		return 0
	}
}
