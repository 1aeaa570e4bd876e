package api

import (
	"net/http"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// This test has its own cluster, because the console's content depends on all waiting jobs.
func TestPeopleSeeTheirJobsInABrowser(t *testing.T) {
	slowtest.Skip(t)
	s := newFixture(t)
	s.apply(t, `{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: seen}}`)
	s.apply(t, `{apiVersion: scheduling.volcano.sh/v1beta1, kind: Queue, metadata: {name: of-b, annotations: {muster.sh/namespaces: b}}}`)
	s.guest(t, "viewer", "view", "a")
	s.guest(t, "admin", "admin", "a", "b")
	browse := func(t *testing.T, file string) {
		testcluster.Browse(s.ctx, t, file, s.replicas[0], s.tokens["a"],
			"MUSTER_TOKEN_VIEWER="+s.tokens["viewer"], "MUSTER_TOKEN_ADMIN="+s.tokens["admin"])
	}
	t.Run("forms", func(t *testing.T) { browse(t, "forms.spec.ts") })
	t.Run("session", func(t *testing.T) { browse(t, "session.spec.ts") })
	t.Run("user", func(t *testing.T) { browse(t, "console.spec.ts") })
	t.Run("administrator", func(t *testing.T) { browse(t, "admin.spec.ts") })
	t.Run("viewer", func(t *testing.T) {
		s.send(request{by: "a", method: post, path: "/v1/jobs", body: example(t, "view-failed")}).job(t, http.StatusCreated)
		s.killForMemory(t, s.running(t, "view-failed", 2)[0])
		browse(t, "viewer.spec.ts")
	})
}

// guest creates a user who has a role in other namespaces, and no permissions in their own namespace.
func (s *fixture) guest(t *testing.T, name, role string, namespaces ...string) {
	t.Helper()
	s.tenant(name, "system:basic-user")
	for _, namespace := range namespaces {
		_, err := s.Client().RbacV1().RoleBindings(namespace).Create(s.ctx, &rbacv1.RoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: name}, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
			Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: name, Name: "user"}},
		}, metav1.CreateOptions{})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// killForMemory reports the status that a kubelet would report after an OOM kill.
func (s *fixture) killForMemory(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	const status = `{"status": {"phase": "Failed", "containerStatuses": [{"name": "main", "image": "busybox:1.37", "imageID": "",
		"ready": false, "restartCount": 0, "state": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}}]}}`
	pods := s.Client().CoreV1().Pods(pod.Namespace)
	if _, err := pods.Patch(s.ctx, pod.Name, types.MergePatchType, []byte(status), metav1.PatchOptions{}, "status"); err != nil {
		t.Fatal(err)
	}
}
