package joblog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pause"
)

// fakeCluster imitates the kubelet and the log store for one indexed Job. Use it in a synctest bubble.
type fakeCluster struct {
	mu      sync.Mutex
	job     *batchv1.Job
	ended   time.Time
	pods    []*fakePod
	rng     *rand.Rand
	noStore bool
	// keepsFiles turns off rotations and deletions in generated jobs.
	keepsFiles bool
	// noCollector keeps the store empty.
	noCollector bool
	// storeFailures is the number of searches that fail after their first line.
	storeFailures int
	// breaks is the probability that a response breaks before a line. hidden makes such a response end normally, as the
	// API server does.
	breaks float64
	hidden bool
}

type fakePod struct {
	corev1.Pod
	cluster *fakeCluster
	gone    bool
	runs    []*fakeRun
	// legacy reports whether an earlier release stored the lines.
	legacy bool
	// written holds all lines of the main container.
	written []Line
	// rests holds the time of the rest of each line that spans a rotation, by the index of the line in written.
	rests map[int]time.Time
}

type fakeRun struct {
	state corev1.ContainerStateTerminated
	// file is the newest file. A rotation replaces it.
	file *[]Line
	// first is the number of lines of earlier runs.
	first, lines int
}

func newFakeCluster(seed uint64) *fakeCluster {
	return &fakeCluster{rng: rand.New(rand.NewPCG(seed, 0)), job: &batchv1.Job{
		ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "j", UID: "1", CreationTimestamp: seconds()},
		Spec:       batchv1.JobSpec{Completions: ptr.To[int32](3), CompletionMode: ptr.To(batchv1.IndexedCompletion)},
	}}
}

func seconds() metav1.Time { return metav1.NewTime(time.Now().Truncate(time.Second)) }

func (c *fakeCluster) do(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

func (c *fakeCluster) end() { c.do(func() { c.ended = time.Now() }) }

func (c *fakeCluster) addPod(index int) *fakePod {
	p := &fakePod{cluster: c, Pod: corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("j-%d-%s", index, c.job.UID), CreationTimestamp: seconds(), Labels: map[string]string{
			batchv1.ControllerUidLabel: string(c.job.UID), batchv1.JobCompletionIndexAnnotation: fmt.Sprint(index),
		}},
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "main"}, {Name: "log-access"}}},
	}}
	c.do(func() { c.pods = append(c.pods, p) })
	return p
}

func (p *fakePod) start() *fakePod {
	p.cluster.do(func() {
		p.runs = append(p.runs, &fakeRun{
			state: corev1.ContainerStateTerminated{ContainerID: fmt.Sprint(len(p.runs)), StartedAt: seconds()}, file: &[]Line{}, first: len(p.written),
		})
	})
	return p
}

func (p *fakePod) current() *fakeRun { return p.runs[len(p.runs)-1] }
func (p *fakePod) stop()             { p.cluster.do(func() { p.current().state.FinishedAt = seconds() }) }
func (p *fakePod) rotate()           { p.cluster.do(func() { p.current().file = &[]Line{} }) }
func (p *fakePod) delete()           { p.cluster.do(func() { p.gone = true }) }

// hasDiscarded reports whether the node has stopped serving any line.
func (p *fakePod) hasDiscarded() bool {
	return p.gone || len(p.runs) > 2 || slices.ContainsFunc(p.runs, func(r *fakeRun) bool { return len(*r.file) < r.lines })
}

func (p *fakePod) add(l Line) {
	p.cluster.do(func() {
		*p.current().file, p.written = append(*p.current().file, l), append(p.written, l)
		p.current().lines++
	})
}

// rotateWithin writes a line whose last byte is the first line of a new file.
func (p *fakePod) rotateWithin(text string) {
	time.Sleep(time.Millisecond)
	p.cluster.do(func() {
		r, cut, rest := p.current(), len(text)-1, time.Now().Add(time.Microsecond)
		if p.rests == nil {
			p.rests = map[int]time.Time{}
		}
		p.rests[len(p.written)], p.written = rest, append(p.written, Line{Time: time.Now(), Text: text})
		*r.file = append(*r.file, Line{Time: time.Now(), Text: text[:cut], Partial: true})
		r.file, r.lines = &[]Line{{Time: rest, Text: text[cut:]}}, r.lines+1
	})
}

