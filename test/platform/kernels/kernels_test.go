// Package kernels tests that unmodified Jupyter clients run their kernels as pods.
package kernels

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

func TestJupyterLabRunsItsKernelsInTheCluster(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 30*time.Minute)
	python, modules := testcluster.Jupyter(t), testcluster.JupyterServices(t)
	image, err := localcluster.NotebookImage(ctx, nil)
	if err != nil {
		t.Fatal(err)
	}
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, CPUs: 4, API: true})
	if err := c.LoadImage(ctx, image); err != nil {
		t.Fatal(err)
	}
	token, err := localcluster.APIToken(ctx, c.Client(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	t.Run("with hundreds of sockets", func(t *testing.T) { (&person{t, ctx, c.APIURL(), token}).opensSockets(c) })
	t.Run("with an unmodified JupyterLab", func(t *testing.T) {
		lab := exec.CommandContext(ctx, python, "lab_client.py", c.APIURL(), token, t.TempDir())
		play(t, lab, func(what string) {
			if what != "restart muster-api" {
				t.Fatalf("unknown client request: %s", what)
			}
			if err := c.Outage(ctx, localcluster.APIComponent); err != nil {
				t.Fatal(err)
			}
		},
			"CELL 42", "INTERRUPTED KeyboardInterrupt", "KEPT 42", "LARGE [", "AFTER 42", "MISSING ", "This kernel runs in the cluster", "SURVIVED True whole", "RESTARTED False",
			"DIED KernelDied: The kernel has died: it was killed by SIGKILL", "STATUS <restarting>", "BACK 42", "LEFT 0")
	})
	t.Run("with headless clients", func(t *testing.T) {
		t.Setenv("PYTHONPATH", testcluster.Papermill(t))
		play(t, exec.CommandContext(ctx, python, "headless_client.py", c.APIURL(), token, t.TempDir()), func(string) {
			kernelPods := metav1.ListOptions{LabelSelector: batchv1.JobNameLabel}
			if err := c.Client().CoreV1().Pods("default").DeleteCollection(ctx, metav1.DeleteOptions{}, kernelPods); err != nil {
				t.Fatal(err)
			}
		},
			"NBCONVERT 42 True", "PAPERMILL 42 True", "EXIT KernelDied: The kernel has died: it exited with code 1",
			"DELETED KernelDied: The kernel has ended with its pod, which was deleted", "MEMORY KernelDied: ",
			"it ran out of memory (its limit is 256Mi). To raise the limit, set KERNEL_MEMORY", "LEFT []")
	})
	t.Run("with JupyterLab's client library", func(t *testing.T) {
		page := exec.CommandContext(ctx, "node", script(t, "services.mjs"), c.APIURL(), token)
		page.Dir = modules
		play(t, page, nil, "PAGE 42", "KeyboardInterrupt", "PAGE RESTARTED False", "PAGE DONE")
	})
}

func script(t *testing.T, name string) string {
	t.Helper()
	path, err := filepath.Abs(filepath.Join("testdata", name))
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// play runs a client, performs the actions that it requests, and checks that its output contains all of the given
// strings.
func play(t *testing.T, client *exec.Cmd, do func(what string), all ...string) {
	t.Helper()
	if client.Dir == "" {
		client.Dir = "testdata"
	}
	client.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1")
	client.Stderr = t.Output()
	in, err := client.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := client.StdoutPipe()
	if err == nil {
		err = client.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var output strings.Builder
	lines := bufio.NewScanner(out)
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		t.Log(lines.Text())
		output.WriteString(lines.Text() + "\n")
		if what, is := strings.CutPrefix(lines.Text(), "DO "); is {
			do(what)
			if _, err := io.WriteString(in, "done\n"); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := client.Wait(); err != nil {
		t.Errorf("the client failed: %v", err)
	}
	for _, wanted := range all {
		if !strings.Contains(output.String(), wanted) {
			t.Errorf("the output lacks %q", wanted)
		}
	}
}
