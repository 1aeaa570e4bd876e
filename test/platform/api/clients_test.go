package api

import (
	"bytes"
	"io"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/internal/dev/testinstall"
	"muster.sh/muster/test/testcluster"
)

// The packages of the unmodified Livy and Spark clients, and of Airflow, which needs different versions. sparkmagic's
// Kerberos library needs C headers to build, so the packages that depend on it are omitted.
var (
	clients = [][]string{
		{"livy==0.8.0", "pandas<3", "pyarrow", "grpcio", "grpcio-status", "googleapis-common-protos", "zstandard", "hdijupyterutils", "autovizwidget", "ipykernel", "nest-asyncio", "pyspnego"},
		{"--no-deps", "sparkmagic==0.23.0", "requests-kerberos==0.15.0"},
	}
	airflow = [][]string{{"apache-airflow==3.3.2", "apache-airflow-providers-apache-livy==4.6.4"}}
)

const flights = "/opt/data/flights.csv"

// Existing Livy and Spark clients run their jobs on real Spark.
func TestClientsRunOnSpark(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 20*time.Minute)
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 2, CPUs: 4, Operators: true, Manifest: sparksubmit.Access()})
	dist, err := sparkdist.Ensure(ctx, sparkdist.Options{App: demo.App()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.LoadImage(ctx, dist.ImageTar); err != nil {
		t.Fatal(err)
	}
	s := &fixture{T: t, Cluster: c, ctx: ctx, tokens: map[string]string{}, sparkConf: map[string]string{
		"spark.kubernetes.authenticate.driver.serviceAccountName": "user",
		"spark.driver.memory": "512m", "spark.executor.memory": "512m", "spark.kubernetes.driver.request.cores": "100m", "spark.kubernetes.executor.request.cores": "100m",
	}}
	for _, setting := range sparksubmit.Frugal(dist.ImageName) {
		s.sparkConf[setting.Key] = setting.Value
	}
	s.tenant("a", "edit")
	s.serve()
	s.serve() // Sessions must work on every replica.
	livy := s.replicas[0] + "/livy"
	program := []string{"local:///opt/app/flights.py", "distances", flights}

	t.Run("batch latency compared with spark-submit", func(t *testing.T) { s.comparesWithSubmit(t, dist) })
	t.Run("a session", s.keepsSessions)
	t.Run("a session whose driver is deleted", s.losesSession)
	python := testinstall.Venv(t, "spark-clients", clients...)
	t.Run("the Python library livy", func(t *testing.T) {
		s.requireOutput(t, python, append([]string{"pylivy_client.py", livy + "/", s.tokens["a"]}, program...),
			"TEXT 42", "KEPT 43", "SUM 90", "ROWS 10", "ERROR ZeroDivisionError", "STATE success", "RESULT distances")
	})
	t.Run("Spark Connect", func(t *testing.T) { s.servesConnect(t, python, dist) })
	t.Run("sparkmagic", func(t *testing.T) {
		s.requireOutput(t, python, []string{"sparkmagic_client.py", livy, s.tokens["a"], t.TempDir()}, "CELL 42", "KEPT 42 1000", "ZeroDivisionError", "twice")
	})
	t.Run("the notebook cells from the documentation", func(t *testing.T) {
		usePySpark(t, dist)
		s.requireOutput(t, python, []string{"manual_client.py", "../../../../docs/guides/notebooks.md", s.replicas[0], s.tokens["a"], t.TempDir()}, "CONNECT 1000", "LIVY 1000")
	})
	t.Run("Airflow's Livy operator", func(t *testing.T) {
		s.requireOutput(t, testinstall.Venv(t, "airflow", airflow...), append([]string{"airflow_client.py", livy, s.tokens["a"]}, program...), "RESULT distances", "FAILED Batch", "DELETED {'msg': 'deleted'}")
	})
}

// requireOutput runs a script from testdata and checks that its output contains all of the given strings.
func (s *fixture) requireOutput(t *testing.T, python string, arguments []string, all ...string) {
	t.Helper()
	client := exec.CommandContext(s.ctx, python, arguments...)
	client.Dir = "testdata"
	client.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1", "AIRFLOW_HOME="+t.TempDir())
	answers, err := client.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output := &listener{restart: func() {
		s.restart()
		_, _ = io.WriteString(answers, "restarted\n") // If the client has exited, the test fails anyway.
	}}
	client.Stdout, client.Stderr = output, output
	if err := client.Run(); err != nil {
		t.Errorf("the client failed: %v", err)
	}
	for _, wanted := range all {
		if !strings.Contains(output.String(), wanted) {
			t.Errorf("the output lacks %q", wanted)
		}
	}
	if t.Failed() {
		t.Logf("%s", output)
	}
}

// listener collects a client's output. A client requests a server restart in its output, and then waits for a line of
// input.
type listener struct {
	text    bytes.Buffer // Not embedded, because its ReadFrom method would bypass Write.
	restart func()
}

func (l *listener) String() string { return l.text.String() }

func (l *listener) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("RESTART")) {
		l.restart()
	}
	return l.text.Write(text)
}