func (p *fakePod) write(texts ...string) *fakePod {
	for _, text := range texts {
		time.Sleep(time.Millisecond)
		p.add(Line{Time: time.Now(), Text: text})
	}
	return p
}

func (c *fakeCluster) sources() Sources {
	if c.noStore {
		return Sources{Observe: c.observe, Node: c}
	}
	return Sources{Observe: c.observe, Node: c, Store: c}
}

func (c *fakeCluster) observe(context.Context) (*Workload, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w := &Workload{Job: jobview.BatchJob.Of(c.job)}
	w.Ended, w.Finished = !c.ended.IsZero(), c.ended
	for _, p := range c.pods {
		if p.gone {
			continue
		}
		status := corev1.ContainerStatus{Name: "main", RestartCount: int32(max(0, len(p.runs)-1))}
		for _, r := range p.runs {
			status.LastTerminationState, status.ContainerID = status.State, r.state.ContainerID
			if status.State = (corev1.ContainerState{Terminated: r.state.DeepCopy()}); r.state.FinishedAt.IsZero() {
				status.State = corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: r.state.StartedAt}}
			}
		}
		pod := p.DeepCopy()
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{status}
		w.Pods = append(w.Pods, *pod)
	}
	return w, nil
}

func (c *fakeCluster) find(name string) *fakePod {
	return c.pods[slices.IndexFunc(c.pods, func(p *fakePod) bool { return p.Name == name })]
}

func (c *fakeCluster) Open(ctx context.Context, _, name string, o *corev1.PodLogOptions) (io.ReadCloser, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	p := c.find(name)
	switch {
	case p.gone:
		return nil, apierrors.NewNotFound(schema.GroupResource{Resource: "pods"}, name)
	case o.Stream != nil:
		return nil, apierrors.NewInvalid(schema.GroupKind{}, name, nil)
	case len(p.runs) == 0 || o.Previous && len(p.runs) == 1:
		return nil, apierrors.NewBadRequest("the container is waiting to start")
	case o.Previous && p.runs[len(p.runs)-2].file == nil:
		return io.NopCloser(strings.NewReader("unable to retrieve container logs for containerd://0")), nil
	}
	r := &fakeResponse{ctx: ctx, cluster: c, options: o, run: p.current()}
	if o.Previous {
		r.run = p.runs[len(p.runs)-2]
	}
	if r.file = r.run.file; o.TailLines != nil {
		r.next = max(0, len(*r.file)-int(*o.TailLines))
	}
	if o.LimitBytes != nil {
		return io.NopCloser(io.LimitReader(r, *o.LimitBytes)), nil
	}
	return io.NopCloser(r), nil
}

type fakeResponse struct {
	ctx     context.Context
	cluster *fakeCluster
	options *corev1.PodLogOptions
	run     *fakeRun
	file    *[]Line
	next    int
	pending string
	// midLine reports whether the last record had no line end.
	midLine bool
	err     error
}

