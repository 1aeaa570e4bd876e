package session

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/fake"
	"k8s.io/client-go/rest"
	clienttesting "k8s.io/client-go/testing"
	streaming "k8s.io/cri-streaming/pkg/streaming/portforward"

	"muster.sh/muster/cli/internal/apiclient"
)

// Each case changes a pod while awaitEnd watches it.
func TestAwaitEndDetectsTermination(t *testing.T) {
	driver := func(change func(*corev1.Pod)) *corev1.Pod {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "pi-driver", UID: "1"}}
		pod.Status.Phase = corev1.PodRunning
		if change != nil {
			change(pod)
		}
		return pod
	}
	ended := driver(func(p *corev1.Pod) { p.Status.Phase = corev1.PodFailed })
	another := driver(func(p *corev1.Pod) { p.UID = "2" })
	for name, c := range map[string]struct {
		exists  *corev1.Pod // the initial pod, or nil if it does not exist
		happens []*corev1.Pod
	}{
		"the pod is already deleted":    {nil, nil},
		"the pod has already ended":     {ended, nil},
		"another pod has its name":      {another, nil},
		"the pod ends":                  {driver(nil), []*corev1.Pod{ended}},
		"the pod changes and then ends": {driver(nil), []*corev1.Pod{driver(func(p *corev1.Pod) { p.Labels = map[string]string{"a": "b"} }), ended}},
		"the pod is replaced":           {driver(nil), []*corev1.Pod{another}},
	} {
		t.Run(name, func(t *testing.T) {
			pods := fake.NewClientset()
			if c.exists != nil {
				pods = fake.NewClientset(c.exists)
			}
			// Apply the changes as soon as the watch starts.
			pods.PrependWatchReactor("pods", func(clienttesting.Action) (bool, watch.Interface, error) {
				changes := watch.NewFakeWithChanSize(1, false)
				if err := pods.Tracker().Update(corev1.SchemeGroupVersion.WithResource("pods"), c.happens[0], "a"); err != nil {
					return true, nil, err
				}
				changes.Modify(c.happens[0])
				c.happens = c.happens[1:]
				return true, changes, nil
			})
			if err := awaitEnd(t.Context(), &apiclient.Cluster{Kube: pods}, driver(nil)); err != nil || len(c.happens) > 0 {
				t.Errorf("returned %v before %v", err, c.happens)
			}
		})
	}
}

func TestAwaitEndFailsWithoutWatchPermission(t *testing.T) {
	refused := errors.New("refused")
	pods := fake.NewClientset(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "pi-driver"}})
	pods.PrependWatchReactor("pods", func(clienttesting.Action) (bool, watch.Interface, error) { return true, nil, refused })
	err := awaitEnd(t.Context(), &apiclient.Cluster{Kube: pods}, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "pi-driver"}})
	if !errors.Is(err, refused) {
		t.Errorf("error %v", err)
	}
}

// page is a fake driver that responds to one request on a forwarded connection.
type page struct{}

func (page) PortForward(_ context.Context, name, _ string, port int32, stream io.ReadWriteCloser) error {
	defer stream.Close()
	if _, err := http.ReadRequest(bufio.NewReader(stream)); err != nil {
		return err
	}
	text := fmt.Sprintf("port %d of %s", port, name)
	_, err := fmt.Fprintf(stream, "HTTP/1.1 200 OK\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s", len(text), text)
	return err
}

// The fake server supports only SPDY.
func TestThePortIsForwarded(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.EqualFold(r.Header.Get("Upgrade"), "websocket") {
			http.Error(w, "only SPDY is supported", http.StatusBadRequest)
			return
		}
		streaming.ServePortForward(w, r, page{}, "pi-driver", "", &streaming.V4Options{}, time.Minute, time.Minute, []string{"portforward.k8s.io"})
	}))
	defer server.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	asked := false
	err := targetAt(server).forward(ctx, []string{":4040"}, t.Output(), func(local, _ uint16) {
		defer cancel()
		asked = true
		resp, err := http.Get(fmt.Sprintf("http://127.0.0.1:%d", local))
		if err != nil {
			t.Error(err)
			return
		}
		defer resp.Body.Close()
		if text, err := io.ReadAll(resp.Body); err != nil || string(text) != "port 4040 of pi-driver" {
			t.Errorf("got %q, %v", text, err)
		}
	})
	if err != nil || !asked {
		t.Errorf("got error %v, server was called: %v", err, asked)
	}
}

func TestFailedForwardingReturnsError(t *testing.T) {
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	if err := targetAt(server).forward(t.Context(), []string{":4040"}, t.Output(), func(_, _ uint16) { t.Error("it listens") }); err == nil {
		t.Error("no error")
	}
}

func targetAt(server *httptest.Server) *Target {
	config := &rest.Config{Host: server.URL}
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "pi-driver"}}
	return &Target{Cluster: &apiclient.Cluster{Kube: kubernetes.NewForConfigOrDie(config)}, Config: config, Pod: pod}
}
