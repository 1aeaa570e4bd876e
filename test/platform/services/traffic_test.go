package services

import (
	"bufio"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/layer"
	"muster.sh/muster/internal/dev/localcluster/gobuild"
	"muster.sh/muster/internal/dev/machineimage"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const shopImage = "muster.local/shop:1"

// TestRequestsAreAnsweredWhileVersionsChange continuously sends requests to a service on a real node while good and bad
// versions roll out.
func TestRequestsAreAnsweredWhileVersionsChange(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 10*time.Minute)
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, CPUs: 4, Operators: true})
	s := &fixture{t, c, ctx}
	s.must(c.LoadImage(ctx, buildShop(t)))
	// A local cluster copies muster-vm from the image with this name.
	s.must(c.LoadImage(ctx, buildImage(t, "../../../cmd/muster-vm", machineimage.Local, "muster-vm")))
	s.printsLogFiles()
	s.waitsForAMissingKey()
	greeting := filepath.Join(t.TempDir(), "greeting")
	s.must(os.WriteFile(greeting, []byte("hello"), 0o600))

	deploy := []string{"service", "deploy", "shop", "--wait"}
	s.requireOutput("serves version 1 at http://shop.default:8080", append(deploy, "--image", shopImage, "--port", "8080", "--replicas", "2", "--env", "LEVEL=one", "--file", "/etc/shop/greeting="+greeting)...)
	s.must(c.CreatePod(ctx, &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: testcluster.Namespace, Name: "visitor"},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: shopImage, Args: []string{"visit", "http://shop:8080"}}}},
	}))
	s.awaitAnswer("hello one")
	s.requireOutput("serves version 2", append(deploy, "--env", "LEVEL=two")...)
	s.awaitAnswer("hello two")
	s.fails("there is no such image", "Correct spec.image", append(deploy, "--image", "muster.local/none:1", "--timeout", "30s")...)
	s.fails("the container exits", "exits with code 3: out of order", append(deploy, "--image", shopImage, "--env", "BROKEN=out of order", "--timeout", "40s")...)
	s.requireOutput("is rolling back to version 2", "service", "rollback", "shop", "--to", "2", "--wait")
	if output := s.visitor(); strings.Contains(output, "FAILED") {
		s.Errorf("some requests failed:\n%s", output)
	}
}

// printsLogFiles checks the log file of a service that has no shell, is not root, and needs a file that its image has
// in the log directory.
func (s *fixture) printsLogFiles() {
	s.requireOutput("serves version 1", "service", "deploy", "logger", "--wait", "--image", shopImage, "--log-file", "/var/log/shop/access.log",
		"--", "/shop", "log")
	pods := s.Client().CoreV1().Pods(testcluster.Namespace)
	s.awaitPods("logger-", 1)
	name := s.Pods.List(has("logger-"))[0].Name
	stream, err := pods.GetLogs(name, &corev1.PodLogOptions{Container: "log-access", Follow: true}).Stream(s.ctx)
	s.must(err)
	defer stream.Close()
	lines := bufio.NewReader(stream)
	first, err := lines.ReadString('\n')
	s.must(err)
	s.must(pods.Delete(s.ctx, name, metav1.DeleteOptions{}))
	if rest, err := io.ReadAll(lines); first+string(rest) != "from the image\nstopped\n" {
		s.Errorf("the source printed %q and %q (%v)", first, rest, err)
	}
	s.requireOutput("deleted", "service", "delete", "logger")
}

// waitsForAMissingKey checks that a pod does not start until its Secret has the key of a file.
func (s *fixture) waitsForAMissingKey() {
	secrets := s.Client().CoreV1().Secrets(testcluster.Namespace)
	secret, err := secrets.Create(s.ctx, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Name: "texts"}}, metav1.CreateOptions{})
	s.must(err)
	s.requireOutput("created", "service", "deploy", "late", "--image", shopImage, "--port", "8080", "--file-secret", "/etc/shop/greeting=texts/greeting",
		"--volume", "/cache", "--sidecar", "visitor="+shopImage+" /shop visit http://127.0.0.1:8080", "--grace-period", "2s")
	s.awaitMessage("late", v1alpha1.MicroserviceAvailable, "non-existent secret key: greeting")
	secret.StringData = map[string]string{"greeting": "hello"}
	_, err = secrets.Update(s.ctx, secret, metav1.UpdateOptions{})
	s.must(err)
	s.awaitMessage("late", v1alpha1.MicroserviceUpToDate, "all pods have version 1")
	s.keepsItsPodIfASidecarExits()
	s.requireOutput("deleted", "service", "delete", "late")
}

// keepsItsPodIfASidecarExits deploys a sidecar that exits while the new pod is ready.
func (s *fixture) keepsItsPodIfASidecarExits() {
	old := s.Pods.List(has("late-"))[0].Name
	s.requireOutput("changed", "service", "deploy", "late", "--sidecar", "w="+shopImage+" /shop exit-late")
	s.awaitMessage("late", v1alpha1.MicroserviceUpToDate, "container w exits with code 1")
	pod, err := s.Client().CoreV1().Pods(testcluster.Namespace).Get(s.ctx, old, metav1.GetOptions{})
	if err != nil || pod.DeletionTimestamp != nil {
		s.Errorf("the old pod was removed (%v)", err)
	}
}

// awaitAnswer waits until the client pod receives the given response.
func (s *fixture) awaitAnswer(text string) {
	s.Helper()
	for !strings.Contains(s.visitor(), "ANSWER "+text+"\n") {
		select {
		case <-s.ctx.Done():
			s.Fatalf("the client never received %q; output:\n%s", text, s.visitor())
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// visitor returns the client pod's output so far.
func (s *fixture) visitor() string {
	stream, err := s.Client().CoreV1().Pods(testcluster.Namespace).GetLogs("visitor", &corev1.PodLogOptions{}).Stream(s.ctx)
	if err != nil {
		return "" // The pod is still starting.
	}
	defer stream.Close()
	text, err := io.ReadAll(stream)
	if err != nil {
		s.Log(err)
	}
	return string(text)
}

// buildShop builds the image of the service.
func buildShop(t *testing.T) string {
	t.Helper()
	return buildImage(t, "./testdata/shop", shopImage, "shop")
}

// buildImage builds an image that has no shell and runs the binary /name as an unprivileged user.
func buildImage(t *testing.T, source, tag, name string) string {
	t.Helper()
	dir := t.TempDir()
	program, packed, image := filepath.Join(dir, "shop"), filepath.Join(dir, "layer"), filepath.Join(dir, "shop.tar")
	build := gobuild.Build{Env: []string{"CGO_ENABLED=0", gobuild.Flags}, Args: []string{"-ldflags", "-s -w", "-o", program}, Packages: []string{source}}
	if err := build.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	binary, err := os.Open(program)
	if err != nil {
		t.Fatal(err)
	}
	defer binary.Close()
	info, err := binary.Stat()
	if err != nil {
		t.Fatal(err)
	}
	file, err := os.Create(packed)
	if err != nil {
		t.Fatal(err)
	}
	w := layer.NewWriter(file, time.Time{})
	err = w.Stream(name, binary, info.Size(), 0o755)
	if err := errors.Join(err, w.File("var/log/shop/banner", []byte("from the image\n"), 0o644), w.Close(), file.Close()); err != nil {
		t.Fatal(err)
	}
	if err := layer.WriteImage(image, tag, v1.Config{Entrypoint: []string{"/" + name}, Env: []string{"PATH=/"}, User: "1000"}, []string{packed}, func(int64) {}); err != nil {
		t.Fatal(err)
	}
	return image
}
