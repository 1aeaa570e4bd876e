// Package logcollector sends the logs of a node's containers to VictoriaLogs, without changing their lines.
//
// The collector reads the runtime's log files, writes the rows to a queue on the node's disk, and then saves its
// positions. A crash, a failed request or a restart of the store can repeat rows, which readers recognize. See package logrow.
package logcollector

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/pause"
	"muster.sh/muster/internal/pod/logrow"
)

const (
	// pollInterval must be shorter than the time that the kubelet takes to notice a stopped container and delete its log.
	pollInterval = 250 * time.Millisecond
	// flushInterval is the longest time for which rows stay in memory, and batchBytes is the size of a full batch.
	flushInterval = time.Second
	batchBytes    = 4 << 20
)

// Options configure the collector.
type Options struct {
	// Node is the name of the node, and Store is the URL of VictoriaLogs.
	Node, Store string
	// PodLogs is the kubelet's log directory. Data is the directory for the positions and the queue.
	PodLogs, Data string
	// Buffer limits the size of the queue in bytes. Zero means no limit.
	Buffer int64
	// DailyLimit limits the bytes that a namespace stores in a day. Zero means no limit.
	DailyLimit int64
}

type collector struct {
	Options
	queue *queue
	// runs holds the state of each container run, by the path of its current log file below PodLogs.
	runs       map[string]*run
	allowances map[string]*allowance
	// rows have been read since the time flushed.
	rows    []byte
	flushed time.Time

	mu sync.Mutex
	// pods holds the node's pods by the name of their log directory.
	pods map[string]knownPod
}

// knownPod is a pod, which may have been deleted while its log still exists.
type knownPod struct {
	*corev1.Pod
	deleted time.Time
}

// Run collects logs until ctx ends.
func Run(ctx context.Context, client kubernetes.Interface, o Options) error {
	c, err := newCollector(o)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()
	background.Go(func() { newSender(c.queue, http.DefaultClient, o.Store).run(ctx) })
	pods := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithTweakListOptions(func(list *metav1.ListOptions) {
		list.FieldSelector = fields.OneTermEqualSelector("spec.nodeName", o.Node).String()
	})).Core().V1().Pods().Informer()
	handler, err := pods.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    func(pod any) { c.observe(pod, time.Time{}) },
		UpdateFunc: func(_, pod any) { c.observe(pod, time.Time{}) },
		DeleteFunc: func(pod any) { c.observe(pod, time.Now()) },
	})
	if err != nil {
		return err
	}
	background.Go(func() { pods.RunWithContext(ctx) })
	if !cache.WaitForCacheSync(ctx.Done(), handler.HasSynced) {
		return nil
	}
	c.discover()
	c.takeOver()
	for ctx.Err() == nil {
		if more, err := c.poll(); err != nil {
			slog.Error("cannot write to the data directory, so log collection is paused", "error", err)
			_ = pause.For(ctx, 5*time.Second)
		} else if !more {
			_ = pause.For(ctx, pollInterval)
		}
	}
	return c.flush()
}

func newCollector(o Options) (*collector, error) {
	queue, err := openQueue(filepath.Join(o.Data, "queue"), o.Buffer)
	if err != nil {
		return nil, fmt.Errorf("open the queue: %w", err)
	}
	c := &collector{Options: o, queue: queue, runs: map[string]*run{}, pods: map[string]knownPod{}, allowances: map[string]*allowance{}}
	for _, reason := range []string{reasonLimit, reasonBuffer} {
		droppedBytes.WithLabelValues(reason) // The alert needs a sample from before the first loss.
	}
	saved, err := os.ReadFile(c.positionsFile())
	if err == nil {
		err = json.Unmarshal(saved, &c.runs)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		slog.Warn("cannot read the saved positions, so all logs are sent again", "error", err)
		clear(c.runs)
	}
	return c, nil
}

func (c *collector) positionsFile() string { return filepath.Join(c.Data, "positions.json") }

// observe records the object of a watch event.
func (c *collector) observe(object any, deleted time.Time) {
	if tombstone, ok := object.(cache.DeletedFinalStateUnknown); ok {
		object = tombstone.Obj
	}
	if pod, ok := object.(*corev1.Pod); ok {
		// The kubelet knows a static pod under another UID than the API server.
		uid := cmp.Or(pod.Annotations[corev1.MirrorPodAnnotationKey], string(pod.UID))
		c.mu.Lock()
		defer c.mu.Unlock()
		c.pods[pod.Namespace+"_"+pod.Name+"_"+uid] = knownPod{pod, deleted}
	}
}

// discover adds the runs whose log files have appeared, marks the runs that have ended, and forgets deleted pods.
func (c *collector) discover() {
	paths, _ := fs.Glob(os.DirFS(c.PodLogs), "*/*/*.log") // The pattern is valid.
	c.mu.Lock()
	defer c.mu.Unlock()
	hasLog := map[string]bool{}
	for _, path := range paths {
		parts := strings.Split(path, "/")
		pod, container := c.pods[parts[0]].Pod, parts[1]
		restarts, err := strconv.Atoi(strings.TrimSuffix(parts[2], ".log"))
		if hasLog[parts[0]] = true; pod == nil || err != nil {
			continue
		}
		if c.runs[path] == nil {
			c.runs[path] = &run{Encoder: logrow.Encoder{Fields: logrow.RunFields(pod, container, restarts)}}
		}
		c.runs[path].ended, c.runs[path].allowance = hasEnded(pod, container, restarts), c.allowanceOf(pod.Namespace)
	}
	for dir, pod := range c.pods {
		// The kubelet can start a container shortly after its pod was deleted.
		if !pod.deleted.IsZero() && !hasLog[dir] && time.Since(pod.deleted) > time.Minute {
			delete(c.pods, dir)
		}
	}
}

// hasEnded reports whether a pod's status shows the end of a container's run.
func hasEnded(pod *corev1.Pod, container string, restarts int) bool {
	statuses := slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses, pod.Status.EphemeralContainerStatuses)
	return slices.ContainsFunc(statuses, func(s corev1.ContainerStatus) bool {
		stopped := s.State.Terminated != nil || s.State.Waiting != nil && s.LastTerminationState.Terminated != nil
		return s.Name == container && (int(s.RestartCount) > restarts || int(s.RestartCount) == restarts && stopped)
	})
}

// poll reads a share of each log, and reports whether a log has more lines.
func (c *collector) poll() (more bool, err error) {
	c.discover()
	for path, r := range c.runs {
		if len(c.rows) >= batchBytes {
			if err := c.flush(); err != nil {
				return false, err
			}
		}
		var state progress
		if c.rows, state = r.read(filepath.Join(c.PodLogs, path), c.rows); state == finished {
			delete(c.runs, path)
		}
		more = more || state == behind
	}
	if len(c.rows) > 0 && time.Since(c.flushed) >= flushInterval {
		return more, c.flush()
	}
	return more, nil
}

// flush moves the rows to the queue, and then saves the positions.
func (c *collector) flush() error {
	if err := c.queue.add(c.rows); err != nil {
		return err
	}
	c.rows, c.flushed = c.rows[:0], time.Now()
	positions, err := json.Marshal(c.runs)
	if err != nil {
		return err
	}
	return writeFile(c.positionsFile(), positions)
}

// writeFile replaces a file atomically. Unlike atomicfile.Write, it reuses one temporary file, so that crashes cannot fill the buffer.
func writeFile(path string, content []byte) error {
	file, err := os.OpenFile(filepath.Join(filepath.Dir(path), ".new"), os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Sync(), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
