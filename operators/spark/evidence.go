package spark

import (
	"context"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"

	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
)

// failedExecutors keeps failed executor pods until their application has recorded them. Spark deletes such a pod
// within a second, so a reconciliation can miss it. The zero value is ready to use.
type failedExecutors struct {
	mu   sync.Mutex
	pods map[types.NamespacedName][]*corev1.Pod
}

// maxFailedExecutors limits the pods of an application whose reconciliations fail.
const maxFailedExecutors = 2000

func (f *failedExecutors) note(pod *corev1.Pod) {
	app := types.NamespacedName{Namespace: pod.Namespace, Name: pod.Labels[plan.LabelAppName]}
	if app.Name == "" || pod.Labels[sparkconf.LabelRole] != sparkconf.RoleExecutor || report.FaultOf(pod) == "" {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.pods == nil {
		f.pods = map[types.NamespacedName][]*corev1.Pod{}
	}
	if len(f.pods[app]) < maxFailedExecutors {
		f.pods[app] = append(f.pods[app], pod)
	}
}

// peek returns the failed executors of an application, and a function that forgets them.
func (f *failedExecutors) peek(app types.NamespacedName) (pods []*corev1.Pod, forget func()) {
	f.mu.Lock()
	defer f.mu.Unlock()
	pods = slices.Clone(f.pods[app])
	return pods, func() {
		f.mu.Lock()
		defer f.mu.Unlock()
		if rest := f.pods[app][len(pods):]; len(rest) > 0 {
			f.pods[app] = rest
		} else {
			delete(f.pods, app)
		}
	}
}

// LogReader returns the end of a driver's log, or "" if it is unavailable.
type LogReader func(context.Context, *corev1.Pod) string

// These constants limit the read of a log. A stack trace of Spark has a few hundred lines.
const (
	logLines   int64 = 1000
	logBytes   int64 = 2 << 20
	logTimeout       = 5 * time.Second
)

// newLogReader returns a reader that skips the drivers whose users keep log output out of the status.
func newLogReader(pods typedcorev1.PodsGetter) LogReader {
	return func(ctx context.Context, driver *corev1.Pod) string {
		name := sparkconf.ContainerName(driver)
		if !slices.ContainsFunc(driver.Spec.Containers, func(c corev1.Container) bool {
			return c.Name == name && c.TerminationMessagePolicy == corev1.TerminationMessageFallbackToLogsOnError
		}) {
			return ""
		}
		ctx, cancel := context.WithTimeout(ctx, logTimeout)
		defer cancel()
		log, err := pods.Pods(driver.Namespace).
			GetLogs(driver.Name, &corev1.PodLogOptions{Container: name, TailLines: new(logLines), LimitBytes: new(logBytes)}).DoRaw(ctx)
		if err != nil {
			return ""
		}
		return string(log)
	}
}
