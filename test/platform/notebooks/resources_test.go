package notebooks

import (
	"net/http"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli"
)

// smallVolume returns a directory that holds only 16 MiB.
func smallVolume(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "size=16m,mode=0777"); err != nil {
		t.Skipf("real nodes need permission to mount file systems: %v", err)
	}
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	return dir
}

// awaitReason waits until a notebook runs with a reason, and returns its message.
func (s *fixture) awaitReason(t *testing.T, name, reason string) string {
	t.Helper()
	return s.awaitStatus(t, name, "the reason "+reason, func(status *v1alpha1.NotebookStatus) bool {
		return status.Phase == v1alpha1.NotebookRunning && status.Reason == reason
	}).Status.Message
}

func (s *fixture) mountsVolumes(t *testing.T) {
	core, named := s.Client().CoreV1(), metav1.ObjectMeta{Name: "team"}
	secret := &corev1.Secret{ObjectMeta: named, StringData: map[string]string{"KEY": "from-secret"}}
	if _, err := core.Secrets("default").Create(s.ctx, secret, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	settings := &corev1.ConfigMap{ObjectMeta: named, Data: map[string]string{"KEY": "from-configmap"}}
	if _, err := core.ConfigMaps("default").Create(s.ctx, settings, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: named, Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		Resources:   corev1.VolumeResourceRequirements{Requests: corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}},
	}}
	if _, err := core.PersistentVolumeClaims("default").Create(s.ctx, claim, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
	s.muster(t, "notebook", "create", "mounts", "--profile", "ephemeral", "--env-from", "secret/team", "--shared-memory-size", "200m",
		"--volume", "pvc/team:/out", "--volume", "pvc/team:/home/notebook/data:ro", "--volume", "secret/team:/keys",
		"--volume", "configmap/team:/settings", "--volume", "/scratch")
	s.await(t, "mounts", v1alpha1.NotebookRunning)
	requireIn(t, s.work(t, "mounts", "volumes"), "VOLUMES from-secret from-secret from-configmap 200 shared False True")
	s.send(t, http.MethodDelete, "/default.mounts", nil)
}

// muster runs the CLI against muster-api, and returns its output.
func (s *fixture) muster(t *testing.T, args ...string) string {
	t.Helper()
	t.Setenv("MUSTER_SERVER", s.APIURL())
	t.Setenv("MUSTER_TOKEN", s.token)
	var output strings.Builder
	root := cli.NewRoot("muster")
	root.SetArgs(args)
	root.SetOut(&output)
	root.SetErr(&output)
	if err := root.ExecuteContext(s.ctx); err != nil {
		t.Fatalf("muster %s: %v: %s", strings.Join(args, " "), err, &output)
	}
	return output.String()
}

func (s *fixture) emptiesHome(t *testing.T) {
	s.send(t, http.MethodPost, "", map[string]any{"name": "full", "profile": "small"})
	s.await(t, "full", v1alpha1.NotebookRunning)
	requireIn(t, s.work(t, "full", "fill"), "No space left on device")
	s.send(t, http.MethodPost, "/default.full:stop", nil)
	s.await(t, "full", v1alpha1.NotebookStopped)
	s.send(t, http.MethodPost, "/default.full:start", nil)
	s.awaitReason(t, "full", v1alpha1.NotebookHomeFull)
	requireIn(t, s.muster(t, "notebook", "list"), "the home volume is full; delete files, or expand PersistentVolumeClaim full-home")
	requireIn(t, s.work(t, "full", "empty"), "KERNEL 42", "DELETED 204 SAVED 201")
	s.awaitReason(t, "full", "")
	s.send(t, http.MethodDelete, "/default.full", nil)
}

func (s *fixture) runsOutOfMemory(t *testing.T) {
	s.send(t, http.MethodPost, "", map[string]any{"name": "greedy", "profile": "ephemeral", "memory": "512Mi"})
	s.await(t, "greedy", v1alpha1.NotebookRunning)
	s.work(t, "greedy", "memory")
	requireIn(t, s.awaitReason(t, "greedy", v1alpha1.NotebookOutOfMemory), "its limit is 512Mi", "spec.resources.limits.memory")
	// With cgroup v2, the whole server has restarted by now.
	if s.await(t, "greedy", v1alpha1.NotebookRunning).Status.LastRestart == nil {
		requireIn(t, s.work(t, "greedy", "neighbor"), "NEIGHBOR 42")
		s.work(t, "greedy", "kill")
	}
	s.awaitStatus(t, "greedy", "a restart", func(status *v1alpha1.NotebookStatus) bool {
		return status.Phase == v1alpha1.NotebookRunning && strings.HasPrefix(status.Message, "restarted at ")
	})
	s.send(t, http.MethodDelete, "/default.greedy", nil)
}
