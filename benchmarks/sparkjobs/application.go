package sparkjobs

import (
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	volcanov1beta1 "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
)

//go:embed job.py
var program []byte

const (
	programFile = "job.py"
	gateFile    = "gate"
	// mountPath is where pods mount the shared directory.
	mountPath = "/var/benchmark"
	// taskSize is the number of integers that each task adds.
	taskSize = 100_000
)

// application describes a run of job.py. Each of its pods requests one CPU.
type application struct {
	name, queue string
	// tasks is the number of tasks. With more than one task, dynamic allocation requests an executor for each task.
	tasks int
}

// manifest returns the SparkApplication, which is identical for all stacks. Muster's operator replaces Volcano with
// Muster's scheduler.
func (a application) manifest(dist sparkdist.Dist, shared sharedDir) *v1beta2.SparkApplication {
	pod := v1beta2.SparkPodSpec{Cores: ptr.To[int32](1), Memory: new("512m")}
	spec := v1beta2.SparkApplicationSpec{
		Type: v1beta2.SparkApplicationTypePython, Mode: v1beta2.DeployModeCluster, SparkVersion: dist.Version, Image: &dist.ImageName,
		MainApplicationFile: new("local://" + path.Join(mountPath, programFile)),
		Arguments:           []string{mountPath, a.name, strconv.Itoa(a.tasks), strconv.Itoa(taskSize)},
		BatchScheduler:      new("volcano"),
		Driver:              v1beta2.DriverSpec{SparkPodSpec: pod},
		Executor:            v1beta2.ExecutorSpec{SparkPodSpec: pod, Instances: ptr.To[int32](1)},
		SparkConf: map[string]string{
			// Kubeflow's webhook, which does not run, would set the scheduler name.
			"spark.kubernetes.scheduler.name": "volcano",
			// On a busy machine, the default timeout of 10 s is too short.
			"spark.kubernetes.submission.connectionTimeout": "60000",
			"spark.kubernetes.submission.requestTimeout":    "60000",
		},
	}
	spec.Driver.ServiceAccount = ptr.To(sparksubmit.DriverAccount)
	// Without this annotation, Volcano can evict the driver instead of an executor.
	spec.Driver.Annotations = map[string]string{volcanov1beta1.PodPreemptable: "false"}
	for _, setting := range slices.Concat(sparksubmit.Frugal(dist.ImageName),
		sparksubmit.Folder("driver", "shared", string(shared), mountPath), sparksubmit.Folder("executor", "shared", string(shared), mountPath)) {
		spec.SparkConf[setting.Key] = setting.Value
	}
	if a.queue != "" {
		spec.BatchSchedulerOptions = &v1beta2.BatchSchedulerConfiguration{Queue: &a.queue}
	}
	if a.tasks > 1 {
		spec.DynamicAllocation = &v1beta2.DynamicAllocation{
			Enabled: true, MinExecutors: ptr.To[int32](1), MaxExecutors: new(int32(a.tasks)), ShuffleTrackingEnabled: new(true),
		}
	}
	return &v1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{Namespace: sparksubmit.Namespace, Name: a.name}, Spec: spec}
}

// sharedDir is the host directory that contains job.py, and in which job.py records its progress.
type sharedDir string

// create creates the directory. It is world-writable, because Spark runs as a different user in pods.
func (d sharedDir) create() error {
	return errors.Join(os.Mkdir(string(d), 0o755), os.Chmod(string(d), 0o777), // The parent directory is private.
		os.WriteFile(d.file(programFile), program, 0o644), os.WriteFile(d.file(gateFile), nil, 0o644))
}

func (d sharedDir) file(name string) string { return filepath.Join(string(d), name) }

// firstTask returns when an executor began its first task, or the zero time.
func (d sharedDir) firstTask(pod string) time.Time { return d.modified(pod + ".task") }

// resultTime returns when an application stored its result, or the zero time.
func (d sharedDir) resultTime(application string) time.Time {
	return d.modified(application + ".result")
}

func (d sharedDir) modified(name string) time.Time {
	info, err := os.Stat(d.file(name))
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}

// verify returns an error unless the application has stored the correct sum.
func (d sharedDir) verify(a application) error {
	got, err := os.ReadFile(d.file(a.name + ".result"))
	if err != nil {
		return fmt.Errorf("read the result of application %s: %w", a.name, err)
	}
	n := a.tasks * taskSize
	if want := strconv.Itoa(n * (n - 1) / 2); string(got) != want {
		return fmt.Errorf("application %s has the result %q, want %s", a.name, got, want)
	}
	return nil
}
