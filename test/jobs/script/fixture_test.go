// Package script tests muster submit script, exec, cp and port-forward on real nodes.
package script

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/demo"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/layer"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/test/testcluster"
)

// user runs the CLI, with a kubeconfig or with a token for Muster's server.
type user struct {
	*testing.T
	*testcluster.Cluster
	ctx        context.Context
	connection []string
}

// start returns a user without a kubeconfig, on a cluster with two nodes. Each shared folder is a claim such as shared-0.
func start(t *testing.T, shared ...string) user {
	t.Helper()
	return startWith(t, testcluster.RealSpec{SharedFolders: shared})
}

func startWith(t *testing.T, spec testcluster.RealSpec) user {
	t.Helper()
	ctx := testcluster.Within(t, 15*time.Minute)
	spec.Nodes, spec.CPUs, spec.Operators, spec.API = 2, 4, true, true
	u := user{T: t, ctx: ctx, Cluster: testcluster.StartReal(ctx, t, spec)}
	u.must(u.LoadImage(ctx, u.helperImage()))
	for i, dir := range spec.SharedFolders {
		u.share(u.Cluster.Cluster, testcluster.Namespace, fmt.Sprint("shared-", i), dir)
	}
	token, err := localcluster.APIToken(ctx, u.Client(), time.Hour)
	u.must(err)
	u.connection = []string{"--server", u.APIURL(), "--token", token, "--namespace", testcluster.Namespace}
	return u
}

// share creates a claim for a directory that all nodes have.
func (u user) share(cluster *localcluster.Cluster, namespace, name, dir string) {
	objects, err := testcluster.Objects(fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: %s},
  spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteMany], hostPath: {path: %q}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %[1]s, namespace: %[3]s},
  spec: {accessModes: [ReadWriteMany], storageClassName: "", volumeName: %[1]s, resources: {requests: {storage: 1Gi}}}}`, name, dir, namespace),
		"PersistentVolume", "PersistentVolumeClaim")
	u.must(err)
	u.must(cluster.Apply(u.ctx, objects...))
}

// loadPython loads an image with Python, and returns its name.
func (u user) loadPython(cluster *localcluster.Cluster) string {
	dist, err := sparkdist.Ensure(u.ctx, sparkdist.Options{App: demo.App()}, nil)
	u.must(err)
	u.must(cluster.LoadImage(u.ctx, dist.ImageTar))
	return dist.ImageName
}

// eventually reports whether a condition holds before the test times out.
func (u user) eventually(holds func() bool) bool {
	return wait.PollUntilContextCancel(u.ctx, time.Second/2, true, func(context.Context) (bool, error) { return holds(), nil }) == nil
}

// helperImage returns an image that has only the binary for pods, under the name that a local cluster uses.
func (u user) helperImage() string {
	program, err := os.ReadFile(filepath.Join(filepath.Dir(os.Getenv("MUSTER_LOCAL")), "muster-notebook"))
	u.must(err)
	var files bytes.Buffer
	w := layer.NewWriter(&files, time.Unix(0, 0))
	u.must(w.File("bin/muster-notebook", program, 0o755))
	u.must(w.Close())
	dir := u.folder(map[string]string{"layer": files.String()})
	config := v1.Config{Env: []string{"PATH=/bin"}, User: "65532"}
	u.must(layer.WriteImage(filepath.Join(dir, "image"), sparkdist.NotebookImage, config, []string{filepath.Join(dir, "layer")}, func(int64) {}))
	return filepath.Join(dir, "image")
}

func (u user) must(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

func (u user) folder(files map[string]string) string {
	dir := u.TempDir()
	for name, text := range files {
		u.must(os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755))
		u.must(os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

// stream runs the CLI. The words of flags come before the arguments.
func (u user) stream(ctx context.Context, in io.Reader, out io.Writer, flags string, arguments ...string) error {
	root := cli.NewRoot("muster")
	root.SetArgs(append(append(append([]string{}, u.connection...), strings.Fields(flags)...), arguments...))
	root.SetIn(in)
	root.SetOut(out)
	root.SetErr(out)
	return root.ExecuteContext(ctx)
}

type transcript struct {
	sync.Mutex
	text strings.Builder
}

func (t *transcript) Write(part []byte) (int, error) {
	t.Lock()
	defer t.Unlock()
	return t.text.Write(part)
}

// run returns the output of a command, followed by "error:" and its error, or by "ok".
func (u user) run(in, flags string, arguments ...string) string {
	var out transcript
	if err := u.stream(u.ctx, strings.NewReader(in), &out, flags, arguments...); err != nil {
		return out.text.String() + "error: " + err.Error()
	}
	return out.text.String() + "ok"
}

func (u user) expect(output string, parts ...string) {
	u.Helper()
	for _, part := range parts {
		if absent, isNegated := strings.CutPrefix(part, "!"); strings.Contains(output, absent) == isNegated {
			u.Fatalf("want %q, got:\n%s", part, output)
		}
	}
}

// background starts a command. await returns its next line with a text, and interrupt ends it and returns its remaining output.
func (u user) background(flags string, arguments ...string) (await func(string) string, interrupt func() string) {
	return u.converse(strings.NewReader(""), flags, arguments...)
}

// converse is like background, with input.
func (u user) converse(in io.Reader, flags string, arguments ...string) (await func(string) string, interrupt func() string) {
	ctx, cancel := context.WithCancel(u.ctx)
	output, input, err := os.Pipe()
	u.must(err)
	u.Cleanup(func() { cancel(); _ = output.Close() })
	go func() {
		fmt.Fprintln(input, "ended:", u.stream(ctx, in, input, flags, arguments...))
		_ = input.Close()
	}()
	lines := bufio.NewReader(output)
	return func(text string) string {
			u.Helper()
			for seen := ""; ; {
				line, err := lines.ReadString('\n')
				if seen += line; err != nil {
					u.Fatalf("no line has %q:\n%s", text, seen)
				} else if strings.Contains(line, text) {
					return line
				}
			}
		}, func() string {
			cancel()
			rest, _ := io.ReadAll(lines)
			return string(rest)
		}
}