func (r *fakeResponse) Read(into []byte) (int, error) {
	for r.pending == "" && r.err == nil {
		var wait bool
		if r.cluster.do(func() { wait = r.advance() }); wait {
			r.err = pause.For(r.ctx, 20*time.Millisecond)
		}
	}
	if r.pending == "" {
		return 0, r.err
	}
	n := copy(into, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}

// advance does one step of the kubelet's loop, and reports whether the kubelet waits for output.
func (r *fakeResponse) advance() (wait bool) {
	switch c := r.cluster; {
	case r.next < len(*r.file):
		l := (*r.file)[r.next]
		if r.next++; r.options.SinceTime != nil && l.Time.Before(r.options.SinceTime.Truncate(time.Second)) {
			return false
		}
		if r.pending = l.Text; !r.midLine {
			r.pending = l.Time.Format(time.RFC3339Nano) + " " + l.Text
		}
		if r.midLine = l.Partial; !l.Partial {
			r.pending += "\n"
		}
		if r.options.LimitBytes == nil && r.options.TailLines == nil && c.rng.Float64() < c.breaks {
			if r.pending, r.err = r.pending[:c.rng.IntN(len(r.pending))], io.ErrUnexpectedEOF; c.hidden {
				r.err = io.EOF
			}
		}
	case !r.options.Follow || !r.run.state.FinishedAt.IsZero(): // The kubelet does not switch files after the container has stopped.
		r.err = io.EOF
	case r.file != r.run.file:
		r.file, r.next = r.run.file, 0
	default:
		return true
	}
	return false
}

// outputOf returns the output to which the fake program writes a line. Lines that end with b go to stderr.
func outputOf(l *Line) string {
	if strings.HasSuffix(l.Text, "b") {
		return corev1.LogStreamStderr
	}
	return corev1.LogStreamStdout
}

// stored returns the lines that have reached the store.
func (p *fakePod) stored() (lines []StoredLine) {
	var pos position
	for i, l := range p.written {
		if pos.advance(l.Time); time.Since(pos.at()) >= 11*time.Second && !p.cluster.noCollector {
			lines = append(lines, StoredLine{Line: l, Anchor: pos.at(), Index: pos.count - 1, Rebuilt: p.legacy && l.Text[0] == '{'})
			if rest, found := p.rests[i]; found {
				pos.advance(rest)
				lines = append(lines, StoredLine{Line: Line{Time: rest, Partial: true}, Anchor: rest, Placeholder: true})
			}
		}
	}
	return lines
}

func (c *fakeCluster) Runs(context.Context, string, string, string, time.Time) (runs []StoredRun, _ error) {
	c.do(func() {
		for _, p := range c.pods {
			if lines := p.stored(); len(lines) > 0 {
				run := StoredRun{
					Pod: p.Name, Container: "main", Labels: p.Labels, Created: p.CreationTimestamp.Time,
					First: lines[0].Anchor, Last: lines[len(lines)-1].Anchor, Lines: int64(len(lines)), Restarts: int64(len(p.runs) - 1),
				}
				if p.legacy {
					run.LastLegacy = run.Last
				}
				runs = append(runs, run)
			}
		}
	})
	return runs, nil
}

func (c *fakeCluster) Newest(ctx context.Context, q Search) (time.Time, error) {
	q.NewestFirst, q.Text, q.Output = true, "", nil
	for l, err := range c.Lines(ctx, q) {
		return l.Anchor, err
	}
	return time.Time{}, nil
}

func (c *fakeCluster) Lines(_ context.Context, q Search) iter.Seq2[StoredLine, error] {
	return func(yield func(StoredLine, error) bool) {
		var lines []StoredLine
		c.do(func() {
			p := c.find(q.Pod)
			if lines = p.stored(); q.Run != nil {
				first := p.runs[*q.Run].first
				lines = lines[min(first, len(lines)):min(first+p.runs[*q.Run].lines, len(lines))]
			}
		})
		if q.NewestFirst {
			slices.Reverse(lines)
		}
		for _, l := range lines {
			selected := !l.Anchor.Before(q.Since) && l.Anchor.Before(q.Until) && (q.Output == nil || *q.Output == outputOf(&l.Line))
			if !selected || !Matcher(q.Text)(l.Text) {
				continue
			}
			if !yield(l, nil) {
				return
			}
			if c.storeFailures > 0 {
				c.storeFailures--
				yield(StoredLine{}, io.ErrUnexpectedEOF)
				return
			}
		}
	}
}

// client collects a log as the CLI does.
type client struct {
	Batch
	// interrupt is called before each batch, and breaks the connection if it returns true.
	interrupt func() bool
}

var errInterrupted = errors.New("interrupted")

func (c *client) read(ctx context.Context, from Sources, q Query) error {
	for {
		q.Cursor = c.Cursor
		r, err := Open(ctx, from, q)
		if err != nil {
			return err
		}
		err = r.Read(ctx, func(b *Batch) error {
			if c.interrupt != nil && c.interrupt() {
				return errInterrupted
			}
			c.Batch = Batch{append(c.Lines, b.Lines...), append(c.Lost, b.Lost...), append(c.Notices, b.Notices...), b.Cursor, b.End}
			return nil
		})
		if !errors.Is(err, errInterrupted) {
			return err
		}
	}
}

// texts returns the lines of a pod, or of all pods if pod is empty, separated by spaces.
func texts(lines []Line, pod string) string {
	var all []string
	for _, l := range lines {
		if pod == "" || l.Pod == pod {
			all = append(all, l.Text)
		}
	}
	return strings.Join(all, " ")
}
