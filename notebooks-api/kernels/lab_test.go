package kernels

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/testinstall"
	"muster.sh/muster/test/testcluster"
)

// clients are unmodified Jupyter clients, with their expected output. Package test/platform/kernels installs them, and
// runs them against real pods.
var clients = map[string]struct {
	program, script string
	folder          string // the working directory, relative to the directory of the Python libraries
	prints          []string
}{
	"JupyterLab": {"notebook/bin/python", "lab_client.py", "", []string{
		"CELL 42", "INTERRUPTED KeyboardInterrupt", "KEPT 42", "LARGE [", "AFTER 42", "your files are elsewhere", "SURVIVED True whole",
		"RESTARTED False", "DIED KernelDied: The kernel has died", "STATUS <restarting>", "BACK 42", "LEFT 0",
	}},
	"headless clients":    {"notebook/bin/python", "headless_client.py", "", []string{"NBCONVERT 42", "PAPERMILL 42", "EXIT KernelDied", "LEFT []"}},
	"the browser library": {"node", "services.mjs", "notebook-pages", []string{"PAGE 42", "KeyboardInterrupt", "PAGE RESTARTED False", "PAGE DONE"}},
}

func TestJupyterClientsRunRealKernels(t *testing.T) {
	slowtest.Skip(t)
	libraries, papermill := testinstall.PythonFolder(t), testcluster.Papermill(t)
	testcluster.JupyterServices(t)
	for name, with := range clients {
		t.Run(name, func(t *testing.T) {
			c, url := serve(t, map[string]string{"python3": "image: notebook"})
			c.command = []string{filepath.Join(libraries, "notebook", "bin", "python"), "-m", "ipykernel_launcher", "-f", "{connection_file}"}
			program := with.program
			if with.folder == "" {
				program = filepath.Join(libraries, program)
			}
			script, err := filepath.Abs(filepath.Join("..", "..", "test", "platform", "kernels", "testdata", with.script))
			if err != nil {
				t.Fatal(err)
			}
			client := exec.CommandContext(t.Context(), program, script, strings.TrimSuffix(url, "/gateway"), "ann", t.TempDir())
			client.Dir = filepath.Join(libraries, with.folder)
			client.Env = append(os.Environ(), "PYTHONPATH="+papermill, "WITHOUT_PODS=1")
			output := c.play(client)
			for _, wanted := range with.prints {
				if !strings.Contains(output, wanted) {
					t.Errorf("the client does not print %q", wanted)
				}
			}
		})
	}
}

// play runs a client and returns its output. When the client asks for it, the server is replaced with another server.
func (c *cluster) play(client *exec.Cmd) string {
	client.Stderr = c.t.Output()
	in, err := client.StdinPipe()
	if err != nil {
		c.t.Fatal(err)
	}
	out, err := client.StdoutPipe()
	if err == nil {
		err = client.Start()
	}
	if err != nil {
		c.t.Fatal(err)
	}
	var output strings.Builder
	for lines := bufio.NewScanner(out); lines.Scan(); {
		c.t.Log(lines.Text())
		output.WriteString(lines.Text() + "\n")
		if strings.HasPrefix(lines.Text(), "DO ") {
			at := c.server.Listener.Addr().String()
			c.server.CloseClientConnections()
			c.server.Close()
			c.replica(specsOf(c.t, python), at)
			if _, err := io.WriteString(in, "done\n"); err != nil {
				c.t.Fatal(err)
			}
		}
	}
	if err := client.Wait(); err != nil {
		c.t.Errorf("the client ends with %v", err)
	}
	return output.String()
}
