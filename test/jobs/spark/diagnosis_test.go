package spark

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/test/testcluster"
)

// diagnosis is a job of faults.py, and what its status must say.
type diagnosis struct {
	name, job, flags string
	cause            cause.Code
	// setting is the setting of every finding, and text is part of the output of "muster status".
	setting, text string
}

const smallDisk = " -c spark.kubernetes.executor.volumes.emptyDir.spark-local-dir-1."

var diagnoses = []diagnosis{
	{"container-memory", "sum", "-c spark.executor.memoryOverhead=16m -c spark.executor.defaultJavaOptions=-XX:+AlwaysPreTouch",
		cause.OOMKilled, "spark.executor.memoryOverhead", "executors exceeded"},
	{"python-memory", "python-memory", "", cause.OOMKilled, "spark.executor.memoryOverhead", "spec.executor.memoryOverhead"},
	{"heap", "heap", "", cause.OOMKilled, "spark.executor.memory", "ran out of Java heap"},
	{"driver-heap", "driver-heap", "", cause.OOMKilled, "spark.driver.memory", "driver ran out of Java heap"},
	{"disk", "disk", smallDisk + "mount.path=/scratch" + smallDisk + "options.medium=Memory" + smallDisk + "options.sizeLimit=8Mi",
		cause.DiskFull, "spec.executor.volumeMounts", "disk space"},
	{"error", "error", "", cause.ProgramFailed, "", "ValueError: shard 7 is corrupt"},
	{"hang", "hang", "", cause.SparkContextStopped, "", "ValueError: expected 4 rows"},
	{"skew", "skew", "-c spark.task.maxFailures=2", "", "spark.sql.adaptive.skewJoin.skewedPartitionThresholdInBytes", "one task of stage 0"},
	{"spill", "spill", "-c spark.memory.fraction=0.1", "", "spark.sql.shuffle.partitions", "spilled"},
	{"garbage", "garbage", "", "", "spark.executor.memory", "garbage collection"},
	{"more-memory", "heap", "--max-memory 3g", "", "spark.executor.memory", "succeeded with spark.executor.memory=1024m"},
	{"sum", "sum", "", "", "", "STAGE"},
	{"join", "join", "", "", "", "STAGE"},
	{"recover", "recover", "", "", "", "STAGE"},
}

// The image and all common settings come from the namespace's defaults.
func TestEachJobGetsItsDiagnosis(t *testing.T) {
	slowtest.Skip(t)
	f := newFixture(t)
	settings := append(sparksubmit.Frugal(f.spark.Dist.ImageName), sparksubmit.Folder("driver", "shared", f.shared, sharedMountPath)...)
	var file strings.Builder
	for _, setting := range settings {
		fmt.Fprintln(&file, setting.Key, setting.Value)
	}
	file.WriteString("spark.ui.enabled true\nspark.executor.instances 1\nspark.executor.memory 512m\nspark.driver.memory 512m\n" +
		"spark.task.maxFailures 1\nspark.executor.maxNumFailures 1\nspark.sql.shuffle.partitions 4\n" +
		"spark.kubernetes.driver.request.cores 400m\nspark.kubernetes.executor.request.cores 400m\n")
	if _, err := f.Client().CoreV1().ConfigMaps(namespace).Create(t.Context(), &corev1.ConfigMap{
		ObjectMeta: metav1.ObjectMeta{Name: defaults.ConfigMap}, Data: map[string]string{defaults.File: file.String()},
	}, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	for _, d := range diagnoses {
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			(&scenario{t, f, testcluster.Within(t, scenarioTimeout)}).diagnose(d)
		})
	}
}

func (s *scenario) diagnose(d diagnosis) {
	dir := filepath.Join(s.shared, d.name)
	s.must(errors.Join(os.Mkdir(dir, 0o777), os.Chmod(dir, 0o777)))
	s.must(s.muster(s.ctx, io.Discard, slices.Concat([]string{"submit", "spark", "--name", d.name}, strings.Fields(d.flags),
		[]string{"local://" + s.inPods("faults.py"), d.job, s.inPods(d.name)})...))
	apps, key := s.SparkClient(s.T), client.ObjectKey{Namespace: namespace, Name: d.name}
	app := testcluster.AwaitSparkApplicationThat(s.ctx, s.T, apps, key, "ends or hangs", func(app *v1beta2.SparkApplication) bool {
		if done, err := os.Stat(filepath.Join(dir, "done")); err == nil {
			sample := report.Read(app).Sample
			if sample.At.After(done.ModTime()) && !slices.ContainsFunc(sample.Stages, func(s report.SlowStage) bool { return s.Running }) {
				s.must(os.WriteFile(filepath.Join(dir, "sampled"), nil, 0o644))
			}
		}
		job := jobview.Spark.Of(app)
		return job.Ended || job.Cause == cause.SparkContextStopped
	})
	defer func() { s.must(apps.Delete(s.ctx, app)) }()
	log, _ := s.log(s.ctx, d.name+"-driver")
	if jobview.Spark.Of(app).Ended {
		s.must(apps.DeleteAllOf(s.ctx, &corev1.Pod{}, client.InNamespace(namespace), client.GracePeriodSeconds(0),
			client.MatchingLabels{jobview.Spark.Label: d.name}))
	}
	var shown, encoded bytes.Buffer
	var status jobview.Status
	s.must(errors.Join(s.muster(s.ctx, &shown, "status", d.name), s.muster(s.ctx, &encoded, "status", "-o", "json", d.name)))
	s.must(json.Unmarshal(encoded.Bytes(), &status))
	s.Log(shown.String())
	var settings []string
	for _, finding := range cmp.Or(status.Report, &report.SparkRun{}).Findings {
		settings = append(settings, finding.Setting)
	}
	if status.Cause != d.cause || strings.Join(slices.Compact(settings), " ") != d.setting || !strings.Contains(shown.String(), d.text) {
		s.Errorf("got the cause %q and the settings %q, want %+v. The log ends with:\n%s", status.Cause, settings, d, tail(log, 150))
	}
}
