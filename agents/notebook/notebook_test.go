package notebook

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

func TestCPUUsageCountsAsActivity(t *testing.T) {
	proc := t.TempDir()
	write := func(pid int, name string, session, terminal, foreground, ticks int) {
		t.Helper()
		text := fmt.Sprintf("%d (%s) S 1 %d %d %d %d 4194560 0 0 0 0 %d 0 0 0 20 0 1 0 100", pid, name, session, session, terminal, foreground, ticks)
		if err := os.MkdirAll(filepath.Join(proc, strconv.Itoa(pid)), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(proc, strconv.Itoa(pid), "stat"), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p := &processes{proc: proc, self: 1, server: 7}
	look := func(name string, computed float64, command bool) {
		t.Helper()
		if c, b := p.sample(); c != computed || b != command {
			t.Errorf("%s: %v seconds, a command %v", name, c, b)
		}
	}
	write(1, "muster-notebook", 1, 0, -1, 500)
	write(7, "jupyter-lab", 7, 0, -1, 500)
	write(20, "ba) S 1 (sh", 20, 34816, 20, 100) // A process name can contain parentheses and spaces.
	look("a shell has run", 1, false)
	write(1, "muster-notebook", 1, 0, -1, 900)
	write(7, "jupyter-lab", 7, 0, -1, 900)
	look("only the server used CPU", 0, false)
	write(21, "train", 20, 34816, 21, 50)
	write(20, "ba) S 1 (sh", 20, 34816, 21, 100)
	look("a command runs in the terminal", 0.5, true)
}

func TestPathsAreRewrittenPerServer(t *testing.T) {
	var got string
	inner := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		got = r.RequestURI + " " + r.Host + " " + r.Header.Get("X-Forwarded-Proto")
	}))
	defer inner.Close()
	for name, tc := range map[string]struct {
		kind        string
		asked, want string
	}{
		"Jupyter gets the prefix":         {"jupyterlab", "/notebooks/team/lab/files/a%40b%2Bc%20d.txt?x=1;y", "/notebooks/team/lab/files/a%40b%2Bc%20d.txt?x=1;y"},
		"code-server gets relative paths": {"code-server", "/notebooks/team/lab/files/a%40b%2Bc%20d.txt?x=%2F", "/files/a%40b%2Bc%20d.txt?x=%2F"},
		"root path":                       {"rstudio", "/notebooks/team/lab/", "/"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFront(kinds[tc.kind], "/notebooks/team/lab/")
			f.Transport = &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
				return net.Dial("tcp", inner.Listener.Addr().String())
			}}
			outer := httptest.NewServer(f)
			defer outer.Close()
			r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, outer.URL+tc.asked, strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			r.Host = "muster.example.com"
			r.Header.Set("X-Forwarded-Proto", "https")
			response, err := http.DefaultClient.Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer response.Body.Close()
			if got != tc.want+" muster.example.com https" {
				t.Errorf("the server received %s, want %s", got, tc.want)
			}
			if time.Now().Unix()-f.changed.Load() > 60 {
				t.Error("a modifying request is not counted as activity")
			}
		})
	}
}

func TestSparkDefaultsExtendTheImageDefaults(t *testing.T) {
	image, dir := t.TempDir(), filepath.Join(t.TempDir(), "conf")
	for name, text := range map[string]string{"spark-defaults.conf": "spark.sql.shuffle.partitions 8\nspark.master local[*]", "log4j2.properties": "x"} {
		if err := os.WriteFile(filepath.Join(image, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, value := range map[string]string{
		"SPARK_CONF_DIR": image, "MUSTER_POD_IP": "fd00::7", "KUBERNETES_SERVICE_HOST": "fd00::1", "KUBERNETES_SERVICE_PORT": "443",
	} {
		t.Setenv(name, value)
	}
	if err := prepareSpark([]string{`spark.executor.extraJavaOptions=-Da=b -Dc=\d`}, dir); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(os.Getenv("SPARK_CONF_DIR"), "spark-defaults.conf"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{
		"spark.sql.shuffle.partitions 8\n", "spark.master k8s://https://[fd00::1]:443\n", "spark.driver.host [fd00::7]\n", `spark.executor.extraJavaOptions -Da=b -Dc=\\d` + "\n",
	} {
		if !strings.Contains(string(text), want) {
			t.Errorf("missing %q:\n%s", want, text)
		}
	}
	if strings.LastIndex(string(text), "spark.master k8s") < strings.Index(string(text), "spark.master local") {
		t.Error("the image's master wins")
	}
	if _, err := os.Stat(filepath.Join(dir, "log4j2.properties")); err != nil {
		t.Error(err)
	}
}
