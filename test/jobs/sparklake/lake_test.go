package sparklake

import (
	"context"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/s3test"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

const (
	nodeCPUs = 8
	// scenarioTimeout limits a scenario, which takes a few minutes on an idle machine.
	scenarioTimeout = 12 * time.Minute
)

// lake is a real node and an S3 server, with a namespace that is configured as in the Iceberg guide.
type lake struct {
	cluster *testcluster.Cluster
	dist    sparkdist.Dist
	// machine is a host outside the cluster that pods can reach.
	machine *network.Client
	// hostEndpoint is the URL of the S3 server. Pods reach it through a proxy at podEndpoint.
	hostEndpoint, podEndpoint string
	gate                      atomic.Pointer[gate]
}

func newLake(t *testing.T, line sparkdist.Line) *lake {
	t.Helper()
	address := netip.AddrPortFrom(network.ClientIP(), 7070)
	l := &lake{dist: ensureSpark(t, line), hostEndpoint: s3test.Start(t, "lake"), podEndpoint: "http://" + address.String()}
	l.cluster = testcluster.StartReal(t.Context(), t, testcluster.RealSpec{Nodes: 1, CPUs: nodeCPUs, Operators: true})
	s := l.newScenario(t)
	s.must(s.LoadImage(s.ctx, l.dist.ImageTar))
	s.startProxy(address)

	steps := s.openGuide("spark-iceberg.md", 1)
	settings := []string{
		"spark.kubernetes.driverEnv.AWS_EC2_METADATA_DISABLED=true", "spark.executorEnv.AWS_EC2_METADATA_DISABLED=true",
		"spark.sql.files.minPartitionNum=8", // Each executor gets a task, even if it registers late.
		"spark.sql.shuffle.partitions=2",
		// An upload must not time out at a gate.
		"spark.hadoop.fs.s3a.connection.timeout=900000", "spark.hadoop.fs.s3a.connection.request.timeout=15m",
	}
	for _, setting := range sparksubmit.Frugal(l.dist.ImageName) {
		// The run report needs the UI, and the guide sets the image.
		if setting.Key != "spark.ui.enabled" && setting.Key != "spark.kubernetes.container.image" {
			settings = append(settings, setting.Key+"="+setting.Value)
		}
	}
	s.run(`printf '%s\n' "$@" >> spark-defaults.conf`, settings...)
	s.follow(steps...)
	s.s3("prepare", "orders.py")
	return l
}

// scenario is one test on a lake.
type scenario struct {
	*user
	*lake
}

func (l *lake) newScenario(t *testing.T) scenario {
	t.Helper()
	return scenario{lake: l, user: newUser(testcluster.Within(t, scenarioTimeout), t, l.cluster, "default",
		"registry.example.com/spark-lake:4.1.3", l.dist.ImageName, "4.1.3", l.dist.Version, "https://s3.example.com", l.podEndpoint,
		"retries=3,", "retries=3, delete_on_termination=False,")} // This cluster has no job history.
}

// play runs a scenario. If it fails, play logs the output of its pods.
func (l *lake) play(t *testing.T, play func(scenario)) {
	s := l.newScenario(t)
	defer func() {
		if !t.Failed() {
			return
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for _, pod := range s.Pods.List(s.inNamespace) {
			text, err := s.Client().CoreV1().Pods(s.namespace).GetLogs(pod.Name, &corev1.PodLogOptions{TailLines: ptr.To[int64](100)}).DoRaw(ctx)
			t.Logf("pod %s is %s; its log (error: %v):\n%s", pod.Name, pod.Status.Phase, err, text)
		}
	}()
	play(s)
}

// startProxy serves S3 to pods, through the current gate.
func (s scenario) startProxy(address netip.AddrPort) {
	s.Helper()
	target, err := url.Parse(s.hostEndpoint)
	s.must(err)
	s.machine, err = s.NewClient()
	s.must(err)
	s.Cleanup(func() { s.must(s.machine.Close()) })
	listener, err := s.machine.Listen(address)
	s.must(err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorLog = log.New(s.Output(), "", 0)
	proxy.ModifyResponse = func(response *http.Response) error {
		if g := s.gate.Load(); g != nil {
			g.hold(response.Request)
		}
		return nil
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: proxy, ReadHeaderTimeout: time.Minute}}
	server.Start()
	s.Cleanup(server.Close)
}

// gate delays the responses to uploads. It stops an unmodified program after a file is stored, but before the program
// can commit the file.
type gate struct {
	pattern string
	seen    sync.Map
	held    chan string
	opened  <-chan struct{}
	open    func()
}

func (g *gate) hold(request *http.Request) {
	path := request.URL.Path
	if request.Method != http.MethodPut || !strings.Contains(path, g.pattern) || strings.HasSuffix(path, "/") {
		return
	}
	if _, repeated := g.seen.LoadOrStore(path, true); !repeated {
		select {
		case g.held <- path:
		case <-g.opened:
		}
	}
	<-g.opened
}

// holdUploads holds the uploads whose paths contain pattern. The previous gate keeps only the uploads that it holds.
func (s scenario) holdUploads(pattern string) *gate {
	ctx, open := context.WithCancel(s.ctx)
	g := &gate{pattern: pattern, held: make(chan string), opened: ctx.Done(), open: open}
	s.gate.Store(g)
	return g
}

// awaitUploads waits until a gate holds count more files.
func (s scenario) awaitUploads(g *gate, count int) {
	s.Helper()
	for range count {
		select {
		case path := <-g.held:
			s.Log("holding", path)
		case <-s.ctx.Done():
			s.Fatalf("timed out waiting for %d uploads to %s", count, g.pattern)
		}
	}
}

// s3 runs a command of testdata/lake.py.
func (s scenario) s3(args ...string) string {
	s.Helper()
	return s.run(`python lake.py "$@"`, append([]string{s.hostEndpoint}, args...)...)
}

const rowsPerPart = 1000

// writeParts writes numbered Parquet files with consecutive IDs.
func (s scenario) writeParts(directory string, parts ...int) {
	s.Helper()
	args := []string{"write", directory, fmt.Sprint(rowsPerPart)}
	for _, part := range parts {
		args = append(args, fmt.Sprint(part))
	}
	s.s3(args...)
}

// table is an Iceberg table, as PyIceberg reads it.
type table struct {
	Rows []struct {
		ID      int
		Release string
	}
	Snapshots, Orphans int
}

// requireEachRowOnce checks that a table has exactly the rows of the first parts, and returns it.
func (s scenario) requireEachRowOnce(name string, parts int) (content table) {
	s.Helper()
	s.must(json.Unmarshal([]byte(s.s3("read", name)), &content))
	if got, want := len(content.Rows), parts*rowsPerPart; got != want {
		s.Fatalf("table %s has %d rows, want %d", name, got, want)
	}
	for i, row := range content.Rows {
		if row.ID != i {
			s.Fatalf("row %d of table %s has the ID %d, so a row is lost or repeated", i, name, row.ID)
		}
	}
	return content
}
