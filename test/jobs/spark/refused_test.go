package spark

import (
	"strings"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

func badSetting(s *scenario) {
	// spark-submit accepts this value. Without Muster, the API server would reject the executor pods after the driver
	// has started.
	const key, value = "spark.kubernetes.executor.request.cores", "abc"
	bad := application{name: "misspelt", executors: 1, steps: []int{1}, settings: []sparksubmit.Setting{{Key: key, Value: value}}}
	good := application{name: "comes-later", executors: full, steps: []int{full}}
	s.settle("neighbour")
	s.submit(bad)
	s.submit(good)
	driver := s.awaitDriver(bad, "exists", anyPod)
	note := s.awaitEvent(driver, "GangRefused")
	for _, word := range []string{key, value, "such as 0.5"} {
		if !strings.Contains(note, word) {
			s.Errorf("the event on the driver does not contain %q: %s", word, note)
		}
	}
	s.meet(good, 0)() // This application fills the cluster.
	s.succeed(good)
	s.requireUnbound(bad)
	if n := len(s.Pods.List(testcluster.And(of(bad), testcluster.IsExecutor))); n > 0 {
		s.Errorf("%d executors of a refused application were created", n)
	}
}

// awaitEvent waits for an event on a pod and returns its text.
func (s *scenario) awaitEvent(pod *corev1.Pod, reason string) string {
	s.Helper()
	events := cache.NewListWatchFromClient(s.Client().EventsV1().RESTClient(), "events", namespace, fields.Everything())
	note := ""
	_, err := watchtools.UntilWithSync(s.ctx, events, &eventsv1.Event{}, nil, func(change watch.Event) (bool, error) {
		event, ok := change.Object.(*eventsv1.Event)
		if !ok || event.Reason != reason || event.Regarding.UID != pod.UID {
			return false, nil
		}
		note = event.Note
		return true, nil
	})
	if err != nil {
		s.Fatalf("no event %s on %s: %v", reason, pod.Name, err)
	}
	return note
}
