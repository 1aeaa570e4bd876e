package terminal

import (
	"net/http"
	"net/http/httptest"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"

	"muster.sh/muster/internal/job/jobview"
)

func TestOnlyProgramsReachThePodsOfWorkloads(t *testing.T) {
	a := New(Options{Cluster: fake.NewClientset(
		&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "lab", Labels: map[string]string{jobview.Notebook.Label: "lab"}}},
		&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "database"}},
	)})
	for name, c := range map[string]struct {
		pod, token, protocol string
		want                 int
	}{
		"a workload":               {"lab", "Bearer t", "v5.channel.k8s.io", 0},
		"another pod":              {"database", "Bearer t", "", http.StatusForbidden},
		"a missing pod":            {"gone", "Bearer t", "", http.StatusNotFound},
		"a browser with a cookie":  {"lab", "", "", http.StatusBadRequest},
		"a token in a subprotocol": {"lab", "Bearer t", "base64url.bearer.authorization.k8s.io.dA", http.StatusBadRequest},
	} {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", http.NoBody)
		request.Header = http.Header{"Upgrade": {"websocket"}, "Authorization": {c.token}, "Sec-Websocket-Protocol": {c.protocol}}
		if err := a.admitRelay(request, &PodRequest{Namespace: "a", Pod: c.pod}); (err == nil) != (c.want == 0) || err != nil && statusOf(err) != c.want {
			t.Errorf("%s: got %v, want status %d", name, err, c.want)
		}
	}
}
