package sparklake

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/internal/dev/guidetest"
	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/test/testcluster"
)

func TestGuides(t *testing.T) {
	slowtest.Skip(t)
	l := newLake(t, sparkdist.Spark413)
	t.Run("a job reads and writes HDFS with Kerberos", func(t *testing.T) { l.play(t, hdfsGuide) })
	t.Run("the Thrift server runs a JDBC query", func(t *testing.T) { l.play(t, sqlGuide) })
	t.Run("a stream neither loses nor repeats a batch", func(t *testing.T) { l.play(t, streamingGuide) })
}

func hdfsGuide(s scenario) {
	steps := s.openGuide("spark-hdfs.md", 4)
	classpath := s.dist.Home + "/jars/*:" + testcluster.Jars(s.ctx, s.T, "hdfs", hdfsJars...) + "/*:."
	s.run(`"$1/bin/javac" -proc:none -cp "$2" SecureHdfs.java`, s.dist.JavaHome, classpath)

	// The machine has no DNS server.
	ip := network.ClientIP().String()
	hostname, err := os.Hostname()
	s.must(err)
	s.must(os.WriteFile(filepath.Join(s.dir, "hosts"), fmt.Appendf(nil, "127.0.0.1 localhost\n%s hdfs %s\n", ip, hostname), 0o644))
	server := exec.CommandContext(s.ctx, filepath.Join(s.dist.JavaHome, "bin", "java"), "-XX:TieredStopAtLevel=1", "-Xmx512m",
		"-Djdk.net.hosts.file=hosts", "-Djava.io.tmpdir="+s.dir, "-cp", classpath, "SecureHdfs", ip, "total.py")
	server.Dir = s.dir
	s.background(server, s.machine.Start).awaitOutput("HDFS is ready")
	s.follow(steps...)
}

func sqlGuide(s scenario) {
	steps := s.openGuide("spark-sql.md", 3)
	s.follow(steps[0])
	s.awaitDriver("sql")
	s.start("muster logs --follow sql").awaitOutput("Starting ThriftBinaryCLIService on port 10000")
	s.follow(steps[1:]...)
	s.requireEachRowOnce("numbers", 1)
}

// streamingGuide stops each driver when a batch is in the table, but not yet in the checkpoint.
func streamingGuide(s scenario) {
	steps := s.openGuide("spark-streaming.md", 3)
	s.s3("prepare", "clicks.py")
	batches := []struct {
		release     string
		startDriver func()
	}{
		{"v1", func() { s.follow(steps[0]) }},
		{"v2", func() { s.updateWithMistakes(steps[1].Commands); s.follow(steps[1]) }},
		{"v2", func() { s.deletePod("clicks-driver") }},
	}
	for i, batch := range batches {
		// Spark writes a hidden file, and renames it to record the batch.
		commit := s.holdUploads(fmt.Sprintf("/checkpoints/clicks/commits/.%d.", i))
		s.writeParts("clicks", i)
		batch.startDriver()
		s.awaitUploads(commit, 1)
		if i > 0 {
			s.follow(guidetest.Step{Commands: "kubectl logs clicks-driver | grep ^BATCH", Want: fmt.Sprintf("BATCH %d\nBATCH %d\n", i-1, i)})
		}
	}
	s.follow(steps[2])
	content := s.requireEachRowOnce("clicks", len(batches))
	for _, row := range content.Rows {
		if want := batches[row.ID/rowsPerPart].release; row.Release != want {
			s.Fatalf("row %d has the release %s, want %s", row.ID, row.Release, want)
		}
	}
}

// updateWithMistakes requires that the stream keeps its driver if an update names something that does not exist.
func (s scenario) updateWithMistakes(update string) {
	const getDriver = "kubectl get pod clicks-driver -o jsonpath={.metadata.uid}{.metadata.deletionTimestamp}"
	driver := s.run(getDriver)
	s.run("kubectl create secret generic empty")
	for missing, setting := range map[string]string{
		"no-secret": "spark.kubernetes.driver.secrets.no-secret=/secret",
		"no-key":    "spark.kubernetes.executor.secretKeyRef.TOKEN=empty:no-key",
		"no-image":  "spark.kubernetes.executor.container.image=127.0.0.1:1/no-image",
	} {
		// Without an error, the command has stopped waiting for the result.
		output := s.run(strings.Replace(strings.TrimSpace(update), "--update", "--update -c "+setting, 1) + " 2>&1 || true")
		if !strings.Contains(output, missing) {
			s.start("kubectl get sparkapplication clicks --watch -o custom-columns=:status.applicationState.errorMessage").awaitOutput(missing)
		}
		if s.Log(output); s.run(getDriver) != driver {
			s.Fatalf("the update with %s stopped the driver", setting)
		}
	}
}

// awaitDriver waits until the driver of an application runs.
func (s scenario) awaitDriver(application string) {
	s.Helper()
	s.awaitPods("the driver runs", 1, testcluster.Running, func(pod *corev1.Pod) bool { return pod.Name == application+"-driver" })
}
